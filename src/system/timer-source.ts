import { clearTimeout, setImmediate, setTimeout } from './timers.ts';

/** Timers that a simulation can replace. */
export interface TimerSource {
  /** Calls `callback` once after `delayMs`. Returns a function that cancels the timer. */
  setTimer(delayMs: number, callback: () => void): () => void;
  /** Like `setTimer`, but does not keep the process alive. */
  setDeadline(delayMs: number, callback: () => void): () => void;
  /** Calls `callback` in the next iteration of the event loop. */
  defer(callback: () => void): void;
}

export const systemTimers: TimerSource = {
  setTimer: (delayMs, callback) => cancelOf(setTimeout(callback, delayMs)),
  setDeadline: (delayMs, callback) => cancelOf(setTimeout(callback, delayMs).unref()),
  defer: (callback) => void setImmediate(callback),
};

function cancelOf(timer: NodeJS.Timeout): () => void {
  return () => clearTimeout(timer);
}
