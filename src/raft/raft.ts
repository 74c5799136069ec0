/** The consensus core: takes inputs one at a time, and collects what the node has to do. */
import { handleApplyFetch, hasCommitted, releaseApplied, takeCommitted } from './applying.ts';
import { advanceCommit } from './commit.ts';
import { Core } from './core.ts';
import { receive } from './dispatch.ts';
import { campaignIfDurable, voteBecameDurable } from './elections.ts';
import { InvariantChecker } from './invariants.ts';
import { appendMark, propose } from './leader-log.ts';
import { giveUpLeadership } from './leading.ts';
import { changeMembership } from './membership-changes.ts';
import { heardPart } from './patience.ts';
import { leaseReadIndex, requestRead } from './reads.ts';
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
import type { RaftOptions, RaftStatus } from './contract.ts';

/**
 * One node's part in Raft. Every method returns at once; the effects are collected in `takeOutput`.
 * It is deterministic: the same options, recovered state, random numbers
 * and inputs give the same outputs. Throws `InvariantError` when the algorithm itself is broken.
 * The node must then stop before it writes or sends anything more.
 */
export class Raft {
  readonly #core: Core;
  readonly #checker: InvariantChecker | undefined;

  /** A new node recovers an empty state. The node has restored the snapshot's state before. */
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

  get lastIndex(): LogIndex {
    return this.#core.log.lastIndex;
  }

  /** Data of the entries in memory that `committed` has not returned yet. */
  get unappliedBytes(): number {
    return this.#core.log.unappliedBytes;
  }

  /** Cluster time of the last entry. */
  get lastTime(): number {
    return this.#core.log.lastTime;
  }

  /** 0 without a snapshot. */
  get snapshotIndex(): LogIndex {
    return snapshotIndexOf(this.#core);
  }

  /** Undefined without a transfer. */
  get transferTo(): NodeId | undefined {
    return transferTargetOf(this.#core);
  }

  /** On a leader, the voter that would serve calls soonest; undefined if none answers. */
  get successor(): NodeId | undefined {
    return successorOf(this.#core);
  }

  /**
   * Whether this node's state machine lacks what was committed an election timeout ago, or does not
   * know yet how much that is. False on a leader that has begun to answer calls.
   */
  get isBehind(): boolean {
    return lacksEntries(this.#core);
  }

  /**
   * The last command in the log that may have been acknowledged before this start, or an earlier
   * entry. Until it is applied, the state may lack acknowledged writes.
   */
  get inheritedIndex(): LogIndex {
    return this.#core.log.inheritedIndex;
  }

  /**
   * On a leader, whether this follower's state machine lacks what was committed an election timeout
   * ago. As the leader it would answer nobody until it had applied that. False on other nodes.
   */
  isFollowerBehind(id: NodeId): boolean {
    return isFollowerBehind(this.#core, id);
  }

  get membership(): Membership {
    return this.#core.membership;
  }

  /** Returns why the message was ignored; undefined when it was not. */
  step(message: Message): string | undefined {
    const untouched = this.#checker?.untouchedBy(message);
    const ignored = receive(this.#core, message);
    untouched?.();
    this.#checker?.check();
    return ignored;
  }

  /** One tick of time has passed. */
  tick(): void {
    tick(this.#core);
    this.#checker?.check();
  }

  /**
   * The number of ticks until one has an effect, if nothing else happens; 1 means the next. Those
   * before it only count time, so they may come late, together with it.
   */
  get ticksUntilDue(): number {
    return ticksUntilDue(this.#core);
  }

  /** If this node is elected now, its term begins at this cluster time, or at `lastTime`. */
  timeReached(time: number): void {
    this.#core.reachedTime = time;
  }

  /** Appends commands with one cluster time. Only on a leader. */
  propose(commands: readonly Uint8Array[], time: number): ProposeResult {
    const result = propose(this.#core, commands, time);
    this.#checker?.check();
    return result;
  }

  /**
   * Marks a place in the log with an entry without a command, whose data is `mark`. Returns false
   * when this node cannot append now.
   */
  mark(mark: Uint8Array, time: number): boolean {
    const isAppended = appendMark(this.#core, mark, time);
    this.#checker?.check();
    return isAppended;
  }

  /** Asks for a linearizable read index. The answer comes in `reads` with the same `context`. */
  read(context: number): void {
    requestRead(this.#core, context);
  }

  /** The index at which a lease read can be served now, or undefined without a lease. */
  leaseReadIndex(): LogIndex | undefined {
    return leaseReadIndex(this.#core);
  }

  changeMembership(target: MembershipTarget, time: number): MembershipResult {
    const result = changeMembership(this.#core, target, time);
    this.#checker?.check();
    return result;
  }

  transfer(to: NodeId): TransferResult {
    const result = startTransfer(this.#core, to);
    this.#checker?.check();
    return result;
  }

  /** Everything up to this write is durable. */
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
   * The state machine has applied the log through `index`. A core that is never told counts as up
   * to date, here and on the other nodes.
   */
  applied(index: LogIndex): void {
    this.#core.machineIndex = index;
  }

  /**
   * Sets whether a watch or a call on this node waits for commits, as is assumed at first. If none
   * does, the leader may announce a commit together with its next entries.
   */
  setObserved(isObserved: boolean): void {
    this.#core.isObserved = isObserved;
  }

  /** Answers a `fetch`; `entries` is undefined when they are compacted. */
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

  /** Answers `snapshotReads`, once the chunk was given to the transport or could not be read. */
  snapshotChunkSent(request: SnapshotReadRequest, outcome: 'sent' | 'failed'): void {
    const core = this.#core;
    if (core.role.type === 'leader') handleSnapshotChunkSent(core, core.role, request, outcome);
    this.#checker?.check();
  }

  /**
   * Answers `snapshotChunks`: how much of the snapshot is staged, or that it is complete and
   * durable.
   */
  snapshotChunkStaged(
    chunk: SnapshotChunkRequest,
    result: { readonly nextOffset: number; readonly complete: boolean },
  ): void {
    handleChunkStaged(this.#core, chunk, result);
    this.#checker?.check();
  }

  /** This node's own snapshot is durable; older entries may be dropped with `compact`. */
  snapshotSaved(snapshot: SnapshotMeta): void {
    handleSnapshotSaved(this.#core, snapshot);
    this.#checker?.check();
  }

  /** Drops the entries through `index`, which a durable snapshot replaces. */
  compact(index: LogIndex): void {
    compact(this.#core, index);
    this.#checker?.check();
  }

  /** Part of a long message from this peer has arrived, so it is alive. */
  peerSending(id: NodeId): void {
    heardPart(this.#core, id);
  }

  /** The connection to this peer is lost, with the messages in flight. */
  peerUnreachable(id: NodeId): void {
    const core = this.#core;
    if (core.role.type === 'leader') handleUnreachable(core, core.role, id);
    else if (core.leader === id) core.missLeader();
    this.#checker?.check();
  }

  /**
   * With false, gives leadership up at once and does not campaign until called with true: for
   * failing disks, and for a stop.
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
      role.retiring ||
      role.reads.fresh.length > 0 ||
      isTransferReady(this.#core, role)
    );
  }

  /**
   * The whole state, followers included. Values that are needed often have properties of their own.
   */
  status(): RaftStatus {
    return statusOf(this.#core);
  }

  /**
   * The term of the entry at `index`; undefined when it is compacted, or beyond the end of the log.
   */
  termAt(index: LogIndex): Term | undefined {
    return this.#core.log.termAt(index);
  }

  membershipAt(index: LogIndex): Membership {
    return this.#core.memberships.at(index);
  }
}
