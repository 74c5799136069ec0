/**
 * Spreads the state that is right, since other code may apply old commands of hosted machines
 * differently.
 *
 * - A leader whose state is suspect asks the voters to take over, and leads until one offers to. A
 *   suspect node never offers, so leadership does not return to it this way.
 * - A follower that needs a snapshot, such as an empty one, gets one that is saved for it.
 * - A follower that diverged in entries from before its start asks for a snapshot. It acknowledges
 *   entries meanwhile, but holds its commit index, so that the snapshot is ahead of it. One that
 *   diverges in later entries runs other rules than the leader, which a snapshot would only hide.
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

interface Parts {
  readonly raft: Raft;
  readonly saver: SnapshotSaver;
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
  readonly #requested = new Map<NodeId, SnapshotMeta>();
  /** This leader's applied index when it first asked. Undefined unless it leads and is suspect. */
  #suspectIndex: LogIndex | undefined;
  #restoredIndex: number;
  #isStartOver = false;
  #askAt = -Infinity;
  #transfers = 0;
  #holdUntil = -Infinity;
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
   */
  admits(isReplica: boolean): boolean {
    this.#isStartOver ||= this.fault === undefined || this.#suspectIndex !== undefined;
    return isReplica ? this.#isStartOver : this.fault === undefined;
  }

  get #needsState(): boolean {
    const { raft, applier } = this.#node;
    const { divergedAt = Infinity } = this.#machine;
    const isOld = divergedAt <= Math.max(raft.inheritedIndex, this.#restoredIndex);
    return isOld && applier.isReadable && supports(levelOf(raft.membership), 'freshSnapshots');
  }

  tick(now: number): void {
    const { raft, applier, saver } = this.#node;
    const [isLeader, holdsCommit] = [raft.role === 'leader', now < this.#holdUntil];
    raft.preferSnapshots({ sendsSnapshotFirst: isLeader && saver.canRefresh, holdsCommit });
    if (isLeader && this.#machine.isSuspect === true) {
      if (now < this.#askAt) return;
      this.#askAt = this.#after(1);
      this.#suspectIndex ??= applier.index;
      for (const to of raft.membership.voters) this.#send(to, this.#suspectIndex, false);
      return;
    }
    if (!isLeader && this.#freshFrom.size > 0) this.#freshFrom.clear();
    if (this.#suspectIndex !== undefined) [this.#suspectIndex, this.#askAt] = [undefined, now];
    if (raft.leader === undefined || now < this.#askAt || !this.#needsState) return;
    this.#askAt = this.#after(1 / 4);
    if (holdsCommit || !raft.isBehind) this.#send(raft.leader, raft.commitIndex, false);
  }

  relief({ from, index, isOffer }: ReliefMessage): void {
    const { raft, applier, saver, clock, permit } = this.#node;
    if (isOffer) {
      if (raft.role !== 'leader') return this.#hold();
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
      this.#send(from, index, true);
      if (raft.snapshotIndex > index) this.#sendChunk(from, raft.snapshot!, 0);
      else if (applier.index > index) saver.refresh();
      else if (raft.lastIndex === index) raft.mark(new Uint8Array(0), clock.stamp());
    }
  }

  /** Serves Raft's request for a chunk. Raft retries a failed one with the newest snapshot. */
  wanted(request: SnapshotReadRequest): void {
    const { raft, applier, saver, snapshotSender } = this.#node;
    const index = this.#freshFrom.get(request.to) ?? applier.index;
    this.#freshFrom.set(request.to, index);
    const isStale = request.offset === 0 && request.snapshot.index < index;
    if (!isStale || !saver.canRefresh) return snapshotSender.wanted(request);
    if (raft.snapshotIndex < index) saver.refresh();
    raft.snapshotChunkSent(request, 'failed');
  }

  /** Call with each message that Raft has accepted. */
  received(message: Message): void {
    if (message.type === 'snapshotChunkRequest') {
      this.#askAt = this.#after(1);
      this.#hold();
    } else if (message.type === 'snapshotChunkResponse') {
      const { from, snapshotIndex, nextOffset, installed } = message;
      const snapshot = this.#requested.get(from);
      if (installed) for (const map of [this.#freshFrom, this.#requested]) map.delete(from);
      else if (snapshot?.index === snapshotIndex) this.#sendChunk(from, snapshot, nextOffset);
    }
  }

  restored({ index }: SnapshotMeta): void {
    const isNew = index > this.#restoredIndex && this.#node.saver.hasMachines;
    if (isNew) this.#comparesUntil = this.#runtime.environment.now() + COMPARING_MS;
    this.#restoredIndex = index;
    this.#holdUntil = -Infinity;
  }

  #hold(): void {
    if (this.#needsState) this.#holdUntil = this.#after(HOLD_TIMEOUTS);
  }

  #after(timeouts: number): number {
    return this.#runtime.environment.now() + timeouts * this.#runtime.settings.electionTimeoutMs;
  }

  #send(to: NodeId, index: LogIndex, isOffer: boolean): void {
    const from = this.#runtime.id;
    if (to !== from) this.#node.sender.send({ type: 'relief', from, to, index, isOffer });
  }

  #sendChunk(to: NodeId, snapshot: SnapshotMeta, offset: number): void {
    this.#requested.set(to, snapshot);
    this.#node.snapshotSender.wanted({ to, term: this.#node.raft.term, snapshot, offset });
  }
}
