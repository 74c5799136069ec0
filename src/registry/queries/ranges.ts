import { supports } from '../../base/index.ts';
import { EMPTY_VALUE, KeyVersion } from '../store/key-version.ts';
import { checkRevision } from './revision-times.ts';
import { FirstInOrder, hasFilter, isByKey, isByValue, matches } from './ordering.ts';
import { recentVersions } from './recent-versions.ts';
import { registryError } from '../limit-checks.ts';
import { type ScanBudget, scanInSteps } from './scan.ts';
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type { RegistryState } from '../state.ts';
import type { KeyRange, KeyView, RangeQuery, RegistryError } from '../schema/types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';

/**
 * The bytes that a record counts for in a response, in addition to its key and value. Transactions
 * are rejected and truncated by this count, so changing it needs a new level.
 */
export const RECORD_BYTES = 64;

/** How large a response may be, and how many keys may be visited for it. */
export interface ReadAllowance {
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
   * The key from which to continue, if the scan budget ran out. A query that is not sorted by key
   * cannot be continued, so its records must then be discarded.
   */
  readonly next: ByteString | undefined;
}

export interface RangeCount {
  readonly count: number;
  /** The key from which to continue counting, if the scan budget was spent. */
  readonly next: ByteString | undefined;
}

/** The bytes that a record takes in a response. */
export function bytesOfRead(record: KeyVersion): number {
  return RECORD_BYTES + record.key.length + record.valueLength + record.node.length;
}

export function checkKeyRange({ start, end }: KeyRange): RegistryError | undefined {
  if (end === undefined || end >= start) return undefined;
  return registryError('invalid-argument', 'the end of a range must not be before its start');
}

/** Returns an error if the range is invalid or its revision cannot be read. */
export function checkRange(state: RegistryState, query: RangeQuery): RegistryError | undefined {
  return checkRevision(state, query.revision) ?? checkKeyRange(query);
}

/** Reads the records of a range. A read of the latest revision includes pending changes. */
export function* readRange(
  state: RegistryState,
  query: RangeQuery,
  allowance: ReadAllowance,
): Steps<RangeRead> {
  const limit = query.limit === 0 ? Infinity : query.limit;
  const views: KeyView[] = [];
  let bytes = 0;
  let more = false;
  const take = (found: KeyVersion): boolean => {
    const record = query.keysOnly ? withoutValue(found) : found;
    const after = bytes + bytesOfRead(record);
    const fits = after <= allowance.bytes || (allowance.atLeastOne && views.length === 0);
    more = views.length >= limit || !fits;
    if (more) return false;
    bytes = after;
    views.push({ record, lock: lockOf(state, record.key, query.revision) });
    return true;
  };
  if (query.select === undefined) {
    const next = yield* scanInSteps(state, query, query.revision, allowance.budget, take);
    return { views, more: more || next !== undefined, bytes, next };
  }
  // Fetch one record more than can be returned, to find out whether the result is truncated.
  const wanted = Math.min(limit, Math.max(1, Math.floor(allowance.bytes / RECORD_BYTES))) + 1;
  const size = (found: KeyVersion): number =>
    bytesOfRead(found) - (query.keysOnly ? found.valueLength : 0);
  const max = { bytes: allowance.bytes, size };
  const { records, next } = yield* firstRecords(state, query, allowance.budget, wanted, max);
  for (const record of records) {
    if (!take(record)) return { views, more, bytes, next: undefined };
    if (views.length % ITEMS_PER_STEP === 0) yield;
  }
  return { views, more: next !== undefined, bytes, next };
}

/** A size limit for a scan in key order. The scan stops one record after `bytes` is exceeded. */
interface SizeLimit {
  readonly bytes: number;
  readonly size: (record: KeyVersion) => number;
}

/** Finds the first `wanted` matching versions in the query's order. `next`: see `RangeRead`. */
export function* firstRecords(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
  wanted: number,
  max?: SizeLimit,
): Steps<{ readonly records: KeyVersion[]; readonly next: ByteString | undefined }> {
  const { select, start, end, revision } = query;
  const recent = budget.replicated
    ? undefined
    : yield* recentVersions(state, query, wanted, budget.dueAt);
  if (recent === undefined && isByKey(select)) {
    const records: KeyVersion[] = [];
    let left = max?.bytes ?? Infinity;
    const range = { start, end, isBackwards: select?.descending === true };
    const next = yield* scanInSteps(state, range, revision, budget, (record) => {
      if (!matches(record, select)) return true;
      const shouldContinue = records.push(record) < wanted && left >= 0;
      left -= max?.size(record) ?? 0;
      return shouldContinue;
    });
    return { records, next };
  }
  const found = new FirstInOrder(select!, wanted);
  if (recent !== undefined) {
    for (const record of recent) found.add(record);
    return { records: yield* found.sorted(), next: undefined };
  }
  const byValue = isByValue(select!);
  const next = yield* visit(state, query, budget, (record) => {
    found.add(record);
    return !byValue || budget.spendOnValue(record.valueLength);
  });
  if (budget.spent) return { records: [], next: next ?? start };
  return { records: yield* found.sorted(), next };
}

/** Counts the keys of a range within a transaction, including its pending changes. */
export function* countRange(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<RangeCount> {
  if (!isPlainCount(state, query, budget)) return yield* countByScan(state, query, budget);
  return { count: state.store.countLive(query), next: undefined };
}

export function* countByScan(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<RangeCount> {
  let count = 0;
  const next = yield* visit(state, query, budget, () => {
    count++;
    return true;
  });
  return { count, next };
}

/**
 * Charges the budget for a range that a transaction will read. Counts from the index are free, and
 * so are plain ranges (see `isPlainRange`), which the size of the result limits.
 */
export function* spendOnRange(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<void> {
  const { select } = query;
  if (isPlainRange(state, query) || isPlainCount(state, query, budget)) return;
  const byValue = select !== undefined && isByValue(select) && !select.countOnly;
  yield* visit(
    state,
    query,
    budget,
    (record) => !byValue || budget.spendOnValue(record.valueLength),
  );
}

/** Whether the range is an unfiltered read in key order, or from level 4 on in reverse order. */
export function isPlainRange({ level }: RegistryState, { select }: RangeQuery): boolean {
  if (select === undefined) return true;
  return (
    supports(level, 'reverseRangeScan') &&
    isByKey(select) &&
    !select.countOnly &&
    !hasFilter(select)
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
  return !hasFilter(select) && (revision === 0 || revision === store.revision);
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

export function inKeyOrder({ select }: RangeQuery): boolean {
  return select === undefined || (select.sortBy === 'key' && !select.descending);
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
