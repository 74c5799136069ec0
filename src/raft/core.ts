/** The mutable Raft state of one node. The other modules of this folder operate on it. */
import { RESPONSE_ITERATIONS } from '../base/index.ts';
import { ApplyDelay } from './apply-delay.ts';
import { NO_INDEX } from './entry.ts';
import { MembershipHistory } from './membership-history.ts';
import { isJoint, isMember, isVoter, memberOf } from './membership.ts';
import { Outbox } from './outbox.ts';
import { RaftLog } from './raft-log.ts';
import { followerRole, type RoleState } from './roles.ts';
import { isBoundByFormerSettings } from './told-promises.ts';
import type {
  Entry,
  FetchRequest,
  LogIndex,
  Membership,
  Metadata,
  NodeId,
  RecoveredState,
  Role,
  SnapshotChunkRequest,
  SnapshotMeta,
  Term,
} from './types.ts';
import type { RaftOptions, RaftPace } from './contract.ts';

/**
 * Set when this node stepped down during a leadership transfer to `to`. The transfer has succeeded
 * if `to` is the next leader.
 */
export interface Handover {
  readonly to: NodeId;
  readonly startTick: number;
}

export interface LastChunk {
  readonly message: SnapshotChunkRequest;
  handedOut: boolean;
}

/** The role and the leader that were last reported in `Output.events`. */
interface Announced {
  readonly role: Role;
  readonly leader: NodeId | undefined;
}

/**
 * The range of the random delay, in ticks, that a node adds before it campaigns after losing the
 * connection to its leader.
 */
const MISSED_LEADER_TICKS = 3;
/** How many iterations of busy processes may pass between two messages of a leader. */
const HEARTBEAT_ITERATIONS = 4;
/** After how many iterations of busy processes a pre-vote is repeated. */
const PRE_VOTE_ITERATIONS = 2;

export class Core {
  readonly id: NodeId;
  readonly #givenOptions: RaftOptions;
  /** The given options, with the timeouts that the current membership sets. */
  options: RaftOptions;
  readonly log: RaftLog;
  readonly memberships: MembershipHistory;
  readonly out: Outbox = new Outbox();

  /** The current term. Invariant: never decreases, and is at least the term of the last entry. */
  term: Term;
  /**
   * The candidate that got this node's vote in `term`, if any.
   * Invariant: once set, it changes only when `term` rises, so a node votes at most once per term.
   */
  votedFor: NodeId | undefined;
  /** Whether `term` or `votedFor` has changed since the last write was issued. */
  metadataChanged = false;
  role: RoleState = followerRole(undefined);
  /**
   * The highest index known to be committed. It is not stored, and restarts at the snapshot.
   * Invariant: never decreases while the node runs, and is at most `log.lastIndex`.
   */
  commitIndex: LogIndex;
  /**
   * The last index returned in `Output.committed` or covered by an `Output.restore`.
   * Invariant: never decreases, and is at most `commitIndex` and `log.persistedIndex`.
   */
  appliedIndex: LogIndex;
  /**
   * The last index that the state machine has finished applying, which may trail `appliedIndex`.
   * Undefined until `Raft.applied` reports it.
   */
  machineIndex: LogIndex | undefined = undefined;
  /** Whether a watch or a call on this node waits for commits: see `Raft.setObserved`. */
  isObserved = true;
  /** See `Raft.preferSnapshots`. */
  snapshotUse = { sendsSnapshotFirst: false, holdsCommit: false, holdsLeadership: false };
  applyDelay: ApplyDelay = new ApplyDelay();
  /** The highest commit index received from a leader. It may be beyond the end of this log. */
  heardCommit: LogIndex = NO_INDEX;
  /**
   * The newest durable snapshot of this node.
   * Invariant: its index never decreases, and it covers every compacted entry.
   */
  snapshot: SnapshotMeta | undefined;

