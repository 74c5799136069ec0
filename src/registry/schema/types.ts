/**
 * The registry's types: records, commands, queries and their results. All keys, names and labels
 * are byte strings (one char for each byte; see `base/bytes.ts`), because those can be hashed and
 * compare in byte order.
 */
import type { Brand, ErrorFields } from '../../base/index.ts';
import type { ByteString, KeyRecord, LeaseId, Revision, SessionId } from './basics.ts';
import type { MemoryLimit, RegistryLimits } from './cluster-limits.ts';
import type {
  DropMachineCommand,
  MachineCommand,
  MachineReply,
  MachineMaintenanceCommand,
  SetMachinesCommand,
} from './machine-types.ts';
import type { MapCommand, MapResult } from './map-types.ts';
import type { Opening, SessionRequest } from './opening-types.ts';
import type { Expire, Increment, LeasePut, PutRequest } from './put-types.ts';
import type { RightsCommand, RightsResult } from './rights-types.ts';
import type { TableCommand, TableResult } from './table-types.ts';
import type { TreeCommand, TreeResult } from './tree-types.ts';

/**
 * The `createRevision` of the holder's queue entry. It grows with every grant, whatever the mode. A
 * resource that rejects tokens smaller than one it has seen is safe under exclusive locks. With
 * shared locks, only writers' tokens count: a reader's token is above those of all earlier writers
 * and below those of all later writers.
 */
export type FencingToken = Brand<number, 'FencingToken'>;

/** The session that holds a lock, with its token. */
export interface LockHolder {
  readonly session: SessionId;
  readonly token: FencingToken;
}

/**
 * How a lock is held: `exclusive` by one session; `shared` by any number of readers; `semaphore`, a
 * lock with a `limit`, by as many sessions as its permits allow. All requests wait in one queue,
 * and those that hold the lock together have the same mode.
 *
 * A held lock decides which session may write the key of the same name. Under an exclusive lock it
 * is the holder, and under a semaphore every holder of permits. Under a shared lock no session may
 * write the key, so that all readers see the same value while they hold the lock.
 */
export type LockMode = 'exclusive' | 'shared' | 'semaphore';

/** How a session wants to hold a lock. */
export interface LockTerms {
  readonly mode: LockMode;
  /** For a semaphore, the permits that the session takes, from 1 to `limit`; otherwise 0. */
  readonly permits: number;
  /** For a semaphore, the most permits in use once this session is admitted. Otherwise 0. */
  readonly limit: number;
  /**
   * When the holder's session expires, the lock stays taken for this much cluster time. A release
   * by the holder frees it at once.
   */
  readonly delayMs: number;
}

/**
 * A key's record, and the holder of the lock of the same name. `record` is undefined when the key
 * is absent.
 */
export interface KeyView {
  readonly record: KeyRecord | undefined;
  readonly lock: LockHolder | undefined;
}

/**
 * Precedes every command. `session` is the acting session: it owns the ephemeral keys and the locks
 * that the command creates, and its locks decide whether the command may write a locked key. A
 * retry with the same `session` and `sequence` (above 0) gets the cached result of the first
 * attempt. Results up to `acknowledged` may be discarded.
 */
export interface CommandHeader {
  readonly session: SessionId;
  readonly sequence: number;
  readonly acknowledged: number;
  readonly node: ByteString;
  /**
   * The caller: 0 for guests, which have not logged in, and 1 for nodes. Clients omit it, and the
   * node that serves them sets it.
   */
  readonly login?: number;
  /** Makes the command ordered, and names the write that it follows; sequence 0 for none. */
  readonly after?: { readonly session: SessionId; readonly sequence: number };
  /** Opens the acting session. `session` and `sequence` are 0 then. */
  readonly opening?: Opening;
}

export interface KeyFence {
  /** The token with which the acting session must hold the key's lock. Needs level 5. */
  readonly fence?: FencingToken;
}

