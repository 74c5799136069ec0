import { HoldfastError } from '../../base/index.ts';

/** Runs one task at a time, with a bounded queue. Further tasks are rejected. */
export class SerialQueue {
  readonly #maxWaiting: number;
  #last: Promise<unknown> = Promise.resolve();
  #open = 0;

  constructor(maxWaiting: number) {
    this.#maxWaiting = maxWaiting;
  }

  /** Rejects with `overloaded` if the queue is full. */
  async take<T>(work: () => Promise<T>): Promise<T> {
    if (this.#open > this.#maxWaiting) {
      const text = 'too many passwords are being checked at this node: try again in a second';
      throw new HoldfastError('overloaded', text);
    }
    this.#open += 1;
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    try {
      return await done;
    } finally {
      this.#open -= 1;
    }
  }
}
