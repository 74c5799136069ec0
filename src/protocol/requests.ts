/**
 * The requests of clients and the responses of nodes. Registry payloads stay encoded: the bytes
 * that a client writes are proposed, stored and applied unchanged.
 */

import type { BackupStatus } from '../base/index.ts';
import type { Consistency, ErrorFields, LogLevel, ReplicaStatus } from '../base/index.ts';
import type { KeyEvent, QueueEntryRef } from '../registry/schema/index.ts';
import type { LoginStep } from './login-codec.ts';

/** Which events of its range a watch gets, and whether they include the previous versions. */
export interface WatchFilter {
  readonly types: 'all' | 'put' | 'delete';
  /** The causes of the events to send; empty for all causes. */
  readonly causes: readonly KeyEvent['cause'][];
  /** Whether an event includes the key as it was before. */
  readonly previous: boolean;
}

/** The filter that passes every event, and includes each key's previous record. */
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

/**
 * A client's request. The client chooses `id`, which is unique on its connection and is repeated in
 * the response.
 */
export type Request =
  /** Proposes an encoded registry command (header included). */
  | {
      readonly type: 'propose';
      readonly id: number;
      readonly timeoutMs: number;
      /**
       * The encoded command. Once a large command is in the log, the node points this field at the
       * log's bytes, so that this copy can be freed: see `ProposeOptions`.
       */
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
  /**
   * Runs an encoded `LeaseQuery`, which renews sessions or reads their remaining TTLs. Only the
   * leader serves it.
   */
  | {
      readonly type: 'leaderQuery';
      readonly id: number;
      readonly timeoutMs: number;
      readonly query: Uint8Array;
    }
  /**
   * Watches keys. Events come as `watchEvents` with the same id until `watchEnded`, the final
   * response. Any node serves a watch from the entries that it has applied. The node may send
   * `WATCH_WINDOW_BYTES` of payload, and after that as much as `watchCredit` grants. A watch that
   * runs out of credit pauses, and later catches up from the registry's history.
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
   * entry that created the queue entry. It counts towards the client's limit on watches.
   */
  | ({ readonly type: 'awaitGrant'; readonly id: number } & QueueEntryRef)
  /**
   * Requests a progress mark on this watch once everything up to `revision` was sent. One mark
   * satisfies all requests that wait for it. There is no response.
   */
  | { readonly type: 'watchProgress'; readonly id: number; readonly revision: number }
  /**
   * Cancels the earlier request with this id. A watch that has started then ends with `watchEnded`
   * and the code `stopped`. Any other request gets the error `aborted`, but may still take effect.
   * There is no response to `cancel` itself.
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
      readonly allowDiverged?: true;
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
  /** Quarantines or reinstalls the node that receives the request: see `MaintainAction`. */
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
   * Measurements that last `durationMs`, and return JSON.
   * - `process`: memory, garbage collection, and delays of the event loop.
   * - `profile`: which functions take the processor time, as a `.cpuprofile`.
   */
  | { readonly type: 'process' | 'profile'; readonly durationMs: number }
  /**
   * Compares the user-defined state machines of all replicas. Returns a `StateVerification` as
   * JSON, with the values of entries that differ if `values` is true.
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
  /** The cluster time of the state in the backup, in ms. */
  readonly clusterTime: number;
}

export interface MemberStatus {
  readonly id: string;
  readonly address: string;
  readonly role: 'voter' | 'learner';
  /**
   * The release that the member runs. Absent while the responding node is not connected to the
   * member.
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
  /** The size of the state from which writes that grow it are rejected with `state-full`. */
  readonly limitBytes: number;
  /** The member that has the least memory for the state. */
  readonly smallest: string;
}

