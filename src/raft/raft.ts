/** The consensus core: takes inputs one at a time, and collects what the node has to do. */
import { handleApplyFetch, hasCommitted, releaseApplied, takeCommitted } from './applying.ts';
import { advanceCommit } from './commit.ts';
import { Core } from './core.ts';
import { receive } from './dispatch.ts';
import { campaignIfDurable, renewTerm, voteBecameDurable } from './elections.ts';
import { InvariantChecker } from './invariants.ts';
import { appendMark, propose } from './leader-log.ts';
import { giveUpLeadership, mayRetire } from './leading.ts';
import { changeMembership } from './membership-changes.ts';
import { notePartialMessage } from './patience.ts';
import { leaseReadIndex, requestRead, uncontestedTicks } from './reads.ts';
import { flushLeader, handleFollowerFetch, handleUnreachable } from './replication.ts';
import {
  compact,
  handOutLastChunk,
  handleChunkStaged,
  handleSnapshotSaved,
} from './snapshot-receiving.ts';
import { handleSnapshotChunkSent } from './snapshot-sending.ts';
import {
  isFollowerBehind,
  snapshotIndexOf,
  statusOf,
  successorOf,
  transferTargetOf,
} from './status.ts';
import { tick, ticksUntilDue } from './ticking.ts';
import { isTransferReady, startTransfer } from './transfer.ts';
import { becomeFollower } from './transitions.ts';
import { lacksEntries } from './yielding.ts';
import type {
  Entry,
  FetchRequest,
  LogIndex,
  LoggedMembership,
  Membership,
  MembershipResult,
  MembershipTarget,
  Message,
  NodeId,
  Output,
  PersistToken,
  ProposeResult,
  RecoveredState,
  Role,
  SnapshotChunkRequest,
  SnapshotMeta,
  SnapshotReadRequest,
  Term,
  TransferResult,
} from './types.ts';
import type { RaftOptions, RaftStatus, RaftPace } from './contract.ts';

/**
 * The Raft algorithm for one node. Every method returns at once, and `takeOutput` returns the
 * collected effects.
 *
 * It is deterministic: the same options, recovered state, random numbers and inputs give the same
 * outputs. It throws `InvariantError` when an invariant of the algorithm is violated. The node must
 * then stop before it writes or sends anything more.
 */
export class Raft {
  readonly #core: Core;
  readonly #checker: InvariantChecker | undefined;

  /**
   * `recovered` is the content of the log store, and empty for a new node. The caller must restore
   * the state machine from its snapshot before it applies any `Output.committed`.
   */
  constructor(options: RaftOptions, recovered: RecoveredState) {
    this.#core = new Core(options, recovered);
    this.#checker = options.checkInvariants ? new InvariantChecker(this.#core) : undefined;
  }

  get role(): Role {
    return this.#core.role.type;
  }

  get term(): Term {
    return this.#core.term;
  }

  get leader(): NodeId | undefined {
    return this.#core.leader;
  }

  get commitIndex(): LogIndex {
    return this.#core.commitIndex;
  }

  get firstIndex(): LogIndex {
    return this.#core.log.firstIndex;
  }

  get lastTerm(): Term {
    return this.#core.log.lastTerm;
  }

  get lastIndex(): LogIndex {
    return this.#core.log.lastIndex;
  }

  /** The size of the entries in memory that have not been returned in `Output.committed` yet. */
  get unappliedBytes(): number {
    return this.#core.log.unappliedBytes;
  }

  /** Cluster time of the last entry. */
  get lastTime(): number {
    return this.#core.log.lastTime;
  }

  get snapshot(): SnapshotMeta | undefined {
    return this.#core.snapshot;
  }

