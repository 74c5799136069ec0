import type { KeyEntry } from './key-version.ts';
import { SmallMap } from './small-map.ts';
import type { FencingToken, LockHolder, LockTerms } from '../schema/types.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';

/** One session's entry in a lock's queue, as a holder or a waiter. */
export interface QueueEntry extends LockHolder {
  readonly entry: KeyEntry;
  readonly terms: LockTerms;
  /**
   * The cluster time of the grant. It is not part of the replicated state, so it is undefined after
   * a restore, as it is while the entry waits.
   */
  grantedAt: number | undefined;
}

export function queueEntryOf(entry: KeyEntry, session: SessionId, terms: LockTerms): QueueEntry {
  const token = entry.latest.createRevision as number as FencingToken;
  return { session, token, entry, terms, grantedAt: undefined };
}

/**
 * The queue of one lock, strictly first come, first served. An entry is granted when all entries
 * before it are granted and it is compatible with them. So tokens grow from grant to grant, a
 * waiting writer blocks later readers, and a request for many permits is not overtaken by later,
 * smaller ones. A granted entry stays granted until it leaves.
 */
export class LockQueue {
  /** The lock's name. It is called `key` because `OrderedIndex` sorts by that. */
  readonly key: ByteString;
  /** The stored keys of all queue entries, including removed ones while history holds them. */
  readonly entries: Set<KeyEntry> = new Set();
  /**
   * The lock's holders and its waiters. Both are in the order of `createRevision`, because a new
   * entry always has the highest.
   */
  readonly granted: SmallMap<SessionId, QueueEntry> = new SmallMap();
  readonly waiting: Map<SessionId, QueueEntry> = new Map();
  /** For a semaphore, the permits that are taken. */
  permits = 0;

  constructor(name: ByteString) {
    this.key = name;
  }

  /** The holder that has been in the queue longest. */
  get first(): QueueEntry | undefined {
    return this.granted.oldest;
  }

  /** The exclusive holder. */
  get holder(): LockHolder | undefined {
    const { first } = this;
    return first?.terms.mode === 'exclusive'
      ? { session: first.session, token: first.token }
      : undefined;
  }

  /** Returns the granted entry with this token. */
  heldWith(token: FencingToken): QueueEntry | undefined {
    for (const queueEntry of this.granted.values())
      if (queueEntry.token === token) return queueEntry;
    return undefined;
  }

  find(session: SessionId): QueueEntry | undefined {
    return this.granted.get(session) ?? this.waiting.get(session);
  }

  /** Yields all queue entries in order: holders, then waiters. */
  *queueEntries(): Generator<QueueEntry> {
    yield* this.granted.values();
    yield* this.waiting.values();
  }

  /** Whether a new request with these terms would be granted at once. */
  admits(terms: LockTerms): boolean {
    return this.waiting.size === 0 && this.#isCompatibleWithHolders(terms);
  }

  /** Appends an entry to the queue, and returns whether it gets the lock at once. */
  join(queueEntry: QueueEntry, time?: number): boolean {
    const isGranted = this.admits(queueEntry.terms);
    if (isGranted) this.#grant(queueEntry, time);
    else this.waiting.set(queueEntry.session, queueEntry);
    return isGranted;
  }

  /**
   * Removes a session's queue entry. Calls `decided` with it, and with each newly granted entry.
   */
  leave(session: SessionId, decided: (entry: QueueEntry) => void, time: number): void {
    const queueEntry = this.find(session);
    if (queueEntry === undefined) return;
    if (this.granted.delete(session)) this.permits -= queueEntry.terms.permits;
    else this.waiting.delete(session);
    decided(queueEntry);
    this.#grantMore(decided, time);
  }

  /**
   * Sorts the queue by token and recomputes its holders, after entries were loaded out of order.
   */
  restoreOrder(): void {
    const queueEntries = [...this.queueEntries()].toSorted((a, b) => a.token - b.token);
    this.granted.clear();
    this.waiting.clear();
    this.permits = 0;
    for (const queueEntry of queueEntries) {
      queueEntry.grantedAt = undefined;
      this.join(queueEntry);
    }
  }

  #isCompatibleWithHolders(terms: LockTerms): boolean {
    const held = this.first?.terms;
    if (held === undefined) return true;
    if (held.mode !== terms.mode) return false;
    if (terms.mode === 'shared') return true;
    // A holder with a limit of 1 uses the semaphore as a mutex, and relies on being alone.
    if (held.limit === 1) return false;
    return terms.mode === 'semaphore' && this.permits + terms.permits <= terms.limit;
  }

  #grant(queueEntry: QueueEntry, time: number | undefined): void {
    queueEntry.grantedAt = time;
    this.granted.set(queueEntry.session, queueEntry);
    this.permits += queueEntry.terms.permits;
  }

  /** Grants the lock to waiters in order, up to the first that must keep waiting. */
  #grantMore(decided: (queueEntry: QueueEntry) => void, time: number): void {
    for (const queueEntry of this.waiting.values()) {
      if (!this.#isCompatibleWithHolders(queueEntry.terms)) return;
      this.waiting.delete(queueEntry.session);
      this.#grant(queueEntry, time);
      decided(queueEntry);
    }
  }
}
