/** All queries of the registry, and their responses. */
import type { ByteString, LeaseId, Revision, SessionId } from './basics.ts';
import type { RegistryLimits } from './cluster-limits.ts';
import type { MachineQuery, MachineReply } from './machine-types.ts';
import type { PastResponse, PastQuery } from './past-types.ts';
import type { RightsResponse, RightsQuery } from './rights-types.ts';
import type { TreeResponse, TreeQuery } from './tree-types.ts';
import type {
  KeyView,
  LockInfo,
  QueueEntryRef,
  LockQueueEntry,
  RangeQuery,
  RegistryError,
  RegistryStats,
  SessionInfo,
} from './types.ts';

export type RegistryQuery =
  | { readonly type: 'get'; readonly key: ByteString }
  | RangeQuery
  /** The entries of a lock's queue, in the order of their tokens: holders come first. */
  | {
      readonly type: 'lockQueue';
      readonly name: ByteString;
      /** Only queue entries with a higher token; 0 for all. */
      readonly after: number;
      /** 0: no limit on the count. The response is also truncated by size, which sets `more`. */
      readonly limit: number;
    }
  /** Whether one entry of a lock's queue holds the lock. */
  | ({ readonly type: 'lockPlace' } & QueueEntryRef)
  /**
   * The locks that are held, by name from `start` (included) to `end` (excluded); to the last if
   * `end` is undefined.
   */
  | {
      readonly type: 'locks';
      readonly start: ByteString;
      readonly end: ByteString | undefined;
      /** 0: no limit on the count. The response is also truncated by size, which sets `more`. */
      readonly limit: number;
    }
  /** Open sessions, ordered by id. `limit` works as in `locks`. */
  | {
      readonly type: 'sessions';
      /** Only sessions with a higher id; 0 for all. */
      readonly after: number;
      readonly limit: number;
    }
  /**
   * An open session, with the sorted names of the keys that it owns. Reserved records and lock
   * queue entries are left out.
   */
  | {
      readonly type: 'session';
      /** If 0, the session is looked up by `lease`. */
      readonly session: SessionId;
      /** The lease id to look up. Used only if `session` is 0. */
      readonly lease: LeaseId;
      /** Only names after this one; '' for all. */
      readonly after: ByteString;
      /** 0: no limit on the count. The response is also truncated by size, which sets `more`. */
      readonly limit: number;
    }
  | { readonly type: 'stats' }
  | { readonly type: 'limits' }
  | PastQuery
  | TreeQuery
  | MachineQuery
  | RightsQuery;

export type QueryResponse =
  | RegistryError
  | {
      readonly type: 'get';
      readonly revision: Revision;
      /** Cluster time in ms at which the query was served. */
      readonly time: number;
      readonly view: KeyView;
    }
  | {
      readonly type: 'range';
      readonly revision: Revision;
      /** Cluster time in ms at which the query was served. */
      readonly time: number;
      readonly views: readonly KeyView[];
      readonly more: boolean;
      /**
       * Set if the query visited too many keys for one response: continue from this key, at the
       * same revision.
       */
      readonly next: ByteString | undefined;
    }
  /** The response to a range query with `countOnly`. */
  | {
      readonly type: 'count';
      readonly revision: Revision;
      readonly count: number;
      /** Set if the count stopped before this key: continue from it, at the same revision. */
      readonly next: ByteString | undefined;
    }
  | {
      readonly type: 'lockQueue';
      readonly revision: Revision;
      /** Cluster time in ms at which the query was served. */
      readonly time: number;
      readonly queue: readonly LockQueueEntry[];
      readonly more: boolean;
    }
  /**
   * The response if the entry is in the lock's queue. Otherwise the response is the error
   * `not-held`, or `session-expired` once the session has ended. These errors are final, and `held`
   * stays true until the entry is removed.
   */
  | { readonly type: 'lockPlace'; readonly revision: Revision; readonly held: boolean }
  | {
      readonly type: 'locks';
      readonly revision: Revision;
      readonly time: number;
      readonly locks: readonly LockInfo[];
      readonly more: boolean;
    }
  | {
      readonly type: 'sessions';
      readonly revision: Revision;
      readonly sessions: readonly SessionInfo[];
      readonly more: boolean;
    }
  | {
      readonly type: 'session';
      readonly revision: Revision;
      readonly session: SessionInfo;
      readonly lease: LeaseId;
      readonly names: readonly ByteString[];
      readonly more: boolean;
    }
  | { readonly type: 'stats'; readonly stats: RegistryStats }
  | { readonly type: 'limits'; readonly revision: Revision; readonly limits: RegistryLimits }
  | PastResponse
  | TreeResponse
  | MachineReply
  | RightsResponse;
