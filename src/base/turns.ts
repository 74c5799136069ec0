/** Runs the tasks of each key one after another. */
export class Turns {
  /** For each key with tasks, resolves when all that were added so far have ended. */
  readonly #queues = new Map<string, Promise<void>>();

  /**
   * Never calls `task` synchronously. A task runs even if the one before it has failed.
   * @param wait waits for the task's turn. If it rejects, the task does not run.
   */
  run<Result>(
    key: string,
    task: () => Promise<Result>,
    wait: (turn: Promise<void>) => Promise<void> = (turn) => turn,
  ): Promise<Result> {
    const earlier = this.#queues.get(key) ?? Promise.resolve();
    const result = wait(earlier).then(task);
    // A wait may end before the earlier tasks. The queue keeps none of their results.
    const ended: Promise<void> = Promise.allSettled([earlier, result])
      .then(() => undefined)
      .finally(() => {
        if (this.#queues.get(key) === ended) this.#queues.delete(key);
      });
    this.#queues.set(key, ended);
    return result;
  }
}
