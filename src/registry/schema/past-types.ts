/** Queries about earlier revisions and the changes since then. They are served from history. */
import type { ByteString, KeyRecord, Revision, SessionId } from './basics.ts';
import type { ClockStep } from './clock-steps.ts';
import type { SessionEnd } from './table-types.ts';
import type { KeyEvent, KeyRange, LockInfo, QueueEntryRef, SessionInfo } from './types.ts';

/** The maximum number of revisions or sessions that one query may name. */
export const MAX_ASKED = 1000;

/**
 * A query about history. It sees the state as it was just before the revision after `revision`.
 * `limit` is 0 for no limit, but the size of a response is always limited.
 */
export type PastQuery =
  /** The locks that were held, by name. */
  | (KeyRange & {
      readonly type: 'pastLocks';
      readonly revision: Revision;
      readonly limit: number;
    })
  /** A lock's queue. The response is that of `lockQueue`. */
  | {
      readonly type: 'pastQueue';
      readonly name: ByteString;
      readonly revision: Revision;
      /** Only queue entries with a higher token; 0 for all. */
      readonly after: number;
      readonly limit: number;
    }
  /** The sessions that were open, by id. */
  | {
      readonly type: 'pastSessions';
      readonly revision: Revision;
      /** Only sessions with a higher id; 0 for all. */
      readonly after: number;
      readonly limit: number;
    }
  /** How far history reaches, and which revision was the latest at a cluster time in ms. */
  | { readonly type: 'timeline'; readonly time: number | undefined }
  /**
   * The changes of clients' keys and of locks whose names are in the range, newest first. A range
   * of all clients' keys also includes the entries of maps and tables, machines' events and timers,
   * and the records of dropped machines and skipped commands.
   */
  | (KeyRange & {
      readonly type: 'changes';
      /** Only revisions below this one; 0 for all. */
      readonly before: Revision;
      /** Only revisions above this one. */
      readonly after: Revision;
      /** The maximum number of revisions; 0 for no limit. */
      readonly limit: number;
    })
  /** The sessions that made these revisions: at most `MAX_ASKED`. */
  | { readonly type: 'authors'; readonly revisions: readonly Revision[] }
  /** When these queue entries got their locks: at most `MAX_ASKED`. */
  | { readonly type: 'grants'; readonly holders: readonly QueueEntryRef[] }
  /** The users that own these sessions, and that made these revisions: at most `MAX_ASKED`. */
  | {
      readonly type: 'owners';
      readonly sessions: readonly SessionId[];
      readonly revisions: readonly Revision[];
    };

/** A session that was open at an earlier revision, or that made a change. */
export interface PastSession extends SessionInfo {
  /** How it ended, and when in ms of cluster time; undefined while it is open. */
  readonly end: { readonly time: number; readonly why: SessionEnd } | undefined;
}

/** A revision, and the cluster time in ms at which it was made. */
export interface RevisionTime {
  readonly revision: Revision;
  readonly time: number;
}

/**
 * `waits`: a session joined the queue of a lock. `left`: it left the queue before it got the lock.
 * `delayed`: the holder's session ended, and the lock stays held for its lock-delay.
 */
export type ChangeType = 'put' | 'delete' | 'locked' | 'waits' | 'unlocked' | 'left' | 'delayed';

/** One change in an earlier revision. */
export interface PastChange {
  readonly type: ChangeType;
  readonly cause: KeyEvent['cause'];
  /** The key, which may be that of an entry of a map or table; or the lock's name. */
  readonly key: ByteString;
  /**
   * For a lock, the session that joined, got or left it. For a key, its owner after the put or
   * before the delete; 0 for none.
   */
  readonly session: SessionId;
  /** The fencing token, for a lock; otherwise 0. */
  readonly token: number;
  /** The operator's reason for breaking the lock; otherwise empty. */
  readonly reason: ByteString;
  /** The key after a put. */
  readonly record: KeyRecord | undefined;
}

export interface PastRevision extends RevisionTime {
  /** The session that sent the command; 0 for none. */
  readonly session: SessionId;
  /** The node that received the command; empty for an expiry. */
  readonly node: ByteString;
  readonly changes: readonly PastChange[];
  /** The number of changes that did not fit in the response. */
  readonly omitted: number;
}

/** What this replica knows in addition to the replicated state. */
interface LocalKnowledge {
  /**
   * The revision at which the replica started or restored a snapshot. Up to it, the replica does
   * not know which session made a revision, or which sessions have ended.
   */
  readonly knownAfter: Revision;
  /** The offsets of the node's wall clock from cluster time, to convert past times to dates. */
  readonly clock: readonly ClockStep[];
}

export type PastResponse =
  | {
      readonly type: 'pastLocks';
      readonly revision: Revision;
      /** Cluster time in ms at which the revision that was asked for was made. */
      readonly time: number;
      readonly locks: readonly LockInfo[];
      /** Set if the list was truncated: continue from this name. */
      readonly next: ByteString | undefined;
    }
  | {
      readonly type: 'pastSessions';
      readonly revision: Revision;
      readonly sessions: readonly PastSession[];
      readonly more: boolean;
    }
  | (LocalKnowledge & {
      readonly type: 'timeline';
      readonly revision: Revision;
      /** Cluster time in ms. */
      readonly now: number;
      /** The oldest revision that can be read, and the latest. */
      readonly oldest: RevisionTime;
      readonly newest: RevisionTime;
      /** The revision that was the latest at the query's `time`. */
      readonly found: Revision;
    })
  | (LocalKnowledge & {
      readonly type: 'changes';
      readonly revision: Revision;
      readonly revisions: readonly PastRevision[];
      /** The sessions that the revisions name, as far as the replica knows them. */
      readonly sessions: readonly PastSession[];
      /** If the list was truncated, continue before this revision. 0 if history has no more. */
      readonly next: Revision;
    })
  | {
      readonly type: 'authors';
      readonly revision: Revision;
      /**
       * The session of each queried revision; 0 for no session, or if this replica does not know
       * it.
       */
      readonly authors: readonly SessionId[];
      /** Details of the sessions in `authors`, as far as the replica knows them. */
      readonly sessions: readonly PastSession[];
    }
  | {
      readonly type: 'grants';
      readonly revision: Revision;
      readonly clock: readonly ClockStep[];
      /** The cluster time of each grant; undefined if there was none that this replica knows. */
      readonly times: readonly (number | undefined)[];
    }
  | {
      readonly type: 'owners';
      readonly revision: Revision;
      /** The user of each queried session, then of each queried revision. */
      readonly owners: readonly SessionOwner[];
    };

/** The user that owns a session, or that made a revision. */
export interface SessionOwner {
  /** The user id: 0 for a guest or if the replica does not know it, and 1 for a node. */
  readonly id: number;
  /** The user name. Empty for ids 0 and 1, and once the user was removed. */
  readonly name: ByteString;
}

/** A watch from a compacted revision. */
export interface OutdatedWatch extends KeyRange {
  readonly from: number;
  readonly wantsPuts: boolean;
}

/** How a watch from a compacted revision resumes without losing events. */
export interface Resumption {
  /** The encoded events of the watch's first revision, if it has any. */
  readonly payload: Uint8Array | undefined;
  /** The watched keys have no other change before this revision. */
  readonly next: number;
}
