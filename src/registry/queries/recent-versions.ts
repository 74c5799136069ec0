/** Serves a range query from history, if its result consists of the most recently changed keys. */
import { changeAt, changeCount } from '../store/history.ts';
import { isDueAt, type KeyVersion } from '../store/key-version.ts';
import { isByKey, matches } from './ordering.ts';
import type { RegistryState } from '../state.ts';
import { ITEMS_PER_STEP, sortByKey, type Steps } from '../steps.ts';
import type { RangeQuery } from '../schema/types.ts';

/**
 * Finds a range's first `wanted` results by walking history backwards. Returns a superset of them,
 * in key order. This works for queries with a minimum revision, and for those sorted by descending
 * revision. Returns undefined if history is too short, or if scanning the range is cheaper.
 */
export function* recentVersions(
  { store, compaction }: RegistryState,
  query: RangeQuery,
  wanted: number,
  dueAt: number,
): Steps<KeyVersion[] | undefined> {
  const { start, end, revision, select } = query;
  if (select === undefined || revision === 0) return undefined;
  const { sortBy } = select;
  const oldest = Math.max(select.minModRevision, select.minCreateRevision);
  const isNewestFirst =
    select.descending && (sortBy === 'modRevision' || sortBy === 'createRevision');
  if (!isNewestFirst && oldest <= compaction.compactRevision) return undefined;
  const keys = store.countLive(query);
  if (keys <= ITEMS_PER_STEP) return undefined;
  const revisions = Math.max(1, revision - oldest + 1);
  // Estimate the cost of a scan instead. In key order it stops after `wanted` matches, and each
  // revision is assumed to contribute one matching key.
  const scanned = isByKey(select) ? Math.min(keys, (wanted * keys) / revisions) : keys;
  if (scanned < (isNewestFirst ? Math.min(wanted, revisions) : revisions)) return undefined;
  const found: KeyVersion[] = [];
  /** The versions that are certain to sort before any version from an earlier revision. */
  const leading = new Set<KeyVersion>();
  let visited = 0;
  for (let at: number = revision; at >= oldest && leading.size < wanted; at--) {
    if (at <= compaction.compactRevision) return undefined;
    const changes = store.history.at(at)!;
    for (let position = 0; position < changeCount(changes); position++) {
      if (++visited > scanned) return undefined;
      if (visited % ITEMS_PER_STEP === 0) yield;
      const change = changeAt(changes, position);
      if (change.key < start || (end !== undefined && change.key >= end)) continue;
      const version = store.find(change.key)?.at(revision);
      if (version === undefined || isDueAt(version, dueAt) || !matches(version, select)) continue;
      if (version === change) found.push(version);
      if (isNewestFirst && version[sortBy] === at) leading.add(version);
    }
  }
  return yield* sortByKey(found);
}
