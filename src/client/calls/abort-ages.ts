/** Learns the timeout of callers that limit their calls by a signal. */
import type { CallDeadline } from '../time/call-deadline.ts';

/** Fewer aborts may be single callers that have left. */
const MANY_ABORTS = 32;

export class AbortAges {
  #count = 0;
  #greatestMs = 0;

  /** Call it for each call that ends. Returns whether its signal has aborted. */
  note({ signal, deadlineMs, timeoutMs = NaN }: CallDeadline, nowMs: number): boolean {
    if (signal?.aborted !== true) return false;
    const ageMs = nowMs - (deadlineMs - timeoutMs);
    if (ageMs >= 0) {
      this.#count++;
      this.#greatestMs = Math.max(this.#greatestMs, ageMs);
    }
    return true;
  }

  /** Returns how long before its deadline a call's signal is expected to abort. */
  earlyMs({ signal, timeoutMs = 0 }: CallDeadline): number {
    const isKnown = signal !== undefined && this.#count >= MANY_ABORTS && timeoutMs < Infinity;
    return isKnown ? Math.max(0, timeoutMs - this.#greatestMs) : 0;
  }

  reset(): void {
    this.#count = this.#greatestMs = 0;
  }
}
