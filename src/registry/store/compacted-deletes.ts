import type { ByteString } from '../schema/basics.ts';
import type { KeyRange } from '../schema/types.ts';

/** Some keys from `first` to `last`, both included, were deleted up to `revision`. */
export interface DeletedSpan {
  readonly first: ByteString;
  readonly last: ByteString;
  readonly revision: number;
}

/**
 * At this many spans, the neighbours with the longest common prefixes are merged, halving the
 * count.
 */
const MAX_SPANS = 2048;
/** The longest key that bounds a span of deletes. Longer keys are truncated to this length. */
const MAX_KEY_BYTES = 128;

/**
 * A bounded summary of the deletes in compacted history, which shows whether a watch has missed
 * one. It may report a delete in a range that had none, but never misses one. Puts need no summary,
 * because a key's `modRevision` shows them.
 */
export class CompactedDeletes {
  /** The key ranges with deletes, in key order and without overlaps. */
  #spans: DeletedSpan[];
  #knownAfter: number;

  constructor(knownAfter: number, spans: DeletedSpan[] = []) {
    this.#knownAfter = knownAfter;
    this.#spans = spans;
  }

  /** Deletes up to this revision are not covered by the summary. */
  get knownAfter(): number {
    return this.#knownAfter;
  }

  get spans(): readonly DeletedSpan[] {
    return this.#spans;
  }

  /** Records a delete. Calls must come in revision order. */
  add(key: ByteString, revision: number): void {
    const short = shortened(key);
    const at = this.#firstReaching(short);
    const span = this.#spans[at];
    if (span !== undefined && span.first <= short) this.#spans[at] = { ...span, revision };
    else this.#spans.splice(at, 0, { first: short, last: short, revision });
    if (this.#spans.length >= MAX_SPANS) this.#spans = merged(this.#spans);
  }

  forgetUpTo(revision: number): void {
    if (revision <= this.#knownAfter) return;
    this.#knownAfter = revision;
    if (this.#spans.length > 0) this.#spans = this.#spans.filter((one) => one.revision > revision);
  }

  /** Whether a key of the range may have been deleted at revision `from` or later. */
  mayHave({ start, end }: KeyRange, from: number): boolean {
    if (from <= this.#knownAfter) return true;
    for (let at = this.#firstReaching(shortened(start)); at < this.#spans.length; at++) {
      const { first, revision } = this.#spans[at]!;
      if (end !== undefined && first >= end) return false;
      if (revision >= from) return true;
    }
    return false;
  }

  /** The index of the first span that ends at or after `key`. */
  #firstReaching(key: ByteString): number {
    let low = 0;
    for (let high = this.#spans.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#spans[middle]!.last < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * Truncates a key to `MAX_KEY_BYTES`. It copies, because a slice would keep the whole key in
 * memory.
 */
function shortened(key: ByteString): ByteString {
  return key.length <= MAX_KEY_BYTES ? key : key.slice(0, MAX_KEY_BYTES).split('').join('');
}

/**
 * Halves the number of spans. It merges the neighbours with the longest common prefixes, so that
 * the merged spans rarely cover unrelated prefixes.
 */
function merged(spans: readonly DeletedSpan[]): DeletedSpan[] {
  const shared = spans.map(({ first }, i) =>
    i === 0 ? -1 : sharedBytes(spans[i - 1]!.last, first),
  );
  const closest = [...shared.keys()].toSorted((a, b) => shared[b]! - shared[a]! || a - b);
  const closed = new Set(closest.slice(0, spans.length / 2));
  const left: DeletedSpan[] = [];
  for (const [i, span] of spans.entries()) {
    const { first, revision } = closed.has(i) ? left.pop()! : span;
    left.push({ first, last: span.last, revision: Math.max(revision, span.revision) });
  }
  return left;
}

function sharedBytes(one: ByteString, other: ByteString): number {
  let count = 0;
  while (count < one.length && one.charCodeAt(count) === other.charCodeAt(count)) count++;
  return count;
}
