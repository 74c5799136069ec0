/** Which revisions history still has, and when they were made. */
import { registryError } from '../limit-checks.ts';
import { changeAt } from '../store/history.ts';
import type { RegistryState } from '../state.ts';
import type { PastQuery } from '../schema/past-types.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { RegistryError } from '../schema/types.ts';
import type { Revision } from '../schema/basics.ts';

/** Returns an error if a revision cannot be read; 0 means the latest. */
export function checkRevision(
  { store, compaction }: RegistryState,
  revision: Revision,
): RegistryError | undefined {
  const { compactRevision } = compaction;
  if (revision > store.revision) {
    return registryError(
      'invalid-argument',
      `revision ${revision} is yet to come: the latest is ${store.revision}`,
    );
  }
  if (revision !== 0 && revision < compactRevision) {
    return registryError(
      'compacted',
      `revision ${revision} is compacted: the oldest that can be read is ${compactRevision}`,
    );
  }
  return undefined;
}

/** The revision that a query means: 0 stands for the latest. */
export function resolveRevision({ store }: RegistryState, revision: Revision): Revision {
  return revision === 0 ? store.revision : revision;
}

/**
 * Returns the cluster time in ms at which a readable revision was made. For the oldest revision,
 * that time may be unknown, and the next revision's is used.
 */
export function timeOfRevision({ store, compaction }: RegistryState, revision: Revision): number {
  const { compactRevision, compactTime } = compaction;
  if (revision === compactRevision && compactTime !== undefined) return compactTime;
  const changes = store.history.at(Math.max(revision, compactRevision + 1));
  return changes === undefined ? store.time : changeAt(changes, 0).time;
}

/**
 * Returns the cluster time at which a read of `revision` treats keys as expired
 * (`ScanBudget.dueAt`). It depends on the revision, so that all pages of a range omit the same
 * keys. Not every replica knows the time of the oldest readable revision, so reads there omit no
 * keys.
 */
export function dueTimeOf({ store, compaction }: RegistryState, revision: Revision): number {
  if (revision === 0 || revision === store.revision) return store.time;
  if (revision <= compaction.compactRevision) return -Infinity;
  return changeAt(store.history.at(revision)!, 0).time;
}

/** The oldest revision that can be read. Not 0, which stands for the latest in queries. */
function oldestRevision({ store, compaction }: RegistryState): Revision {
  return Math.max(compaction.compactRevision, Math.min(1, store.revision)) as Revision;
}

export function timeline(
  state: RegistryState,
  now: number,
  { time }: Extract<PastQuery, { type: 'timeline' }>,
): QueryResponse {
  const { store, ended, clock } = state;
  const { revision } = store;
  const at = (known: Revision): { revision: Revision; time: number } => {
    return { revision: known, time: timeOfRevision(state, known) };
  };
  const oldest = at(oldestRevision(state));
  if (time !== undefined && time < oldest.time) {
    const rule = `the oldest revision that can be read is ${oldest.revision}`;
    return registryError('compacted', `history does not reach back so far: ${rule}`);
  }
  return {
    type: 'timeline',
    revision,
    knownAfter: ended.knownAfter,
    clock: clock.steps(now),
    now: clock.present(now),
    oldest,
    newest: at(revision),
    found: time === undefined ? revision : latestAt(state, time),
  };
}

/**
 * Returns the revision that was the latest at a cluster time. History must reach back to that time.
 */
function latestAt(state: RegistryState, time: number): Revision {
  let low: number = oldestRevision(state);
  let high: number = state.store.revision;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (timeOfRevision(state, middle as Revision) <= time) low = middle;
    else high = middle - 1;
  }
  return low as Revision;
}
