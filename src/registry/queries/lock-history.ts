import { queueEntryIn, queueEntriesAt, queueOf } from './past-locks.ts';
import type { ScanBudget } from './scan.ts';
import { byteStringOf, type KeyVersion } from '../store/key-version.ts';
import type { LockQueue, QueueEntry } from '../store/lock-queue.ts';
import { lockOfQueueKey, sessionOfQueueKey } from '../schema/lock-queue-keys.ts';
import type { RegistryState } from '../state.ts';
import type { ChangeType, PastChange } from '../schema/past-types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';

/**
 * The scan budget units for rebuilding a lock queue, and for each of its entries. Visiting a key
 * costs 1.
 */
export const QUEUE_ENTRY_UNITS = 10;

/** A lock's queue as it was just before the revision that was read last. */
interface PastQueue {
  /** The queue's entries, by record key. */
  readonly places: Map<ByteString, QueueEntry>;
  queue: LockQueue;
}

/**
 * Derives lock events from the changes of queue entries: a lock also passes to the next session
 * when an earlier entry is removed. Revisions are read from newest to oldest, without gaps, so each
 * queue is rebuilt from history once and then updated by undoing the changes.
 */
export class LockHistory {
  readonly #state: RegistryState;
  readonly #budget: ScanBudget;
  readonly #queues = new Map<ByteString, PastQueue>();

  constructor(state: RegistryState, budget: ScanBudget) {
    this.#state = state;
    this.#budget = budget;
  }

  /**
   * Returns the lock events of one revision. `changed` holds the revision's changes of queue
   * entries, and `wants` selects locks by name. Stops after `limit` events, or when the budget is
   * spent; `left` then counts the selected changes that were not processed.
   */
  changes(
    changed: readonly KeyVersion[],
    revision: number,
    limit: number,
    wants: (name: ByteString) => boolean,
  ): { readonly changes: readonly PastChange[]; readonly left: number } {
    const byLock = new Map<ByteString, KeyVersion[]>();
    for (const version of changed) {
      const name = lockOfQueueKey(version.key);
      if (!wants(name)) continue;
      const versions = byLock.get(name);
      if (versions === undefined) byLock.set(name, [version]);
      else versions.push(version);
    }
    const changes: PastChange[] = [];
    let left = 0;
    for (const [name, versions] of byLock) {
      const isFull = changes.length >= limit || this.#budget.spent;
      if (isFull) left += versions.length;
      else for (const change of this.#read(name, versions, revision)) changes.push(change);
    }
    return { changes, left };
  }

  #read(name: ByteString, versions: readonly KeyVersion[], revision: number): PastChange[] {
    const past = this.#queues.get(name) ?? this.#queueAt(name, revision as Revision);
    const { places, queue: after } = past;
    for (const { key, previous } of versions) {
      if (previous === undefined || previous.deleted) places.delete(key);
      else places.set(key, queueEntryIn(previous));
    }
    this.#budget.spend(QUEUE_ENTRY_UNITS * (1 + places.size));
    const before = queueOf(name, places.values());
    past.queue = before;
    return compare(before, after, versions);
  }

  #queueAt(name: ByteString, revision: Revision): PastQueue {
    const present = this.#state.store.locks.queue(name)!;
    const places = queueEntriesAt(this.#state, present, revision, this.#budget);
    const past = { places, queue: queueOf(name, places.values()) };
    this.#queues.set(name, past);
    return past;
  }
}

/** Returns the lock events between two states of a queue: removals first, then joins and grants. */
function compare(
  before: LockQueue,
  after: LockQueue,
  versions: readonly KeyVersion[],
): PastChange[] {
  const changes: PastChange[] = [];
  // A map avoids quadratic lookups: hundreds of sessions may leave a queue in one revision.
  const bySession = new Map(versions.map((version) => [sessionOfQueueKey(version.key), version]));
  const add = (type: ChangeType, { session, token }: QueueEntry): void => {
    const version = bySession.get(session);
    const cause = version?.cause ?? 'request';
    const reason = cause === 'broken' ? byteStringOf(version!.stored) : '';
    changes.push({ type, cause, key: after.key, session, token, reason, record: undefined });
  };
  for (const queueEntry of before.queueEntries()) {
    const now = after.find(queueEntry.session);
    const wasHeld = before.granted.has(queueEntry.session);
    if (now?.token !== queueEntry.token) add(wasHeld ? 'unlocked' : 'left', queueEntry);
    else if (isDelayed(now) && !isDelayed(queueEntry)) add('delayed', queueEntry);
  }
  for (const queueEntry of after.queueEntries()) {
    const isHeld = after.granted.has(queueEntry.session);
    const isNew = before.find(queueEntry.session)?.token !== queueEntry.token;
    const wasHeld = !isNew && before.granted.has(queueEntry.session);
    if (isHeld && !wasHeld) add('locked', queueEntry);
    else if (isNew && !isHeld) add('waits', queueEntry);
  }
  return changes;
}

/** Whether the queue entry's session has ended, so that it remains only for its lock-delay. */
function isDelayed({ entry }: QueueEntry): boolean {
  return entry.latest.expiresAt !== undefined;
}
