/** The signal of a run, which knows whether its abort may have reached the handler. */
import { getEventListeners, setMaxListeners } from 'node:events';
import { abortDetached, checkOnRead } from '../../system/index.ts';

/** Returns the internal properties that have a value. */
function symbolsOf(signal: AbortSignal): symbol[] {
  const symbols = Object.getOwnPropertySymbols(signal);
  return symbols.filter((symbol) => Reflect.get(signal, symbol) !== undefined);
}

/** `AbortSignal.any` adds no listener to its sources, but Node.js marks them with symbols. */
function mayBeCombined(signal: AbortSignal): boolean {
  const { signal: sample } = new AbortController();
  const before = symbolsOf(sample);
  AbortSignal.any([sample]);
  const marks = symbolsOf(sample).filter((symbol) => !before.includes(symbol));
  return marks.length === 0 || symbolsOf(signal).some((symbol) => marks.includes(symbol));
}

export class RunSignal {
  readonly signal: AbortSignal;
  /** Whether something listened at the abort, or has looked at the signal since. */
  isNoticed = false;
  readonly #controller = new AbortController();
  #hasAborted = false;

  /** @param check may abort the signal, just before it is read */
  constructor(check: () => void) {
    const { signal } = this.#controller;
    setMaxListeners(0, signal);
    this.signal = checkOnRead(signal, check, () => (this.isNoticed ||= this.#hasAborted));
  }

  abort(reason: unknown): void {
    if (this.#hasAborted) return;
    this.#hasAborted = true;
    try {
      const { signal } = this;
      this.isNoticed = mayBeCombined(signal) || getEventListeners(signal, 'abort').length > 0;
    } catch {
      // The signals of another platform, as in jsdom, may have any listeners.
      this.isNoticed = true;
    }
    abortDetached(this.#controller, reason);
  }
}
