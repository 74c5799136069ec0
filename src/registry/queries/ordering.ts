/** Filtering and sorting for range queries. */
import { Heap } from '../../base/index.ts';
import { compareStored, type KeyVersion } from '../store/key-version.ts';
import { compareAsNumbers } from '../store/whole-numbers.ts';
import { sortInSteps, type Steps } from '../steps.ts';
import type { RangeSelection } from '../schema/types.ts';

/** Comparing this many bytes of two values takes as long as handling one item of a sort. */
const BYTES_PER_ITEM = 64;

export function matches(record: KeyVersion, select: RangeSelection | undefined): boolean {
  if (select === undefined) return true;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = select;
  return (
    record.modRevision >= minModRevision &&
    (maxModRevision === 0 || record.modRevision <= maxModRevision) &&
    record.createRevision >= minCreateRevision &&
    (maxCreateRevision === 0 || record.createRevision <= maxCreateRevision)
  );
}

export function hasFilter(select: RangeSelection): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = select;
  return minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
}

/** Whether the range is sorted by key, so that the key index already has the order. */
export function isByKey(select: RangeSelection | undefined): boolean {
  return select === undefined || select.sortBy === 'key';
}

/** Whether sorting the range reads its values. */
export function isByValue({ sortBy }: RangeSelection): boolean {
  return sortBy === 'value' || sortBy === 'number';
}

type Order = (a: KeyVersion, b: KeyVersion) => number;

function orderOf({ sortBy, descending }: RangeSelection): Order {
  const sign = descending ? -1 : 1;
  if (sortBy === 'value') return (a, b) => sign * compareStored(a.stored, b.stored);
  if (sortBy === 'number') return (a, b) => sign * compareAsNumbers(a.stored, b.stored);
  return (a, b) => {
    const [left, right] = [a[sortBy], b[sortBy]];
    return left === right ? 0 : left < right ? -sign : sign;
  };
}

function weightOfValue({ valueLength }: KeyVersion): number {
  return 1 + valueLength / BYTES_PER_ITEM;
}

/**
 * Keeps the first `count` versions in a sort order (top-k). Add versions in key order, which also
 * breaks ties.
 */
export class FirstInOrder {
  readonly #byTarget: Order;
  readonly #order: Order;
  readonly #weightOf: typeof weightOfValue | undefined;
  readonly #count: number;
  /** The versions kept for a finite count. The heap is reversed: its first is the next to drop. */
  readonly #best = new Heap<KeyVersion>((a, b) => this.#order(a, b) > 0);
  /** The versions kept for an infinite count, which needs no heap. */
  readonly #all: KeyVersion[] = [];

  constructor(select: RangeSelection, count: number) {
    const byTarget = orderOf(select);
    this.#byTarget = byTarget;
    this.#order = (a, b) => byTarget(a, b) || (a.key < b.key ? -1 : 1);
    this.#weightOf = isByValue(select) ? weightOfValue : undefined;
    this.#count = count;
  }

  add(version: KeyVersion): void {
    const best = this.#best;
    if (this.#count === Infinity) this.#all.push(version);
    else if (best.size < this.#count) best.push(version);
    else if (this.#byTarget(version, best.first!) < 0) best.updateAt(0, version);
  }

  sorted(): Steps<KeyVersion[]> {
    const kept = this.#count === Infinity ? this.#all : this.#best.toArray();
    return sortInSteps(kept, this.#order, this.#weightOf);
  }
}
