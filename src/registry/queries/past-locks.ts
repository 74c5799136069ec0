/**
 * Rebuilds locks and their queues at an earlier revision, from the history of the queue entries.
 */
import { checkLockBounds, checkLockName } from './key-limits.ts';
import { infoOf, type Leases, queueEntriesOf, sizeOf } from './locks.ts';
import { Page } from './page.ts';
import { checkKeyRange } from './ranges.ts';
import { checkRevision, resolveRevision, timeOfRevision } from './revision-times.ts';
import { MAX_QUERY_SCANNED, ScanBudget } from './scan.ts';
import { registryError } from '../limit-checks.ts';
import { KeyEntry, type KeyVersion } from '../store/key-version.ts';
import { LockQueue, type QueueEntry, queueEntryOf } from '../store/lock-queue.ts';
import { readStoredTerms } from '../store/lock-queue-entry.ts';
import { sessionOfQueueKey } from '../schema/lock-queue-keys.ts';
import type { RegistryState } from '../state.ts';
import type { PastQuery } from '../schema/past-types.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { LockInfo } from '../schema/types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';

type QueryOf<Type extends PastQuery['type']> = Extract<PastQuery, { type: Type }>;

/** History does not record how much time a session had left. */
function noLeases(now: number): Leases {
  return { now, remainingMs: () => undefined };
}

export function pastQueue(state: RegistryState, query: QueryOf<'pastQueue'>): QueryResponse {
  const { name } = query;
  const revision = resolveRevision(state, query.revision);
  const rejection = checkRevision(state, revision) ?? checkLockName(state, name);
  if (rejection !== undefined) return rejection;
  if (name.length === 0)
    return registryError('invalid-key', 'the name of a lock must not be empty');
  const time = timeOfRevision(state, revision);
  const present = state.store.locks.queue(name);
  const budget = new ScanBudget(MAX_QUERY_SCANNED, false);
  const queue = present === undefined ? undefined : queueAt(state, present, revision, budget);
  const page = queueEntriesOf(queue, query, noLeases(time), time);
  return { type: 'lockQueue', revision: state.store.revision, time, ...page };
}

export function pastLocks(state: RegistryState, query: QueryOf<'pastLocks'>): QueryResponse {
  const { start, end } = query;
  const revision = resolveRevision(state, query.revision);
  const rejection =
    checkRevision(state, revision) ?? checkKeyRange(query) ?? checkLockBounds(state, query);
  if (rejection !== undefined) return rejection;
  const time = timeOfRevision(state, revision);
  const leases = noLeases(time);
  const budget = new ScanBudget(MAX_QUERY_SCANNED, false);
  const page = new Page<LockInfo>(query.limit);
  let next: ByteString | undefined;
  state.store.locks.scan(start, (present) => {
    if (end !== undefined && present.key >= end) return false;
    if (!budget.spent && !page.isFull) {
      const queue = queueAt(state, present, revision, budget);
      if (queue.first === undefined) return true;
      const info = infoOf(queue, leases, time);
      if (page.add(info, sizeOf(info))) return true;
    }
    next = present.key;
    return false;
  });
  return { type: 'pastLocks', revision: state.store.revision, time, locks: page.items, next };
}

/** Rebuilds a lock's queue at a revision. Its holders follow from the same rules as now. */
function queueAt(
  state: RegistryState,
  present: LockQueue,
  revision: Revision,
  budget: ScanBudget,
): LockQueue {
  return queueOf(present.key, queueEntriesAt(state, present, revision, budget).values());
}

/** Builds a lock's queue from its entries, which may be given in any order. */
export function queueOf(name: ByteString, queueEntries: Iterable<QueueEntry>): LockQueue {
  const queue = new LockQueue(name);
  for (const queueEntry of [...queueEntries].toSorted((a, b) => a.token - b.token))
    queue.join(queueEntry);
  return queue;
}

/** Converts a stored version to the lock queue entry that it represents. */
export function queueEntryIn(version: KeyVersion): QueueEntry {
  const { terms } = readStoredTerms(version.stored);
  return queueEntryOf(new KeyEntry(version), sessionOfQueueKey(version.key), terms);
}

/** Returns the entries of a lock's queue at a revision, by record key. */
export function queueEntriesAt(
  state: RegistryState,
  { entries }: LockQueue,
  revision: Revision,
  budget: ScanBudget,
): Map<ByteString, QueueEntry> {
  const queueEntries = new Map<ByteString, QueueEntry>();
  for (const { key, latest } of entries) {
    let units = 1;
    let version: KeyVersion | undefined = latest;
    for (; version !== undefined && version.modRevision > revision; units++) {
      version = version.previous;
    }
    budget.spend(units);
    if (version === undefined || version.deleted || !state.store.locks.isQueueEntry(version))
      continue;
    queueEntries.set(key, queueEntryIn(version));
  }
  return queueEntries;
}
