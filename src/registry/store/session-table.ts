import { DedupWindow } from './dedup-window.ts';
import { EndedLeases } from './ended-leases.ts';
import type { KeyEntry } from './key-version.ts';
import { GUEST } from '../schema/built-in-rights.ts';
import { isEdgeOrNotice } from '../schema/reserved-keys.ts';
import type { StateMemory } from './state-memory.ts';
import type { ByteString, LeaseId, Revision, SessionId } from '../schema/basics.ts';
import { derivedLease, NO_LEASE, sessionDeriving, sessionIn } from '../schema/lease-id.ts';
import { FIRST_LEVEL, invariant, supports, type ByteWriter } from '../../base/index.ts';
import type { Ticket } from '../schema/opening-types.ts';
import { Tickets } from './tickets.ts';

/** What a session was opened with. It never changes. */
export interface SessionFields {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly label: ByteString;
  readonly metadata: Uint8Array;
  /** The cluster time in ms at which the session was opened. */
  readonly openedAt: number;
  /** If true, exit notices are stored for the session; if false, the first one closes it. */
  readonly trapExits: boolean;
  /** The lease id that the client chose; undefined if it chose none. */
  readonly lease: LeaseId | undefined;
  /** The id of the user who opened it; 0 for guests. */
  readonly owner: number;
  /** The ticket of the command that opened it, if that had one. */
  readonly ticket?: Ticket | undefined;
}

/**
 * The memory that a client-chosen lease id takes in the lease index. It counts against the memory
 * limit, so changing it needs a new level.
 */
const CHOSEN_BYTES = 150;
/** The same for a ticket. */
const TICKET_BYTES = 150;

/** An open session, with the keys that it owns and its cached results. */
export class Session implements SessionFields {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly label: ByteString;
  readonly metadata: Uint8Array;
  readonly openedAt: number;
  readonly trapExits: boolean;
  readonly lease: LeaseId | undefined;
  readonly ticket: Ticket | undefined;
  readonly opener: number;
  /** The id of the owning user: the opener, unless a user has claimed this guest session. */
  owner: number;
  window: DedupWindow = new DedupWindow();
  /**
   * The latest revision when this replica applied the session's opening; undefined if it restored
   * the session from a snapshot.
   */
  openedAfter: Revision | undefined = undefined;
  /**
   * The keys that are removed with the session, in no order. Derived from the keys' records. This
   * is an array because a `Set` with constant additions and deletions slows garbage collection; see
   * `IdTable`.
   */
  readonly keys: KeyEntry[] = [];
  /** How many of the session's `keys` are edges or notices. */
  edges = 0;
  /**
   * The last revision in which the session lost a key. Replicas agree on it only if it is above the
   * compact revision.
   */
  releasedAt = 0;

  constructor(fields: SessionFields) {
    this.id = fields.id;
    this.ttlMs = fields.ttlMs;
    this.label = fields.label;
    this.metadata = fields.metadata;
    this.openedAt = fields.openedAt;
    this.trapExits = fields.trapExits;
    this.lease = fields.lease;
    this.ticket = fields.ticket;
    this.opener = fields.owner;
    this.owner = fields.owner;
  }

  own(entry: KeyEntry): void {
    entry.ownedSlot = this.keys.push(entry) - 1;
    if (isEdgeOrNotice(entry.key)) this.edges++;
  }

  disown(entry: KeyEntry, revision: number): void {
    this.releasedAt = revision;
    const slot = entry.ownedSlot;
    invariant(this.keys[slot] === entry, 'the session owns the key');
    const last = this.keys.pop()!;
    if (last !== entry) {
      this.keys[slot] = last;
      last.ownedSlot = slot;
    }
    entry.ownedSlot = -1;
    if (isEdgeOrNotice(entry.key)) this.edges--;
  }

  /** The memory of the session's label, metadata, lease id and ticket, in bytes. */
  get ownBytes(): number {
    const chosen = this.lease === undefined ? 0 : CHOSEN_BYTES;
    const ticket = this.ticket === undefined ? 0 : TICKET_BYTES;
    return this.label.length + this.metadata.length + chosen + ticket;
  }

  /** The window of cached results, copied first if a snapshot shares it. */
  writableWindow(): DedupWindow {
    this.window = this.window.writable();
    return this.window;
  }
}

interface SessionListener {
  opened(session: Session): void;
  ended(id: SessionId): void;
}

/**
 * Open sessions in the order of their ids. An id is a log index, so a new session has the highest.
 */
