import type { KeyRange } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/** Ranges of names, merged and in order, so that a look-up is one binary search. */
export class NameRanges {
  readonly #starts: ByteString[] = [];
  /** The exclusive end of each range. Only the last may be undefined, which means unbounded. */
  readonly #ends: (ByteString | undefined)[] = [];

  /** `ranges` may overlap, and be in any order. */
  constructor(ranges: readonly KeyRange[]) {
    for (const { start, end } of ranges.toSorted((a, b) => (a.start < b.start ? -1 : 1))) {
      const last = this.#ends.length - 1;
      const lastEnd = this.#ends[last];
      if (last >= 0 && (lastEnd === undefined || start <= lastEnd)) {
        if (lastEnd !== undefined && (end === undefined || end > lastEnd)) this.#ends[last] = end;
      } else if (end === undefined || start < end) {
        this.#starts.push(start);
        this.#ends.push(end);
      }
    }
  }

  get all(): readonly KeyRange[] {
    return this.#starts.map((start, i) => ({ start, end: this.#ends[i] }));
  }

  has(name: ByteString): boolean {
    const from = this.#begunBy(name);
    if (from === 0) return false;
    const end = this.#ends[from - 1];
    return end === undefined || name < end;
  }

  /**
   * The first name in a range that these ranges do not cover; undefined if they cover all of it.
   */
  gap(start: ByteString, end: ByteString | undefined): ByteString | undefined {
    const from = this.#begunBy(start);
    if (from > 0) {
      const covered = this.#ends[from - 1];
      if (covered === undefined || (end !== undefined && end <= covered)) return undefined;
      if (covered > start) return covered;
    }
    return end !== undefined && end <= start ? undefined : start;
  }

  /** The number of ranges that begin with this name or before it. */
  #begunBy(name: ByteString): number {
    let from = 0;
    for (let to = this.#starts.length; from < to;) {
      const middle = (from + to) >>> 1;
      if (this.#starts[middle]! <= name) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
