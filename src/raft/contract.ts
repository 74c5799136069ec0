/** The options of the consensus core, and its status. */
import type { LogIndex, Membership, NodeId, Role, Term } from './types.ts';

/** The timeouts and intervals of a node, in ticks. */
export interface TickSettings {
  /**
   * A follower campaigns after `electionTicks` to `2 * electionTicks - 1` ticks without a leader.
   * It withholds its vote for `electionTicks` after it last heard from a leader.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * The number of ticks by which a leader's lease ends early, because clocks drift and ticks are
   * coarse.
   */
  readonly leaseMarginTicks: number;
}

/**
 * The promise that each peer has announced: the number of ticks for which it withholds its vote
 * after it last heard from a leader. Lease reads rely on these promises.
 */
export interface AnnouncedPromises {
  /**
   * Returns how many ticks this voter withholds its vote after it last heard from a leader, or
   * undefined if it has not announced that.
   */
  ticksOf(voter: NodeId): number | undefined;
  readonly longestTicks: number;
}

export interface RaftOptions extends TickSettings {
  readonly id: NodeId;
  /**
   * The id of this node's log store. The node votes only if the membership lists it with this id.
   */
  readonly storeId: string;
  /** Returns a random number, uniform in [0, 1). */
  readonly random: () => number;
  readonly maxAppendBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  /** The limit on the bytes of entries in one `Output.committed`. */
  readonly maxCommittedBytes: number;
  /**
   * Bytes of durable, applied entries that a leader keeps in memory for followers that lack them.
   */
  readonly maxCachedBytes: number;
  /**
   * Converts the cluster-wide `Membership.electionTimeoutMs` to tick settings, which then override
   * the `TickSettings` of these options.
   */
  readonly tickSettingsOf?: (electionTimeoutMs: number) => TickSettings;
  /**
   * Whether the store has been used before. A restarted node withholds its vote for an election
   * timeout, except from the target of a transfer. Default: false. It must be correct if lease
   * reads are served, or a lease could outlast its leader. For example, the election timeout is 400
   * ms, and a leads b and c:
   *
   *       0 ms   b responds to a, which may now serve lease reads for 300 ms
   *      50 ms   b restarts, and forgets when it last heard from a
   *     100 ms   c, which is partitioned from a, asks b for its vote
   *
   * If b granted it, c could lead and accept a write, while a still served reads without that
   * write.
   */
  readonly isRestarted?: boolean;
  /**
   * The peers' promises to withhold their votes. Used only while the membership sets no election
   * timeout: see `told-promises.ts`.
   */
  readonly announcedPromises?: AnnouncedPromises;
  /** Returns the least cluster time of a term that this node starts now. Default: 0. */
  readonly openingTime?: () => number;
  /** Returns the data of the no-op entry that starts this node's term as leader. Default: empty. */
  readonly openingNote?: (time: number) => Uint8Array;
  /** Check invariants after every input; for tests and simulation. */
  readonly checkInvariants: boolean;
}

/** The state of a node at one moment, for monitoring and tests. */
export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
  readonly leader: NodeId | undefined;
  readonly membership: Membership;
  readonly membershipIndex: LogIndex;
  readonly commitIndex: LogIndex;
  /** The last index returned in `Output.committed`. */
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly lastTime: number;
  readonly firstIndex: LogIndex;
  /** The last index that is durable on this node. */
  readonly persistedIndex: LogIndex;
  readonly snapshotIndex: LogIndex;
  readonly uncommittedBytes: number;
  /** The target of the leadership transfer in progress, if any. */
  readonly transferTo: NodeId | undefined;
  /** The leader's view of all other members; empty on other nodes. */
  readonly progress: Readonly<Record<NodeId, FollowerStatus>>;
}

export interface FollowerStatus {
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly recentlyActive: boolean;
  readonly learner: boolean;
}

/** How many ticks an iteration of a busy process's event loop takes; 0 if no process is busy. */
export interface RaftPace {
  /** The longest iteration of this node and its peers. */
  readonly slowestTicks: number;
  /** The longest iteration of this node and the quickest majority of the voters. */
  readonly majorityTicks: number;
}
