import type { PacedRequests } from './paced-requests.ts';

/**
 * Messages below this size count as small: parsing one takes a fraction of a millisecond, whatever
 * it contains.
 */
export const SMALL_MESSAGE_BYTES = 1024;
/** Added to each job's measured time, to cover the promise handling that the measurement misses. */
const OVERHEAD_MS = 0.06;

interface Job {
  readonly bytes: number;
  readonly start: () => void;
}

/**
 * Runs one connection's work whose cost the client controls, such as parsing a message. The time
 * counts against the budget of the event loop turn. Once that is used up, connections run
 * round-robin.
 */
export class PacedWork {
  readonly #pace: PacedRequests;
  readonly #queue: Job[] = [];
  /**
   * The last event loop turn in which this connection ran a small message although the turn's
   * budget was spent.
   */
  #aheadInIteration = -1;
  /** The total size of the messages that wait to be parsed. */
  waitingBytes = 0;

  constructor(pace: PacedRequests) {
    this.#pace = pace;
  }

  /** Calls `work` now or in a later event loop turn. Only its synchronous part is measured. */
  run<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T> {
    if (this.#queue.length === 0 && this.#mayRunNow(bytes)) return this.#measured(work);
    return new Promise<T>((resolve, reject) => {
      const start = (): void => {
        try {
          resolve(this.#measured(work));
        } catch (error) {
          reject(error);
        }
      };
      this.waitingBytes += bytes;
      if (this.#queue.push({ bytes, start }) === 1) this.#pace.wait(this.#continue);
    });
  }

  /** Drops the queued work. Its promises stay pending, since their client is gone. */
  clear(): void {
    this.#queue.length = 0;
    this.waitingBytes = 0;
  }

  /**
   * Whether a message may be handled without queueing. Even when the budget is spent, one small
   * message per turn may, so that expensive requests do not delay lease renewals.
   */
  #mayRunNow(bytes: number): boolean {
    if (this.#pace.hasCapacity) return true;
    if (bytes >= SMALL_MESSAGE_BYTES || this.#aheadInIteration === this.#pace.iteration)
      return false;
    this.#aheadInIteration = this.#pace.iteration;
    return true;
  }

  readonly #continue = (): void => {
    do {
      const job = this.#queue.shift();
      if (job === undefined) return;
      this.waitingBytes -= job.bytes;
      job.start();
    } while (this.#pace.hasCapacity);
    if (this.#queue.length > 0) this.#pace.wait(this.#continue);
  };

  #measured<T>(work: () => T): T {
    this.#pace.spendMs(OVERHEAD_MS);
    return this.#pace.measure(work);
  }
}
