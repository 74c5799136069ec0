/**
 * Ctrl-C ends a command early, and the command prints its results so far. A second Ctrl-C ends it
 * at once.
 */

/** The exit code that shells use for a command that SIGINT ended. */
const KILLED_BY_INTERRUPT = 130;

export class Interruption implements Disposable {
  readonly #controller = new AbortController();
  readonly #came = new Promise<undefined>((resolve) => {
    this.#controller.signal.addEventListener('abort', () => resolve(undefined));
  });

  constructor() {
    process.on('SIGINT', this.#interrupt);
    process.on('SIGTERM', this.#interrupt);
  }

  /** Aborts at the first Ctrl-C. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get hasCome(): boolean {
    return this.signal.aborted;
  }

  /**
   * Resolves with the result of `begun`, or with undefined at Ctrl-C. It does not cancel the work.
   */
  async unlessInterrupted<T>(begun: Promise<T>): Promise<T | undefined> {
    return await Promise.race([begun, this.#came]);
  }

  [Symbol.dispose](): void {
    process.off('SIGINT', this.#interrupt);
    process.off('SIGTERM', this.#interrupt);
  }

  readonly #interrupt = (): void => {
    if (this.hasCome) process.exit(KILLED_BY_INTERRUPT);
    this.#controller.abort();
  };
}