  /** The index of the newest durable snapshot; 0 without one. */
  get snapshotIndex(): LogIndex {
    return snapshotIndexOf(this.#core);
  }

  /** The target of the leadership transfer in progress, if any. */
  get transferTo(): NodeId | undefined {
    return transferTargetOf(this.#core);
  }

  /** On a leader that hands over, the voters that may lead next. Empty otherwise. */
  get successors(): readonly NodeId[] {
    const { role, membership } = this.#core;
    if (role.type !== 'leader') return [];
    return role.retiring ? membership.voters : role.transfer ? [role.transfer.to] : [];
  }

  /**
   * On a leader, the best target for a leadership transfer: the responsive voter that could serve
   * calls soonest. Undefined if there is none.
   */
  get successor(): NodeId | undefined {
    return successorOf(this.#core);
  }

  /**
   * Whether this node's state machine lacks entries that were committed an election timeout ago, or
   * the node has yet to learn the commit index. False on a leader that has begun to serve calls.
   */
  get isBehind(): boolean {
    return lacksEntries(this.#core);
  }

  /**
   * The index through which the recovered log may hold writes that were acknowledged before the
   * restart. Until it is applied, the state machine may lack such writes.
   */
  get inheritedIndex(): LogIndex {
    return this.#core.log.inheritedIndex;
  }

  /**
   * Whether this follower's state machine lacks entries that were committed an election timeout
   * ago. If elected, the follower could serve no call until it had applied them. Always false
   * unless this node is the leader.
   */
  isFollowerBehind(id: NodeId): boolean {
    return isFollowerBehind(this.#core, id);
  }

  get membership(): LoggedMembership {
    return this.#core.membership;
  }

  /** Handles a message. Returns the reason if the message is ignored, otherwise undefined. */
  step(message: Message): string | undefined {
    const untouched = this.#checker?.untouchedBy(message);
    const ignored = receive(this.#core, message);
    untouched?.();
    this.#checker?.check();
    return ignored;
  }

  /** Advances the logical clock by one tick. */
  tick(): void {
    tick(this.#core);
    this.#checker?.check();
  }

  /**
   * The number of ticks until a tick has an effect, absent other inputs; 1 means the next tick. The
   * ticks before that one only count time, so the caller may defer them and deliver all at once.
   */
  get ticksUntilDue(): number {
    return ticksUntilDue(this.#core);
  }

  /**
   * Sets the cluster time at which this node's term starts if it is elected now. The term always
   * starts after `lastTime`.
   */
  timeReached(time: number): void {
    this.#core.reachedTime = time;
  }

  /** Appends commands, all with the same cluster time. Only a leader accepts them. */
  propose(commands: readonly Uint8Array[], time: number): ProposeResult {
    const result = propose(this.#core, commands, time);
    this.#checker?.check();
    return result;
  }

  /**
   * Marks a position in the log with a no-op entry whose data is `mark`. Returns false if this node
   * cannot append now.
   */
  mark(mark: Uint8Array, time: number): boolean {
    const isAppended = appendMark(this.#core, mark, time);
    this.#checker?.check();
    return isAppended;
  }

  /**
   * Requests a linearizable read index. The result comes in `Output.reads`, with the same
   * `context`.
   */
  read(context: number): void {
    requestRead(this.#core, context);
  }

  /** The index at which a lease read can be served now, or undefined without a lease. */
  leaseReadIndex(): LogIndex | undefined {
    return leaseReadIndex(this.#core);
  }

  /**
   * The ticks in which no other node can be elected; 0 unless this node leads.
   * @param knownTicks what is left of an earlier result in this term
   */
  uncontestedTicks(knownTicks: number): number {
    return uncontestedTicks(this.#core, knownTicks);
  }

  /** Campaigns for the next term, if this leader has lost its lease to a transfer that failed. */
  renewTerm(): void {
    renewTerm(this.#core);
    this.#checker?.check();
  }

  changeMembership(target: MembershipTarget, time: number, isUrgent = false): MembershipResult {
    const result = changeMembership(this.#core, target, time, isUrgent);
    this.#checker?.check();
    return result;
  }

  transfer(to: NodeId): TransferResult {
    const result = startTransfer(this.#core, to);
    this.#checker?.check();
    return result;
  }

  /** Reports that this write and all earlier ones are durable. */
  persisted(token: PersistToken): void {
    const core = this.#core;
    const metadata = core.log.completeWrite(token);
    if (metadata !== undefined) voteBecameDurable(core, metadata.term, metadata.votedFor);
    handOutLastChunk(core);
    campaignIfDurable(core);
    if (core.role.type === 'leader') advanceCommit(core, core.role);
    this.#checker?.check();
  }

  /**
   * Reports that the state machine has applied the log through `index`. If this is never called,
   * both this node and its peers treat the state machine as up to date.
   */
  applied(index: LogIndex): void {
    this.#core.machineIndex = index;
  }

  /**
   * Sets whether a watch or a call on this node waits for commits; initially true. If none does,
   * the leader may delay a new commit index, and piggyback it on its next append to this node.
   */
  setObserved(isObserved: boolean): void {
    this.#core.isObserved = isObserved;
  }

  /**
   * With `sendsSnapshotFirst` a leader starts every empty follower with a snapshot, and the node
   * must save one. With `holdsCommit` a follower's commit index advances only by a snapshot.
   * With `holdsLeadership` a leader that hands over stays, and accepts only marks.
   */
  preferSnapshots(use: Core['snapshotUse']): void {
    this.#core.snapshotUse = use;
  }

  /** Delivers the entries for a request in `Output.fetch`; undefined if they are compacted. */
  entriesFetched(request: FetchRequest, entries: readonly Entry[] | undefined): void {
    const core = this.#core;
    const { purpose } = request;
    switch (purpose.type) {
      case 'apply':
        handleApplyFetch(core, request, entries);
        break;
      case 'follower':
        if (core.role.type !== 'leader') return;
        handleFollowerFetch(core, core.role, purpose.id, request, entries);
        break;
    }
    this.#checker?.check();
  }

  /**
   * Reports the outcome of a request in `Output.snapshotReads`: the chunk was passed to the
   * transport, or could not be read.
   */
  snapshotChunkSent(request: SnapshotReadRequest, outcome: 'sent' | 'failed'): void {
    const core = this.#core;
    if (core.role.type === 'leader') handleSnapshotChunkSent(core, core.role, request, outcome);
    this.#checker?.check();
  }

  /**
   * Reports that a chunk in `Output.snapshotChunks` was written to the store. `result` has the
   * offset of the next chunk, and whether the snapshot is now complete and durable.
   */
  snapshotChunkStaged(
    chunk: SnapshotChunkRequest,
    result: { readonly nextOffset: number; readonly complete: boolean },
  ): void {
    handleChunkStaged(this.#core, chunk, result);
    this.#checker?.check();
  }

  /** Reports that this node's own snapshot is durable. `compact` may now drop older entries. */
  snapshotSaved(snapshot: SnapshotMeta): void {
    handleSnapshotSaved(this.#core, snapshot);
    this.#checker?.check();
  }

  /** Drops the entries through `index`, which a durable snapshot replaces. */
  compact(index: LogIndex): void {
    compact(this.#core, index);
    this.#checker?.check();
  }

  /** Reports how busy the processes are, which prolongs every wait for a peer's message. */
  setPace(pace: RaftPace): void {
    this.#core.setPace(pace);
  }

  /** The ticks that a response may take in addition, because processes are busy. */
  get slackTicks(): number {
    return this.#core.slackTicks;
  }

  /** Reports that part of a long message from this peer has arrived, so the peer is alive. */
  peerSending(id: NodeId): void {
    notePartialMessage(this.#core, id);
  }

  /** Reports that the connection to this peer is lost, along with the messages in flight. */
  peerUnreachable(id: NodeId): void {
    const core = this.#core;
    if (core.role.type === 'leader') handleUnreachable(core, core.role, id);
    else if (core.leader === id) core.missLeader();
    this.#checker?.check();
  }

  /**
   * Allows or forbids campaigning. When it is forbidden, a leader or candidate becomes a follower
   * at once. Used for a failing disk, a restore, an operator's request and shutdown.
   */
  setCampaignAllowed(allowed: boolean): void {
    const core = this.#core;
    core.campaignAllowed = allowed;
    if (allowed) return;
    const { role } = core;
    if (role.type === 'leader') giveUpLeadership(core, role);
    else if (role.type !== 'follower') becomeFollower(core, core.term, undefined);
    this.#checker?.check();
  }

  takeOutput(): Output {
    const core = this.#core;
    const { log, out } = core;
    if (core.role.type === 'leader') flushLeader(core, core.role);
    const committed = takeCommitted(core);
    const metadata = core.takeChangedMetadata();
    const mustWrite = metadata !== undefined || log.writePending;
    const persist = mustWrite ? log.issueWrite(metadata) : undefined;
    if (committed.length > 0) releaseApplied(core);
    this.#checker?.check();
    return out.take(persist, committed);
  }

  /** Whether `takeOutput` would return any work. */
  hasOutput(): boolean {
    const { role, out, log, metadataChanged } = this.#core;
    if (!out.isEmpty || metadataChanged || log.writePending || hasCommitted(this.#core))
      return true;
    if (role.type !== 'leader') return false;
    return (
      role.announceRoundTo !== 'nobody' ||
      role.replicationDue ||
      (role.retiring && mayRetire(this.#core, role)) ||
      role.reads.fresh.length > 0 ||
      isTransferReady(this.#core, role)
    );
  }

  /** Returns the whole state, followers included. Frequently used values have their own getters. */
  status(): RaftStatus {
    return statusOf(this.#core);
  }

  /**
   * The term of the entry at `index`; undefined beyond the end of the log, and for compacted
   * entries other than the last one.
   */
  termAt(index: LogIndex): Term | undefined {
    return this.#core.log.termAt(index);
  }

  membershipAt(index: LogIndex): Membership {
    return this.#core.memberships.at(index);
  }
}
