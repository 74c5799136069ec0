/** Runs the tasks of each key one after another. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Never calls `task` synchronously. A task runs even if the one before it has failed. */
  run<Result>(key: string, task: () => Promise<Result>): Promise<Result> {
    const result = (this.#last.get(key) ?? Promise.resolve()).then(task, task);
    this.#last.set(key, result);
    return result.finally(() => {
      if (this.#last.get(key) === result) this.#last.delete(key);
    });
  }
}