export type RegistryCommand =
  | (PutRequest & {
      readonly type: 'put';
      /**
       * Also take the lock of the same name for the acting session. If that fails, the whole put is
       * rejected.
       */
      readonly lock: boolean;
    } & KeyFence)
  | ({ readonly type: 'delete'; readonly key: ByteString } & KeyFence)
  | ({ readonly type: 'persist'; readonly key: ByteString } & KeyFence)
  /**
   * Takes the lock, or with `wait` joins its queue. A session that is in the queue already gets the
   * same token again.
   */
  | {
      readonly type: 'lock';
      readonly name: ByteString;
      readonly wait: boolean;
      readonly reportsDelay?: boolean;
      /** Shown to clients that look at the lock. */
      readonly metadata: Uint8Array;
      /**
       * If the session is already in the queue, these must agree with the terms of its entry, whose
       * lock-delay does not change.
       */
      readonly terms: LockTerms;
    }
  /**
   * Leaves the queue, whether the session holds the lock or waits. `token` must be the one it got.
   */
  | {
      readonly type: 'unlock';
      readonly name: ByteString;
      readonly session: SessionId;
      readonly token: FencingToken;
    }
  /** Releases a lock on an operator's command, if `token` is that of a present holder. */
  | {
      readonly type: 'breakLock';
      readonly name: ByteString;
      readonly token: FencingToken;
      readonly reason: ByteString;
    }
  | ({ readonly type: 'openSession' } & SessionRequest)
  /** Opens a session with a lease id that no other session has. Needs level 3. */
  | ({ readonly type: 'openLease'; readonly lease: LeaseId } & SessionRequest)
  | {
      readonly type: 'closeSession';
      readonly session: SessionId;
      /** Rejects the command unless the session holds this lock. Needs level 6. */
      readonly ifHeld?: { readonly name: ByteString; readonly token: FencingToken };
    }
  /** Proposed by the leader: these sessions were not kept alive. */
  | { readonly type: 'expireSessions'; readonly sessions: readonly SessionId[] }
  /**
   * Proposed by a node for a client that has opened or renewed guest sessions. Transfers them to
   * the user of the command's login. Needs level 4.
   */
  | {
      readonly type: 'claimSessions';
      readonly opened: readonly SessionId[];
      readonly renewed: readonly SessionId[];
    }
  /** Proposed by the leader, so that keys expire even when there are no other commands. */
  | { readonly type: 'tick' }
  /** Proposed by the leader: the limits that the nodes were started with. */
  | { readonly type: 'setLimits'; readonly limits: RegistryLimits }
  /** Proposed by the leader: the memory limit of the smallest member. Needs level 4. */
  | { readonly type: 'setMemoryLimit'; readonly limit: MemoryLimit | undefined }
  /** An operator's change of some limits; the others stay. Needs level 2. */
  | { readonly type: 'changeLimits'; readonly limits: Partial<RegistryLimits> }
  | {
      readonly type: 'compact';
      readonly revision: Revision;
      /**
       * The client manages history, as etcd's clients do: the changes of `revision` are kept, and
       * the history limits are suspended for an hour. Needs level 4.
       */
      readonly takesOver?: true;
    }
  /**
   * A batch: commands that a client sent together, each encoded with its own header. They are
   * executed in order, and none depends on the success of another. Needs level 3.
   */
  | { readonly type: 'joined'; readonly commands: readonly Uint8Array[] }
  | TxnCommand
  | TableCommand
  | MapCommand
  | TreeCommand
  | MachineCommand
  | SetMachinesCommand
  | DropMachineCommand
  | MachineMaintenanceCommand
  | RightsCommand;

