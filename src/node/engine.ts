/** Creates and connects the components of a node that takes part in a cluster. */
import type { HoldfastError, Outcome } from '../base/index.ts';
import { levelOf, NO_INDEX, NO_TERM } from '../raft/index.ts';
import type { Entry, LogIndex, NodeId, Raft, SnapshotMeta, Term } from '../raft/index.ts';
import { Applier } from './apply/applier.ts';
import { Autopilot } from './autopilot/autopilot.ts';
import { CampaignPermit } from './calls/campaign-permit.ts';
import { Pace } from './members/pace.ts';
import { ClusterClock } from './runtime/cluster-clock.ts';
import { FirstUse } from './members/first-use.ts';
import { ClusterLevel } from './members/cluster-level.ts';
import { ClusterTimeout } from './members/cluster-timeout.ts';
import { CommitDelay } from './calls/commit-delay.ts';
import type { CallResult, NodeOptions } from './runtime/contract.ts';
import { DiskHealth } from './disk/disk-health.ts';
import { DiskWriter } from './disk/disk-writer.ts';
import { ReplayTarget } from './apply/replay-target.ts';
import { isResumable } from './apply/resume.ts';
import { EntryReader } from './disk/entry-reader.ts';
import { EntrySkips } from './apply/entry-skips.ts';
import { SkipSnapshot } from './apply/skip-snapshot.ts';
import { CatchUp } from './apply/catch-up.ts';
import { Downtime } from './apply/downtime.ts';
import { LeaderCalls } from './calls/leader-calls.ts';
import type { LeaderService } from './calls/leader-queue.ts';
import { LeaderSideRunner } from './calls/leader-side-runner.ts';
import { LogNotes } from './calls/log-notes.ts';
import { MachineVersions } from './members/machine-versions.ts';
import { MemberChanges } from './members/member-changes.ts';
import { MemberUpdater } from './members/member-updater.ts';
import { OwnMembership } from './members/own-membership.ts';
import { PeerSender } from './members/peer-sender.ts';
import type { Peers } from './members/peers.ts';
import { MissingMembers } from './members/missing-members.ts';
import { Proposals } from './calls/proposals.ts';
import { Reads } from './calls/reads.ts';
import type { VoteMarks } from './runtime/protection.ts';
import type { Runtime } from './runtime/runtime.ts';
import { FirstSnapshot } from './snapshots/first-snapshot.ts';
import { RestartCosts } from './snapshots/restart-costs.ts';
import { SnapshotReceiver } from './snapshots/snapshot-receiver.ts';
import { SnapshotSaver, type AppliedPosition } from './snapshots/snapshot-saver.ts';
import { SnapshotSender } from './snapshots/snapshot-sender.ts';
import { SnapshotStarts } from './snapshots/snapshot-starts.ts';
import { StateRepair } from './snapshots/state-repair.ts';
import { StateComparisons } from './comparison/state-comparison.ts';
import { StateCapacity } from './members/state-capacity.ts';
import { Transfers } from './calls/transfers.ts';
import { WatchedLease } from './calls/watched-lease.ts';
import { unavailableResult } from './members/unavailable.ts';
import { failure, type UnavailableResult, type Waiter } from './runtime/waiter.ts';

export interface EngineContext {
  readonly runtime: Runtime;
  readonly options: NodeOptions;
  readonly raft: Raft;
  readonly peers: Peers;
  readonly storeId: string;
  /** Whether this node bootstrapped or joined its cluster since it was started. */
  readonly isNew: boolean;
  /** The term on disk when this node started. */
  readonly startTerm: Term;
  readonly marks: VoteMarks;
  readonly applied: {
    readonly index: LogIndex;
    readonly time: number;
    readonly version: number;
  };
  readonly fatal: (error: HoldfastError) => void;
}

