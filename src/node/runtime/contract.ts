/**
 * The interface of a node, and everything it takes from outside, so that a simulation can provide
 * it.
 */
import type {
  Consistency,
  HoldfastError,
  LogLevel,
  ReplicaStatus,
  ReplicaSummary,
  StateVerification,
} from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { Entry, Member, Membership, NodeId, Role } from '../../raft/index.ts';
import type { Offer, Placement, StateBudget, Transport } from '../../transport/index.ts';
import type { CallTiming } from './call-timing.ts';
import type { NodeSettings } from './settings.ts';
import type { StateMachine } from './state-machine.ts';

export type { LogLevel };

/** Time, randomness and scheduling. The node uses none of these except through this interface. */
export interface Environment {
  /**
   * Monotonic ms with fractions. Continues while the process sleeps, as far as the platform can.
   */
  now(): number;
  /**
   * When the machine may last have stood still without a clock that counted it, in ms of `now`. No
   * lease from before then is trusted. Absent: never.
   */
  leaptAt?(): number;
  /**
   * Ms since 1970. Used for the ends of logins, and for log indexes that must grow between clusters
   * restored from the same backup. Absent: the backup alone decides about these indexes.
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
   * Whether a command that is applied in steps has to pause now, although its turn has time left.
   * For simulations, whose clock stands still within a turn. Absent: never.
   */
  endsTurn?(): boolean;
  /** Uniform in [0, 1). */
  random(): number;
  /** A new id that cannot be guessed, such as that of a store. */
  newId(): string;
  /**
   * Whether lines of level `debug` are read now. Absent: they are not. The node then spares the
   * work of writing them.
   */
  readonly logsDebug?: boolean;
  /**
   * `isRoutine` marks a warning that a healthy cluster also has, as when its nodes start and stop.
   * A program without a log is spared those: another warning follows if the trouble lasts.
   */
  log(level: LogLevel, line: string, isRoutine?: boolean): void;
}

export interface JoinedCluster {
  readonly clusterId: string;
  /** Its members and their addresses, as this node knew them before its store was emptied. */
  readonly members: ReadonlyMap<NodeId, string>;
}

/**
 * Writes and reads notes that leaders put into the log. From the third level on, the first entry of
 * each term has one. Another follows when it no longer holds.
 */
export interface LogNoteKeeper {
  /** Returns the note for an entry of this cluster time, which holds from there on. */
  write(time: number): Uint8Array;
  /** Whether the last note no longer holds at this cluster time. */
  isOutdated(time: number): boolean;
  /**
   * Called when an entry with a note is applied: at the same place of the log on every replica, and
   * before a snapshot is taken there.
   */
  read(note: Uint8Array, time: number, index: number): void;
}

export interface NodeOptions {
  readonly id: NodeId;
  /** Both ends of every connection must have the same. */
  readonly clusterName: string;
  /** Where other nodes reach this one. */
  readonly address: string;
  /** Founding members with addresses, this node included; empty to join a cluster that exists. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** The cluster to join, if it is known: the node then joins no other. */
  readonly joins?: JoinedCluster | undefined;
  readonly store: LogStore;
  readonly transport: Transport;
  readonly stateMachine: StateMachine;
  /** Absent: the log has no notes. */
  readonly notes?: LogNoteKeeper | undefined;
  readonly environment: Environment;
  readonly settings: NodeSettings;
  /** The memory that this node has for the state; absent: it does not limit the state. */
  readonly stateBudget?: StateBudget | undefined;
  /** While this node leads, the membership follows the replicas that offer themselves. */
  readonly autopilot?: { readonly voters: number } | undefined;
  /** Keeps the cluster at its level until an operator raises it. */
  readonly holdLevel?: boolean;
  /** The tokens of the parts of log entries that are not applied: see `EntrySkips`. */
  readonly skipEntries?: readonly string[];
  /** The highest level that this node knows: for tests of clusters with two releases. */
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
  /** This node now knows another leader, or none: see `status()`. */
  readonly onLeaderChanged?: () => void;
  /**
   * This node leads the given term, and has applied everything that was committed before; or, with
   * undefined, it leads no longer.
   */
  readonly onLeadership?: ((term: number | undefined) => void) | undefined;
  /** The node cannot continue (broken invariant, failed restore) and has stopped itself. */
  readonly onFatal?: (error: HoldfastError) => void;
}

/** What a replica needs of its node. */
export interface AutopilotCalls {
  /** Takes an offer of this cluster, or of none. Returns undefined unless this node leads. */
  place(offer: Offer): Placement | undefined;
  /** All replicas; undefined unless this node leads. */
  replicas(): readonly ReplicaSummary[] | undefined;
  /** A replica of this cluster was found at this address, which the membership may not have. */
  peerAt(id: string, address: string): void;
}

