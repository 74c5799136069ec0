/**
 * The requests of clients and the responses of nodes. Registry payloads stay encoded: the bytes
 * that a client writes are proposed, stored and applied unchanged.
 */

import type { Consistency, ErrorFields, LogLevel, ReplicaStatus } from '../base/index.ts';
import type { KeyEvent, LockPlaceRef } from '../registry/schema/index.ts';
import type { LoginStep } from './login-codec.ts';

/** Which events of its range a watch gets, and whether they include the previous versions. */
export interface WatchFilter {
  readonly types: 'all' | 'put' | 'delete';
  /** The causes of the events to send; empty for all causes. */
  readonly causes: readonly KeyEvent['cause'][];
  /** Whether an event includes the key as it was before. */
  readonly previous: boolean;
}

/** Every event, with the key as it was before. */
export const UNFILTERED: WatchFilter = { types: 'all', causes: [], previous: true };

/** A change of the cluster's members, or of its level. */
export type MemberChange =
  | {
      readonly type: 'add';
      readonly id: string;
      readonly address: string;
      readonly promote: boolean;
    }
  | { readonly type: 'promote' | 'demote' | 'remove'; readonly id: string }
  /** Raises the cluster to the highest level that all its members support. */
  | { readonly type: 'raiseLevel' };

/** `id` is chosen by the client and unique on its connection. The response carries it too. */
export type Request =
  /** Proposes an encoded registry command (header included). */
  | {
      readonly type: 'propose';
      readonly id: number;
      readonly timeoutMs: number;
      /** Mutable, since the node may replace it with an equal copy; see `ProposeOptions`. */
      command: Uint8Array;
    }
  /** Runs an encoded registry query. */
  | {
      readonly type: 'query';
      readonly id: number;
      readonly timeoutMs: number;
      readonly consistency: Consistency;
      readonly query: Uint8Array;
    }
  /** Runs an encoded lease query, which only the leader serves. */
  | {
      readonly type: 'leaderQuery';
      readonly id: number;
      readonly timeoutMs: number;
      readonly query: Uint8Array;
    }
  /**
   * Watches keys. Events come as `watchEvents` with the same id until `watchEnded`, the final
   * response. Any node serves a watch from the entries that it has applied. It may send
   * `WATCH_WINDOW_BYTES` of payload, and after that as much as `watchCredit` grants. A watch
   * without credit continues from the registry's history later.
   */
  | {
      readonly type: 'watch';
      readonly id: number;
      readonly start: string;
      /**
       * The end of the range (excluded), as a byte string; undefined: to the last key. For a single
       * key it is `start + '\0'`.
       */
      readonly end: string | undefined;
      /**
       * The first revision wanted. 0 means the one after everything that was committed before the
       * request arrived. The node may be a follower that lags, so it first confirms with the
       * cluster that it has applied all of that. Any other revision is served at once, even without
       * a leader.
       */
      readonly from: number;
      readonly filter: WatchFilter;
      /**
       * If true, `start` names a lock queue entry (see `queueKey`), and the watch follows that
       * entry under whichever key it is stored. When a new cluster level moves queue entries to
       * other keys, the watch ends with `stopped` and can be resumed.
       */
      readonly isPlace?: boolean;
    }
  /**
   * Waits until an entry in a lock's queue is granted or gone. The response is `ok` with the
   * registry's result for the query `lockPlace`. Any node serves it, once it has applied the log
   * entry that created the queue entry. Counts as a watch.
   */
  | ({ readonly type: 'awaitGrant'; readonly id: number } & LockPlaceRef)
  /**
   * Requests a progress mark on this watch once everything up to `revision` was sent. One mark
   * satisfies all requests that wait for it. There is no response.
   */
  | { readonly type: 'watchProgress'; readonly id: number; readonly revision: number }
  /**
   * Stops a watch, which then ends with `watchEnded` and `stopped`, or stops waiting for a
   * response. That request gets the error `aborted`, but may still take effect. There is no
   * response to `cancel` itself.
   */
  | { readonly type: 'cancel'; readonly id: number }
  /**
   * Requests a snapshot of the registry once `consistency` is met. The responses are
   * `backupStarted`, then `backupChunk` as far as credit allows (as with a watch), and finally
   * `ok`.
   */
  | {
      readonly type: 'backup';
      readonly id: number;
      /** How long to wait for `consistency`. The transfer afterwards has no time limit. */
      readonly timeoutMs: number;
      readonly consistency: Consistency;
    }
  /**
   * Grants credit: the client has consumed this many bytes of the payload of `watchEvents` or
   * `backupChunk`, and the node may send as many more. There is no response.
   */
  | { readonly type: 'watchCredit'; readonly id: number; readonly bytes: number }
  | { readonly type: 'status'; readonly id: number }
  | {
      readonly type: 'member';
      readonly id: number;
      readonly timeoutMs: number;
      readonly change: MemberChange;
    }
  /** Transfers leadership to the node `to`; with '' the leader chooses one. */
  | {
      readonly type: 'transfer';
      readonly id: number;
      readonly timeoutMs: number;
      readonly to: string;
    }
  /** Maintenance of the node that receives the request. */
  | {
      readonly type: 'maintain';
      readonly id: number;
      readonly timeoutMs: number;
      readonly action: MaintainAction;
    }
  /** Diagnoses the node that receives the request. The response is `ok` with a text in UTF-8. */
  | { readonly type: 'examine'; readonly id: number; readonly diagnostic: Diagnostic }
  /** Logs the client of this connection in. The response is `ok` with a `LoginResponse`. */
  | { readonly type: 'login'; readonly id: number; readonly step: LoginStep };

