import type { KeyEntry, KeyVersion } from './key-version.ts';
import { LockQueue, type QueueEntry, queueEntryOf } from './lock-queue.ts';
import { readStoredTerms } from './lock-queue-entry.ts';
import { OrderedIndex } from './ordered-index.ts';
import {
  hasQueueShape,
  isQueueKey,
  lockOfQueueKey,
  mayBeQueueKey,
  queueEntryKey,
  queueKey,
  sessionOfQueueKey,
} from '../schema/lock-queue-keys.ts';
import type { FencingToken, LockHolder } from '../schema/types.ts';
import type { ByteString, Revision, SessionId } from '../schema/basics.ts';

/**
 * Finds the queue of each lock, so that a write can look up the holder in constant time. This index
 * is derived from the keys of lock queue entries, and is never stored.
 */
export class LockTable {
  /**
   * The revision at which level 2 moved lock queue entries to reserved keys; `Infinity` at level 1.
   * Up to it, client keys that look like a `queueKey` are queue entries. After it, they are
   * ordinary keys.
   */
  movedAt: number = Infinity;
  /** The number of locks with at least one holder. */
  held = 0;
  /** The number of waiters, over all locks. */
  waiting = 0;
  /** The holders and waiters of all locks. */
  entryCount = 0;
  /** Called with each queue entry that is granted or removed. */
  onDecided: (queueEntry: QueueEntry) => void = () => undefined;
  readonly #queues: Map<ByteString, LockQueue> = new Map();
  readonly #byName = new OrderedIndex<LockQueue>();

  /** The stored key of a session's entry in the queue of the lock `name`. */
  keyOf(name: ByteString, session: SessionId): ByteString {
    return this.movedAt === Infinity ? queueKey(name, session) : queueEntryKey(name, session);
  }

  /** Whether a version belongs to a lock queue entry. It may be that entry's tombstone. */
  isQueueEntry({ key, modRevision }: KeyVersion): boolean {
    return isQueueKey(key) || (modRevision <= this.movedAt && hasQueueShape(key));
  }

  queue(name: ByteString): LockQueue | undefined {
    return this.#queues.size === 0 ? undefined : this.#queues.get(name);
  }

  /** The exclusive holder, if any. */
  holder(name: ByteString): LockHolder | undefined {
    return this.queue(name)?.holder;
  }

  /** The exclusive holder at an earlier revision, which must not be compacted yet. */
  holderAt(name: ByteString, revision: Revision): LockHolder | undefined {
    let oldest: { readonly mode: string; readonly holder: LockHolder } | undefined;
    for (const entry of this.queue(name)?.entries ?? []) {
      const version = entry.at(revision);
      if (version === undefined || !this.isQueueEntry(version)) continue;
      const token = version.createRevision as number as FencingToken;
      if (oldest !== undefined && token > oldest.holder.token) continue;
      const { mode } = readStoredTerms(version.stored).terms;
      oldest = { mode, holder: { session: sessionOfQueueKey(entry.key), token } };
    }
    return oldest?.mode === 'exclusive' ? oldest.holder : undefined;
  }

  /** Returns the queue entry that a stored key represents, if that entry holds its lock. */
  heldQueueEntry(entry: KeyEntry): QueueEntry | undefined {
    if (!this.isQueueEntry(entry.latest)) return undefined;
    return this.queue(lockOfQueueKey(entry.key))?.granted.get(sessionOfQueueKey(entry.key));
  }

  /**
   * Passes queues to `visit` in the order of their names, including empty ones that history still
   * holds.
   */
  scan(start: ByteString, visit: (queue: LockQueue) => boolean): void {
    this.#byName.scan(start, visit);
  }

  /** Yields the holders and waiters of all locks. */
  *queueEntries(): Generator<QueueEntry> {
    for (const queue of this.#queues.values()) yield* queue.queueEntries();
  }

  /**
   * Registers a lock queue entry's key with its queue. The store calls this when it adds the key.
   */
  track(entry: KeyEntry): void {
    const name = lockOfQueueKey(entry.key);
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      queue = new LockQueue(name);
      this.#queues.set(name, queue);
      this.#byName.insert(queue);
    }
    queue.entries.add(entry);
  }

  /**
   * Unregisters a deleted key that the store discards. Returns whether it was a lock queue entry.
   */
  untrack(entry: KeyEntry): boolean {
    if (!mayBeQueueKey(entry.key)) return false;
    const name = lockOfQueueKey(entry.key);
    const queue = this.#queues.get(name);
    const wasQueued = queue?.entries.delete(entry) === true;
    if (queue?.entries.size !== 0) return wasQueued;
    this.#queues.delete(name);
    this.#byName.remove(name);
    return wasQueued;
  }

  joined(entry: KeyEntry): void {
    const { terms } = readStoredTerms(entry.latest.stored);
    const queueEntry = queueEntryOf(entry, sessionOfQueueKey(entry.key), terms);
    const queue = this.#queues.get(lockOfQueueKey(entry.key))!;
    this.#count(queue, -1);
    const isGranted = queue.join(queueEntry, entry.latest.time);
    this.#count(queue, 1);
    if (isGranted) this.onDecided(queueEntry);
  }

  left(entry: KeyEntry): void {
    const queue = this.#queues.get(lockOfQueueKey(entry.key))!;
    this.#count(queue, -1);
    queue.leave(sessionOfQueueKey(entry.key), this.onDecided, entry.latest.time);
    this.#count(queue, 1);
  }

  /** Adds the queue to the counts `held` and `waiting`, or subtracts it before it changes. */
  #count({ granted, waiting }: LockQueue, sign: 1 | -1): void {
    if (granted.size > 0) this.held += sign;
    this.waiting += sign * waiting.size;
    this.entryCount += sign * (granted.size + waiting.size);
  }

  /** Sorts all queues by token, after their entries were loaded out of order. */
  restoreOrder(): void {
    for (const queue of this.#queues.values()) {
      this.#count(queue, -1);
      queue.restoreOrder();
      this.#count(queue, 1);
    }
  }
}
