/** The interface of a node, and all its dependencies, so that a simulation can provide them. */
import type {
  Consistency,
  BackupStatus,
  HoldfastError,
  LogLevel,
  ReplicaStatus,
  StateVerification,
} from '../../base/index.ts';
import type { LogStore, RecoveredLog } from '../../log-store/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { Entry, Member, Membership, NodeId, Role } from '../../raft/index.ts';
import type { StateBudget, Transport } from '../../transport/index.ts';
import type { AutopilotCalls } from './autopilot-calls.ts';
import type { PortProtection } from './protection.ts';
import type { DatedState } from './dated-state.ts';
import type { CallTiming } from './call-timing.ts';
import type { OwnState } from './own-state.ts';
import type { LogBudget, NodeSettings } from './settings.ts';
import type { ServiceUpgrades } from './service-upgrades.ts';
import type { Shedding } from './shedding.ts';
import type { StateMachine } from './state-machine.ts';

export type { LogLevel };

/** Time, randomness and scheduling. The node uses none of these except through this interface. */
export interface Environment {
  /**
   * Returns monotonic time in ms, with fractions. It also counts time in which the host is
   * suspended, where the platform allows.
   */
  now(): number;
  /**
   * Returns the last time, in ms of `now`, at which the host may have been paused without the clock
   * counting it. No lease from before then is trusted. If absent, no pause is assumed.
   */
  leaptAt?(): number;
  /**
   * Returns the wall-clock time in ms since 1970. Used for the expiry of logins, and for log
   * indexes that must grow between clusters restored from the same backup. If absent, these indexes
   * follow from the backup alone.
   */
  date?(): number;
  /** Calls `callback` once, not before `delayMs` has passed; returns a function that cancels it. */
  setTimer(delayMs: number, callback: () => void): () => void;
  /**
   * Calls `callback` after everything that has already arrived in this turn of the event loop was
   * processed.
   */
  defer(callback: () => void): void;
  /**
   * Whether a command that is applied in steps has to yield now, although the loop iteration has
   * time left. For simulations, whose clock does not advance within an iteration. Absent: never.
   */
  endsTurn?(): boolean;
  /** Returns the heap after the last full garbage collection: a new object for each. */
  liveHeap?(): HeapUse | undefined;
  /** Returns a uniform random number in [0, 1). */
  random(): number;
  /** A new unguessable id, such as a store id. */
  newId(): string;
  /**
   * Whether lines of level `debug` are logged now. If false or absent, the node saves the work of
   * formatting them.
   */
  readonly logsDebug?: boolean;
  /**
   * Logs a line. `isRoutine` marks a warning that also occurs in a healthy cluster, as when its
   * nodes start and stop. A program without the option `log` does not print such warnings: another
   * warning follows if the problem lasts.
   */
  log(level: LogLevel, line: string, isRoutine?: boolean): void;
}

export interface JoinedCluster {
  readonly clusterId: string;
  /**
   * The cluster's members and their addresses, as this node knew them before its store was emptied.
   */
  readonly members: ReadonlyMap<NodeId, string>;
}

/**
 * Writes and reads notes: data that leaders put into no-op entries, such as the wall-clock date.
 * From cluster level 3 on, the first entry of each term has a note. Another follows when it is
 * outdated.
 */
export interface LogNoteKeeper {
  /**
   * Returns the note for an entry of this cluster time. The note is valid from that entry on.
   * @param lagMs how far this node's wall clock is behind those of most nodes
   */
  write(time: number, lagMs?: number): Uint8Array;
  /** Whether the last note is outdated at this cluster time. */
  isOutdated(time: number, lagMs?: number): boolean;
  /**
   * Called when an entry with a note is applied: at the same log index on every replica, and before
   * a snapshot is taken there.
   */
  read(note: Uint8Array, time: number, index: number): void;
}

/** The time in which no other node can be elected, in one term that this node leads. */
export interface LeaderLease {
  /** 0 or less without a lease; Infinity for the only voter. Valid only while it is watched. */
  readonly leftMs: number;
  /**
   * Calls `listener` whenever the lease is extended, shortened or expires: at the latest before the
   * node asks another to take over. Replaces the previous listener; undefined removes it.
   */
  watch(listener: (() => void) | undefined): void;
}

