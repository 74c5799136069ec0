import { checkLockBounds, checkLockName } from './key-limits.ts';
import { Page } from './page.ts';
import { registryError, show } from '../limit-checks.ts';
import { readStoredTerms } from '../store/lock-queue-entry.ts';
import type { LockQueue, QueueEntry } from '../store/lock-queue.ts';
import type { RegistryState } from '../state.ts';
import type { QueryResponse, RegistryQuery } from '../schema/query-types.ts';
import type { LockInfo, QueueEntryRef, LockQueueEntry, LockStanding } from '../schema/types.ts';
import type { SessionId } from '../schema/basics.ts';

/** At most this many holders of each lock are listed. */
const MAX_SHOWN_HOLDERS = 16;
/**
 * The bytes that a lock or queue entry counts for in a page, in addition to its name and metadata.
 */
const ENTRY_BYTES = 64;

/** Information about sessions that only the leader has. */
export interface Leases {
  /** The latest known cluster time in ms; never in the future. */
  readonly now: number;
  /** The same as the node of a service counts it, also while it follows. */
  readonly reached?: number;
  /** Ms until the session ends unless it is renewed; undefined when this node does not know. */
  remainingMs(session: SessionId): number | undefined;
}

export function lockQueue(
  state: RegistryState,
  leases: Leases,
  query: Extract<RegistryQuery, { type: 'lockQueue' }>,
): QueryResponse {
  const { name } = query;
  if (name.length === 0)
    return registryError('invalid-key', 'the name of a lock must not be empty');
  const rejection = checkLockName(state, name);
  if (rejection !== undefined) return rejection;
  const { locks, revision } = state.store;
  const time = timeOf(state, leases);
  const queueEntries = queueEntriesOf(locks.queue(name), query, leases, time);
  return { type: 'lockQueue', revision, time: state.clock.present(time), ...queueEntries };
}

/**
 * Returns one page of a lock's queue: the entries with tokens above `after`. `found` is undefined
 * if the lock has no queue.
 */
export function queueEntriesOf(
  found: LockQueue | undefined,
  { after, limit }: { readonly after: number; readonly limit: number },
  leases: Leases,
  time: number,
): { readonly queue: readonly LockQueueEntry[]; readonly more: boolean } {
  const page = new Page<LockQueueEntry>(limit);
  for (const queueEntry of found?.queueEntries() ?? []) {
    if (queueEntry.token <= after) continue;
    const entry = entryOf(found!, queueEntry, leases, time);
    if (!page.add(entry, ENTRY_BYTES + entry.metadata.length)) break;
  }
  return { queue: page.items, more: page.more };
}

/** Returns whether a queue entry holds the lock, or an error if it is gone; see `standingOf`. */
export function lockPlace(
  state: RegistryState,
  query: Extract<RegistryQuery, { type: 'lockPlace' }>,
): QueryResponse {
  const { name, session, token } = query;
  const rejection = checkLockName(state, name);
  if (rejection !== undefined) return rejection;
  const standing = standingOf(state, query);
  if (standing !== 'gone') {
    return { type: 'lockPlace', revision: state.store.revision, held: standing === 'held' };
  }
  if (state.store.sessions.get(session) === undefined) {
    return registryError(
      'session-expired',
      `session ${session} is over, so it has left the lock's queue`,
      { session },
    );
  }
  const what = `session ${session} is no longer in the queue of lock ${show(name)}`;
  return registryError('not-held', `${what} with token ${token}: it was removed`);
}

/**
 * Returns whether a queue entry waits, holds the lock or is gone. `waits` can change to `held` or
 * `gone`, and `held` to `gone`, but never back. So `held` and `gone` report real events even when
 * this replica lags. An entry that remains only for its lock-delay counts as gone.
 */
export function standingOf(
  state: RegistryState,
  { name, session, token }: QueueEntryRef,
): LockStanding {
  const queue = state.store.locks.queue(name);
  const granted = queue?.granted.get(session);
  const queueEntry = granted ?? queue?.waiting.get(session);
  if (queueEntry?.token !== token || queueEntry.entry.latest.expiresAt !== undefined) return 'gone';
  return queueEntry === granted ? 'held' : 'waits';
}

export function listLocks(
  state: RegistryState,
  leases: Leases,
  query: Extract<RegistryQuery, { type: 'locks' }>,
): QueryResponse {
  const { start, end } = query;
  if (end !== undefined && end < start) {
    return registryError('invalid-argument', 'the end of a range must not be before its start');
  }
  const rejection = checkLockBounds(state, query);
  if (rejection !== undefined) return rejection;
  const { store } = state;
  const time = timeOf(state, leases);
  const page = new Page<LockInfo>(query.limit);
  store.locks.scan(start, (queue) => {
    if (end !== undefined && queue.key >= end) return false;
    if (queue.first === undefined) return true;
    const info = infoOf(queue, leases, time);
    return page.add(info, sizeOf(info));
  });
  const { items: locks, more } = page;
  // Clients use the time only to compute the age of queue entries. It is estimated from the clock,
  // because a follower's cluster time advances only with log entries.
  return { type: 'locks', revision: store.revision, time: state.clock.present(time), locks, more };
}

/** The latest cluster time that this replica knows. */
export function timeOf(state: RegistryState, leases: Leases): number {
  return Math.max(state.store.time, leases.now);
}

/** The approximate size of a lock in a response. */
export function sizeOf({ name, holders }: LockInfo): number {
  return holders.reduce(
    (size, { metadata }) => size + ENTRY_BYTES + metadata.length,
    ENTRY_BYTES + name.length,
  );
}

export function infoOf(queue: LockQueue, leases: Leases, time: number): LockInfo {
  const holders: LockQueueEntry[] = [];
  for (const queueEntry of queue.granted.values()) {
    if (holders.push(entryOf(queue, queueEntry, leases, time)) >= MAX_SHOWN_HOLDERS) break;
  }
  const { key: name, granted, waiting, permits } = queue;
  return { name, holders, held: granted.size, permits, waiting: waiting.size };
}

function entryOf(
  queue: LockQueue,
  queueEntry: QueueEntry,
  leases: Leases,
  time: number,
): LockQueueEntry {
  const { session, token, terms, entry } = queueEntry;
  const { stored, expiresAt, time: since } = entry.latest;
  const delayed = expiresAt !== undefined;
  return {
    session,
    token,
    metadata: readStoredTerms(stored).metadata,
    since,
    terms,
    held: queue.granted.has(session),
    delayed,
    remainingMs: delayed ? Math.max(0, expiresAt - time) : leases.remainingMs(session),
  };
}