  /** It prolongs only waits for messages. Leases and promises of votes never depend on it. */
  pace: RaftPace = { slowestTicks: 0, majorityTicks: 0 };
  /** The ticks that a response may take in addition at that pace. */
  slackTicks = 0;
  tickCount = 0;
  electionElapsed = 0;
  electionTimeout = 0;
  /**
   * Ticks since this node last heard from a leader of any term. It withholds its vote while this is
   * below `electionTicks`.
   */
  sinceLeader: number;
  /** Whether this node has heard from a leader since it started. */
  hasFollowed = false;
  /** Whether the connection to the leader was lost, with no message from the leader since. */
  #missesLeader = false;
  campaignAllowed = true;
  /** Whether this node's log may be the only one that can win an election: see `noteIfNeeded`. */
  isNeeded = false;
  /** The cluster time at which this node's term starts if it is elected: see `Raft.timeReached`. */
  reachedTime = 0;
  handover: Handover | undefined = undefined;
  /** The pending fetch of committed entries that are no longer in memory. */
  applyFetch: FetchRequest | undefined = undefined;
  /**
   * Entries fetched from the store for the next `Output.committed`. Invariant: they start at
   * `appliedIndex + 1`.
   */
  fetchedToApply: readonly Entry[] | undefined = undefined;
  /**
   * The last chunk of an incoming snapshot, until the whole snapshot is durable.
   * Invariant: while it is set, no entries are accepted from a leader.
   */
  lastChunk: LastChunk | undefined = undefined;
  announced: Announced = { role: 'follower', leader: undefined };

  constructor(options: RaftOptions, recovered: RecoveredState) {
    this.id = options.id;
    this.#givenOptions = options;
    this.options = options;
    this.log = new RaftLog(recovered);
    this.memberships = new MembershipHistory(recovered);
    this.term = recovered.metadata.term;
    this.votedFor = recovered.metadata.votedFor;
    if (this.log.lastTerm > this.term) this.adoptTerm(this.log.lastTerm);
    this.snapshot = recovered.snapshot;
    this.commitIndex = recovered.snapshot?.index ?? NO_INDEX;
    this.appliedIndex = this.commitIndex;
    this.#followMembership();
    // A restarted node acts as if it had just heard from a leader, whose lease may still rely on
    // this node not voting: see `RaftOptions.isRestarted`.
    this.sinceLeader = options.isRestarted === true ? 0 : this.options.electionTicks;
    this.resetElectionTimer();
  }

  get membership(): Membership {
    return this.memberships.current;
  }

  get leader(): NodeId | undefined {
    if (this.role.type === 'follower') return this.role.leader;
    return this.role.type === 'leader' ? this.id : undefined;
  }

  /** Moves to a higher term, and clears the vote. */
  adoptTerm(term: Term): void {
    this.term = term;
    this.votedFor = undefined;
    this.metadataChanged = true;
  }

  voteFor(id: NodeId): void {
    this.votedFor = id;
    this.metadataChanged = true;
  }

  takeChangedMetadata(): Metadata | undefined {
    if (!this.metadataChanged) return undefined;
    this.metadataChanged = false;
    return { term: this.term, votedFor: this.votedFor };
  }

  resetElectionTimer(): void {
    this.#missesLeader = false;
    this.electionElapsed = 0;
    this.#drawElectionTimeout();
  }

