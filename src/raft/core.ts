/** The state that a node keeps between two inputs. The other modules of this folder work on it. */
import { ApplyDelay } from './apply-delay.ts';
import { NO_INDEX } from './entry.ts';
import { MembershipHistory } from './membership-history.ts';
import { isJoint, isMember, isVoter, memberOf } from './membership.ts';
import { Outbox } from './outbox.ts';
import { RaftLog } from './raft-log.ts';
import type { RoleState } from './roles.ts';
import { followerRole } from './roles.ts';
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
import type { RaftOptions } from './contract.ts';

/**
 * Set when this node stepped down for `to`. The next leader shows whether the transfer succeeded.
 */
export interface Handover {
  readonly to: NodeId;
  readonly startTick: number;
}

export interface LastChunk {
  readonly message: SnapshotChunkRequest;
  handedOut: boolean;
}

/** The role and the leader that `events` told last. */
interface Announced {
  readonly role: Role;
  readonly leader: NodeId | undefined;
}

/** Nodes that miss a leader campaign within so many ticks of each other. */
const MISSED_LEADER_TICKS = 3;

export class Core {
  readonly id: NodeId;
  readonly #givenOptions: RaftOptions;
  /** The given ones, with the paces that the present membership demands. */
  options: RaftOptions;
  readonly log: RaftLog;
  readonly memberships: MembershipHistory;
  readonly out: Outbox = new Outbox();

  term: Term;
  votedFor: NodeId | undefined;
  /** Term or vote have changed since the last write. */
  metadataChanged = false;
  role: RoleState = followerRole(undefined);
  commitIndex: LogIndex;
  /** Handed out in `committed`, or covered by a `restore`. */
  appliedIndex: LogIndex;
  /** What the state machine has applied of that; undefined if this core is not told. */
  machineIndex: LogIndex | undefined = undefined;
  /** See `Raft.setObserved`. */
  isObserved = true;
  applyDelay: ApplyDelay = new ApplyDelay();
  /** The highest commit index that a leader has told, though this node may not hold all of it. */
  heardCommit: LogIndex = NO_INDEX;
  /** The newest durable snapshot of this node. */
  snapshot: SnapshotMeta | undefined;

  tickCount = 0;
  electionElapsed = 0;
  electionTimeout = 0;
  /**
   * Ticks since any leader was heard from, whatever its term. Votes are refused for a while after
   * that.
   */
  sinceLeader: number;
  /** Whether a leader was heard from since this node was started. */
  hasFollowed = false;
  /** The connection to the leader was lost, and the leader not heard since. */
  #missesLeader = false;
  campaignAllowed = true;
  /** See `noteIfNeeded`. */
  isNeeded = false;
  /** See `Raft.timeReached`. */
  reachedTime = 0;
  handover: Handover | undefined = undefined;
  /** The request for entries that will be applied. */
  applyFetch: FetchRequest | undefined = undefined;
  /** The fetched entries to hand out next. */
  fetchedToApply: readonly Entry[] | undefined = undefined;
  /** The last chunk of a snapshot, until all of the snapshot is durable. */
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
    // After a restart, this node may have helped to hold a lease: see `isRestarted`.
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

  /** Enters a later term, in which this node has not voted. */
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

  /** A leader of this term was heard from. */
  heardFromLeader(): void {
    this.hasFollowed = true;
    this.isNeeded = false;
    this.sinceLeader = 0;
    if (this.#missesLeader) this.resetElectionTimer();
    else this.electionElapsed = 0;
  }

  /**
   * The connection to the leader is lost. When a process ends, every node sees that at once, so
   * this one campaigns as soon as the others may vote: an election timeout after they heard from
   * the leader. A few ticks of chance keep two nodes from campaigning at the same time.
   */
  missLeader(): void {
    const { electionTicks, random } = this.options;
    const soon = electionTicks + 1 + Math.floor(random() * MISSED_LEADER_TICKS);
    this.electionTimeout = Math.min(this.electionTimeout, soon);
    this.#missesLeader = true;
  }

  /**
   * Whether a leader seems to be at work (thesis 4.2.3). A change of term does not end that: by
   * answering a leader, this node has promised not to vote for a certain time.
   */
  get hasLiveLeader(): boolean {
    if (this.role.type === 'leader' || this.sinceLeader < this.options.electionTicks) return true;
    return isBoundByFormerSettings(this);
  }

  /**
   * Whether a membership names this node with its present store. A node that lost its disk has
   * another one.
   */
  get mayVote(): boolean {
    return this.#takesPart((membership) => isMember(membership, this.id));
  }

  get mayCampaign(): boolean {
    return this.campaignAllowed && this.#takesPart((membership) => isVoter(membership, this.id));
  }

  /**
   * Whether this node takes part according to its present membership, or to the joint one before it
   * as long as the present one may be uncommitted. A node that removes itself can be the only one
   * that can still be elected (thesis 4.2.2). Here a leads a and b, removes itself, and is
   * restarted:
   *
   *     log of a   5: a,b   6: a,b and b   7: b
   *     log of b   5: a,b   6: a,b and b
   *
   * With entry 6, b needs the votes of both nodes, and a refuses, since its own log is longer. So a
   * has to campaign, though entry 7 removes it. As the leader it brings entry 7 to b, and then
   * steps down.
   */
  #takesPart(hasPart: (membership: Membership) => boolean): boolean {
    const { current, previous, index } = this.memberships;
    const leaving = index > this.commitIndex && isJoint(previous);
    return [current, ...(leaving ? [previous] : [])].some(
      (membership) =>
        hasPart(membership) && memberOf(membership, this.id)?.storeId === this.options.storeId,
    );
  }

  /** Whether a candidate's log is at least as complete as this one (section 5.4.1). */
  isUpToDate(lastTerm: Term, lastIndex: LogIndex): boolean {
    const { log } = this;
    return lastTerm > log.lastTerm || (lastTerm === log.lastTerm && lastIndex >= log.lastIndex);
  }

  /**
   * Entries up to here may be applied: they are committed, and durable on this node. So neither the
   * applied state nor a snapshot is ever ahead of this node's log.
   */
  get applicableIndex(): LogIndex {
    return this.commitIndex < this.log.persistedIndex ? this.commitIndex : this.log.persistedIndex;
  }

  /** Puts a membership in force that has just been appended. */
  adoptMembership(index: LogIndex, membership: Membership): void {
    this.memberships.push(index, membership);
    this.announceMembership();
  }

  /** To be called whenever the membership in force is another one. */
  announceMembership(): void {
    this.#followMembership();
    const { membership, memberships } = this;
    this.out.events.push({ type: 'membershipChanged', membership, index: memberships.index });
  }

  /**
   * Waits as long as the membership says. An election that is already planned is put off or brought
   * forward: with a longer timeout, this node has promised more to a leader that it heard.
   */
  #followMembership(): void {
    const before = this.options.electionTicks;
    const { electionTimeoutMs } = this.membership;
    const given = this.#givenOptions;
    const paces = electionTimeoutMs === undefined ? {} : given.pacesOf?.(electionTimeoutMs);
    this.options = { ...given, ...paces };
    const { electionTicks } = this.options;
    if (electionTicks === before) return;
    this.#drawElectionTimeout();
    if (this.role.type !== 'leader') return;
    this.role.rounds.memoryTicks = electionTicks;
    // It has promised nothing to others.
    this.sinceLeader = Math.max(this.sinceLeader, electionTicks);
  }

  /** Adds the changes of role and leader to `events`. */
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