export class SessionTable {
  readonly #sessions: Map<SessionId, Session> = new Map();
  /** The ids in order, for pagination. At most half of them belong to ended sessions. */
  #ids: SessionId[] = [];
  /** The sessions whose clients chose a lease id. */
  readonly #byLease = new Map<LeaseId, Session>();
  /** The number of open sessions, by user id. */
  readonly #owned = new Map<number, number>();
  readonly #memory: StateMemory;
  /** Notified of every session that is opened or ends. */
  listener: SessionListener | undefined;
  /** The cluster's level. */
  level: number = FIRST_LEVEL;
  readonly endedLeases: EndedLeases = new EndedLeases();
  readonly tickets: Tickets = new Tickets();

  constructor(memory: StateMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#sessions.size;
  }

  get(id: SessionId): Session | undefined {
    return this.#sessions.get(id);
  }

  /** The number of sessions that belong to a user. */
  ownedBy(user: number): number {
    return this.#owned.get(user) ?? 0;
  }

  /** Transfers an open guest session to a user. */
  claim(id: SessionId, user: number): void {
    const session = this.#sessions.get(id);
    if (session?.owner !== GUEST) return;
    this.#owns(GUEST, -1);
    this.#owns(user, 1);
    session.owner = user;
  }

  #owns(user: number, by: 1 | -1): void {
    const count = this.ownedBy(user) + by;
    if (count === 0) this.#owned.delete(user);
    else this.#owned.set(user, count);
  }

  /**
   * The session with this lease id. A client-chosen id takes precedence over an equal derived id.
   */
  withLease(lease: LeaseId): Session | undefined {
    const chosen = this.#byLease.get(lease);
    if (chosen !== undefined) return chosen;
    const own = this.#sessions.get(sessionDeriving(lease, this.level));
    return own?.lease === undefined ? own : undefined;
  }

  /** The open session that a command names by its lease id or, if `isSession`, by its own id. */
  named(lease: LeaseId, isSession: boolean): Session | undefined {
    return isSession ? this.#sessions.get(sessionIn(lease)) : this.withLease(lease);
  }

  /**
   * The lease id of a session. `NO_LEASE` if the session is not open, or while another session has
   * chosen the id that would be derived for this one.
   */
  leaseOf(id: SessionId): LeaseId {
    const session = this.#sessions.get(id);
    if (session?.lease !== undefined) return session.lease;
    const own = derivedLease(id, this.level);
    return session === undefined || this.#byLease.has(own) ? NO_LEASE : own;
  }

  add(session: Session): void {
    this.#sessions.set(session.id, session);
    if (session.lease !== undefined) this.#byLease.set(session.lease, session);
    if (session.ticket !== undefined) this.tickets.opened(session.ticket, session.id);
    this.#ids.push(session.id);
    this.#owns(session.owner, 1);
    this.#memory.session(session.ownBytes, 1);
    this.listener?.opened(session);
  }

  delete(id: SessionId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) {
      this.#owns(session.owner, -1);
      this.#memory.session(session.ownBytes, -1);
      this.#memory.results(-session.window.heapBytes);
      this.#endLease(session);
      if (session.ticket !== undefined) this.tickets.spend(session.ticket);
    }
    this.#sessions.delete(id);
    if (this.#ids.length > 2 * this.#sessions.size) this.#ids = [...this.#sessions.keys()];
    this.listener?.ended(id);
  }

  #endLease({ id, lease, releasedAt }: Session): void {
    if (lease === undefined) return;
    this.#byLease.delete(lease);
    if (!supports(this.level, 'leaseIdSpace') || releasedAt === 0) return;
    this.endedLeases.add({ session: id, lease, releasedAt });
  }

  values(): IterableIterator<Session> {
    return this.#sessions.values();
  }

  /** The sessions with higher ids than `id`, in order. */
  *after(id: number): Generator<Session> {
    let from = 0;
    for (let end = this.#ids.length; from < end;) {
      const middle = (from + end) >>> 1;
      if (this.#ids[middle]! > id) end = middle;
      else from = middle + 1;
    }
    for (; from < this.#ids.length; from++) {
      const session = this.#sessions.get(this.#ids[from]!);
      if (session !== undefined) yield session;
    }
  }
}

/** Writes the fields that every session has, at all levels. */
export function writeSessionFields(writer: ByteWriter, session: SessionFields): void {
  writer.varint(session.id).varint(session.ttlMs);
  writer.byteString(session.label).bytes(session.metadata).varint(session.openedAt);
  writer.boolean(session.trapExits);
}
