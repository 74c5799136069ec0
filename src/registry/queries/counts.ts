/**
 * Counts the keys of a range at a fixed revision, without visiting them if possible. Every page of
 * a paginated listing asks for the number of all remaining keys, so a scan would be quadratic.
 */
import { changeAt, changeCount } from '../store/history.ts';
import { isDueAt, type KeyVersion } from '../store/key-version.ts';
import { hasFilter } from './ordering.ts';
import { countByScan, type RangeCount } from './ranges.ts';
import { ScanBudget } from './scan.ts';
import type { RegistryState } from '../state.ts';
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type { KeyRange, RangeQuery } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/**
 * The index counts expired keys until they are deleted, so a count must subtract them. With more
 * expired keys than this, it scans the range instead.
 */
const MAX_DUE_KEYS = 4096;
/**
 * The number of cached counts, and so of concurrent paginated listings that the cache can serve.
 */
const MAX_KNOWN_COUNTS = 256;

/** A count at a fixed revision, which never changes. */
interface KnownCount extends KeyRange {
  readonly revision: number;
  readonly dueAt: number;
  readonly count: number;
}

/** The latest counts of each state, oldest first. They are not part of the replicated state. */
const knownCounts = new WeakMap<RegistryState, KnownCount[]>();

/** Counts a range's keys at the query's revision, which the caller must pin until the last step. */
export function* countAtRevision(
  state: RegistryState,
  query: RangeQuery,
  budget: ScanBudget,
): Steps<RangeCount> {
  const { start, end, revision, select } = query;
  if (select !== undefined && hasFilter(select)) return yield* countByScan(state, query, budget);
  const { dueAt } = budget;
  const known = knownCounts.get(state) ?? [];
  knownCounts.set(state, known);
  const before = known.findLast((one) => one.dueAt === dueAt && isNarrowedBy(one, query));
  const count =
    (yield* countByDifference(state, query, before)) ?? (yield* countByIndex(state, query, dueAt));
  if (count === undefined) return yield* countByScan(state, query, budget);
  if (count > ITEMS_PER_STEP && count !== before?.count) {
    if (known.push({ start, end, revision, dueAt, count }) > MAX_KNOWN_COUNTS) known.shift();
  }
  return { count, next: undefined };
}

/**
 * Whether the query's range is that of the cached count, or what remains of it after a page was
 * read from either end.
 */
function isNarrowedBy(known: KnownCount, { start, end, revision }: RangeQuery): boolean {
  if (known.revision !== revision) return false;
  if (known.end === end) return known.start <= start;
  return known.start === start && end !== undefined && (known.end === undefined || end < known.end);
}

/**
 * Computes the count as the cached count minus the keys of the page that was read since. Returns
 * undefined if there is no cached count, or the index is cheaper.
 */
function* countByDifference(
  state: RegistryState,
  query: RangeQuery,
  before: KnownCount | undefined,
): Steps<number | undefined> {
  if (before === undefined) return undefined;
  const { store } = state;
  const page: KeyRange =
    before.end === query.end
      ? { start: before.start, end: query.start }
      : { start: query.end!, end: before.end };
  if (store.countLive(page) > store.revision - query.revision) return undefined;
  const budget = new ScanBudget(Infinity, false, before.dueAt);
  return before.count - (yield* countByScan(state, { ...query, ...page }, budget)).count;
}

/**
 * Takes the present count from the index, and undoes the changes since the revision. Undefined if
 * a scan takes less work.
 */
function* countByIndex(
  { store }: RegistryState,
  query: RangeQuery,
  dueAt: number,
): Steps<number | undefined> {
  const { start, end, revision } = query;
  const latest = store.revision;
  const due = store.expiry.allDue(dueAt, MAX_DUE_KEYS);
  if (due === undefined || store.isChanging) return undefined;
  const isWithin = (key: ByteString): boolean => key >= start && (end === undefined || key < end);
  const counted = (version: KeyVersion | undefined): number =>
    Number(version !== undefined && !version.deleted && !isDueAt(version, dueAt));
  const keys = store.countLive(query);
  if (latest - revision > keys) return undefined;
  let count = keys - due.filter(({ key }) => isWithin(key)).length;
  let visited = 0;
  for (let at = revision + 1; at <= latest; at++) {
    const changes = store.history.at(at)!;
    for (let position = 0; position < changeCount(changes); position++) {
      if (++visited > keys) return undefined;
      if (visited % ITEMS_PER_STEP === 0) yield;
      const change = changeAt(changes, position);
      if (isWithin(change.key)) count += counted(change.previous) - counted(change);
    }
  }
  return count;
}