/** Keys from `start` (included) to `end` (excluded); to the last key if `end` is undefined. */
export interface KeyRange {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/**
 * Executes the `success` operations if all compares hold, and the `failure` operations otherwise,
 * atomically in one revision. Compares, also those of nested transactions, see the registry as it
 * was before the transaction. Reads see the operations before them. No path through the branches
 * may put a key twice, or both put and delete it.
 */
export interface TxnCommand {
  readonly type: 'txn';
  readonly compares: readonly TxnCompare[];
  readonly success: readonly TxnOp[];
  readonly failure: readonly TxnOp[];
  /** The `KeyFence` of each key that has one. Only the outermost transaction has fences. */
  readonly fences?: ReadonlyMap<ByteString, FencingToken>;
}

export type CompareOperator = 'equal' | 'notEqual' | 'less' | 'greater';

/**
 * Holds if it holds for every key of the range; a single key is the range from `start` to `start +
 * '\0'`. An empty range is compared like one absent key: all its numbers are 0, and no comparison
 * with its value holds.
 */
export type TxnCompare = KeyRange & { readonly operator: CompareOperator } & (
    | {
        readonly target: 'version' | 'createRevision' | 'modRevision' | 'session';
        readonly operand: number;
      }
    /** The lease id of the key's session. Needs level 3. */
    | { readonly target: 'lease'; readonly operand: LeaseId }
    /** Values compare in the order of their bytes. */
    | { readonly target: 'value'; readonly operand: Uint8Array }
    /** The value as `increment` reads it; any other rejects the transaction. Needs level 8. */
    | { readonly target: 'number'; readonly operand: number }
  );

export type TxnOp =
  | ({ readonly type: 'put' } & PutRequest)
  | LeasePut
  | Expire
  | Increment
  | { readonly type: 'delete'; readonly key: ByteString }
  /** Deletes a range, except for reserved keys and lock queue entries. */
  | ({ readonly type: 'deleteRange' } & KeyRange)
  | { readonly type: 'get'; readonly key: ByteString }
  | RangeQuery
  /** Runs a command on a machine. The machine may not put a key that another operation changes. */
  | MachineCommand
  | TxnCommand;

export type RegistryErrorCode =
  | 'invalid-command'
  | 'invalid-key'
  | 'invalid-argument'
  | 'too-large'
  | 'locked'
  | 'lock-conflict'
  | 'not-held'
  | 'not-found'
  | 'session-expired'
  | 'sequence-too-old'
  | 'compacted'
  | 'overloaded'
  | 'no-such-table'
  | 'no-such-map'
  | 'map-conflict'
  | 'no-such-machine'
  | 'state-full'
  | 'wrong-version'
  | 'lease-taken'
  | 'denied'
  | 'not-logged-in'
  | 'rights-changed';

/** The error in a command's result or a query's response. */
export interface RegistryError {
  readonly type: 'error';
  readonly code: RegistryErrorCode;
  readonly message: ByteString;
  /** Error details for programs. Absent below level 4, where they are derived from the message. */
  readonly fields?: ErrorFields;
}

/** The result of a command. It is deterministic: every replica computes the same one. */
export type RegistryResult =
  | RegistryError
  /** `view`: the key after a put or persist, or before a delete. */
  | { readonly type: 'key'; readonly revision: Revision; readonly view: KeyView }
  | {
      readonly type: 'lock';
      readonly revision: Revision;
      readonly token: FencingToken;
      /** True if the session holds the lock, false if it waits in the queue. */
      readonly held: boolean;
      /** With `reportsDelay`: the entry's lock-delay, if that is longer than the request's. */
      readonly delayMs?: number;
    }
  | {
      readonly type: 'session';
      readonly revision: Revision;
      readonly session: SessionId;
      readonly ttlMs: number;
    }
  | { readonly type: 'done'; readonly revision: Revision }
  | ({ readonly type: 'txn'; readonly revision: Revision } & TxnBranchResult)
  | TableResult
  | MapResult
  | TreeResult
  | MachineReply
  | RightsResult;

/** The branch that ran, and the result of each of its operations. */
export interface TxnBranchResult {
  readonly succeeded: boolean;
  readonly results: readonly TxnOpResult[];
}

export type TxnOpResult =
  /**
   * The key after a put or increment, before a delete, or as read. `shortTxnResult` omits the
   * record of a put by lease id.
   */
  | { readonly type: 'put' | 'delete' | 'get'; readonly view: KeyView }
  | { readonly type: 'deleteRange'; readonly deleted: number }
  /**
   * The list is truncated, even to nothing, if the transaction's reads exceed `maxTxnReadBytes`.
   */
  | { readonly type: 'range'; readonly views: readonly KeyView[]; readonly more: boolean }
  /** The keys in a range, or those that an `expire` has changed. */
  | { readonly type: 'count'; readonly count: number }
  /** Only the machine's own code reads the payload. */
  | { readonly type: 'machine'; readonly payload: Uint8Array }
  | ({ readonly type: 'txn' } & TxnBranchResult);

/** An open session, as a query returns it. */
export interface SessionInfo {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly label: ByteString;
  readonly metadata: Uint8Array;
  /** The cluster time in ms at which the session was opened. */
  readonly openedAt: number;
  readonly trapExits: boolean;
  readonly keys: number;
}

export interface RangeQuery extends KeyRange {
  readonly type: 'range';
  /** 0: no limit on the count. The response is also truncated by size, which sets `more`. */
  readonly limit: number;
  readonly keysOnly: boolean;
  /** The revision to read; 0 for the latest. */
  readonly revision: Revision;
  /** Filters and sort order. If undefined, every key is returned, in key order. */
  readonly select?: RangeSelection;
}

/** `value` sorts by bytes. `number` puts numbers first, and needs level 8 in the log. */
export type SortTarget = 'key' | 'version' | 'createRevision' | 'modRevision' | 'value' | 'number';

/** Which keys of a range to return, and in which order. */
export interface RangeSelection {
  /** Return only the number of keys, regardless of `limit`. */
  readonly countOnly: boolean;
  /** Keys are sorted before `limit` applies. Equal ones stay in key order. */
  readonly sortBy: SortTarget;
  readonly descending: boolean;
  /** Returns only keys with revisions from min to max, both included; 0: no bound. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
}

/** Identifies a session's entry in a lock's queue. Its token is unique. */
export interface QueueEntryRef extends LockHolder {
  readonly name: ByteString;
}

/**
 * The status of a lock queue entry: it waits behind others, holds the lock, or is not in the queue.
 */
export type LockStanding = 'waits' | 'held' | 'gone';

export interface LockQueueEntry extends LockHolder {
  readonly metadata: Uint8Array;
  /** Cluster time in ms at which the session joined the queue; if `delayed`, at which it ended. */
  readonly since: number;
  readonly terms: LockTerms;
  readonly held: boolean;
  /** The session has expired, and the queue entry remains only for its lock-delay. */
  readonly delayed: boolean;
  /**
   * Ms until the queue entry is removed: when its lock-delay ends if `delayed`, otherwise when the
   * session's lease ends unless renewed. Only the leader knows leases; elsewhere that is undefined.
   */
  readonly remainingMs: number | undefined;
}

/** A held lock, as a list of locks shows it. */
export interface LockInfo {
  readonly name: ByteString;
  /** The first 16 holders, in the order in which they got the lock. */
  readonly holders: readonly LockQueueEntry[];
  /** The total number of holders, including those not in `holders`. */
  readonly held: number;
  /** For a semaphore, the permits that are taken. */
  readonly permits: number;
  readonly waiting: number;
}

export interface RegistryStats {
  readonly revision: Revision;
  readonly compactRevision: Revision;
  readonly keys: number;
  readonly sessions: number;
  readonly time: number;
}

/** Queries that only the leader serves. */
export type LeaseQuery =
  /** Renews the sessions. */
  | { readonly type: 'keepAlive'; readonly sessions: readonly SessionId[] }
  /** Reads leases, and renews them if `renew` is set. */
  | {
      readonly type: 'leases';
      readonly renew: boolean;
      /** Whether `leases` holds session ids instead of lease ids. */
      readonly areSessions: boolean;
      readonly leases: readonly LeaseId[];
    };
export type LeaseResponse =
  | {
      readonly type: 'keepAlive';
      /** For each session in the query its TTL in ms, or 0 if it has ended. */
      readonly ttlMs: readonly number[];
    }
  | { readonly type: 'leases'; readonly leases: readonly LeaseState[] };

/** A lease's TTL and remaining time. Both are 0 if its session has ended or is expiring. */
export interface LeaseState {
  readonly ttlMs: number;
  /** Ms until the session ends unless it is renewed. */
  readonly remainingMs: number;
}

/** One change of one key. All changes of one revision belong together. */
export interface KeyEvent {
  readonly type: 'put' | 'delete';
  /**
   * For a delete, the key with the revision, time and node of the deletion. Its value is empty, or
   * the operator's reason if the cause is `broken`.
   */
  readonly record: KeyRecord;
  /** The key before the change, if history still has it. */
  readonly previous: KeyRecord | undefined;
  /**
   * Why the key changed: a command, its TTL, the end of its session, or an operator who broke a
   * lock.
   */
  readonly cause: 'request' | 'expired' | 'sessionEnded' | 'broken';
}

/** All changes of one revision, in the order in which they were made. */
export interface RevisionEvents {
  readonly revision: Revision;
  readonly events: readonly KeyEvent[];
}