  #drawElectionTimeout(): void {
    const { electionTicks, random } = this.options;
    this.electionTimeout = electionTicks + Math.floor(random() * electionTicks);
  }

  setPace(pace: RaftPace): void {
    this.pace = pace;
    this.slackTicks = RESPONSE_ITERATIONS * pace.slowestTicks;
  }

  /** The silence after which a peer counts as unresponsive. */
  get responseTicks(): number {
    return this.options.electionTicks + this.slackTicks;
  }

  responds(peer: { readonly lastReplyTick: number }): boolean {
    return this.tickCount - peer.lastReplyTick < this.responseTicks;
  }

  /** The value of `electionElapsed` at which this node campaigns. */
  get campaignTicks(): number {
    const { role, pace, electionTimeout } = this;
    if (this.#missesLeader) return electionTimeout;
    // A new election would void the votes that are on their way. A new pre-vote voids nothing.
    // A former leader or candidate has no vote on its way.
    const isFormer = role.type === 'follower' && !this.leader && this.votedFor === this.id;
    if (role.type === 'preCandidate' || isFormer)
      return electionTimeout + PRE_VOTE_ITERATIONS * pace.slowestTicks;
    if (this.leader === undefined) return electionTimeout + this.slackTicks;
    // A majority that is not busy replaces a busy leader, and then serves faster.
    return electionTimeout + HEARTBEAT_ITERATIONS * pace.majorityTicks;
  }

  /** Records a message from the leader of the current term. */
  heardFromLeader(): void {
    this.hasFollowed = true;
    this.isNeeded = false;
    this.sinceLeader = 0;
    if (this.#missesLeader) this.resetElectionTimer();
    else this.electionElapsed = 0;
  }

  /**
   * Shortens the election timeout after the connection to the leader is lost. When the leader's
   * process exits, all peers notice at once. So this node campaigns as soon as they may vote: an
   * election timeout after they last heard from the leader. A few ticks of jitter keep two nodes
   * from campaigning at the same time.
   */
  missLeader(): void {
    const { electionTicks, random } = this.options;
    const soon = electionTicks + 1 + Math.floor(random() * MISSED_LEADER_TICKS);
    this.electionTimeout = Math.min(this.electionTimeout, soon);
    this.#missesLeader = true;
  }

  /**
   * Whether a leader is presumed alive (thesis 4.2.3). A change of term does not reset this: by
   * responding to a leader, this node has promised not to vote for an election timeout.
   */
  get hasLiveLeader(): boolean {
    if (this.role.type === 'leader' || this.sinceLeader < this.options.electionTicks) return true;
    return isBoundByFormerSettings(this);
  }

  /**
   * Whether the membership lists this node with its current store id. A node that lost its disk has
   * a new store id.
   */
  get mayVote(): boolean {
    return this.#takesPart((membership) => isMember(membership, this.id));
  }

  get mayCampaign(): boolean {
    return this.campaignAllowed && this.#takesPart((membership) => isVoter(membership, this.id));
  }

  get isOnlyVoter(): boolean {
    const { voters, outgoing } = this.membership;
    return voters.length === 1 && voters[0] === this.id && outgoing.length === 0;
  }

  /**
   * Whether `hasPart` holds for the current membership, or for the joint membership before it while
   * the current one may be uncommitted. A node that removes itself can be the only one that can
   * still be elected (thesis 4.2.2). For example, a leads a and b, removes itself, and restarts:
   *
   *     log of a   5: a,b   6: a,b and b   7: b
   *     log of b   5: a,b   6: a,b and b
   *
   * Under entry 6, b needs the votes of both nodes, and a rejects b, since its own log is longer.
   * So a has to campaign, though entry 7 removes it. As the leader it replicates entry 7 to b, and
   * then steps down.
   */
  #takesPart(hasPart: (membership: Membership) => boolean): boolean {
    const { current, previous, index } = this.memberships;
    const leaving = index > this.commitIndex && isJoint(previous);
    return [current, ...(leaving ? [previous] : [])].some(
      (membership) =>
        hasPart(membership) && memberOf(membership, this.id)?.storeId === this.options.storeId,
    );
  }

  /** Whether a candidate's log is at least as up to date as this node's (section 5.4.1). */
  isUpToDate(lastTerm: Term, lastIndex: LogIndex): boolean {
    const { log } = this;
    return lastTerm > log.lastTerm || (lastTerm === log.lastTerm && lastIndex >= log.lastIndex);
  }

  /**
   * The last index that may be applied: it is committed, and durable on this node. So neither the
   * applied state nor a snapshot is ever ahead of this node's durable log.
   */
  get applicableIndex(): LogIndex {
    return this.commitIndex < this.log.persistedIndex ? this.commitIndex : this.log.persistedIndex;
  }

  /** Activates a membership that has just been appended. */
  adoptMembership(index: LogIndex, membership: Membership): void {
    this.memberships.push(index, membership);
    this.announceMembership();
  }

  /**
   * Adopts the timeouts of the active membership, and emits `membershipChanged`. Must be called
   * whenever the active membership changes.
   */
  announceMembership(): void {
    this.#followMembership();
    const { membership, memberships } = this;
    this.out.events.push({ type: 'membershipChanged', membership, index: memberships.index });
  }

  /**
   * Adopts the membership's election timeout, and redraws the timeout of the running election
   * timer. If the timeout has grown, the leader's lease now relies on this node waiting that much
   * longer.
   */
  #followMembership(): void {
    const before = this.options.electionTicks;
    const { electionTimeoutMs } = this.membership;
    const given = this.#givenOptions;
    const tickSettings =
      electionTimeoutMs === undefined ? {} : given.tickSettingsOf?.(electionTimeoutMs);
    this.options = { ...given, ...tickSettings };
    const { electionTicks } = this.options;
    if (electionTicks === before) return;
    this.#drawElectionTimeout();
    if (this.role.type !== 'leader') return;
    this.role.rounds.memoryTicks = electionTicks;
    // A leader follows no other node, so a longer timeout must not make it withhold its vote.
    this.sinceLeader = Math.max(this.sinceLeader, electionTicks);
  }

  /** Adds any change of role or leader to `Output.events`. */
  announceRole(): void {
    const { role, leader, term } = this;
    if (role.type !== this.announced.role) {
      this.out.events.push({ type: 'roleChanged', role: role.type, term });
    }
    if (leader !== this.announced.leader) {
      this.out.events.push({ type: 'leaderChanged', leader, term });
    }
    this.announced = { role: role.type, leader };
  }
}
