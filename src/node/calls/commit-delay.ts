/**
 * Briefly delays the write of a batch so that more commands join it, like PostgreSQL's
 * `commit_delay`: writing a hundred commands costs about as much as writing one.
 */
import type { Runtime } from '../runtime/runtime.ts';

/**
 * The longest delay. On a busy machine, callers take over a millisecond to send their next command.
 * If too few have sent one by the end, the delay was wasted.
 */
const MAX_DELAY_MS = 2;
/** With fewer concurrent callers than this, writes are not delayed: it would gain nothing. */
const MIN_CALLERS = 4;
/**
 * The delay ends when this many commands are queued for each caller that is still expected to send
 * one.
 */
const QUEUED_PER_AWAITED = 20;
const FIRST_SKIPPED = 8;
const MAX_SKIPPED = 256;

/**
 * Callers in a loop send the next command as soon as they have the last result. While more than a
 * few of the callers that just got a result have not done so, the queued commands wait for them, at
 * most `MAX_DELAY_MS`. Without the delay, 100 callers of `put` get a third less throughput.
 *
 * If the expected commands do not arrive, the next 8 batches are written without delay, then 16
 * after the next wasted delay, and so on up to 256. So one-off callers are hardly delayed.
 */
export class CommitDelay {
  readonly #runtime: Runtime;
  /** The number of callers that got a result and have not sent a new command since. */
  #awaited = 0;
  /** The number of queued commands at the last call of `waits`. */
  #seen = 0;
  #since: number | undefined;
  /**
   * Whether the delay's timer has fired. It may fire slightly before `now` reaches the deadline.
   */
  #isOver = false;
  #cancelTimer: () => void = () => undefined;
  #toSkip = 0;
  #skippedLast = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Records that `count` callers got their results, and may send new commands. */
  onSettled(count: number): void {
    this.#awaited += count;
  }

  /** Whether the `queued` commands should wait for more. If so, a timer schedules an iteration. */
  waits(queued: number, now: number): boolean {
    this.#awaited = Math.max(0, this.#awaited - Math.max(0, queued - this.#seen));
    this.#seen = queued;
    if (this.#since !== undefined) return this.#keepsWaiting(queued, now);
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
    return this.#awaited * QUEUED_PER_AWAITED <= queued || this.#awaited + queued < MIN_CALLERS;
  }

  #keepsWaiting(queued: number, now: number): boolean {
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

  /** Ends the delay: the queued commands are being written. */
  taken(): void {
    this.#seen = 0;
    if (this.#since === undefined) return;
    this.#since = undefined;
    this.#cancelTimer();
  }
}
