/** The dependencies of a transport. The node's own environment has the same shape. */
export interface TransportEnvironment {
  /** Monotonic ms. Without it, the pings of different streams are not sent together. */
  now?(): number;
  /** Calls `callback` once, not before `delayMs` has passed; returns a function that cancels it. */
  setTimer(delayMs: number, callback: () => void): () => void;
  /** Calls `callback` at the end of this turn of the event loop. */
  defer(callback: () => void): void;
  /** Uniform in [0, 1). */
  random(): number;
}
