/** Helpers for waits that can end early: by a signal, a deadline or the loss of a session. */
import { setMaxListeners } from 'node:events';
import { HoldfastError } from '../../base/index.ts';
import { abortDetached, onAbort } from '../../system/index.ts';
import type { ClientEnvironment } from './environment.ts';

/**
 * Returns a controller whose signal may have any number of listeners, of any requests. By default
 * Node.js warns of a leak when there are more than ten.
 */
export function sharedController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  controller.abort = (reason) => abortDetached(controller, reason);
  // Keeps the native listener, which each burst of calls would otherwise add and remove.
  onAbort(controller.signal, () => undefined);
  return controller;
}

/** The subset of `AbortSignal` that the client's waits use. */
export interface StopSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

const NONE: readonly never[] = [];

/** Returns the items other than `item`. Allocates nothing for the usual list of one. */
export function without<T>(items: readonly T[], item: T): readonly T[] {
  return items.length === 1 && items[0] === item ? NONE : items.filter((one) => one !== item);
}

/**
 * A cheaper replacement for `AbortController`, used because each lock request creates a signal that
 * is rarely aborted.
 */
class EndSignal implements StopSignal {
  reason: HoldfastError | undefined = undefined;
  #listeners: readonly (() => void)[] = NONE;

  get aborted(): boolean {
    return this.reason !== undefined;
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners = this.#listeners.length === 0 ? [listener] : [...this.#listeners, listener];
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners = without(this.#listeners, listener);
  }

  /** Aborts with a reason. Later calls have no effect. */
  abort(reason: HoldfastError): void {
    if (this.aborted) return;
    this.reason = reason;
    const listeners = this.#listeners;
    this.#listeners = NONE;
    for (const listener of listeners) listener();
  }
}

export function abortError(signal: StopSignal, what: string, more = ''): HoldfastError {
  const cause: unknown = signal.reason;
  return new HoldfastError('aborted', `${what} was aborted by its signal${more}`, { cause });
}

/**
 * Ends a wait at the first of several causes, such as a signal or a timeout. `signal` propagates
 * the end to all work involved. Call `dispose` when the wait is over.
 */
export class WaitEnd {
  readonly #signal = new EndSignal();
  readonly #releases: (() => void)[] = [];

  get signal(): StopSignal {
    return this.#signal;
  }

  /** Why the wait ended; undefined while it continues. */
  get error(): HoldfastError | undefined {
    return this.#signal.reason;
  }

  throwIfEnded(): void {
    const { error } = this;
    if (error !== undefined) throw error;
  }

  end(error: HoldfastError): void {
    this.#signal.abort(error);
  }

  onAbortOf(signal: StopSignal | undefined, error: () => HoldfastError): this {
    if (signal === undefined) return this;
    const listener = (): void => this.end(error());
    if (signal.aborted) listener();
    this.#releases.push(onAbort(signal, listener));
    return this;
  }

  after(
    delayMs: number | undefined,
    environment: ClientEnvironment,
    error: () => HoldfastError,
  ): this {
    if (delayMs === undefined) return this;
    return this.whenLasting(delayMs, environment, () => this.end(error()));
  }

  /** Calls `callback` after `delayMs`, unless `dispose` is called first. */
  whenLasting(delayMs: number, environment: ClientEnvironment, callback: () => void): this {
    this.#releases.push(environment.setTimer(delayMs, callback));
    return this;
  }

  /** Resolves or rejects as the promise does, or rejects with `error` if the wait ends first. */
  race<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const ended = (): void => reject(this.error ?? new Error('the wait ended'));
      if (this.signal.aborted) ended();
      this.signal.addEventListener('abort', ended);
      promise.then(resolve, reject).finally(() => {
        this.signal.removeEventListener('abort', ended);
      });
    });
  }

  dispose(): void {
    for (const release of this.#releases) release();
    this.#releases.length = 0;
  }
}

/** Resolves after `delayMs`, or at once when the signal is aborted. */
export function pause(
  delayMs: number,
  environment: ClientEnvironment,
  signal: StopSignal | undefined,
): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const finish = (): void => {
      cancel();
      ignoreAbort();
      resolve();
    };
    const cancel = environment.setTimer(delayMs, finish);
    const ignoreAbort = onAbort(signal, finish);
  });
}

/** Resolves when the promise has settled, or after `maxMs` if that comes first. */
export function settledWithin(
  promise: PromiseLike<unknown>,
  maxMs: number,
  environment: ClientEnvironment,
): Promise<void> {
  return new Promise((resolve) => {
    const cancel = environment.setTimer(maxMs, resolve);
    const settled = (): void => {
      cancel();
      resolve();
    };
    promise.then(settled, settled);
  });
}
