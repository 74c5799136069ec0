import type { Histogram } from '../../metrics/index.ts';

const TICKS_PER_MS = 100;
/** For how many of the latest commits the time is remembered. */
const MARKS = 1024;

/**
 * When a call passed its stages, in ticks of `CallTiming`:
 *
 *     begun ── queued in this node ── taken ── decided ── applied here ── done
 *
 * A command is taken when it enters the log, and decided when it is committed. A read is taken when
 * the leader is asked for its index, and decided when a majority has confirmed that leader.
 */
export interface CallStages {
  /**
   * When the call entered the log, or its read index was requested. Undefined while the call waits
   * in the queue of this node.
   */
  readonly takenAt: number | undefined;
  /**
   * When the command was committed, or the read confirmed. Undefined before that, and for a
   * forwarded call.
   */
  readonly decidedAt: number | undefined;
  readonly doneAt: number;
}

/**
 * Times a node's calls without extra clock reads: the node already reads the clock for each call
 * that it accepts and after each entry that it applies, and this object keeps the last reading.
 *
 * Times are 32-bit counts of ticks of 1/100 ms, which wrap around after almost 12 hours. V8 stores
 * such numbers in an object without allocating memory, unlike fractions.
 */
export class CallTiming {
  /** The last reading of the clock, in ticks of 1/100 ms. */
  ticks = 0;
  /** The stages of the calls that are being settled now. */
  #takenAt: number | undefined = undefined;
  #decidedAt: number | undefined = undefined;
  #doneAt = 0;
  /** The log index that was applied for these calls; 0 for reads. */
  #index = 0;
  /** A ring buffer of commits: the last index of each, and when it was committed. */
  readonly #committed = new Float64Array(MARKS);
  readonly #committedAt = new Int32Array(MARKS);
  #marks = 0;

  /** Records a reading of the clock. */
  read(nowMs: number): number {
    this.ticks = (nowMs * TICKS_PER_MS) | 0;
    return nowMs;
  }

  /** Records that the entries up to `index` were committed just now. */
  committed(index: number): void {
    const slot = this.#marks++ % MARKS;
    this.#committed[slot] = index;
    this.#committedAt[slot] = this.ticks;
  }

  /**
   * Sets what `stages` returns for the next commands: they entered the log at `takenAt`, and were
   * applied at `index`.
   */
  applied(takenAt: number, index: number): void {
    this.#takenAt = takenAt;
    this.#doneAt = this.ticks;
    this.#index = index;
  }

  /** Sets what `stages` returns for the next calls that are settled. */
  passed(takenAt: number, decidedAt: number | undefined): void {
    this.#takenAt = takenAt;
    this.#decidedAt = decidedAt;
    this.#doneAt = this.ticks;
    this.#index = 0;
  }

  /** Clears the stages, so that the next calls settled count as never having left the queue. */
  reset(): void {
    this.#takenAt = undefined;
    this.#decidedAt = undefined;
    this.#index = 0;
  }

  /** The stages of the call that is being settled. Valid only during its callback. */
  stages(): CallStages {
    const decidedAt = this.#index > 0 ? this.#commitOf(this.#index) : this.#decidedAt;
    const doneAt = this.#takenAt === undefined ? this.ticks : this.#doneAt;
    return { takenAt: this.#takenAt, decidedAt, doneAt };
  }

  /** Whether at least this many ms have passed since `from`, a value of `ticks`. */
  hasPassed(ms: number, from: number): boolean {
    return ((this.ticks - from) | 0) >= ms * TICKS_PER_MS;
  }

  /** The time between two values of `ticks`, in ms. */
  msBetween(from: number, to: number): number {
    return ((to - from) | 0) / TICKS_PER_MS;
  }

  /**
   * Records the time since `begunAt`, a value of `ticks`, for `calls` calls. A `begunAt` of 0 means
   * that the call is not measured.
   */
  measure(histogram: Histogram, begunAt: number, calls?: number): void {
    if (begunAt !== 0) histogram.observe(this.msBetween(begunAt, this.ticks) / 1000, calls);
  }

  /**
   * Returns when this index was committed: the time of the oldest remembered commit that includes
   * it.
   */
  #commitOf(index: number): number {
    for (let mark = Math.max(0, this.#marks - MARKS); mark < this.#marks; mark++) {
      if (this.#committed[mark % MARKS]! >= index) return this.#committedAt[mark % MARKS]!;
    }
    return this.ticks;
  }
}
