/**
 * Delays the write of a batch for a moment, so that more commands join it, as `commit_delay` of
 * PostgreSQL does: a write of a hundred commands costs about as much as a write of one.
 */
import type { Runtime } from '../runtime/runtime.ts';

/**
 * The longest delay. Callers on a busy machine take longer than a millisecond to come back. If too
 * few have come when the delay ends, it was in vain.
 */
const MAX_DELAY_MS = 2;
/** With fewer callers the delay gains nothing. */
const MIN_CALLERS = 4;
/** The delay ends when this many commands are here for each that is still expected. */
const HERE_PER_AWAITED = 20;
const FIRST_SKIPPED = 8;
const MAX_SKIPPED = 256;

/**
 * Callers that work in a loop send the next command as soon as the last was answered. While more
 * than a few of the callers just answered have not done so, the commands that are here wait for
 * them, at most `MAX_DELAY_MS`. Without that, 100 callers that put get a third fewer answers.
 *
 * If the expected commands do not come, the next 8 batches are written without delay, then 16 after
 * the next vain delay, and so on up to 256. So callers that do not come back are hardly delayed.
 */
export class CommitDelay {
  readonly #runtime: Runtime;
  /** Callers that were answered and have not sent a new command since. */
  #awaited = 0;
  /** Commands that were waiting at the last check. */
  #seen = 0;
  #since: number | undefined;
  /** Set by the timer, which may run slightly early by the clock of `now`. */
  #isOver = false;
  #cancelTimer: () => void = () => undefined;
  #toSkip = 0;
  #skippedLast = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** `count` callers were answered. */
  onSettled(count: number): void {
    this.#awaited += count;
  }

  /** Whether the `queued` commands should wait for more; if so, another turn follows in time. */
  waits(queued: number, now: number): boolean {
    this.#awaited = Math.max(0, this.#awaited - Math.max(0, queued - this.#seen));
    this.#seen = queued;
    if (this.#since !== undefined) return this.#waitsOn(queued, now);
    if (this.#hasGathered(queued)) return false;
    if (this.#toSkip > 0) {
      this.#toSkip--;
      return false;
    }
    this.#since = now;
    this.#isOver = false;
    this.#cancelTimer = this.#runtime.environment.setTimer(MAX_DELAY_MS, () => {
      this.#isOver = true;
      this.#runtime.schedule();
    });
    return true;
  }

  #hasGathered(queued: number): boolean {
    return this.#awaited * HERE_PER_AWAITED <= queued || this.#awaited + queued < MIN_CALLERS;
  }

  #waitsOn(queued: number, now: number): boolean {
    if (this.#hasGathered(queued)) {
      this.#skippedLast = 0;
      return false;
    }
    if (!this.#isOver && now - this.#since! < MAX_DELAY_MS) return true;
    this.#skippedLast = Math.min(Math.max(2 * this.#skippedLast, FIRST_SKIPPED), MAX_SKIPPED);
    this.#toSkip = this.#skippedLast;
    this.#awaited = 0;
    return false;
  }

  /** The waiting commands are being written. */
  taken(): void {
    this.#seen = 0;
    if (this.#since === undefined) return;
    this.#since = undefined;
    this.#cancelTimer();
  }
}
