/**
 * The clock, timers and randomness that a transport uses. A node's `Environment` fits this type.
 */
export interface TransportEnvironment {
  /** Returns monotonic time in ms. */
  now(): number;
  /** Calls `callback` once, not before `delayMs` has passed; returns a function that cancels it. */
  setTimer(delayMs: number, callback: () => void): () => void;
  /** Calls `callback` at the end of the current event loop iteration. */
  defer(callback: () => void): void;
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number;
}
