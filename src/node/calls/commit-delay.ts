/**
 * Briefly delays the write of a batch so that more commands join it, like PostgreSQL's
 * `commit_delay`: writing a hundred commands costs about as much as writing one.
 */
import type { Runtime } from '../runtime/runtime.ts';
import type { Waiter } from '../runtime/waiter.ts';

/**
 * The longest delay. On a busy machine, callers take over a millisecond to send their next command.
 * If too few have sent one by the end, the delay was wasted.
 */
const MAX_DELAY_MS = 2;
/**
 * Fewer commands than this only save waiting for each other's disk write. A longer delay than such
 * a write is wasted for them: it holds a quick caller to the pace of a slow one.
 */
const MANY_COMMANDS = 4;
/** The delay ends when this many callers are queued for each one that is still expected. */
const QUEUED_PER_AWAITED = 20;
const FIRST_SKIPPED = 8;
const MAX_SKIPPED = 256;

/**
 * Callers in a loop send the next command as soon as they have the last result. While more than a
 * few of the callers that just got a result have not done so, the queued commands wait for them, at
 * most `MAX_DELAY_MS`. Without the delay, 100 callers of `put` get a third less throughput, and two
 * or three get a sixth less. A client's batch is one command, with a caller for each of its writes.
 *
 * If the expected commands do not arrive in time, the next 8 batches are written without delay,
 * then 16 after the next wasted delay, and so on up to 256. So one-off callers are hardly delayed.
 */
export class CommitDelay {
  readonly #runtime: Runtime;
  readonly #writeMs: () => number;
  /** The number of callers that got a result and have not sent a new command since. */
  #awaited = 0;
  /** The number of queued commands at the last call of `waits`. */
  #seen = 0;
  /** The number of callers of those commands. */
  #queued = 0;
  #since: number | undefined;
  /**
   * Whether the delay's timer has fired. It may fire slightly before `now` reaches the deadline.
   */
  #isOver = false;
  #cancelTimer: () => void = () => undefined;
  #toSkip = 0;
  #skippedLast = 0;

  /** @param writeMs returns the average duration of a durable write */
  constructor(runtime: Runtime, writeMs: () => number) {
    this.#runtime = runtime;
    this.#writeMs = writeMs;
  }

  /** Records that `count` callers got their results, and may send new commands. */
  onSettled(count: number): void {
    this.#awaited += count;
  }

  /** Whether the queued commands should wait for more. If so, a timer schedules an iteration. */
  waits(queue: readonly Pick<Waiter, 'command'>[], now: number): boolean {
    let arrived = 0;
    for (let i = this.#seen; i < queue.length; i++) {
      arrived += this.#runtime.countJoined?.(queue[i]!.command) ?? 1;
    }
    this.#seen = queue.length;
    this.#queued += arrived;
    this.#awaited = Math.max(0, this.#awaited - arrived);
    if (this.#since !== undefined) return this.#keepsWaiting(now - this.#since);
    if (this.#toSkip > 0) {
      this.#toSkip--;
      // Await nobody. Callers that leave meanwhile would also make the next delay a wasted one.
      this.#awaited = 0;
    }
    // In a busy process, even the shortest timer takes a long iteration of the event loop.
    if (this.#hasGathered() || (this.#runtime.stalls?.iterationMs ?? 0) > 0) return false;
    this.#since = now;
    this.#isOver = false;
    this.#cancelTimer = this.#runtime.environment.setTimer(MAX_DELAY_MS, () => {
      this.#isOver = true;
      this.#runtime.schedule();
    });
    return true;
  }

  #hasGathered(): boolean {
    return this.#awaited * QUEUED_PER_AWAITED <= this.#queued;
  }

  #keepsWaiting(waitedMs: number): boolean {
    if (!this.#hasGathered()) {
      if (!this.#isOver && waitedMs < MAX_DELAY_MS) return true;
    } else if (this.#seen >= MANY_COMMANDS || waitedMs <= this.#writeMs()) {
      this.#skippedLast = 0;
      return false;
    }
    this.#skippedLast = Math.min(Math.max(2 * this.#skippedLast, FIRST_SKIPPED), MAX_SKIPPED);
    this.#toSkip = this.#skippedLast;
    this.#awaited = 0;
    return false;
  }

  /** Ends the delay: the queued commands are being written. */
  taken(): void {
    this.#seen = 0;
    this.#queued = 0;
    if (this.#since === undefined) return;
    this.#since = undefined;
    this.#cancelTimer();
  }
}
