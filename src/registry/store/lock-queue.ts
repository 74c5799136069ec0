import type { KeyEntry } from './key-version.ts';
import { SmallMap } from './small-map.ts';
import type { FencingToken, LockHolder, LockTerms } from '../schema/types.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';

/** One session's entry in a lock's queue, as a holder or a waiter. */
export interface QueuePlace extends LockHolder {
  readonly entry: KeyEntry;
  readonly terms: LockTerms;
}

export function placeOf(entry: KeyEntry, session: SessionId, terms: LockTerms): QueuePlace {
  return { session, token: entry.latest.createRevision as number as FencingToken, entry, terms };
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
  readonly granted: SmallMap<SessionId, QueuePlace> = new SmallMap();
  readonly waiting: Map<SessionId, QueuePlace> = new Map();
  /** For a semaphore, the permits that are taken. */
  permits = 0;

  constructor(name: ByteString) {
    this.key = name;
  }

  /** The holder that has been in the queue longest. */
  get first(): QueuePlace | undefined {
    return this.granted.oldest;
  }

  /** The exclusive holder. */
  get holder(): LockHolder | undefined {
    const { first } = this;
    return first?.terms.mode === 'exclusive'
      ? { session: first.session, token: first.token }
      : undefined;
  }

  find(session: SessionId): QueuePlace | undefined {
    return this.granted.get(session) ?? this.waiting.get(session);
  }

  /** Yields all queue entries in order: holders, then waiters. */
  *places(): Generator<QueuePlace> {
    yield* this.granted.values();
    yield* this.waiting.values();
  }

  /** Whether a new request with these terms would be granted at once. */
  admits(terms: LockTerms): boolean {
    return this.waiting.size === 0 && this.#isCompatibleWithHolders(terms);
  }

  /** Appends an entry to the queue, and returns whether it gets the lock at once. */
  join(place: QueuePlace): boolean {
    const isGranted = this.admits(place.terms);
    if (isGranted) this.#grant(place);
    else this.waiting.set(place.session, place);
    return isGranted;
  }

  /**
   * Removes a session's queue entry. Calls `decided` with it, and with each newly granted entry.
   */
  leave(session: SessionId, decided: (place: QueuePlace) => void): void {
    const place = this.find(session);
    if (place === undefined) return;
    if (this.granted.delete(session)) this.permits -= place.terms.permits;
    else this.waiting.delete(session);
    decided(place);
    this.#grantMore(decided);
  }

  /**
   * Sorts the queue by token and recomputes its holders, after entries were loaded out of order.
   */
  restoreOrder(): void {
    const places = [...this.places()].toSorted((a, b) => a.token - b.token);
    this.granted.clear();
    this.waiting.clear();
    this.permits = 0;
    for (const place of places) this.join(place);
  }

  #isCompatibleWithHolders(terms: LockTerms): boolean {
    if (this.granted.size === 0) return true;
    if (terms.mode === 'shared') return this.first?.terms.mode === 'shared';
    return terms.mode === 'semaphore' && this.permits + terms.permits <= terms.limit;
  }

  #grant(place: QueuePlace): void {
    this.granted.set(place.session, place);
    this.permits += place.terms.permits;
  }

  /** Grants the lock to waiters in order, up to the first that must keep waiting. */
  #grantMore(decided: (place: QueuePlace) => void): void {
    for (const place of this.waiting.values()) {
      if (!this.#isCompatibleWithHolders(place.terms)) return;
      this.waiting.delete(place.session);
      this.#grant(place);
      decided(place);
    }
  }
}