export type CallResult =
  | { readonly type: 'ok'; readonly payload: Uint8Array }
  | { readonly type: 'error'; readonly error: HoldfastError };

export interface CallOptions {
  readonly timeoutMs?: number;
}

/** Holds the bytes of a command while its answer is awaited. */
export interface CommandHolder {
  command: Uint8Array;
}

export interface ProposeOptions extends CallOptions {
  /** Once the log has a long command, this gets the log's bytes, so that there are no others. */
  readonly holder?: CommandHolder;
}

export interface ReadOptions extends CallOptions {
  /**
   * The query mostly takes a few microseconds, so it is answered before slower ones. Absent: false.
   */
  readonly isQuick?: boolean;
}

/** The release of a member, as far as known; undefined while it is not connected. */
export interface MemberRelease {
  readonly id: NodeId;
  readonly release: string | undefined;
  /** The highest level that its release knows. */
  readonly newestLevel: number | undefined;
}

/** The cluster's level, and what keeps it from rising. */
export interface LevelStatus {
  readonly level: number;
  /** The highest level that any connected member knows. */
  readonly newestLevel: number;
  /** Why the level is still below `newestLevel`, as a text for people; undefined when it is not. */
  readonly waitsFor: string | undefined;
  readonly members: readonly MemberRelease[];
}

/** A snapshot that could not be saved. The node goes on, and keeps its log until one is saved. */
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
  /** The highest version that any connected member knows. */
  readonly newest: number;
  /** Why `newest` is not in force yet, as a text for people. */
  readonly waitsFor: string | undefined;
}

/** One of the machines within the state machine: see `StateMachine.machines`. */
export interface NamedMachineStatus extends MachineVersionStatus {
  readonly name: string;
  /** 0 while the machine is not in force. */
  readonly version: number;
}

/** A machine that was in force once, and never is again. */
export interface DroppedMachine {
  readonly name: string;
  /** The node still needs the machine's code for its next start, until its state is saved. */
  readonly isNeeded: boolean;
}

export interface CompareOptions extends CallOptions {
  /** Show the values of entries that differ. Absent: false. */
  readonly values?: boolean;
  /**
   * Compare only what `entriesToCompare` of the state machine returns, for one whose other state is
   * compared in another way. If it returns nothing, the result has no members. Absent: false.
   */
  readonly onlyEntries?: boolean;
}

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
   * The node knows a leader, has applied what is committed, and has a vote unless it is to stay a
   * learner. Before another node is stopped, wait until this is true for all. Absent: false.
   */
  readonly ready?: boolean;
  /**
   * In words: members that do not answer this leader, or that no member reaches this node. Absent
   * when neither is the case.
   */
  readonly missing?: string;
  /** This node was removed from the cluster, and knows it. */
  readonly removed?: true;
  readonly address: string;
  /** `spare`: a replica that holds no data. */
  readonly role: Role | 'joining' | 'stopped' | 'spare';
  /** Only for a replica that was started with `discover`. */
  readonly replica?: ReplicaStatus;
  readonly term: number;
  readonly leader: NodeId | undefined;
  readonly leaderAddress: string | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /**
   * The last entry that this node may have acknowledged before its start. Until it is applied, the
   * state may lack acknowledged writes. Absent until this node takes part.
   */
  readonly inheritedIndex?: number;
  readonly clusterTime: number;
  readonly clusterId: string;
  readonly storeId: string;
  readonly store: string;
  readonly membership: Membership | undefined;
  /** The node to which this leader is handing leadership. */
  readonly transferTo: NodeId | undefined;
  /** Why this node cannot lead, or undefined when it may. */
  readonly unhealthy: string | undefined;
  /**
   * What the node still does before it can answer reads as the others do: it restores its state, or
   * applies what was committed before. Absent once that is done.
   */
  readonly catchingUp?: string;
  /** What a slow disk costs, though this node may still lead; absent while the disk is quick. */
  readonly slowDisk?: string;
  /** Present for a minute after the node's event loop was blocked for 500 ms or longer. */
  readonly blockedLoop?: string;
  readonly pendingCommands: number;
  /** Absent until this node takes part. */
  readonly level?: LevelStatus;
  /** Absent when nothing limits the state. */
  readonly state?: StateCapacityStatus;
  /** Absent while no member knows more than version 1. */
  readonly machine?: MachineVersionStatus;
  /** Absent while no member has any. */
  readonly machines?: readonly NamedMachineStatus[];
  /** Absent while there are none. */
  readonly droppedMachines?: readonly DroppedMachine[];
  /** Why this node's last snapshot was not saved; absent when it was. */
  readonly snapshotFailure?: SnapshotFailure;
}

