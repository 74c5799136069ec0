/** Declares the settings of a node. The comments of the members also go into the manual. */
import {
  defaultsOf,
  KIB,
  MIB,
  POSITIVE,
  POSITIVE_OR_INFINITE,
  type SettingTable,
  DEFAULT_STOP_TIMEOUT_MS,
} from '../../base/index.ts';

/**
 * Every limit and interval of a node. Names contain the units; `defaultSettings` has the defaults.
 *
 * Give the snapshot settings the same values on all nodes: a snapshot transfer can resume from
 * another sender only if that sender has the same snapshot. With equal settings it does, for a
 * state of up to 8 MiB.
 */
export interface NodeSettings {
  /**
   * The length of one Raft tick. Every Raft timeout is a multiple of it. A tick that is longer than
   * a quarter of `electionTimeoutMs` is shortened to that. To raise both, raise the timeout on all
   * nodes first: with a tick that is too long for the cluster's timeout, a leader has no lease.
   */
  readonly tickMs: number;
  /**
   * A follower that hears no leader for one to two times this long starts an election. It is at
   * least twice `heartbeatMs`. All nodes use the cluster's value, which changes once all of them
   * are started with a new one.
   */
  readonly electionTimeoutMs: number;
  /**
   * A leader without entries to send sends a heartbeat this often, and at least twice in each
   * lease. It is at least `tickMs`.
   */
  readonly heartbeatMs: number;
  /** The maximum size of the entries in one message to a follower. */
  readonly maxAppendBytes: number;
  /** The maximum number of unacknowledged append messages or snapshot chunks to one follower. */
  readonly maxInflightMessages: number;
  /** The maximum size of the unacknowledged entries or snapshot chunks sent to one follower. */
  readonly maxInflightBytes: number;
  /** The maximum size of the uncommitted commands in a leader's log. Further commands wait. */
  readonly maxUncommittedBytes: number;
  /** The maximum size of the applied entries that a leader caches for followers that lack them. */
  readonly maxCachedBytes: number;
  /** The maximum number of pending commands on the node. Further ones fail with `overloaded`. */
  readonly maxPendingCommands: number;
  /** The maximum size of all pending commands on the node. Further ones fail with `overloaded`. */
  readonly maxPendingBytes: number;
  /** The maximum number of pending reads on the node. Further ones fail with `overloaded`. */
  readonly maxPendingReads: number;
  /**
   * The maximum size of one command. A larger one fails with `too-large`. It must fit a key and a
   * value of the largest size that the cluster's limits allow.
   */
  readonly maxCommandBytes: number;
  /** A leader transfers leadership if a write to its disk takes longer than this. */
  readonly slowWriteMs: number;
  /**
   * The number of writes between two snapshots. Writes that share a log entry count individually.
   * With a large state the node waits until a snapshot frees much disk space or shortens a restart.
   */
  readonly snapshotEveryEntries: number;
  /**
   * The size of the log entries between two snapshots, if reached before `snapshotEveryEntries`.
   * If neither is given, a log of 4 MiB is enough, once it is eight times as large as the state.
   */
  readonly snapshotEveryBytes: number;
  /**
   * The number of entries before a snapshot that compaction keeps, for followers that lag. If it is
   * not given, they also take no more than the snapshot does, or 4 MiB.
   */
  readonly trailingEntries: number;
  /** The size of the snapshot chunk that one message carries. */
  readonly snapshotChunkBytes: number;
  /**
   * The cluster rises to a higher level once all members have been connected for this long, each
   * with a release that supports the level. Unless you set it, a service in production waits for a
   * day.
   */
  readonly levelDelayMs: number;
  /**
   * A new replica gets a vote that an older one could hold only after it has been ready for this
   * long, so that a release which crashes costs no majority.
   */
  readonly voteDelayMs: number;
  /**
   * The memory that this node has for the replicated state. With `Infinity` it follows from the
   * heap limit of Node.js and the memory of the machine or container. The smallest value of all
   * members applies. With `Infinity`, a nearly full heap and a store in memory lower it.
   */
  readonly maxStateBytes?: number;
  /**
   * The time between the supervisor's request to stop and the kill. The node may use all but 4 s of
   * it to save its state, so that it replays no log. For a replica it begins after `handOver`.
   */
  readonly stopTimeoutMs?: number;
  /** The timeout of a command or a read on the node, unless the call has its own. */
  readonly requestTimeoutMs: number;
  /** The node checks the invariants of Raft after every step. This is slow, and meant for tests. */
  readonly checkInvariants: boolean;
}

/** Bounds the log by the size of the state. `Infinity` leaves that part to the settings. */
export interface LogBudget {
  /** The log between two snapshots of the smallest state. */
  readonly minBytes: number;
  /** The log that stays before a snapshot of the smallest state. */
  readonly minTrailingBytes: number;
  /** The most log between two snapshots, unless the state is larger, and before one. */
  readonly maxBytes: number;
}

/** The compiler requires exactly one entry for each member of `NodeSettings`. */
export const NODE_SETTING_TABLE: SettingTable<NodeSettings> = {
  tickMs: { default: 20, range: POSITIVE },
  electionTimeoutMs: { default: 400, range: POSITIVE },
  heartbeatMs: { default: 80, range: POSITIVE },
  maxAppendBytes: { default: MIB, range: POSITIVE },
  maxInflightMessages: { default: 256, range: POSITIVE },
  maxInflightBytes: { default: 8 * MIB, range: POSITIVE },
  maxUncommittedBytes: { default: 64 * MIB, range: POSITIVE },
  maxCachedBytes: { default: 4 * MIB, range: POSITIVE },
  maxPendingCommands: { default: 100_000, range: POSITIVE },
  maxPendingBytes: { default: 128 * MIB, range: POSITIVE },
  maxPendingReads: { default: 100_000, range: POSITIVE },
  maxCommandBytes: { default: 8 * MIB, range: POSITIVE },
  slowWriteMs: { default: 1_000, range: POSITIVE },
  snapshotEveryEntries: { default: 100_000, range: POSITIVE },
  snapshotEveryBytes: { default: 64 * MIB, range: POSITIVE },
  trailingEntries: { default: 10_000, range: POSITIVE },
  snapshotChunkBytes: { default: 256 * KIB, range: POSITIVE },
  levelDelayMs: { default: 60_000, range: POSITIVE },
  voteDelayMs: { default: 60_000, range: POSITIVE },
  maxStateBytes: { default: Infinity, range: POSITIVE_OR_INFINITE },
  // Docker kills a process this long after it was asked to stop. Other supervisors wait longer.
  stopTimeoutMs: { default: DEFAULT_STOP_TIMEOUT_MS, range: POSITIVE },
  requestTimeoutMs: { default: 5_000, range: POSITIVE },
  checkInvariants: { default: false },
};

/** The default settings, for a few nodes on one local network with ordinary disks. */
export const defaultSettings: NodeSettings = defaultsOf(NODE_SETTING_TABLE);
