/** Runs writes one at a time, in the order of the calls. */

type Task = () => void | Promise<void>;

interface Waiting {
  readonly task: Task;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Returned by `run` for a task that has already finished, so that callers need not wait. */
export const WRITTEN: Promise<void> = Promise.resolve();

export class WriteQueue {
  readonly #waiting: Waiting[] = [];
  #current: Promise<void> | undefined;

  /**
   * Runs `task` at once if no other is running. A task that returns undefined has then finished,
   * and `run` returns `WRITTEN`.
   */
  run(task: Task): Promise<void> {
    if (this.#current !== undefined) {
      return new Promise((resolve, reject) => {
        this.#waiting.push({ task, resolve, reject });
      });
    }
    try {
      const pending = task();
      if (pending === undefined) return WRITTEN;
      this.#follow(pending);
      return pending;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Resolves when every task so far has finished or failed. */
  async idle(): Promise<void> {
    if (this.#current === undefined) return;
    await this.run(() => {});
  }

  #follow(pending: Promise<void>): void {
    this.#current = pending;
    pending.then(
      () => this.#next(),
      () => this.#next(),
    );
  }

  #next(): void {
    this.#current = undefined;
    while (this.#current === undefined) {
      const waiting = this.#waiting.shift();
      if (waiting === undefined) return;
      try {
        const pending = waiting.task();
        if (pending === undefined) {
          waiting.resolve();
        } else {
          this.#follow(pending);
          pending.then(waiting.resolve, waiting.reject);
        }
      } catch (error) {
        waiting.reject(error);
      }
    }
  }
}
