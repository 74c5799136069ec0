/**
 * An operation that runs once for all its callers, and again after a failure. It is shared from
 * before it begins: a `close` aborts signals, whose listeners may call `close` themselves.
 */
export class SharedCall {
  #result: Promise<void> | undefined = undefined;

  get hasBegun(): boolean {
    return this.#result !== undefined;
  }

  /** `begin` must not throw synchronously. */
  run(begin: () => Promise<void>): Promise<void> {
    if (this.#result !== undefined) return this.#result;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#result = promise;
    void begin().then(resolve, (error: unknown) => {
      this.#result = undefined;
      reject(error);
    });
    return promise;
  }
}
