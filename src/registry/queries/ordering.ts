/** The filters and orders of ranges. */
import { compareStored, type KeyVersion } from '../store/key-version.ts';
import { ITEMS_PER_STEP, sortInSteps, type Steps } from '../steps.ts';
import type { RangeSelection } from '../language/types.ts';

/** `FirstInOrder` sorts and trims its versions once it has this many for each one it returns. */
const SORTED_PER_WANTED = 4;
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
 * Finds the first `count` versions in a sort order, with memory in proportion to `count`. The sort
 * is stable: equal versions stay in the order in which they were added.
 */
export class FirstInOrder {
  readonly #order: Order;
  readonly #weightOf: typeof weightOfValue | undefined;
  readonly #count: number;
  #kept: KeyVersion[] = [];
  /** Once there are enough, the last of them: what does not come before it is left out. */
  #last: KeyVersion | undefined;

  constructor(select: RangeSelection, count: number) {
    this.#order = orderOf(select);
    this.#weightOf = select.sortBy === 'value' ? weightOfValue : undefined;
    this.#count = count;
  }

  add(version: KeyVersion): void {
    if (this.#last === undefined || this.#order(version, this.#last) < 0) this.#kept.push(version);
  }

  /** Takes the steps of a scan that calls `add`, and drops surplus versions between them. */
  *during<T>(scan: Steps<T>): Steps<T> {
    const most = Math.max(ITEMS_PER_STEP, SORTED_PER_WANTED * this.#count);
    for (;;) {
      const step = scan.next();
      if (step.done === true) return step.value;
      yield;
      if (this.#kept.length < most) continue;
      this.#kept = yield* this.sorted();
      this.#last = this.#kept.at(-1);
    }
  }

  *sorted(): Steps<KeyVersion[]> {
    const all = yield* sortInSteps(this.#kept, this.#order, this.#weightOf);
    if (all.length > this.#count) all.length = this.#count;
    return all;
  }
}