export type MembershipChange =
  /** Raises the cluster to the highest level that all its members know, without waiting. */
  | { readonly type: 'raiseLevel' }
  /** Changes no member: marks a place in the log at which all replicas are compared. */
  | { readonly type: 'mark'; readonly mark: string }
  /** Adds a learner. With `promote` it becomes a voter by itself once it has caught up. */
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
   * Makes a voter a learner whose store is about to be given up. Allowed for one member at a time,
   * not for the leader, and only while every other voter can be reached. The node becomes a voter
   * again by itself once another store of it was filled.
   */
  | { readonly type: 'standDown'; readonly id: NodeId }
  /**
   * Ignores this store of a learner from now on, whether it is the one on record or not yet. The
   * next store with which the learner connects counts.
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
   * Opens the store, listens, and founds or joins a cluster. Resolves when the node takes part,
   * which may be before it has a leader.
   */
  start(): Promise<void>;
  /**
   * Replicates one command. The answer is the state machine's result, sent once the command is
   * durable on a majority.
   */
  propose(command: Uint8Array, done: (result: CallResult) => void, options?: ProposeOptions): void;
  /** Calls `done` with undefined once the local state is fresh enough to answer a read. */
  readBarrier(
    consistency: Consistency,
    done: (error: HoldfastError | undefined) => void,
    options?: ReadOptions,
  ): void;
  /** Asks the leader's `LeaderSide`, once a majority has confirmed that leader. */
  leaderQuery(request: Uint8Array, done: (result: CallResult) => void, options?: CallOptions): void;
  changeMembership(change: MembershipChange, options?: CallOptions): Promise<void>;
  /**
   * Saves a snapshot of the present state, and then shortens the log. Resolves to the log index of
   * the snapshot.
   */
  saveSnapshot(): Promise<number>;
  /**
   * To be called before `stop`, while the node still takes calls. Saves the state if that shortens
   * the next start and fits into `stopTimeoutMs`; a leader hands over first. Returns undefined if
   * there is nothing to wait for. `signal` ends the wait.
   */
  saveForRestart(signal?: AbortSignal): Promise<void> | undefined;
  /**
   * Compares the states of all members by the hashes of their snapshots at one log index, and names
   * entries that differ.
   */
  compareStates(options?: CompareOptions): Promise<StateVerification>;
  /** Hands leadership to `to`, or to the best follower. */
  transfer(to: NodeId | undefined, options?: CallOptions): Promise<void>;
  /**
   * Gives leadership up and does not campaign until called with undefined. Not kept across
   * restarts.
   */
  sitOut(reason: string | undefined): void;
  status(): NodeStatus;
  /** What this node does and has done since it was started, for monitoring. */
  metrics(): readonly Metric[];
  /** The index up to which the state machine has applied the log. Cheaper than `status()`. */
  readonly appliedIndex: number;
  /**
   * Whether other nodes can answer linearizable reads sooner, since this one still applies its log.
   * Absent: false.
   */
  readonly isBehind?: boolean;
  /**
   * The cluster's level in the log of this node, which its state machine may not have applied yet.
   * Absent: not known.
   */
  readonly level?: number | undefined;
  /**
   * The highest index that an earlier run of this node may have applied. `Infinity` while the node
   * starts, and on an empty store until the cluster has filled it. Absent: 0.
   */
  readonly replayTarget?: number;
  /**
   * Reads the entries up to a finite `replayTarget` that are not applied yet, in batches. Rejects
   * if the store cannot read them.
   */
  unreplayed?(): AsyncIterable<readonly Entry[]>;
  /** The members by their ids. Another object after each change. Absent: not known. */
  readonly members?: Membership['members'] | undefined;
  /** Absent without the option `autopilot`, and until this node takes part in its cluster. */
  readonly autopilot?: AutopilotCalls | undefined;
  /** Its last write has failed, and no later one has succeeded. */
  readonly hasStoreFailed?: boolean;
  /** Resolves when this node knows a leader; rejects with `no-leader` after the timeout. */
  waitForLeader(options?: CallOptions): Promise<NodeId>;
  /**
   * Hands leadership over, finishes the calls under way, and closes everything. May be repeated.
   */
  stop(): Promise<void>;
}

export type { ComparedMember, StateVerification } from '../../base/index.ts';
export type { Consistency, Member, Membership, NodeId, Role };