export interface NodeOptions {
  readonly id: NodeId;
  /** Both ends of every connection must have the same cluster name. */
  readonly clusterName: string;
  /** Where other nodes reach this one. */
  readonly address: string;
  /** The initial members with addresses, this node included; empty to join an existing cluster. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** The store records it, and a later start with less fails. */
  readonly protection?: PortProtection;
  /** Whether it would bootstrap a cluster alone on an empty store. It then adds no member. */
  readonly beginsAlone?: boolean;
  /** The cluster to join, if it is known: the node then joins no other. */
  readonly joins?: JoinedCluster | undefined;
  /** With it, cluster time counts outages, as in a service. By default it stands still in them. */
  readonly downtime?: DatedState | undefined;
  /** Present in a service. Without it, only `levelDelayMs` and operators decide on upgrades. */
  readonly service?: ServiceUpgrades | undefined;
  readonly store: LogStore;
  readonly transport: Transport;
  readonly stateMachine: StateMachine;
  /** Whether the machine may have a state at the start, as in a database: see `FirstSnapshot`. */
  readonly mayKeepState?: boolean;
  /** Whether `snapshot` may await before it has fixed its view: see `SnapshotStarts`. */
  readonly mayAwaitSnapshot?: boolean;
  /** Rejects the start if the open store is that of another kind of machine. */
  readonly checkStoredKind?: (store: LogStore) => Promise<void>;
  /** Rejects the start, before it changes the store, if its data may not be used here. */
  readonly checkOrigin?: ((recovered: RecoveredLog) => Promise<void>) | undefined;
  /** Writes and reads the log's notes. If absent, the log has none. */
  readonly notes?: LogNoteKeeper | undefined;
  readonly environment: Environment;
  readonly settings: NodeSettings;
  /** The memory that this node has for the state; absent: it does not limit the state. */
  readonly stateBudget?: StateBudget | undefined;
  /** Absent: only the settings decide how much log is kept. */
  readonly logBudget?: LogBudget | undefined;
  /** Makes the leader adjust the membership to the running replicas, aiming at `voters` voters. */
  readonly autopilot?: { readonly voters: number } | undefined;
  /** Lets a cluster without a seed begin at an index from the date: see also `beginAt`. */
  readonly beginsAtDate?: boolean;
  /** Absent: commands wait for an overloaded leader until their timeout. */
  readonly shedding?: Shedding | undefined;
  /** Keeps the cluster at its level until an operator raises it. */
  readonly holdLevel?: boolean;
  /**
   * Tokens that name log entries, or parts of them, to skip instead of applying: see `EntrySkips`.
   */
  readonly skipEntries?: readonly string[];
  /** The highest level that this node supports: for tests of clusters with two releases. */
  readonly newestLevel?: number;
  /**
   * Called after each batch of applied entries and after a restore, so that watches can be served.
   */
  readonly onApplied?: (appliedIndex: number) => void;
  /**
   * Whether anything besides the node's own calls, such as a watch, waits for `onApplied`. If not,
   * a follower may learn of commits up to 3 ms later. Absent: something always waits.
   */
  readonly isObserved?: () => boolean;
  /** Called when this node learns of another leader, or loses its leader: see `status()`. */
  readonly onLeaderChanged?: () => void;
  /**
   * Called with the term once this node leads and has applied everything that was committed before,
   * and with undefined when it no longer leads.
   */
  readonly onLeadership?: ((term: number | undefined, lease?: LeaderLease) => void) | undefined;
  /**
   * Called when the node has stopped itself after a fatal error (broken invariant, failed restore).
   */
  readonly onFatal?: (error: HoldfastError) => void;
}

export type CallResult =
  | { readonly type: 'ok'; readonly payload: Uint8Array }
  | { readonly type: 'error'; readonly error: HoldfastError };

export interface CallOptions {
  readonly timeoutMs?: number;
}

