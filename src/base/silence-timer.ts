/** Measures how long another process has been silent, without blaming it for this one's delays. */

/**
 * How many iterations of the event loop a response may take between busy processes. A message waits
 * for up to two in each direction, and so does each side's write to its disk.
 */
export const RESPONSE_ITERATIONS = 8;
/** The lateness from which a timer shows a stall of its process. Ordinary load causes less. */
export const STALL_MS = 50;

interface Timers {
  now(): number;
  setTimer(delayMs: number, callback: () => void): () => void;
}

/**
 * Like `setTimer`, for the wait for a message. It waits in steps, between which the process reads
 * its sockets. An idle process thus waits for `ms`, a stall counts as one step, and a busy process
 * waits for at least `iterations`.
 */
export function setSilenceTimer(
  timers: Timers,
  ms: number,
  expired: () => void,
  iterations: number = RESPONSE_ITERATIONS,
): () => void {
  let cancel: () => void;
  const wait = (leftMs: number, steps: number): void => {
    const stepMs = Math.ceil(leftMs / steps);
    const dueAtMs = timers.now() + stepMs;
    cancel = timers.setTimer(stepMs, () => {
      if (leftMs > stepMs) wait(leftMs - stepMs, steps - 1);
      // Timers run before I/O, so what has arrived during a stall is still unread.
      else if (timers.now() - dueAtMs >= STALL_MS) cancel = timers.setTimer(stepMs, expired);
      else expired();
    });
  };
  wait(ms, iterations);
  return () => cancel();
}
