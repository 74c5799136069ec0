/** Learns the timeout of callers that limit their calls by a signal. */
import type { CallDeadline } from '../time/call-deadline.ts';
import type { StopSignal } from '../time/waiting.ts';

/** Fewer aborts may be single callers that have left. */
const MANY_ABORTS = 32;

export class AbortAges {
  #count = 0;
  #greatestMs = 0;
  /** The first calls that ended in time. `AbortSignal.timeout` still aborts their signals. */
  #watched: CallDeadline[] = [];
  /** The signal of the latest call that ended in time. */
  #latest: StopSignal | undefined = undefined;
  /** The signal of the latest aborted call. A batch that was cancelled counts as one caller. */
  #lastAborted: StopSignal | undefined = undefined;

  /** Call it for each call that ends. Returns whether its signal has aborted. */
  note(deadline: CallDeadline, nowMs: number, wasSent = false): boolean {
    while (hasTimedOut(this.#watched[0]?.signal)) this.#add(this.#watched.shift()!, nowMs);
    const { signal } = deadline;
    if (signal === undefined) return false;
    if (!this.#mayBeShort(deadline)) return signal.aborted;
    if (signal.aborted) {
      if (signal !== this.#lastAborted) this.#add(deadline, nowMs);
      this.#lastAborted = signal;
      return true;
    }
    // This call has outlasted the aborted ones, so their time does not hold for all signals.
    const hasOutlasted = wasSent && ageOf(deadline, nowMs) > this.#greatestMs;
    if (hasOutlasted && signal !== this.#latest) this.#count = 0;
    const isWanted = this.#count + this.#watched.length < MANY_ABORTS;
    if (isWanted && signal !== this.#latest) this.#watched.push(deadline);
    this.#latest = signal;
    return false;
  }

  /** Whether a call shares its signal with those that are being served. */
  isInBatch({ signal }: CallDeadline): boolean {
    return signal === this.#latest;
  }

  /** Returns how long before its deadline a call's signal is expected to abort. */
  earlyMs(deadline: CallDeadline): number {
    const { timeoutMs } = deadline;
    const isKnown =
      this.#count >= MANY_ABORTS && timeoutMs < Infinity && this.#mayBeShort(deadline);
    return isKnown ? Math.max(0, timeoutMs - this.#greatestMs) : 0;
  }

  reset(): void {
    this.#count = this.#greatestMs = 0;
    this.#watched = [];
    this.#latest = this.#lastAborted = undefined;
  }

  /**
   * Whether a call's signal may be like those that have aborted. It is not if the call has its own
   * `timeout`, or if the signal had outlived those when the call began.
   */
  #mayBeShort({ deadlineMs, timeoutMs, signalSinceMs }: CallDeadline): boolean {
    if (signalSinceMs === undefined) return false;
    return this.#count < MANY_ABORTS || deadlineMs - timeoutMs - signalSinceMs <= this.#greatestMs;
  }

  #add(deadline: CallDeadline, nowMs: number): void {
    const ageMs = ageOf(deadline, nowMs);
    if (Number.isNaN(ageMs) || ageMs < 0) return;
    this.#count++;
    this.#greatestMs = Math.max(this.#greatestMs, ageMs);
  }
}

/** NaN for a call with an infinite timeout. */
function ageOf({ deadlineMs, timeoutMs }: CallDeadline, nowMs: number): number {
  return nowMs - (deadlineMs - timeoutMs);
}

/** A signal that aborts for another reason, such as the end of a request, shows no timeout. */
function hasTimedOut(signal: StopSignal | undefined): boolean {
  return signal?.aborted === true && Object(signal.reason).name === 'TimeoutError';
}