/** Holds the bytes of a command while its result is pending. */
export interface CommandHolder {
  command: Uint8Array;
}

export interface ProposeOptions extends CallOptions {
  /**
   * Once a large command is in the log, `holder.command` is pointed at the log's bytes, so that the
   * caller's copy can be freed.
   */
  readonly holder?: CommandHolder;
}

export interface ReadOptions extends CallOptions {
  /** The query usually takes a few microseconds, so it runs before slower ones. Absent: false. */
  readonly isQuick?: boolean;
  /**
   * A `local` read takes the state as it is. It waits neither for a leader to expire what is
   * overdue (see `DatedState`), nor for the replay after a restart. Absent: false.
   */
  readonly isAsIs?: boolean;
}

/** The release of a member, as far as known; undefined while it is not connected. */
export interface MemberRelease {
  readonly id: NodeId;
  readonly release: string | undefined;
  /** The highest level that its release supports. */
  readonly newestLevel: number | undefined;
}

/** The cluster's level, and what keeps it from rising. */
export interface LevelStatus {
  readonly level: number;
  /** The highest level that any connected member supports. */
  readonly newestLevel: number;
  /**
   * Why the level is still below `newestLevel`, in human-readable form; undefined when it is not.
   */
  readonly waitsFor: string | undefined;
  readonly members: readonly MemberRelease[];
}

/** A snapshot that could not be saved. The node continues, and keeps its log until one is saved. */
export interface SnapshotFailure {
  /** The log index of the last attempt. */
  readonly index: number;
  readonly reason: string;
  /** How many attempts have failed since a snapshot was saved. */
  readonly times: number;
}

/** The version of the state machine that all replicas follow: see `StateMachine.version`. */
export interface MachineVersionStatus {
  readonly version: number;
  /** The highest version that any connected member supports. */
  readonly newest: number;
  /** Why `newest` is not active yet, in human-readable form. */
  readonly waitsFor: string | undefined;
}

/** One of the machines that the state machine hosts: see `StateMachine.machines`. */
export interface NamedMachineStatus extends MachineVersionStatus {
  readonly name: string;
  /** The active version; 0 while the machine is not active. */
  readonly version: number;
  /** Present if the migration to `newest` has failed on this node. `waitsFor` has the error. */
  readonly migrationFailed?: true;
}

/** A machine that was active once, and can never be activated again. */
export interface DroppedMachine {
  readonly name: string;
  /**
   * Whether the node's next start still needs the machine's code: true until a snapshot is saved
   * after the drop.
   */
  readonly isNeeded: boolean;
}

export interface CompareOptions extends CallOptions {
  /** Show the values of entries that differ. Absent: false. */
  readonly values?: boolean;
  /**
   * Compare only what the state machine's `entriesToCompare` returns, for a machine whose remaining
   * state is compared in another way. If that returns nothing, the result has no members. Absent:
   * false.
   */
  readonly onlyEntries?: boolean;
}

/** The live objects in the JavaScript heap of a node, and the limit of that heap. */
export type HeapUse = Pick<StateCapacityStatus, 'usedBytes' | 'limitBytes'>;

/** How much memory the replicated state takes, and how much it may take. */
export interface StateCapacityStatus {
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** The member that has the least memory for the state. */
  readonly smallest: NodeId;
}