/**
 * A request for troubleshooting data from a node. No result contains keys or values, with two
 * exceptions: log lines may name keys, and `machines` returns entries of the state.
 */
export type Diagnostic =
  /** Returns the node's log level, after setting it to `level` if that is given. */
  | { readonly type: 'logLevel'; readonly level: LogLevel | undefined }
  /**
   * - `log`: the newest lines of the log.
   * - `metrics`: the node's metrics, as Prometheus reads them.
   * - `configuration`: the options that the node runs with, as JSON, without secrets.
   */
  | { readonly type: 'log' | 'metrics' | 'configuration' }
  /**
   * These take `durationMs`, and return JSON.
   * - `process`: memory, garbage collection, and delays of the event loop.
   * - `profile`: which functions take the processor time, as a `.cpuprofile`.
   */
  | { readonly type: 'process' | 'profile'; readonly durationMs: number }
  /**
   * Compares the state machines of users in all replicas. Returns a `StateVerification` as JSON,
   * with the values of entries that differ if `values` is true.
   */
  | { readonly type: 'machines'; readonly timeoutMs: number; readonly values: boolean };

/**
 * - `quarantine`: reject clients with `quarantined`, transfer leadership, and do not campaign,
 *   until `endQuarantine` or until the process ends. Hash tree queries are still served.
 * - `reinstall`: discard the store's contents and restart as an empty node, which gets the data
 *   from the leader. The response comes once nothing prevents the reinstallation, before it is
 *   done. It is rejected with `membership-refused` while another voter is unreachable or another
 *   member is being installed.
 */
export type MaintainAction = 'quarantine' | 'endQuarantine' | 'reinstall';

/** Where a backup comes from, and which state it contains. */
export interface BackupOrigin {
  readonly clusterName: string;
  readonly clusterId: string;
  /** The node that sent the backup. */
  readonly node: string;
  readonly revision: number;
  /** Log index of the last entry in the backup, or a later one. */
  readonly index: number;
  /** Cluster time in ms. */
  readonly time: number;
}

export interface MemberStatus {
  readonly id: string;
  readonly address: string;
  readonly role: 'voter' | 'learner';
  /**
   * Absent while the responding node is not connected to the member, or runs release 0.1.0 itself.
   */
  readonly release?: string;
  /** The highest cluster level that the member supports; absent when `release` is. */
  readonly newestLevel?: number;
}

/** The cluster's level, as one node knows it. */
export interface LevelReport {
  /** The release that the node runs. */
  readonly release: string;
  /** The cluster's level. */
  readonly level: number;
  /** The highest level that the node supports. */
  readonly newestLevel: number;
  /** Why the level does not rise to `newestLevel` now; '' when nothing prevents it. */
  readonly waitsFor: string;
}

/** How much memory the replicated state takes, and how much it may take, as one node knows it. */
export interface StateReport {
  readonly usedBytes: number;
  /** From this size on, writes that grow the state are rejected with `state-full`. */
  readonly limitBytes: number;
  /** The member that has the least memory for the state. */
  readonly smallest: string;
}

/** A state machine beside the registry, as one node knows it. */
export interface MachineReport {
  readonly name: string;
  /** The active version; 0 while the cluster does not use the machine. */
  readonly version: number;
  /** The highest version that any connected member has. */
  readonly newest: number;
  /** Why `newest` is not active; '' when it is. */
  readonly waitsFor: string;
  /** The size of its state. */
  readonly bytes: number;
  readonly timers: number;
  /** Effects that no handler has carried out yet. */
  readonly effects: number;
  /** This node leads, and has no handler for the pending effects. */
  readonly lacksHandler: boolean;
  /** Timers and effects that failed permanently. This and the next two are absent before 0.4.0. */
  readonly deadLetters?: number;
  /** How long the oldest effect has waited. */
  readonly oldestEffectMs?: number;
  /**
   * The log index at which the machine diverged on this node, which stopped serving it; 0: none.
   */
  readonly divergedAt?: number;
}

/** A state machine that was dropped. */
export interface DroppedMachineReport {
  readonly name: string;
  /**
   * Whether the node still needs the machine's code to start. It does until its state is next
   * saved.
   */
  readonly isNeeded: boolean;
}

