/** The calls of a backend that have not finished, so that others can wait for them. */
import { isPromise } from '../base/index.ts';

export class PendingCalls {
  readonly #calls = new Set<Promise<unknown>>();

  /** Returns the result of a call. If that is a promise, the call is pending until it settles. */
  track<T>(result: T): T {
    if (!isPromise(result)) return result;
    this.#calls.add(result);
    const over = (): void => {
      this.#calls.delete(result);
    };
    result.then(over, over);
    return result;
  }

  /** Runs `work` once the calls so far have settled: at once, if none is pending. */
  after(work: () => void | Promise<void>): void | Promise<void> {
    return this.#calls.size === 0 ? work() : this.settled().then(work);
  }

  /** Resolves when the calls so far have finished or failed. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#calls);
  }
}
