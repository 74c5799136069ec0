import type { HoldfastError } from '../../base/index.ts';
import { bindContext, checkOnRead, onAbort } from '../../system/index.ts';
import { sharedController, type StopSignal } from '../time/waiting.ts';

/** Calls listeners outside of any request, since they may belong to other ones. */
const callDetached = bindContext((listeners: readonly (() => void)[]) => {
  for (const listener of listeners) listener();
});

/**
 * Signals the end of a session. It creates an `AbortSignal` only on demand: each `withLock` has a
 * session whose signal no program can read.
 */
export class SessionSignal implements StopSignal {
  readonly #check: () => void;
  readonly #listeners = new Set<() => void>();
  #reason: HoldfastError | undefined = undefined;
  #controller: AbortController | undefined = undefined;

  /** @param check called before each read, so that it can abort first: see `checkOnRead` */
  constructor(check: () => void) {
    this.#check = check;
  }

  get reason(): HoldfastError | undefined {
    if (this.#reason === undefined) this.#check();
    return this.#reason;
  }

  get aborted(): boolean {
    return this.reason !== undefined;
  }

  /** It aborts before any listener is called. Its own listeners follow those of this object. */
  get native(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = sharedController();
      const signal = checkOnRead(this.#controller.signal, this.#check);
      if (this.#reason === undefined) onAbort(signal, () => this.#notify());
      else this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.add(listener);
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener);
  }

  /** Must be called at most once. */
  abort(reason: HoldfastError): void {
    this.#reason = reason;
    if (this.#controller === undefined) this.#notify();
    else this.#controller.abort(reason);
  }

  #notify(): void {
    callDetached([...this.#listeners]);
    this.#listeners.clear();
  }
}
