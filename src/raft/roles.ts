/** The roles of a node, each with the data that only this role has. */
import type { ResponseOrder } from './answer-order.ts';
import type { Progress } from './progress.ts';
import type { VoteTally } from './quorum.ts';
import type { RoundClock } from './round-clock.ts';
import type { LogIndex, NodeId } from './types.ts';

export interface FollowerRole {
  readonly type: 'follower';
  leader: NodeId | undefined;
  /** The leader has asked this node to take over; it waits until its log is durable. */
  campaignWhenDurable: boolean;
  /**
   * For how many ticks nothing has come in which the leader may tell how much is committed, which
   * may be far beyond this node's log. Infinity once it has told.
   */
  ticksWithoutCommit: number;
  /** The index that this node last acknowledged to this leader. */
  acknowledged: LogIndex | undefined;
  /** Reads sent to the leader: their context, and the tick in which they were sent. */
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
 * Reads that came before `round` began. They are confirmed once a majority has replied to that
 * round.
 */
export interface ReadBatch {
  readonly round: number;
  readonly index: LogIndex;
  readonly reads: readonly ReadOrigin[];
}

export interface LeaderReads {
  /** Reads that came before an entry of this term was committed. */
  early: ReadOrigin[];
  /** Reads that wait for the next round. */
  fresh: ReadOrigin[];
  /** The oldest round comes first. */
  batches: ReadBatch[];
}

export interface Transfer {
  readonly to: NodeId;
  readonly startTick: number;
  timeoutNowSent: boolean;
}

export interface LeaderRole {
  readonly type: 'leader';
  /** Index of the no-op this term began with. */
  readonly termStart: LogIndex;
  /** All other members, learners included. */
  readonly progress: Map<NodeId, Progress>;
  readonly rounds: RoundClock;
  readonly responseOrder: ResponseOrder;
  /**
   * Whom to tell of a new round that no message has announced yet. Reads need the answers of a
   * majority only.
   */
  announceRoundTo: 'nobody' | 'majority' | 'all';
  lastHeartbeatTick: number;
  /** There may be something to send to a follower. */
  replicationDue: boolean;
  /** Bytes of this leadership's uncommitted entries. */
  uncommittedBytes: number;
  readonly reads: LeaderReads;
  transfer: Transfer | undefined;
  /** A follower was told to campaign at once, so the others' promise to wait no longer helps. */
  leaseVoid: boolean;
  /** The commit index at the last heartbeat. A learner that holds it has caught up. */
  catchUpMark: LogIndex;
  /** A committed change has removed this leader. It leads until the others have been told. */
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
