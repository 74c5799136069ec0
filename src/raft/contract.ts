/** The options of the consensus core, and its status. */
import type { LogIndex, Membership, NodeId, Role, Term } from './types.ts';

/** How long a node waits for others. */
export interface Paces {
  /**
   * A follower campaigns after `electionTicks` to `2 * electionTicks - 1` ticks without a leader.
   * It refuses its vote for `electionTicks` after it heard one.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Leases end this many ticks early, because clocks differ and ticks are coarse. */
  readonly leaseMarginTicks: number;
}

/** For how long other nodes refuse their votes after they heard a leader, as they have told. */
export interface AnnouncedPromises {
  /** Undefined for a node that has not told. */
  ticksOf(voter: NodeId): number | undefined;
  readonly longestTicks: number;
}

export interface RaftOptions extends Paces {
  readonly id: NodeId;
  /** The id of this node's store, compared with the one in the membership. */
  readonly storeId: string;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly maxAppendBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  /** Bytes of entries in one `committed`. */
  readonly maxCommittedBytes: number;
  /**
   * Bytes of durable, applied entries that a leader keeps in memory for followers that lack them.
   */
  readonly maxCachedBytes: number;
  /** The paces that follow from `Membership.electionTimeoutMs`, which replace those above. */
  readonly pacesOf?: (electionTimeoutMs: number) => Paces;
  /**
   * The store has been used before. Such a node gives no vote for an election timeout, except to
   * the target of a transfer. Absent: false; must be right where lease reads are served. Otherwise
   * a lease could outlast its leader. Here the election timeout is 400 ms, and a leads b and c:
   *
   *       0 ms   b answers a, which may now serve reads under a lease for 300 ms
   *      50 ms   b is restarted, and has forgotten when it heard from a
   *     100 ms   c, which is cut off from a, asks b for its vote
   *
   * If b gave it, c could lead and accept a write, while a still served reads without that write.
   */
  readonly isRestarted?: boolean;
  /** Used only while the membership names no election timeout: see `told-promises.ts`. */
  readonly announcedPromises?: AnnouncedPromises;
  /** Returns the data of the first entry of a term that this node leads; absent: none. */
  readonly openingNote?: (time: number) => Uint8Array;
  /** Check invariants after every input; for tests and simulation. */
  readonly checkInvariants: boolean;
}

/** The state of a node at one moment, for people and tests. */
export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
  readonly leader: NodeId | undefined;
  readonly membership: Membership;
  readonly membershipIndex: LogIndex;
  readonly commitIndex: LogIndex;
  /** Handed out in `committed` so far. */
  readonly appliedIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly lastTime: number;
  readonly firstIndex: LogIndex;
  /** Durable on this node. */
  readonly persistedIndex: LogIndex;
  readonly snapshotIndex: LogIndex;
  readonly uncommittedBytes: number;
  /** Undefined without a transfer. */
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
