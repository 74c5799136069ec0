import type { Histogram } from '../../metrics/index.ts';

const TICKS_PER_MS = 100;
/** Turns whose commits are remembered. */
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
  /** Undefined while the call waits in the queue of this node. */
  readonly takenAt: number | undefined;
  /** Undefined while it is not decided, and for work that another node does. */
  readonly decidedAt: number | undefined;
  readonly doneAt: number;
}

/**
 * Times the calls of a node without reading the clock for them: the node reads it for each call
 * that it takes and after each entry that it applies, and this object keeps the last reading.
 *
 * Times are counted in ticks of 1/100 ms as 32-bit numbers, which start again after 11 hours. V8
 * stores such numbers in an object without allocating memory, unlike fractions.
 */
export class CallTiming {
  /** The last reading. */
  ticks = 0;
  /** The stages of the calls that are being answered now. */
  #takenAt: number | undefined = undefined;
  #decidedAt: number | undefined = undefined;
  #doneAt = 0;
  /** The log index that was applied for them; 0 for reads. */
  #index = 0;
  /** A ring of commits: the last index of each, and when it was committed. */
  readonly #committed = new Float64Array(MARKS);
  readonly #committedAt = new Int32Array(MARKS);
  #marks = 0;

  /** Notes a reading of the clock. */
  read(nowMs: number): number {
    this.ticks = (nowMs * TICKS_PER_MS) | 0;
    return nowMs;
  }

  /** Entries up to `index` were committed just now. */
  committed(index: number): void {
    const slot = this.#marks++ % MARKS;
    this.#committed[slot] = index;
    this.#committedAt[slot] = this.ticks;
  }

  /** The commands answered from now on were taken at that time, and `index` was applied. */
  applied(takenAt: number, index: number): void {
    this.#takenAt = takenAt;
    this.#doneAt = this.ticks;
    this.#index = index;
  }

  /** The calls answered from now on passed these stages. */
  passed(takenAt: number, decidedAt: number | undefined): void {
    this.#takenAt = takenAt;
    this.#decidedAt = decidedAt;
    this.#doneAt = this.ticks;
    this.#index = 0;
  }

  /** The calls answered from now on never left the queue. */
  reset(): void {
    this.#takenAt = undefined;
    this.#decidedAt = undefined;
    this.#index = 0;
  }

  /** The stages of the call that is being answered. Valid until its answer was given. */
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
   * Adds the time since `begunAt`, a value of `ticks`, for so many calls. 0 stands for a call not
   * to be measured.
   */
  measure(histogram: Histogram, begunAt: number, calls?: number): void {
    if (begunAt !== 0) histogram.observe(this.msBetween(begunAt, this.ticks) / 1000, calls);
  }

  /** The oldest commit that is remembered and contains the index. */
  #commitOf(index: number): number {
    for (let mark = Math.max(0, this.#marks - MARKS); mark < this.#marks; mark++) {
      if (this.#committed[mark % MARKS]! >= index) return this.#committedAt[mark % MARKS]!;
    }
    return this.ticks;
  }
}