export interface NodeStatus {
  readonly id: NodeId;
  /**
   * The node knows a leader, has applied what is committed, is not `unhealthy`, and has a vote
   * unless it is to stay a learner. Before another node is stopped, wait until this is true for
   * all. Absent: false.
   */
  readonly ready?: boolean;
  /**
   * Describes the members that do not respond to this leader, or reports that no member reaches
   * this node. Absent when neither is the case.
   */
  readonly missing?: string;
  /** On the leader: how many voters respond and follow its log, including itself. */
  readonly presentVoters?: number;
  /** This node was removed from the cluster, and knows it. */
  readonly removed?: true;
  readonly address: string;
  /** The node's role. A `spare` is a replica that holds no data. */
  readonly role: Role | 'joining' | 'stopped' | 'spare';
  /** The state of discovery. Present only for a replica that was started with `discover`. */
  readonly replica?: ReplicaStatus;
  /** Present on a leader with the option `backups`. */
  readonly backups?: BackupStatus;
  readonly term: number;
  readonly leader: NodeId | undefined;
  readonly leaderAddress: string | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The term of the entry at `lastIndex`. Absent until this node is in a cluster. */
  readonly lastTerm?: number;
  /**
   * The last entry that this node may have acknowledged before its start. Until it is applied, the
   * state may lack acknowledged writes. Absent until this node is in a cluster.
   */
  readonly inheritedIndex?: number;
  readonly clusterTime: number;
  readonly clusterId: string;
  readonly storeId: string;
  readonly store: string;
  readonly membership: Membership | undefined;
  /** The node to which this leader is transferring leadership. */
  readonly transferTo: NodeId | undefined;
  /** Why this node cannot lead, or undefined when it may. */
  readonly unhealthy: string | undefined;
  /**
   * What the node has to finish before it serves reads like the other members: restoring its state,
   * or applying earlier committed entries. Absent once that is done.
   */
  readonly catchingUp?: string;
  /** Why the node's machines keep it from being `ready`, such as one that has diverged. */
  readonly machineFault?: string;
  /** Describes a slow disk with which this node may still lead; absent while the disk is fast. */
  readonly slowDisk?: string;
  /** Present for a minute after the node's event loop was blocked for 500 ms or longer. */
  readonly blockedLoop?: string;
  readonly pendingCommands: number;
  /** The cluster's level (its version). Absent until this node is in a cluster. */
  readonly level?: LevelStatus;
  /** The memory that the state uses, and its limit. Absent when nothing limits the state. */
  readonly state?: StateCapacityStatus;
  /** The use of the heap, the program's objects included. Absent unless it is nearly full. */
  readonly fullHeap?: Pick<StateCapacityStatus, 'usedBytes' | 'limitBytes'>;
  /** The state machine's active version. Absent while no member supports a version above 1. */
  readonly machine?: MachineVersionStatus;
  /** The hosted state machines and their versions. Absent while no member hosts any. */
  readonly machines?: readonly NamedMachineStatus[];
  /** The hosted state machines that were dropped. Absent while there are none. */
  readonly droppedMachines?: readonly DroppedMachine[];
  /** Why this node's last snapshot was not saved; absent when it was. */
  readonly snapshotFailure?: SnapshotFailure;
}

export type MembershipChange =
  /** Raises the cluster to the highest level that all its members support, without waiting. */
  | { readonly type: 'raiseLevel' }
  /** Changes no member: marks a log index at which all replicas are compared. */
  | { readonly type: 'mark'; readonly mark: string }
  /** Adds a learner. With `promote` it automatically becomes a voter once it has caught up. */
  | {
      readonly type: 'add';
      readonly id: NodeId;
      readonly address: string;
      readonly promote: boolean;
    }
  | { readonly type: 'promote'; readonly id: NodeId }
  | { readonly type: 'demote'; readonly id: NodeId }
  | { readonly type: 'remove'; readonly id: NodeId }
  /**
   * Demotes a voter to a learner whose store is about to be given up. Allowed for one member at a
   * time, not for the leader, and only while every other voter can be reached. The node
   * automatically becomes a voter again once it has caught up on a new store.
   */
  | { readonly type: 'standDown'; readonly id: NodeId }
  /**
   * Makes the cluster ignore this store of a learner from now on, whether or not the membership
   * records it yet. The next store with which the learner connects is recorded instead.
   */
  | { readonly type: 'giveUpStore'; readonly id: NodeId; readonly storeId: string };

/**
 * One member of a cluster. Every member accepts every call, and forwards to the leader what only
 * the leader can do. Each callback is called exactly once, and never before the call has returned.
 */
