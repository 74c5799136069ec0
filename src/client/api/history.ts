/** Types for the registry's history: when revisions were written, and what they changed. */
import type { ChangeType, ClientInfo, KeyEvent, SessionEnd } from '../../registry/schema/index.ts';
import type { Key } from './common.ts';
import type { ReadOptions, RegistryRecord } from './keys.ts';

/** A revision and the date of its write, by the clock of the responding node. */
export interface RevisionDate {
  readonly revision: number;
  readonly date: Date;
}

/** The range of revisions that can still be read, with their dates; see `Registry.timeline`. */
export interface Timeline {
  /** The current date by the clock of the responding node. */
  readonly now: Date;
  /** The oldest revision that can be read. Raise the cluster limit `historyMs` to keep more. */
  readonly oldest: RevisionDate;
  /** The latest revision. */
  readonly newest: RevisionDate;
  /**
   * The revision at which the responding node started or received a snapshot. Some details of the
   * history are not replicated, so the node knows them only for later revisions. Changes up to this
   * revision have no `session`, and sessions that had ended by then are missing from `sessions({
   * revision })`.
   */
  readonly knownAfter: number;
  /**
   * Returns the revision that was the latest at a date. Pass it as `revision` to `get`, `list`,
   * `locks`, `lockQueue` or `sessions`. Rejects with `compacted` if the history begins later.
   */
  revisionAt(date: Date | number): Promise<number>;
  /** Converts a cluster time in ms, as found in records and sessions, to a date. */
  dateOf(clusterTime: number): Date;
}

/** Options of `changes`. */
export interface ChangesOptions extends ReadOptions {
  /** Only keys and locks whose names begin with this prefix. */
  readonly prefix?: Key;
  /** Only revisions below this one: pass `next` of the previous page. */
  readonly before?: number;
  /** Only revisions above this one. */
  readonly after?: number;
  /** Maximum number of revisions in the page; 0 returns none. */
  readonly limit?: number;
}

/** A page of earlier changes, as `changes` returns it. */
export interface ChangesPage {
  /** The revisions, newest first. */
  readonly revisions: readonly RevisionChanges[];
  /** The latest revision at the time of the response. */
  readonly revision: number;
  /** Pass this as `before` to get the next page; undefined at the end of the history. */
  readonly next: number | undefined;
  /**
   * The revision at which the responding node started or received a snapshot. Changes up to it have
   * no `session`: see `Timeline.knownAfter`.
   */
  readonly knownAfter: number;
}

/** The changes of one revision: those of one command, or expirations that happened together. */
export interface RevisionChanges extends RevisionDate {
  /** When the revision was written, in ms of cluster time. */
  readonly clusterTime: number;
  /** Id of the node that received the command; empty for expirations. */
  readonly node: string;
  /**
   * The session that sent the command. Undefined if the client used none, or if the responding node
   * does not know it; see `Timeline.knownAfter`.
   */
  readonly session: KnownSession | undefined;
  readonly changes: readonly RegistryChange[];
  /** Number of further changes in this revision that did not fit in the response. */
  readonly omitted: number;
}

/** A session, with the details that the responding node still has. */
export interface KnownSession {
  readonly id: number;
  readonly label?: string;
  /** The client that opened the session. */
  readonly client?: ClientInfo;
  /** How the session ended; absent while it is open. */
  readonly end?: SessionEnd;
}

/** One change of a key or a lock. */
export interface RegistryChange {
  /**
   * - `put`, `delete`: a key was written or deleted.
   * - `locked`, `unlocked`: a session acquired a lock, or lost or released it.
   * - `waits`, `left`: a session joined a lock's queue, or left it without acquiring the lock.
   * - `delayed`: the holder's session expired, and the lock stays held for its `lockDelay`.
   */
  readonly type: ChangeType;
  /**
   * What caused the change: a command, a TTL, a session's end, or an operator breaking the lock.
   */
  readonly cause: KeyEvent['cause'];
  /** The key, or the name of the lock. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The map or table that `key` is an entry of. */
  readonly map?: string;
  readonly table?: string;
  /**
   * The name of the state machine, if the change is a batch of events that it emitted. `key` is
   * then their topic, and the value is a JSON array of the events.
   */
  readonly eventsOf?: string;
  /** The state machine that set the timer `key`. A timer that fires is reported as expired. */
  readonly timerOf?: string;
  /** The state machine that was dropped. `key` is then a description, not a real key. */
  readonly droppedMachine?: string;
  /**
   * The token that identifies a command or timer that an operator skipped with `skipEntries`. `key`
   * is then a description, not a real key.
   */
  readonly skippedEntry?: string;
  /** The key's record after a put. */
  readonly record: RegistryRecord | undefined;
  /** The session that holds or held the lock, or that owned the deleted key. */
  readonly session: KnownSession | undefined;
  /** The fencing token for a change of a lock; otherwise 0. */
  readonly token: number;
  /** Why an operator broke the lock; otherwise empty. */
  readonly reason: string;
}
