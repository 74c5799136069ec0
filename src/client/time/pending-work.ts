import type { ClientEnvironment } from './environment.ts';
import { settledWithin } from './waiting.ts';

/** Counts work in progress, so that `close` can wait for it. */
export class PendingWork {
  #count = 0;
  #onIdle: (() => void) | undefined = undefined;

  get isIdle(): boolean {
    return this.#count === 0;
  }

  /**
   * Counts the work until it has settled. Await the returned promise in its place, which keeps
   * the callers in the stack of its error.
   */
  add<T>(work: Promise<T>): Promise<T> {
    this.#count++;
    return work.then(this.#resolved, this.#rejected);
  }

  /** Like `add`, without another promise. The caller must call `end`. */
  begin(): void {
    this.#count++;
  }

  end(): void {
    if (--this.#count === 0) this.#onIdle?.();
  }

  /** Resolves when no work is left, or after `maxMs`. Only one caller may wait at a time. */
  async idleWithin(maxMs: number, environment: ClientEnvironment): Promise<void> {
    if (this.isIdle) return;
    const idle = new Promise<void>((resolve) => (this.#onIdle = resolve));
    await settledWithin(idle, maxMs, environment);
  }

  // `finally` would do, but takes three promises in place of one.
  readonly #resolved = <T>(value: T): T => (this.end(), value);
  readonly #rejected = (error: unknown): never => {
    this.end();
    throw error;
  };
}
