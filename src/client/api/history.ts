/** Earlier moments of the registry: when revisions were made, and what changed in them. */
import type { ChangeType, ClientInfo, KeyEvent, SessionEnd } from '../../registry/schema/index.ts';
import type { Key } from './common.ts';
import type { ReadOptions, RegistryRecord } from './keys.ts';

/** A revision, and when it was made by the clock of the node that answered. */
export interface RevisionDate {
  readonly revision: number;
  readonly date: Date;
}

/** Which revisions can still be read, and when they were made; see `Registry.timeline`. */
export interface Timeline {
  /** The present by the clock of the node that answered. */
  readonly now: Date;
  /** The oldest revision that can be read. The cluster's limit `historyMs` keeps more of them. */
  readonly oldest: RevisionDate;
  /** The latest revision. */
  readonly newest: RevisionDate;
  /**
   * What the node knows beside the replicated state begins after this revision, because it started
   * then or received a snapshot. Changes up to it have no `session`, and sessions that had ended by
   * then are missing in `sessions({ revision })`.
   */
  readonly knownAfter: number;
  /**
   * Returns the revision that was the latest at a date: pass it as `revision` to `get`, `list`,
   * `locks`, `lockQueue` and `sessions`. Rejects with `compacted` when history begins later.
   */
  revisionAt(date: Date | number): Promise<number>;
  /** Converts cluster time in ms, as records and sessions have it, to a date. */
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
  /** Maximum number of revisions in the page. */
  readonly limit?: number;
}

/** A page of earlier changes, as `changes` returns it. */
export interface ChangesPage {
  /** The newest first. */
  readonly revisions: readonly RevisionChanges[];
  /** The latest revision when the node answered. */
  readonly revision: number;
  /** Pass this as `before` to get the next page; undefined when history has no more. */
  readonly next: number | undefined;
  /** See `Timeline.knownAfter`. */
  readonly knownAfter: number;
}

/** What one command changed, or what expired together. */
export interface RevisionChanges extends RevisionDate {
  /** Cluster time in ms. */
  readonly time: number;
  /** Id of the node that received the command; empty for what expired. */
  readonly node: string;
  /**
   * The session that sent the command. Undefined when the client used none, or the node that
   * answered does not know it; see `Timeline.knownAfter`.
   */
  readonly session: KnownSession | undefined;
  readonly changes: readonly RegistryChange[];
  /** Number of further changes in this revision, for which the answer had no room. */
  readonly omitted: number;
}

/** A session with what the node that answered still knows of it. */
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
   * - `locked`, `unlocked`: a session got a lock, or lost or released it.
   * - `waits`, `left`: a session joined the queue of a lock, or left it before its turn came.
   * - `delayed`: the holder's session expired, and the lock stays taken for its `lockDelay`.
   */
  readonly type: ChangeType;
  /** A command, a TTL, the end of a session, or an operator who broke the lock. */
  readonly cause: KeyEvent['cause'];
  /** The key, or the name of the lock. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** The map or table that `key` is an entry of. */
  readonly map?: string;
  readonly table?: string;
  /** The state machine that emitted events under the topic `key`. They are a list in JSON. */
  readonly eventsOf?: string;
  /** The state machine that set the timer `key`. It expires when it fires. */
  readonly timerOf?: string;
  /** The state machine that was dropped. It is no key, and `key` is a text about it. */
  readonly droppedMachine?: string;
  /** The token of a command or timer that an operator had skipped. `key` is a text about it. */
  readonly skippedEntry?: string;
  /** The key after a put. */
  readonly record: RegistryRecord | undefined;
  /** The session that has or had the lock, or that owned the deleted key. */
  readonly session: KnownSession | undefined;
  /** The fencing token of the lock; otherwise 0. */
  readonly token: number;
  /** Why an operator broke the lock; otherwise empty. */
  readonly reason: string;
}