/** The status of a user-defined state machine, as one node knows it. */
export interface MachineReport {
  readonly name: string;
  /** The active version; 0 while the cluster does not use the machine. */
  readonly version: number;
  /** The highest version of the machine that any connected member has. */
  readonly newest: number;
  /** Why `newest` is not active; '' when it is. */
  readonly waitsFor: string;
  /** The size of the machine's state, in bytes. */
  readonly bytes: number;
  readonly timers: number;
  /** Number of effects that no handler has executed yet. */
  readonly effects: number;
  /** Whether this node is the leader, but has no handler for the pending effects. */
  readonly lacksHandler: boolean;
  /** Number of timers and effects that failed permanently. */
  readonly deadLetters?: number;
  /** How long the oldest pending effect has waited, in ms. */
  readonly oldestEffectMs?: number;
  /**
   * The log index at which the machine's results on this node diverged from the leader's, after
   * which the node stopped serving the machine; 0 if they have not.
   */
  readonly divergedAt?: number;
  /** Present if the migration to `newest` has failed on this node. `waitsFor` has the error. */
  readonly migrationFailed?: true;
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
  /**
   * The cluster's level and the node's release. Absent while the node takes no part in a cluster.
   */
  readonly level?: LevelReport;
  /**
   * A warning that joining as a node is too easy: any certificate signed by the CA suffices, or no
   * certificate is needed although authentication is enabled.
   */
  readonly open?: string;
  /**
   * The node accepts other nodes without a certificate, so any process that reaches its port can
   * act as a node. Absent unless it is true.
   */
  readonly plainNodes?: true;
  /**
   * Users' quotas and limits that are at least 90% used, and queues from 80%, each as a text.
   * Absent when there are none, and when the client may not see them.
   */
  readonly nearLimits?: readonly string[];
  /** The memory use and limit of the replicated state. Absent when nothing limits the state. */
  readonly state?: StateReport;
  /** Describes a slow disk; absent while it is fast. */
  readonly slowDisk?: string;
  /**
   * A warning that the node's event loop was blocked for 500 ms or longer. Present for a minute
   * afterwards.
   */
  readonly blockedLoop?: string;
  /**
   * A warning that the node's certificate or its CA expires soon, or has expired; absent otherwise.
   */
  readonly certificate?: string;
  /**
   * Whether the node knows a leader, has applied what is committed, and is a voter unless it is to
   * stay a learner.
   */
  readonly ready?: boolean;
  /**
   * Describes the members that do not respond to this leader, or reports that no member reaches
   * this node. Absent when neither is the case.
   */
  readonly missing?: string;
  /** True if the node was removed from the cluster, and knows it; otherwise absent. */
  readonly removed?: true;
  /** The user-defined state machines. Absent when no member hosts one. */
  readonly machines?: readonly MachineReport[];
  /** The state machines that were dropped. Absent when there are none. */
  readonly droppedMachines?: readonly DroppedMachineReport[];
  /**
   * The tokens that identify the commands and timers that were skipped with the option
   * `skipEntries`. Absent if there are none.
   */
  readonly skippedEntries?: readonly string[];
  /**
   * The election timeout that all members use, in ms. Absent below cluster level 3, where each node
   * has its own.
   */
  readonly electionTimeoutMs?: number;
  /**
   * The node's status as a replica (auto-joining node). Present only if it was started with
   * `discover`.
   */
  readonly replica?: ReplicaStatus;
  /** Present on a leader with automatic backups. Its details need the permission `backup`. */
  readonly backups?: BackupStatus;
}

export type Response =
  /**
   * Success. `payload` is the encoded result of a command, a query, a login step or a diagnostic.
   */
  | { readonly type: 'ok'; readonly id: number; readonly payload: Uint8Array }
  | {
      readonly type: 'error';
      readonly id: number;
      readonly code: string;
      readonly message: string;
      readonly outcome: 'not-applied' | 'unknown';
      /** Address of the leader, or ''. */
      readonly leader: string;
      /** The error's structured details. Absent if it has none. */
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
 * A message that a node sends unrequested when the leader, the members or the level change. It is
 * also sent while a large request arrives, as a keepalive.
 */
export interface LeaderNotice {
  readonly type: 'leader';
  readonly id: 0;
  /** The leader's address; '' when no leader is known. */
  readonly address: string;
  /** The cluster's level; absent at level 1. */
  readonly level?: number | undefined;
  /** The addresses of the voters; absent while none are known. */
  readonly members?: readonly string[] | undefined;
  /** See `ClientWelcome.revision`. Over the network, only the welcome carries it. */
  readonly revision?: number | undefined;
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