export interface RaftNode {
  readonly id: NodeId;
  /** Times the calls of this node without reading the clock for each. */
  readonly clock: CallTiming;
  /**
   * Opens the store, listens, and bootstraps or joins a cluster. Resolves when the node takes part,
   * which may be before it has a leader.
   */
  start(): Promise<void>;
  /**
   * Replicates one command. `done` gets the state machine's result once the command is durable on a
   * majority.
   */
  propose(command: Uint8Array, done: (result: CallResult) => void, options?: ProposeOptions): void;
  /** Calls `done` with undefined once the local state is fresh enough to serve a read. */
  readBarrier(
    consistency: Consistency,
    done: (error: HoldfastError | undefined) => void,
    options?: ReadOptions,
  ): void;
  /** Returns undefined unless the node is running. */
  ownState?(): OwnState | undefined;
  /** Queries the leader's `LeaderSide`, once a majority has confirmed that leader. */
  leaderQuery(request: Uint8Array, done: (result: CallResult) => void, options?: CallOptions): void;
  changeMembership(change: MembershipChange, options?: CallOptions): Promise<void>;
  /**
   * Saves a snapshot of the current state, and then compacts the log. Resolves to the log index of
   * the snapshot.
   */
  saveSnapshot(): Promise<number>;
  /**
   * Call before `stop`, while the node still accepts calls. Saves the state within `stopTimeoutMs`,
   * if it has machines or that shortens the next start; a leader transfers leadership first.
   * Returns undefined if there is nothing to wait for. The wait also ends at `signal`, and after
   * `leftMs`.
   */
  saveForRestart(signal?: AbortSignal, leftMs?: number): Promise<void> | undefined;
  /**
   * Compares the states of all members by the hashes of their snapshots at one log index, and names
   * entries that differ.
   */
  compareStates(options?: CompareOptions): Promise<StateVerification>;
  /** Transfers leadership to `to`, or to the best follower. */
  transfer(to: NodeId | undefined, options?: CallOptions): Promise<void>;
  /** Steps down and does not campaign until called with undefined. Not kept across restarts. */
  suspendCampaigns(reason: string | undefined): void;
  status(): NodeStatus;
  /** This node's metrics since it was started, for monitoring. */
  metrics(): readonly Metric[];
  /** The index up to which the state machine has applied the log. Cheaper than `status()`. */
  readonly appliedIndex: number;
  /**
   * Whether other nodes can serve linearizable reads sooner, since this one is still applying its
   * log. Absent: false.
   */
  readonly isBehind?: boolean;
  /**
   * The cluster's level in the log of this node, which its state machine may not have applied yet.
   * Absent: not known.
   */
  readonly level?: number | undefined;
  /** In a service: the level to which a command may raise the cluster, as far as is known here. */
  readonly reachableLevel?: number | undefined;
  /**
   * The highest index that this node may have applied before its restart. `Infinity` while the node
   * starts, and on an empty store until the leader has replicated the data to it. Absent: 0.
   */
  readonly replayTarget?: number;
  /**
   * Reads the entries up to a finite `replayTarget` that are not applied yet, in batches. Rejects
   * if the store cannot read them.
   */
  unreplayed?(): AsyncIterable<readonly Entry[]>;
  /** The members by id. A new object after each change. Absent: not known. */
  readonly members?: Membership['members'] | undefined;
  /** Whether the node has had a leader, and handled nothing but heartbeats, for a second. */
  readonly isIdle?: boolean;
  /** Whether the node warns that its process is overloaded, which explains slow calls. */
  readonly isOverloaded?: boolean;
  /**
   * The calls for replicas. Absent without the option `autopilot`, and until this node is running.
   */
  readonly autopilot?: AutopilotCalls | undefined;
  /** The store's last write has failed, and no later one has succeeded. */
  readonly hasStoreFailed?: boolean;
  /** Resolves when this node knows a leader; rejects with `no-leader` after the timeout. */
  waitForLeader(options?: CallOptions): Promise<NodeId>;
  /**
   * Transfers leadership, finishes pending calls, and closes everything. May be called repeatedly.
   */
  stop(): Promise<void>;
}

export type { ComparedMember, StateVerification } from '../../base/index.ts';
export type { Consistency, Member, Membership, NodeId, Role };
