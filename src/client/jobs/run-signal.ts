/** The signal of a run, which knows whether its abort may have reached the handler. */
import { getEventListeners, setMaxListeners } from 'node:events';
import { abortDetached, checkOnRead } from '../../system/index.ts';

const symbolsOf = (signal: AbortSignal): number => Object.getOwnPropertySymbols(signal).length;

/** `AbortSignal.any` adds no listener to its sources, but Node.js marks them with a symbol. */
function marksSources(): boolean {
  const { signal } = new AbortController();
  const before = symbolsOf(signal);
  AbortSignal.any([signal]);
  return symbolsOf(signal) > before;
}

export class RunSignal {
  readonly signal: AbortSignal;
  /** Whether something listened at the abort, or has looked at the signal since. */
  isNoticed = false;
  readonly #controller = new AbortController();
  readonly #symbols: number;
  #hasAborted = false;

  /** @param check may abort the signal, just before it is read */
  constructor(check: () => void) {
    const { signal } = this.#controller;
    setMaxListeners(0, signal);
    this.signal = checkOnRead(signal, check, () => (this.isNoticed ||= this.#hasAborted));
    this.#symbols = symbolsOf(signal);
  }

  abort(reason: unknown): void {
    if (this.#hasAborted) return;
    this.#hasAborted = true;
    try {
      const mayBeCombined = symbolsOf(this.signal) > this.#symbols || !marksSources();
      this.isNoticed = mayBeCombined || getEventListeners(this.signal, 'abort').length > 0;
    } catch {
      // The signals of another platform, as in jsdom, may have any listeners.
      this.isNoticed = true;
    }
    abortDetached(this.#controller, reason);
  }
}
