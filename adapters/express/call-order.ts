/**
 * Makes each call of a session store follow the writes that began before it, as one connection to
 * Redis does. A program need not await a save, and a save reads first.
 */
export class CallOrder {
  /** For each session with unfinished writes, resolves when the last of them has ended. */
  readonly #writes = new Map<string, Promise<unknown>>();
  #writeOfAll: Promise<unknown> = Promise.resolve();

  /** Reads do not wait for each other, or their timeouts would add up in an outage. */
  read<Result>(id: string, task: () => Promise<Result>): Promise<Result> {
    return Promise.all([this.#writeOfAll, this.#writes.get(id)]).then(task);
  }

  write(id: string, task: () => Promise<void>): Promise<void> {
    const result = this.read(id, task);
    const ended: Promise<unknown> = Promise.allSettled([result]).finally(() => {
      if (this.#writes.get(id) === ended) this.#writes.delete(id);
    });
    this.#writes.set(id, ended);
    return result;
  }

  /** Resolves when the unfinished writes of a session have ended; undefined if it has none. */
  writesOf(id: string): Promise<unknown> | undefined {
    return this.#writes.get(id);
  }

  readAll<Result>(task: () => Promise<Result>): Promise<Result> {
    return Promise.all([this.#writeOfAll, ...this.#writes.values()]).then(task);
  }

  writeAll(task: () => Promise<void>): Promise<void> {
    const result = this.readAll(task);
    this.#writeOfAll = Promise.allSettled([result]);
    return result;
  }
}
