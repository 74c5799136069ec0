/** The clock, timers and random numbers of the methods of etcd's API. A simulation has its own. */
export interface EtcdEnvironment {
  /** Returns the monotonic time in ms, with fractions. */
  now(): number;
  /** Calls `callback` once, not before `delayMs` has passed. Returns a function that cancels it. */
  setTimer(delayMs: number, callback: () => void): () => void;
  randomBytes(count: number): Buffer;
}