export interface StatusReport {
  readonly id: string;
  readonly address: string;
  readonly role: string;
  readonly term: number;
  readonly leader: string;
  readonly leaderAddress: string;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly lastIndex: number;
  readonly revision: number;
  readonly store: string;
  /** Identifies the store's contents. It changes when the node is reinstalled. */
  readonly storeId: string;
  readonly clusterName: string;
  readonly clusterId: string;
  readonly unhealthy: string;
  readonly members: readonly MemberStatus[];
  /** Absent while the node takes no part in a cluster, and from nodes of release 0.1.0. */
  readonly level?: LevelReport;
  /**
   * A warning that joining as a node is too easy: any certificate signed by the CA suffices, or no
   * certificate is needed although authentication is enabled.
   */
  readonly open?: string;
  /**
   * The node accepts other nodes without a certificate, so any process that reaches its port can
   * act as a node. Absent unless it is true, and from releases that do not report it.
   */
  readonly plainNodes?: true;
  /**
   * Users' quotas and limits that are at least 90% used, each as a text. Absent when there are
   * none, when the client may not see them, and from releases that do not report them.
   */
  readonly nearLimits?: readonly string[];
  /** Absent when nothing limits the state, and from releases that do not report it. */
  readonly state?: StateReport;
  /** Describes a slow disk; absent while it is fast, and from releases that do not report it. */
  readonly slowDisk?: string;
  /** Present for a minute after the node's event loop was blocked for 500 ms or longer. */
  readonly blockedLoop?: string;
  /**
   * A warning that the node's certificate or its CA expires soon, or has expired; absent otherwise,
   * and from releases that do not report it.
   */
  readonly certificate?: string;
  /** See `NodeStatus`. Absent from releases that do not report it. */
  readonly ready?: boolean;
  /**
   * See `NodeStatus`. Absent when no member is missing, and from releases that do not report it.
   */
  readonly missing?: string;
  /** See `NodeStatus`. Absent unless it is true. */
  readonly removed?: true;
  /** Absent when no member hosts a machine, and from releases that do not report it. */
  readonly machines?: readonly MachineReport[];
  /** Absent when no machine was dropped, and from releases that do not report it. */
  readonly droppedMachines?: readonly DroppedMachineReport[];
  /** The tokens of all commands and timers that `skipEntries` has skipped. Absent: none. */
  readonly skippedEntries?: readonly string[];
  /** See `Membership`. Absent below level 3. */
  readonly electionTimeoutMs?: number;
  /** Only from a replica that was started with `discover`. */
  readonly replica?: ReplicaStatus;
}

export type Response =
  /** `payload`: the encoded result of a registry command, a query or a lease query. */
  | { readonly type: 'ok'; readonly id: number; readonly payload: Uint8Array }
  | {
      readonly type: 'error';
      readonly id: number;
      readonly code: string;
      readonly message: string;
      readonly outcome: 'not-applied' | 'unknown';
      /** Address of the leader, or ''. */
      readonly leader: string;
      /** Absent if the error has none, and from releases before 0.4.0. */
      readonly fields?: ErrorFields;
    }
  | { readonly type: 'status'; readonly id: number; readonly status: StatusReport }
  /**
   * Sent once, before any event: the watch will get everything committed from `revision + 1` on. If
   * the watch requested a revision, this is `from - 1`.
   */
  | { readonly type: 'watchStarted'; readonly id: number; readonly revision: number }
  /**
   * Encoded `RevisionEvents`: for each revision the events that the watch asked for. A revision
   * without events is a progress mark: everything up to it was sent, so a new watch may start after
   * it.
   */
  | { readonly type: 'watchEvents'; readonly id: number; readonly payload: Uint8Array }
  | {
      readonly type: 'watchEnded';
      readonly id: number;
      readonly code: 'compacted' | 'overrun' | 'stopped' | 'no-such-machine';
      /** The revision at which a new watch may start. */
      readonly resumeFrom: number;
      readonly message: string;
    }
  | { readonly type: 'backupStarted'; readonly id: number; readonly origin: BackupOrigin }
  /** The next bytes of the registry's snapshot. */
  | { readonly type: 'backupChunk'; readonly id: number; readonly payload: Uint8Array }
  | LeaderNotice;

/**
 * Sent without a request when the leader, the members or the level change. Also sent while a large
 * request arrives, as a keepalive that clients of every release understand.
 */
export interface LeaderNotice {
  readonly type: 'leader';
  readonly id: 0;
  /** '' when no leader is known. */
  readonly address: string;
  /** The cluster's level; absent at level 1, and from releases before 0.3.0. */
  readonly level?: number | undefined;
  /** The addresses of the voters; absent while none are known, and from releases before 0.4.0. */
  readonly members?: readonly string[] | undefined;
}

/**
 * Whether a node responds to this request. Requests without a response only control an earlier
 * request.
 */
export function hasResponse({ type }: Request): boolean {
  return type !== 'cancel' && type !== 'watchCredit' && type !== 'watchProgress';
}

/** Whether this is the last response to its request. */
export function finishes({ type }: Response): boolean {
  return (
    type !== 'watchEvents' &&
    type !== 'watchStarted' &&
    type !== 'backupStarted' &&
    type !== 'backupChunk'
  );
}