/** A component's hooks for the passing of time, and for the node's stop. */
interface Part {
  tick?(now: number): void;
  /** Fails the calls whose deadline has passed. */
  expire?(now: number): void;
  /** Stops using disk and network, without waiting for either. */
  stop?(): void;
}

export class Engine {
  /** The components, in order of creation, which is also the order in which their hooks run. */
  readonly parts: Part[] = [];
  readonly context: EngineContext;
  readonly raft: Raft;
  readonly peers: Peers;
  readonly clock: ClusterClock;
  readonly sender: PeerSender;
  readonly writer: DiskWriter;
  readonly permit: CampaignPermit;
  readonly health: DiskHealth;
  readonly applier: Applier;
  readonly catchUp: CatchUp;
  readonly downtime: Downtime | undefined;
  readonly earlierRuns: ReplayTarget;
  readonly entryReader: EntryReader;
  readonly pace: Pace;
  readonly proposals: Proposals;
  readonly delay: CommitDelay;
  readonly reads: Reads;
  readonly capacity: StateCapacity;
  readonly changes: MemberChanges;
  readonly transfers: Transfers;
  readonly missingMembers: MissingMembers;
  readonly ownMembership: OwnMembership;
  readonly autopilot: Autopilot | undefined;
  readonly level: ClusterLevel;
  readonly machines: MachineVersions;
  readonly lease: WatchedLease;
  readonly leaderSide: LeaderSideRunner;
  readonly calls: LeaderCalls;
  readonly saver: SnapshotSaver;
  readonly firstSnapshot: FirstSnapshot;
  /** Absent for the registry, which captures its state without awaiting. */
  readonly snapshotStarts: SnapshotStarts | undefined;
  readonly skipSnapshot: SkipSnapshot;
  readonly comparisons: StateComparisons;
  readonly notes: LogNotes;
  readonly snapshotSender: SnapshotSender;
  readonly snapshotReceiver: SnapshotReceiver;
  readonly repair: StateRepair;

