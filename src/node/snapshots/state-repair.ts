/**
 * Spreads the state that is right, since other code may apply old commands of hosted machines
 * differently.
 *
 * - A leader whose state is suspect asks the voters to take over, and leads until one offers to. A
 *   suspect node never offers, so leadership does not return to it this way.
 * - A follower that needs a snapshot, such as an empty one, gets one that is saved for it. Without
 *   hosted machines it does so only if that is cheaper than the log.
 * - A follower that has diverged asks for a snapshot. It acknowledges entries meanwhile, but holds
 *   its commit index, so that the snapshot is ahead of it. It pauses before it asks again.
 * - Such a follower may run other rules. So a leader that hands over to it sends it the last state
 *   first, while no command is accepted: a diverged successor would have nobody to ask.
 */
import { supports } from '../../base/index.ts';
import { levelOf, type LogIndex, type Message, type NodeId, type Raft } from '../../raft/index.ts';
import type { SnapshotMeta, SnapshotReadRequest } from '../../raft/index.ts';
import type { ReliefMessage } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import type { SnapshotSaver } from './snapshot-saver.ts';
import type { SnapshotSender } from './snapshot-sender.ts';

/** The most election timeouts before a transfer is retried: each failure delays commands. */
const RETRY_TIMEOUTS = 30;
/** A follower holds its commit index for this many election timeouts after an offer or chunk. */
const HOLD_TIMEOUTS = 3;
/** How long a node is not ready after it has received a state: the leader's next digests arrive. */
const COMPARING_MS = 600;
/** The pause between two repairs: so many election timeouts, or times the duration of the first. */
const PAUSE = { timeouts: 5, perDuration: 10 };
/** The most election timeouts for which a hand-over waits until the successor has the state. */
const HAND_OVER_TIMEOUTS = 5;

interface Parts {
  readonly raft: Raft;
  readonly saver: SnapshotSaver;
  readonly firstSnapshot: { readonly isMissing: boolean };
  readonly snapshotSender: SnapshotSender;
  readonly applier: { readonly index: LogIndex; readonly isReadable: boolean };
  readonly permit: { readonly isGranted: boolean };
  readonly clock: { stamp(): number };
  readonly sender: { send(message: ReliefMessage): void };
}

export class StateRepair {
  readonly #runtime: Runtime;
  readonly #machine: StateMachine;
  readonly #node: Parts;
  /** On the leader: the lowest index of a snapshot that is fresh enough for each follower. */
  readonly #freshFrom = new Map<NodeId, number>();
  /** On the leader: the snapshots that diverged followers receive. Raft does not track them. */
  readonly #requested = new Map<NodeId, SnapshotReadRequest>();
  /** On the leader: the followers that have asked, with the index of the state that each got. */
  readonly #repaired = new Map<NodeId, number>();
  /** The end of the log when this leader began to hand over, and how long it waits. */
  #handOver: { readonly index: LogIndex; readonly until: number } | undefined;
  /** What this node knows of its leader. `differs`: it has diverged from it in new entries. */
  #following: { leader?: NodeId; differs?: true; pausesUntil?: number } = {};
  /** This leader's applied index when it first asked. Undefined unless it leads and is suspect. */
  #suspectIndex: LogIndex | undefined;
  #restoredIndex: number;
  #isStartOver = false;
  #askAt = -Infinity;
  #transfers = 0;
  #holdUntil = -Infinity;
  #heldSince: number | undefined;
  #comparesUntil = -Infinity;

  constructor(runtime: Runtime, machine: StateMachine, node: Parts) {
    this.#runtime = runtime;
    this.#machine = machine;
    this.#node = node;
    this.#restoredIndex = node.raft.snapshotIndex;
  }

  /** See `NodeStatus.machineFault`. */
  get fault(): string | undefined {
    const { divergedAt } = this.#machine;
    if (divergedAt !== undefined)
      return `has a state machine that diverged at log index ${divergedAt}`;
    const isComparing = this.#runtime.environment.now() < this.#comparesUntil;
    return isComparing ? "is briefly checking its state machines against the leader's" : undefined;
  }

