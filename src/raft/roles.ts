/** The roles of a node, each with the data that only this role has. */
import type { ResponseOrder } from './answer-order.ts';
import type { Progress } from './progress.ts';
import type { VoteTally } from './quorum.ts';
import type { RoundClock } from './round-clock.ts';
import type { LogIndex, NodeId } from './types.ts';

export interface FollowerRole {
  readonly type: 'follower';
  leader: NodeId | undefined;
  /**
   * Whether this node campaigns as soon as its whole log is durable. Set by a `timeoutNowRequest`.
   */
  campaignWhenDurable: boolean;
  /**
   * For how many ticks this follower has waited to learn the leader's commit index, which may be
   * far beyond its own log. Reset by each snapshot chunk or partly received message. Infinity once
   * an append has brought the commit index.
   */
  ticksWithoutCommit: number;
  /** The index that this node last acknowledged to this leader. */
  acknowledged: LogIndex | undefined;
  /**
   * Pending reads forwarded to the leader, oldest first. Maps a read's context to the tick in which
   * it was last sent.
   */
  readonly forwardedReads: Map<number, number>;
}

export interface PreCandidateRole {
  readonly type: 'preCandidate';
  readonly votes: VoteTally;
}

export interface CandidateRole {
  readonly type: 'candidate';
  readonly votes: VoteTally;
}

/** Where a read came from; `from` is undefined for this node itself. */
export interface ReadOrigin {
  readonly from: NodeId | undefined;
  readonly context: number;
}

/**
 * Reads that arrived before `round` began. They are confirmed once a quorum has acknowledged that
 * round.
 */
export interface ReadBatch {
  readonly round: number;
  readonly index: LogIndex;
  readonly reads: readonly ReadOrigin[];
}

export interface LeaderReads {
  /** Reads that wait for the first commit of this term. */
  early: ReadOrigin[];
  /** Reads that wait for the next heartbeat round to start. */
  fresh: ReadOrigin[];
  /** Reads that wait for a quorum. Invariant: in ascending order of round. */
  batches: ReadBatch[];
}

export interface Transfer {
  readonly to: NodeId;
  startTick: number;
  timeoutNowSent: boolean;
}

export interface LeaderRole {
  readonly type: 'leader';
  /**
   * The index of the no-op that started this term. Invariant: entries from here on have this term.
   */
  readonly termStart: LogIndex;
  /**
   * The replication state of each follower. Invariant: has all other members, learners included.
   */
  readonly progress: Map<NodeId, Progress>;
  readonly rounds: RoundClock;
  readonly responseOrder: ResponseOrder;
  /**
   * Which followers must be sent the heartbeat of a new round at once. For reads, the responses of
   * a majority are enough.
   */
  announceRoundTo: 'nobody' | 'majority' | 'all';
  lastHeartbeatTick: number;
  /** Whether there may be something to send to a follower. */
  replicationDue: boolean;
  /** The total data size of the uncommitted entries after `termStart`. */
  uncommittedBytes: number;
  readonly reads: LeaderReads;
  transfer: Transfer | undefined;
  /**
   * Whether lease reads are disabled for the rest of this term. Set once a `timeoutNowRequest` is
   * sent: followers vote for its target at once, without waiting for an election timeout.
   */
  leaseVoid: boolean;
  /**
   * The commit index at the last heartbeat, but at least `termStart`. A learner's log must reach it
   * before the learner counts as caught up.
   */
  catchUpMark: LogIndex;
  /**
   * Whether a committed change has removed this leader from the voters. It steps down once it has
   * sent the commit index to the followers.
   */
  retiring: boolean;
}

export type RoleState = FollowerRole | PreCandidateRole | CandidateRole | LeaderRole;

export function followerRole(leader: NodeId | undefined): FollowerRole {
  return {
    type: 'follower',
    leader,
    campaignWhenDurable: false,
    ticksWithoutCommit: 0,
    acknowledged: undefined,
    forwardedReads: new Map<number, number>(),
  };
}
