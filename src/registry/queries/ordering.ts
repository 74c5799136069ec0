/** The filters and orders of ranges. */
import { compareStored, type KeyVersion } from '../store/key-version.ts';
import { sortInSteps, type Steps } from '../steps.ts';
import type { RangeSelection } from '../language/types.ts';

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

/** Whether the index of keys has this order, read forwards or backwards. */
export function isByKey(select: RangeSelection | undefined): boolean {
  return select === undefined || select.sortBy === 'key';
}

type Order = (a: KeyVersion, b: KeyVersion) => number;

function orderOf({ sortBy, descending }: RangeSelection): Order {
  const sign = descending ? -1 : 1;
  if (sortBy === 'value') return (a, b) => sign * compareStored(a.stored, b.stored);
  return (a, b) => {
    const [left, right] = [a[sortBy], b[sortBy]];
    return left === right ? 0 : left < right ? -sign : sign;
  };
}

function weightOfValue({ valueLength }: KeyVersion): number {
  return 1 + valueLength / BYTES_PER_ITEM;
}

/**
 * Finds the first `count` versions in a sort order, and never holds more. Versions have to be added
 * in the order of their keys, which also decides between equal ones.
 */
export class FirstInOrder {
  readonly #byTarget: Order;
  readonly #order: Order;
  readonly #weightOf: typeof weightOfValue | undefined;
  readonly #count: number;
  /** With a finite count, this is a binary heap whose root is the last version in the order. */
  readonly #kept: KeyVersion[] = [];

  constructor(select: RangeSelection, count: number) {
    const byTarget = orderOf(select);
    this.#byTarget = byTarget;
    this.#order = (a, b) => byTarget(a, b) || (a.key < b.key ? -1 : 1);
    this.#weightOf = select.sortBy === 'value' ? weightOfValue : undefined;
    this.#count = count;
  }

  add(version: KeyVersion): void {
    const kept = this.#kept;
    if (this.#count === Infinity) kept.push(version);
    else if (kept.length < this.#count) this.#insert(version);
    else if (this.#byTarget(version, kept[0]!) < 0) this.#replaceRoot(version);
  }

  sorted(): Steps<KeyVersion[]> {
    return sortInSteps(this.#kept, this.#order, this.#weightOf);
  }

  #insert(version: KeyVersion): void {
    const kept = this.#kept;
    let at = kept.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (this.#order(kept[parent]!, version) > 0) break;
      kept[at] = kept[parent]!;
      at = parent;
    }
    kept[at] = version;
  }

  #replaceRoot(version: KeyVersion): void {
    const kept = this.#kept;
    let at = 0;
    for (let child = 1; child < kept.length; child = 2 * at + 1) {
      if (child + 1 < kept.length && this.#order(kept[child + 1]!, kept[child]!) > 0) child++;
      if (this.#order(version, kept[child]!) > 0) break;
      kept[at] = kept[child]!;
      at = child;
    }
    kept[at] = version;
  }
}
