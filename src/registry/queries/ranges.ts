import { compareStored, EMPTY_VALUE, KeyVersion } from '../store/key-version.ts';
import { checkRevision } from './moments.ts';
import { refuse } from '../refusal.ts';
import { type ScanBudget, scanInSteps } from './scan.ts';
import { ITEMS_PER_STEP, sortInSteps, type Steps } from '../steps.ts';
import type { RegistryState } from '../state.ts';
import type {
  KeyRange,
  KeyView,
  RangeQuery,
  RangeSelection,
  RegistryRefusal,
} from '../language/types.ts';
import type { ByteString, Revision } from '../language/basics.ts';

/** The assumed size of a record, without its key and value. */
export const RECORD_BYTES = 64;
/** `FirstInOrder` sorts what it has kept as soon as that is so many times what is wanted. */
const SORTED_PER_WANTED = 4;
/** If more are wanted, it keeps all, and sorts them in steps at the end. */
const MAX_SORTED_AT_ONCE = 1024;

/** How large an answer may be, and how many keys may be visited for it. */
export interface ReadRoom {
  readonly bytes: number;
  readonly budget: ScanBudget;
  /** Return at least one record, however large it is. */
  readonly atLeastOne: boolean;
}

export interface RangeRead {
  readonly views: readonly KeyView[];
  readonly more: boolean;
  readonly bytes: number;
  /**
   * The key from which to continue when the budget was spent. A range that is not in key order
   * cannot be continued, and its records must not be used then.
   */
  readonly next: ByteString | undefined;
}

export interface RangeCount {
  readonly count: number;
  /** As in `RangeRead`. */
  readonly next: ByteString | undefined;
}

/** The bytes of an answer that a record takes. */
export function bytesOfRead(record: KeyVersion): number {
  return RECORD_BYTES + record.key.length + record.valueLength + record.node.length;
}

export function checkKeyRange({ start, end }: KeyRange): RegistryRefusal | undefined {
  if (end === undefined || end >= start) return undefined;
  return refuse('invalid-argument', 'the end of a range must not be before its start');
}

/** Returns a refusal when the range is invalid or its revision cannot be read. */
export function checkRange(state: RegistryState, query: RangeQuery): RegistryRefusal | undefined {
  return checkRevision(state, query.revision) ?? checkKeyRange(query);
}

/**
 * Reads the records of a range. If the range asks for the latest revision, changes under way are
 * included.
 */
export function* readRange(
  state: RegistryState,
  query: RangeQuery,
  room: ReadRoom,
): Steps<RangeRead> {
  const limit = query.limit === 0 ? Infinity : query.limit;
  const views: KeyView[] = [];
  let bytes = 0;
  let more = false;
  const take = (found: KeyVersion): boolean => {
    const record = query.keysOnly ? withoutValue(found) : found;
    const after = bytes + bytesOfRead(record);
    const fits = after <= room.bytes || (room.atLeastOne && views.length === 0);
    more = views.length >= limit || !fits;
    if (more) return false;
    bytes = after;
    views.push({ record, lock: lockOf(state, record.key, query.revision) });
    return true;
  };
  const { select } = query;
  if (inKeyOrder(query)) {
    const next = yield* visit(state, query, room.budget, take);
    return { views, more: more || next !== undefined, bytes, next };
  }
  // The one after the last shows that there are more.
  const found = new FirstInOrder(orderOf(select!), limit + 1);
  const byValue = select!.sortBy === 'value';
  const next = yield* visit(state, query, room.budget, (record) => {
    found.add(record);
    return !byValue || room.budget.spendOnValue(record.valueLength);
  });
  if (room.budget.spent) return { views, more: true, bytes, next: next ?? query.start };
  for (const record of yield* found.sorted()) {
    if (!take(record)) break;
    if (views.length % ITEMS_PER_STEP === 0) yield;
  }
  return { views, more, bytes, next };
}

export function* countRange(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<RangeCount> {
  if (isPlainCount(state, query, budget))
    return { count: state.store.countLive(query), next: undefined };
  let count = 0;
  const next = yield* visit(state, query, budget, () => {
    count++;
    return true;
  });
  return { count, next };
}

/**
 * Charges the budget for a range that a transaction will read. Counts from the index are free, and
 * so are plain ranges, which the size of the answer limits.
 */
export function* spendOnRange(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<void> {
  const { select } = query;
  if (select === undefined || isPlainCount(state, query, budget)) return;
  const byValue = select.sortBy === 'value' && !select.countOnly;
  yield* visit(
    state,
    query,
    budget,
    (record) => !byValue || budget.spendOnValue(record.valueLength),
  );
}

/** Whether the index knows the count, because the query counts all present keys. */
function isPlainCount(
  { store }: RegistryState,
  { select, revision }: RangeQuery,
  { dueAt }: ScanBudget,
): boolean {
  if (select === undefined || !select.countOnly) return false;
  if (store.expiry.due(dueAt) !== undefined) return false;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = select;
  const bounds = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision;
  return bounds === 0 && (revision === 0 || revision === store.revision);
}

/** Passes the matching versions to `take`, in key order, until it returns false. */
function visit(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
  take: (record: KeyVersion) => boolean,
): Steps<ByteString | undefined> {
  const { select, revision } = query;
  return scanInSteps(
    state,
    query,
    revision,
    budget,
    (record) => !matches(record, select) || take(record),
  );
}

function matches(record: KeyVersion, select: RangeSelection | undefined): boolean {
  if (select === undefined) return true;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = select;
  return (
    record.modRevision >= minModRevision &&
    (maxModRevision === 0 || record.modRevision <= maxModRevision) &&
    record.createRevision >= minCreateRevision &&
    (maxCreateRevision === 0 || record.createRevision <= maxCreateRevision)
  );
}

export function inKeyOrder({ select }: RangeQuery): boolean {
  return select === undefined || (select.sortBy === 'key' && !select.descending);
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

/**
 * Finds the first versions in an order. Of very many it sorts only those that may be among them.
 * Versions that are equal in this order keep the one in which they were added.
 */
class FirstInOrder {
  readonly #order: Order;
  readonly #count: number;
  #kept: KeyVersion[] = [];
  /** Once there are enough, the last of them: what does not come before it is left out. */
  #last: KeyVersion | undefined;

  constructor(order: Order, count: number) {
    this.#order = order;
    this.#count = count;
  }

  add(version: KeyVersion): void {
    if (this.#last !== undefined && this.#order(version, this.#last) >= 0) return;
    this.#kept.push(version);
    const count = this.#count;
    if (count > MAX_SORTED_AT_ONCE || this.#kept.length < SORTED_PER_WANTED * count) return;
    this.#kept = this.#kept.toSorted(this.#order).slice(0, count);
    this.#last = this.#kept.at(-1);
  }

  *sorted(): Steps<KeyVersion[]> {
    return (yield* sortInSteps(this.#kept, this.#order)).slice(0, this.#count);
  }
}

function lockOf({ store }: RegistryState, key: ByteString, revision: Revision): KeyView['lock'] {
  const { locks } = store;
  const isLatest = revision === 0 || revision === store.revision;
  return isLatest ? locks.holder(key) : locks.holderAt(key, revision);
}

function withoutValue(record: KeyVersion): KeyVersion {
  const { key, createRevision, modRevision, version, session, expiresAt, node, time } = record;
  return new KeyVersion().become(
    key,
    EMPTY_VALUE,
    createRevision,
    modRevision,
    version,
    session,
    expiresAt,
    node,
    time,
    undefined,
  );
}
