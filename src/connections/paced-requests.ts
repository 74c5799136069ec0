/**
 * Spreads the requests of clients over turns (iterations) of the event loop.
 *
 * A client may send ten thousand requests at once. Handling one takes 5 to 10 us, so all of them
 * would block the node for up to 100 ms. After about a thousand, clients that have sent more wait
 * for later turns. Meanwhile the node serves its peers and other clients. Parsing time and the
 * bytes of large results count against a turn's budget too.
 */
import { machineClock, setImmediate } from '../system/index.ts';

const REQUESTS_PER_ITERATION = 1024;
/** A millisecond of measured work counts as this many requests. */
const REQUESTS_PER_MS = 100;
/**
 * This many requests that arrive together on a connection are counted as one group. A client that
 * sends fewer at a time is not counted, and never waits.
 */
export const GROUP_SIZE = 32;

/** The budget for query results in one event loop turn, for all clients. */
const RESULT_BYTES_PER_ITERATION = 4 * 1024 * 1024;
/**
 * The size from which a query result counts against `RESULT_BYTES_PER_ITERATION`. Smaller results
 * need no budget: the limit on the number of pending reads bounds their total size.
 */
const LARGE_RESULT_BYTES = 4096;
/**
 * The time budget for queries in one event loop turn. Queries faster than `SLOW_QUERY_MS` are not
 * charged: the limit on the number of pending reads bounds their total time.
 */
const QUERY_MS_PER_ITERATION = 10;
const SLOW_QUERY_MS = 0.02;

type Resume = () => void;

export class PacedRequests {
  readonly #defer: (callback: () => void) => unknown;
  #handled = 0;
  #resultBytes = 0;
  #queryMs = 0;
  #waiting: Resume[] = [];
  #isScheduled = false;
  /** The number of event loop turns in which any work was counted. */
  iteration = 0;

  /** @param defer runs a callback in a later turn of the event loop */
  constructor(defer: (callback: () => void) => unknown = setImmediate) {
    this.#defer = defer;
  }

  /** Charges `size` requests to this event loop turn. Returns whether its budget allows more. */
  hasCapacityAfterGroup(size: number = GROUP_SIZE): boolean {
    this.#schedule();
    this.#handled += size;
    return this.hasCapacity;
  }

  /** Charges work that took `elapsedMs` to this event loop turn. */
  spendMs(elapsedMs: number): void {
    this.#schedule();
    this.#handled += elapsedMs * REQUESTS_PER_MS;
  }

  /** Runs `work`, and counts the time of its synchronous part. */
  measure<T>(work: () => T): T {
    const begunAt = machineClock.now();
    try {
      return work();
    } finally {
      this.spendMs(machineClock.now() - begunAt);
    }
  }

  /**
   * Charges the size of a query's result to this event loop turn. A short query may have a result a
   * million times its size.
   */
  spendResult(bytes: number): void {
    if (bytes < LARGE_RESULT_BYTES) return;
    this.#schedule();
    this.#resultBytes += bytes;
  }

  /**
   * Charges a query's run time to this event loop turn. A query may visit many keys even if its
   * result is short.
   */
  spendQueryMs(elapsedMs: number): void {
    if (elapsedMs < SLOW_QUERY_MS) return;
    this.#schedule();
    this.#queryMs += elapsedMs;
  }

  get takesResults(): boolean {
    return this.#resultBytes < RESULT_BYTES_PER_ITERATION && this.#queryMs < QUERY_MS_PER_ITERATION;
  }

  get hasCapacity(): boolean {
    return this.#handled < REQUESTS_PER_ITERATION && this.takesResults;
  }

  /** Calls `resume` later, after the callbacks that already wait and once a turn has capacity. */
  wait(resume: Resume): void {
    this.#waiting.push(resume);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#defer(this.#nextIteration);
  }

  readonly #nextIteration = (): void => {
    this.#isScheduled = false;
    this.#handled = 0;
    this.#resultBytes = 0;
    this.#queryMs = 0;
    this.iteration += 1;
    let done = 0;
    try {
      // A callback that calls `wait` again joins the end of the queue, and may run again in this
      // turn.
      while (done < this.#waiting.length && this.hasCapacity) this.#waiting[done++]!();
    } finally {
      this.#waiting = this.#waiting.slice(done);
      if (this.#waiting.length > 0) this.#schedule();
    }
  };
}
