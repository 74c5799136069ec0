/**
 * The pauses of a user's clients. They do not count towards the time in which the clients must
 * finish, since each holder in a lock's queue may still have a long job to do.
 */

/** Pauses postpone the end of a run by at most this much. */
const MAX_DELAY_MS = 3_600_000;
/** More pauses than this after the stop indicate a workload that never returns. */
const MAX_LATE_PAUSES = 10_000;

/** What a user can do about a client that has not finished. */
export const UNFINISHED_REMEDY: string =
  `a workload must return once stopped() is true, within ${MAX_DELAY_MS / 60_000} minutes and ` +
  `${MAX_LATE_PAUSES} pauses of all clients`;

export class OwnPauses {
  #untilMs = 0;
  #late = 0;

  /** @param isLate whether the clients have been asked to stop */
  add(untilMs: number, isLate: boolean): void {
    if (isLate && ++this.#late > MAX_LATE_PAUSES) return;
    if (untilMs > this.#untilMs) this.#untilMs = untilMs;
  }

  /** When the last pause ends, within the limit for clients that were stopped at this time. */
  endMs(stoppedAtMs: number): number {
    return Math.min(this.#untilMs, stoppedAtMs + MAX_DELAY_MS);
  }
}