  /**
   * Whether a node that is ready otherwise is so with its `fault`. A replica's start waits for all
   * replicas, so only its own start counts, and only while a leader could give it the right state.
   * A repair does not end a start with other rules than the leader's, so that the deploy stops.
   */
  admits(isReplica: boolean): boolean {
    const isRight = this.fault === undefined && !this.#following.differs;
    this.#isStartOver ||= isRight || this.#suspectIndex !== undefined;
    return isReplica ? this.#isStartOver : this.fault === undefined;
  }

  #needsState(now: number): boolean {
    const { raft, applier } = this.#node;
    const isDue = now >= (this.#following.pausesUntil ?? now);
    const isWanted = now < this.#holdUntil || (isDue && this.#machine.divergedAt !== undefined);
    return isWanted && applier.isReadable && supports(levelOf(raft.membership), 'freshSnapshots');
  }

  tick(now: number): void {
    const { raft, applier, saver } = this.#node;
    const { leader = this.#following.leader } = raft;
    if (leader !== undefined && leader !== this.#following.leader) {
      [this.#following, this.#holdUntil] = [{ leader }, -Infinity];
      for (const map of [this.#freshFrom, this.#repaired]) map.clear();
    }
    const { divergedAt = 0 } = this.#machine;
    const isNew = divergedAt > Math.max(raft.inheritedIndex, this.#restoredIndex);
    if (isNew && raft.termAt(divergedAt as LogIndex) === raft.term) this.#following.differs = true;
    const [isLeader, holdsCommit] = [raft.role === 'leader', now < this.#holdUntil];
    const sendsSnapshotFirst =
      this.#node.firstSnapshot.isMissing ||
      (isLeader && saver.prefersNewerThan(raft.snapshotIndex));
    const holdsLeadership = this.#awaitsSuccessor(now) && isLeader && saver.canRefresh;
    raft.preferSnapshots({ sendsSnapshotFirst, holdsCommit, holdsLeadership });
    if (isLeader && this.#machine.isSuspect === true) {
      if (now < this.#askAt) return;
      this.#askAt = this.#after(1);
      this.#suspectIndex ??= applier.index;
      for (const to of raft.membership.voters) this.#send(to, this.#suspectIndex, false);
      return;
    }
    if (this.#suspectIndex !== undefined) [this.#suspectIndex, this.#askAt] = [undefined, now];
    if (raft.leader === undefined || now < this.#askAt || !this.#needsState(now)) return;
    this.#askAt = this.#after(1 / 4);
    if (holdsCommit || !raft.isBehind) this.#send(raft.leader, raft.commitIndex, false);
  }

  /** Whether a hand-over has to wait, also one that begins before the next tick. */
  #awaitsSuccessor(now: number): boolean {
    const { successors, lastIndex } = this.#node.raft;
    if (successors.length === 0) {
      this.#handOver = undefined;
      return this.#repaired.size > 0;
    }
    this.#handOver ??= { index: lastIndex, until: this.#after(HAND_OVER_TIMEOUTS) };
    const { index, until } = this.#handOver;
    const stale = successors.filter(
      (id) => now < until && (this.#repaired.get(id) ?? index) < index,
    );
    if (this.#node.saver.canRefresh) for (const to of stale) this.#send(to, index, true);
    return stale.length > 0;
  }

  relief({ from, index, isOffer }: ReliefMessage): void {
    const { raft, applier, saver, clock, permit } = this.#node;
    if (isOffer) {
      const isNewer = from === raft.leader && index > this.#restoredIndex;
      if (raft.role !== 'leader') return this.#hold(isNewer);
      if (index !== this.#suspectIndex || raft.transfer(from).type !== 'started') return;
      this.#askAt = this.#after(Math.min(RETRY_TIMEOUTS, 2 ** ++this.#transfers));
      const why =
        'a state machine has diverged on this node, but not on that one. ' +
        'See docs/operators/runbooks/diverged-machine.md';
      return this.#runtime.environment.log('warn', `transferring leadership to ${from}: ${why}`);
    }
    if (from === raft.leader) this.#isStartOver = true;
    // A node that has applied less could still become suspect at the same entry.
    if (applier.index < index || this.#machine.isSuspect === true) return;
    if (raft.role !== 'leader') {
      if (!raft.isBehind && permit.isGranted) this.#send(from, index, true);
    } else if (saver.canRefresh) {
      const isFirst = this.#repaired.get(from) !== 0;
      this.#repaired.set(from, 0);
      this.#send(from, index, true);
      // Until the offer arrives, the follower commits more, and could reach a snapshot saved now.
      if (isFirst && raft.commitIndex > index) return;
      const begun = this.#requested.get(from);
      const offset = begun?.snapshot.index === raft.snapshotIndex ? begun.offset : 0;
      if (raft.snapshotIndex > index) this.#sendFrom(from, raft.snapshot!, offset);
      else if (applier.index > index) saver.refresh();
      else if (raft.lastIndex === index) raft.mark(new Uint8Array(0), clock.stamp());
    }
  }

  /** Serves Raft's request for a chunk. Raft retries a failed one with the newest snapshot. */
  wanted(request: SnapshotReadRequest): void {
    const { raft, applier, saver, snapshotSender, firstSnapshot } = this.#node;
    if (firstSnapshot.isMissing) return raft.snapshotChunkSent(request, 'failed');
    const index = this.#freshFrom.getOrInsert(request.to, applier.index);
    const isStale = request.offset === 0 && request.snapshot.index < index;
    if (!isStale || !saver.prefersNewerThan(request.snapshot.index))
      return snapshotSender.wanted(request);
    if (raft.snapshotIndex < index && saver.prefersNewerThan(raft.snapshotIndex)) saver.refresh();
    raft.snapshotChunkSent(request, 'failed');
  }

  /** Call with each message that Raft has accepted. */
  received(message: Message): void {
    if (message.type === 'snapshotChunkRequest') {
      this.#askAt = this.#after(1);
      this.#hold(false);
    } else if (message.type === 'snapshotChunkResponse') {
      const { from, snapshotIndex, nextOffset, installed } = message;
      const snapshot = this.#requested.get(from)?.snapshot;
      if (installed && this.#repaired.has(from)) this.#repaired.set(from, snapshotIndex);
      if (installed) for (const map of [this.#freshFrom, this.#requested]) map.delete(from);
      else if (snapshot?.index === snapshotIndex) this.#sendFrom(from, snapshot, nextOffset);
    }
  }

  restored({ index }: SnapshotMeta): void {
    const now = this.#runtime.environment.now();
    const isNew = index > this.#restoredIndex && this.#node.saver.hasMachines;
    if (isNew) this.#comparesUntil = now + COMPARING_MS;
    if (this.#heldSince !== undefined) {
      const byDuration = now + PAUSE.perDuration * (now - this.#heldSince);
      this.#following.pausesUntil = Math.max(byDuration, this.#after(PAUSE.timeouts));
    }
    [this.#restoredIndex, this.#holdUntil, this.#heldSince] = [index, -Infinity, undefined];
  }

  #hold(isOffered: boolean): void {
    const now = this.#runtime.environment.now();
    if (!isOffered && !this.#needsState(now)) return;
    if (now >= this.#holdUntil) this.#heldSince = now;
    this.#holdUntil = this.#after(HOLD_TIMEOUTS);
  }

  #after(timeouts: number): number {
    return this.#runtime.environment.now() + timeouts * this.#runtime.settings.electionTimeoutMs;
  }

  #send(to: NodeId, index: LogIndex, isOffer: boolean): void {
    const from = this.#runtime.id;
    if (to !== from) this.#node.sender.send({ type: 'relief', from, to, index, isOffer });
  }

  #sendFrom(to: NodeId, snapshot: SnapshotMeta, offset: number): void {
    const request = { to, term: this.#node.raft.term, snapshot, offset };
    this.#requested.set(to, request);
    this.#node.snapshotSender.wanted(request);
  }
}