  constructor(context: EngineContext) {
    const { runtime, options, raft, peers } = context;
    const { store, transport } = options;
    const unavailable = (outcome: Outcome): CallResult => this.#unavailable(outcome);
    const stamp = (): number => this.clock.stamp();
    this.context = context;
    this.raft = raft;
    // Nothing is applied yet. A snapshot is restored after the start, and reports its index then.
    raft.applied(NO_INDEX);
    this.peers = this.#part(peers);
    this.clock = this.#createClock();
    const isConnected = (id: NodeId): boolean => peers.connected(id) !== undefined;
    this.sender = this.#part(new PeerSender(transport, runtime, isConnected));
    this.pace = new Pace(runtime, raft, peers, this.sender);
    this.writer = this.#part(this.#createWriter());
    this.permit = new CampaignPermit(raft);
    this.health = this.#part(new DiskHealth(runtime, raft, this.writer, this.permit));
    this.applier = this.#createApplier();
    this.catchUp = new CatchUp(runtime, raft, this.applier);
    this.earlierRuns = new ReplayTarget(runtime, raft, this.applier, store, context.storeId);
    this.entryReader = this.#part(
      new EntryReader(runtime, raft, store, {
        applierBusy: () => this.applier.hasBacklog,
        lost: context.fatal,
      }),
    );
    this.proposals = this.#part(new Proposals(runtime, raft, stamp, unavailable));
    this.#part({ tick: () => this.#checkHeap() });
    this.capacity = this.#part(this.#createCapacity());
    this.delay = new CommitDelay(runtime, () => this.health.averageWriteMs);
    this.downtime = this.#createDowntime();
    this.reads = this.#part(new Reads(runtime, raft, unavailable, this.downtime, this.earlierRuns));
    this.autopilot = this.#createAutopilot(stamp);
    const spares = this.autopilot?.spares.bind(this.autopilot);
    const upgrades = { stamp, isNew: context.isNew, spares, service: options.service };
    this.level = new ClusterLevel(runtime, raft, peers, upgrades);
    const hasUnsavedDrop = (): boolean => this.saver.hasUnsavedDrop;
    this.machines = this.#part(new MachineVersions(runtime, options, this.level, hasUnsavedDrop));
    this.#part(this.level);
    const changes = { stamp, unavailable, beginsAlone: options.beginsAlone === true };
    this.changes = this.#part(new MemberChanges(raft, peers, this.level, this.machines, changes));
    const { settings: own } = options;
    this.#part(new ClusterTimeout(runtime, raft, peers, { own, stamp }));
    this.transfers = this.#part(new Transfers(raft, unavailable));
    const self = { id: options.id, address: options.address, storeId: context.storeId };
    this.ownMembership = new OwnMembership(raft, options.id, context.storeId);
    this.#part(new MemberUpdater(runtime, raft, peers, self, stamp));
    this.missingMembers = this.#part(new MissingMembers(runtime, raft, peers, options.address));
    this.lease = new WatchedLease(runtime, raft);
    this.leaderSide = this.#part(this.#createLeaderSide(stamp));
    this.calls = this.#part(this.#createCalls(unavailable));
    this.snapshotStarts = options.mayAwaitSnapshot ? new SnapshotStarts(runtime) : undefined;
    this.saver = this.#part(this.#createSaver());
    this.firstSnapshot = this.#part(new FirstSnapshot(options, this, context.fatal));
    this.skipSnapshot = this.#part(
      new SkipSnapshot(options, raft, {
        appliedIndex: () => this.applier.index,
        saveNow: () => this.saver.saveNow(),
      }),
    );
    this.notes = new LogNotes(raft, options.notes);
    this.#part({ tick: () => void (raft.role === 'leader' && this.#updateNote()) });
    this.comparisons = this.#part(this.#createComparisons(unavailable));
    this.snapshotSender = this.#part(new SnapshotSender(runtime, raft, store, transport));
    this.snapshotReceiver = this.#part(new SnapshotReceiver(runtime, raft, store));
    this.repair = this.#part(new StateRepair(runtime, options.stateMachine, this));
  }

  #part<T extends Part>(part: T): T {
    this.parts.push(part);
    return part;
  }

  /** Fails every pending call. */
  failAll(message: string): void {
    this.calls.failAll(message);
    this.reads.failAll('stopped', message);
    // Send the errors to the nodes that forwarded calls to this one, too.
    this.calls.forwardReceiver.flush();
    this.context.options.transport.flush();
  }

  /**
   * Restores the state from the store's snapshot. Meanwhile this node votes, but does not campaign.
   */
  restore(snapshot: SnapshotMeta, checked?: Promise<void>): void {
    this.permit.forbid('restore');
    this.applier.restore(snapshot, checked);
  }

  stop(): void {
    for (const part of this.parts) part.stop?.();
  }

  #unavailable(outcome: Outcome): CallResult {
    const { raft, peers, missingMembers, ownMembership, catchUp } = this;
    const { id } = this.context.runtime;
    const work = this.machines.work ?? this.firstSnapshot.fault ?? catchUp.work;
    const view = { id, raft, peers, missingMembers, ownMembership, work };
    return unavailableResult({ ...view, unhealthy: this.health.unhealthy }, outcome);
  }

  #createWriter(): DiskWriter {
    const { runtime, options, marks, fatal } = this.context;
    const disk = { store: options.store, marks };
    return new DiskWriter(runtime, disk, {
      durable: (token, tookMs) => {
        runtime.instruments.diskWrites.observe(tookMs / 1000);
        this.health.wrote(tookMs);
        this.raft.persisted(token);
      },
      send: (message) => this.sender.send(message),
      failed: (error) => {
        runtime.instruments.diskFailures.add(1);
        this.health.failed(error);
        const text = `${error.message}; whether the command was applied is not known`;
        this.proposals.failAll(failure(error.code, text, { outcome: 'unknown' }));
      },
      recovered: () => runtime.environment.log('info', 'the log store accepts writes again'),
      lost: fatal,
    });
  }

  #createAutopilot(stamp: () => number): Autopilot | undefined {
    const { options, raft, peers } = this.context;
    if (options.autopilot === undefined) return undefined;
    return this.#part(new Autopilot(options, options.autopilot, raft, peers, stamp));
  }

  #createClock(): ClusterClock {
    const { runtime, options } = this.context;
    const { downtime } = options;
    return new ClusterClock(
      this.raft,
      () => runtime.environment.now(),
      () => runtime.settings.electionTimeoutMs,
      downtime && {
        date: () => runtime.environment.date?.() ?? 0,
        froze: (ms, until) => downtime.froze(ms, until),
      },
    );
  }

  #createDowntime(): Downtime | undefined {
    const { runtime, options } = this.context;
    if (options.downtime === undefined) return undefined;
    this.#part({ tick: () => this.clock.countOutage() });
    this.#part({ tick: () => options.downtime?.timeReached(this.clock.time) });
    return this.#part(new Downtime(runtime, options.downtime, options.store, this));
  }

  #checkHeap(): void {
    const { role, membership } = this.raft;
    this.context.peers.heap.check(role === 'leader', !!this.applier.restored, levelOf(membership));
  }

  #createCapacity(): StateCapacity {
    const { runtime, peers, options } = this.context;
    return new StateCapacity(runtime, peers, options.stateMachine, () => ({
      commands: this.raft.lastIndex - this.applier.index + this.proposals.batched,
      bytes: this.raft.unappliedBytes + this.applier.queuedBytes,
    }));
  }

  #createSaver(): SnapshotSaver {
    const { runtime, raft, options } = this.context;
    return new SnapshotSaver(runtime, raft, options.store, options.stateMachine, {
      applied: () => this.#position(),
      isReplaying: () => this.catchUp.isReplaying,
      onBegin: this.snapshotStarts?.began,
      logBudget: options.logBudget,
      // A machine that resumes does not repeat its work at a restart.
      costs: new RestartCosts(isResumable(options.stateMachine) ? { workedMs: 0 } : this.applier),
      isAllowedAt: (entry) => !this.applier.isMachineAhead && this.skipSnapshot.allows(entry),
    });
  }

  #createComparisons(unavailable: UnavailableResult): StateComparisons {
    const { runtime, raft, peers, options } = this.context;
    return new StateComparisons(runtime, raft, peers, options.stateMachine, {
      send: (hash) => this.sender.send(hash),
      onBegin: this.snapshotStarts?.began,
      unavailable,
    });
  }

  #createApplier(): Applier {
    const { runtime, options, applied, fatal } = this.context;
    const skips = new EntrySkips(options.skipEntries ?? [], runtime.environment, {
      clusterId: () => this.raft.membership.clusterId,
      inheritedIndex: () => this.raft.inheritedIndex,
    });
    return new Applier(runtime, options, skips, applied, {
      applied: (entry, result, isLast) => this.#applied(entry, result, isLast),
      isAwaited: (index) => this.proposals.mayAwait(index),
      isOverloaded: () => this.raft.role === 'leader' && this.proposals.backlog.isFull,
      holdsCommands: () =>
        this.firstSnapshot.isMissing || this.snapshotStarts?.holdsCommands === true,
      batchApplied: (index) => this.#batchApplied(index),
      restored: (snapshot) => this.#restored(snapshot),
      failed: fatal,
    });
  }

  #applied(entry: Entry, result: Uint8Array | HoldfastError, isLast: boolean): void {
    const isNote = this.notes.applied(entry);
    if (isNote) this.downtime?.noted(entry);
    this.proposals.applied(entry.index, entry.term, result);
    // After a raise from a level without dates, a new schedule would otherwise begin in 1970.
    if (entry.type === 'membership' && this.leaderSide.isActive) this.#updateNote();
    this.changes.applied(entry);
    this.leaderSide.applied(entry);
    this.saver.applied(entry, isLast);
    if (!isNote) this.comparisons.applied(entry);
  }

  /**
   * The position at which a snapshot can be taken now; undefined while the state cannot be read.
   */
  #position(): AppliedPosition {
    const { index, time, isReadable } = this.applier;
    return isReadable ? { index, time, term: this.raft.termAt(index) ?? NO_TERM } : undefined;
  }

  #batchApplied(index: LogIndex): void {
    this.raft.applied(index);
    this.firstSnapshot.tick();
    this.saver.serveRequests();
    this.delay.onSettled(this.proposals.takeSettled());
    this.proposals.dropFinished();
    this.proposals.backlog.applied(index);
    this.reads.applied(index);
    this.leaderSide.tick();
    this.context.options.onApplied?.(index);
  }

  #restored(snapshot: SnapshotMeta): void {
    this.skipSnapshot.restored(snapshot);
    this.catchUp.restored();
    this.permit.allow('restore');
    this.saver.restored();
    this.repair.restored(snapshot);
    this.proposals.skippedThrough(snapshot.index);
  }

  #updateNote(): void {
    this.notes.tick(this.clock.stamp(), this.clock.stalls, this.downtime?.clockLagMs ?? 0);
  }

  #createLeaderSide(stamp: () => number): LeaderSideRunner {
    const { options, runtime } = this.context;
    return new LeaderSideRunner(this.raft, {
      side: options.stateMachine.leaderSide,
      onLeadership: (term) => options.onLeadership?.(term, this.lease),
      stamp,
      proposals: this.proposals,
      reads: this.reads,
      retry: (waiters) => this.calls.queues.leaderQuery.retry(waiters),
      deadline: () => runtime.environment.now() + runtime.settings.requestTimeoutMs,
      raiseLevel: () => {
        const isNew = this.level.isUnused();
        this.machines.tick();
        this.level.tick();
        // Write the wall-clock date into a no-op entry: a new cluster needs it before its first
        // command.
        if (isNew) this.#updateNote();
      },
      machines: () => this.machines.ready(),
      isAgreed: () => this.peers.agree,
      voters: () => this.peers.voters,
      stateShare: () => this.capacity.share,
      memoryLimit: () => this.capacity.limit,
      isReadable: () => this.applier.isReadable,
      queued: () => this.applier.queued,
      rejection: () => this.autopilot?.rejection(),
      isSealed: () => this.autopilot?.seal === 'closed',
    });
  }

  #createCalls(unavailable: UnavailableResult): LeaderCalls {
    const { runtime, startTerm, options } = this.context;
    const { raft, peers, proposals, capacity, leaderSide, changes, transfers } = this;
    const firstUse = options.service && new FirstUse(options.service, this);
    // Clients' commands pass these admission checks. The leader's own commands bypass them.
    const lead = (waiters: Waiter[]): Waiter[] => {
      if (firstUse?.mustWait(waiters) === true) return waiters;
      const admitted = capacity.admit(leaderSide.admit(waiters));
      return proposals.lead(firstUse?.admit(admitted) ?? admitted);
    };
    const propose: LeaderService = {
      lead: (waiters) => proposals.backlog.admit(waiters, lead),
      failAll: (result) => proposals.failAll(result),
      delay: this.delay,
    };
    return new LeaderCalls(runtime, raft, {
      services: { propose, leaderQuery: leaderSide, membership: changes, transfer: transfers },
      proposals,
      queries: leaderSide,
      send: (message) => this.sender.send(message),
      isReachable: (leader) => peers.servesAsLeader(leader),
      silentMs: (peer) => peers.silentMs(peer),
      unasked: (response) => this.ownMembership.received(response),
      unavailable,
      startTerm,
    });
  }
}
