/** A node from start to stop, and the calls it accepts. */
import { HoldfastError, invariant, limitFields, type Consistency } from '../base/index.ts';
import type { Metric } from '../metrics/index.ts';
import { levelOf, memberOf, type Entry, type Membership, type NodeId } from '../raft/index.ts';
import type { AutopilotCalls } from './runtime/autopilot-calls.ts';
import type {
  CallResult,
  CallOptions,
  CompareOptions,
  ProposeOptions,
  ReadOptions,
  MembershipChange,
  NodeOptions,
  NodeStatus,
  RaftNode,
  StateVerification,
} from './runtime/contract.ts';
import type { Engine } from './engine.ts';
import { commandReceived } from './runtime/command-events.ts';
import { encodeChange, encodeTarget } from './calls/forward-codec.ts';
import type { ForwardKind } from './calls/forward-sender.ts';
import { pollForLeader } from './calls/poll-for-leader.ts';
import { Lifecycle } from './lifecycle.ts';
import { nodeMetrics } from './metrics.ts';
import { CallTiming } from './runtime/call-timing.ts';
import type { OwnState } from './runtime/own-state.ts';
import { timedEnvironment } from './runtime/timed-environment.ts';
import { failure, tooManyPending } from './runtime/waiter.ts';
import { saveShutdownSnapshot } from './snapshots/shutdown-snapshot.ts';
import { captureState, type StateCapture } from './snapshots/state-capture.ts';

export type BriefStatus = Pick<
  NodeStatus,
  | ('role' | 'term' | 'clusterId' | 'membership' | 'transferTo')
  | ('commitIndex' | 'appliedIndex' | 'snapshotIndex' | 'lastIndex')
>;

export interface CreatedNode extends RaftNode {
  /** The part of `status` that takes no work, for an observer of each message. */
  briefStatus(): BriefStatus;
  /** Captures the machine's state for a backup. Call it in the callback of `readBarrier`. */
  captureState(): StateCapture;
}

export function createNode(options: NodeOptions): CreatedNode {
  return new HoldfastNode(options);
}

class HoldfastNode implements CreatedNode {
  readonly id: NodeId;
  readonly clock: CallTiming = new CallTiming();
  readonly #options: NodeOptions;
  readonly #lifecycle: Lifecycle;

  constructor(given: NodeOptions) {
    this.id = given.id;
    const options = { ...given, environment: timedEnvironment(given.environment, this.clock) };
    this.#options = options;
    this.#lifecycle = new Lifecycle(options, this.clock);
  }

  start(): Promise<void> {
    return this.#lifecycle.start();
  }

  stop(): Promise<void> {
    return this.#lifecycle.stop();
  }

  get appliedIndex(): number {
    return this.#lifecycle.engine?.applier.index ?? 0;
  }

  get isBehind(): boolean {
    const raft = this.#lifecycle.engine?.raft;
    return raft?.isBehind === true && raft.membership.voters.length > 1;
  }

  get level(): number | undefined {
    const engine = this.#lifecycle.engine;
    return engine && levelOf(engine.raft.membership);
  }

  get replayTarget(): number {
    return this.#lifecycle.running?.engine.earlierRuns.target ?? Infinity;
  }

  async *unreplayed(): AsyncGenerator<readonly Entry[]> {
    yield* this.#lifecycle.engine?.earlierRuns.unreplayed() ?? [];
  }

  get members(): Membership['members'] | undefined {
    return this.#lifecycle.engine?.raft.membership.members;
  }

  get isIdle(): boolean {
    return this.#lifecycle.isIdle;
  }

  get isOverloaded(): boolean {
    return this.#lifecycle.engine?.context.runtime.stalls?.isOverloaded === true;
  }

  get autopilot(): AutopilotCalls | undefined {
    const { engine, phase } = this.#lifecycle;
    return phase === 'running' ? engine?.autopilot : undefined;
  }

  get hasStoreFailed(): boolean {
    return this.#lifecycle.engine?.writer.failure !== undefined;
  }

  propose(command: Uint8Array, done: (result: CallResult) => void, options?: ProposeOptions): void {
    const engine = this.#accepting(done);
    if (engine === undefined) return;
    const rejection = this.#rejection(engine, command);
    commandReceived(engine.context.runtime, command);
    if (rejection === undefined) {
      const now = this.#options.environment.now();
      engine.calls.queues.propose.add(
        command,
        done,
        now + this.#timeoutMs(options),
        this.clock.ticks,
        options?.holder,
      );
    } else {
      this.#noteRejection(rejection);
      engine.calls.queues.propose.reject(done, rejection);
    }
  }

  /** Returns the error if a command must be rejected before it is queued. */
  #rejection(engine: Engine, command: Uint8Array): CallResult | undefined {
    const { maxCommandBytes } = this.#options.settings;
    if (command.length > maxCommandBytes) {
      const rule = `the limit is ${maxCommandBytes} (maxCommandBytes)`;
      const text = `command of ${command.length} bytes: ${rule}`;
      return failure('too-large', text, {
        fields: limitFields('maxCommandBytes', maxCommandBytes),
      });
    }
    const broken = engine.writer.failure;
    const { voters } = engine.raft.membership;
    if (broken !== undefined && voters.length === 1 && voters[0] === this.id) {
      const text = `the only voter cannot write to its disk: ${broken.message}`;
      return failure(broken.code, `${text}. Free some space or repair the disk, then retry`);
    }
    return engine.calls.overloadedBy(1, command.length);
  }

  readBarrier(
    consistency: Consistency,
    done: (error: HoldfastError | undefined) => void,
    options?: ReadOptions,
  ): void {
    const engine = this.#accepting((result) =>
      done(result.type === 'error' ? result.error : undefined),
    );
    if (engine === undefined) return;
    const { maxPendingReads } = this.#options.settings;
    if (engine.reads.length >= maxPendingReads) {
      const error = tooManyPending('maxPendingReads', maxPendingReads);
      this.#noteRejection({ type: 'error', error });
      engine.reads.reject(done, error);
    } else {
      const deadline = this.#options.environment.now() + this.#timeoutMs(options);
      const isQuick = options?.isQuick === true;
      const kind = consistency === 'local' && options?.isAsIs === true ? 'asIs' : consistency;
      engine.reads.add(kind, done, deadline, this.clock.ticks, isQuick);
    }
  }

  ownState(): OwnState | undefined {
    const { running, phase } = this.#lifecycle;
    return phase === 'running' ? running?.ownState : undefined;
  }

  leaderQuery(
    request: Uint8Array,
    done: (result: CallResult) => void,
    options?: CallOptions,
  ): void {
    const engine = this.#accepting(done);
    if (engine === undefined) return;
    const rejection = engine.calls.overloadedByQueries(1);
    if (rejection === undefined) {
      engine.calls.queues.leaderQuery.add(request, done, this.#deadline(options));
    } else {
      this.#noteRejection(rejection);
      engine.calls.queues.leaderQuery.reject(done, rejection);
    }
  }

  #noteRejection(rejection: CallResult): void {
    if (rejection.type === 'error') this.#lifecycle.instruments.rejected.add(rejection.error.code);
  }

  get reachableLevel(): number | undefined {
    return this.#options.service && this.#lifecycle.engine?.level.reachable;
  }

  async changeMembership(change: MembershipChange, options?: CallOptions): Promise<void> {
    if (change.type === 'raiseLevel') this.#lifecycle.engine?.level.checkReleases();
    await this.#ask('membership', encodeChange(change), options);
  }

  saveSnapshot(): Promise<number> {
    const { engine, rejection } = this.#lifecycle;
    if (rejection !== undefined || engine === undefined) return Promise.reject(rejection);
    return engine.saver.saveNow();
  }

  captureState(): StateCapture {
    const { stateMachine, environment } = this.#options;
    const { engine } = this.#lifecycle;
    invariant(engine?.applier.isReadable === true, 'a read barrier ends on a readable state');
    return captureState(stateMachine, engine.applier, environment, {
      whyStopped: () => this.#lifecycle.rejection,
      onBegin: engine.snapshotStarts?.began,
    });
  }

  saveForRestart(signal?: AbortSignal, leftMs: number = Infinity): Promise<void> | undefined {
    const { engine, phase } = this.#lifecycle;
    if (phase !== 'running' || engine === undefined) return undefined;
    return saveShutdownSnapshot(engine.context.runtime, engine.raft, engine.saver, leftMs, signal);
  }

  async compareStates(options: CompareOptions = {}): Promise<StateVerification> {
    const { engine, rejection } = this.#lifecycle;
    if (rejection !== undefined || engine === undefined) throw rejection;
    return engine.comparisons.compare({
      onlyEntries: options.onlyEntries ?? false,
      timeoutMs: options.timeoutMs ?? this.#options.settings.requestTimeoutMs,
      values: options.values ?? false,
      mark: (mark) => this.#ask('membership', encodeChange({ type: 'mark', mark }), options),
    });
  }

  transfer(to: NodeId | undefined, options?: CallOptions): Promise<void> {
    return this.#ask('transfer', encodeTarget(to), options);
  }

  #ask(kind: ForwardKind, command: Uint8Array, options?: CallOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const done = (result: CallResult): void => {
        if (result.type === 'ok') resolve();
        else reject(result.error);
      };
      this.#accepting(done)?.calls.queues[kind].add(command, done, this.#deadline(options));
    });
  }

  /** Returns the engine while calls are accepted. Otherwise calls `done` with the error. */
  #accepting(done: (result: CallResult) => void): Engine | undefined {
    const { engine, rejection } = this.#lifecycle;
    if (rejection === undefined && engine !== undefined) return engine;
    this.#rejectLater(done, rejection);
    return undefined;
  }

  /**
   * Calls `done` with the error, asynchronously. Split from `#accepting`, because a function that
   * contains a closure is slower even when it creates none.
   */
  #rejectLater(done: (result: CallResult) => void, rejection: HoldfastError | undefined): void {
    const error = rejection ?? new HoldfastError('stopped', `node ${this.id} is not running`);
    this.#options.environment.defer(() => done({ type: 'error', error }));
  }

  #deadline(options: CallOptions | undefined): number {
    return this.#options.environment.now() + this.#timeoutMs(options);
  }

  #timeoutMs(options: CallOptions | undefined): number {
    return options?.timeoutMs ?? this.#options.settings.requestTimeoutMs;
  }

  waitForLeader(options?: CallOptions): Promise<NodeId> {
    const { environment, settings } = this.#options;
    return pollForLeader({
      id: this.id,
      environment,
      deadlineMs: this.#deadline(options),
      intervalMs: settings.tickMs,
      leader: () => {
        const { engine, rejection } = this.#lifecycle;
        if (rejection !== undefined) throw rejection;
        return engine?.raft.leader;
      },
    });
  }

  suspendCampaigns(reason: string | undefined): void {
    this.#lifecycle.suspendCampaigns(reason);
  }

  metrics(): readonly Metric[] {
    return nodeMetrics(this.status(), this.#lifecycle, this.#options.environment);
  }

  status(): NodeStatus {
    const { engine, storeId, phase } = this.#lifecycle;
    const { id } = this;
    const { address, store } = this.#options;
    if (engine === undefined) {
      return { id, address, storeId, store: store.kind, ...bootstrapStatus(this.#lifecycle) };
    }
    const { raft, applier, clock } = engine;
    const catchUp = engine.catchUp.work;
    const machineFault = engine.repair.fault;
    const { membership, leader, role } = raft;
    const isMember = memberOf(membership, id)?.storeId === storeId;
    const state = engine.capacity.status();
    const { fullHeap } = engine.peers.heap;
    const snapshotFailure = engine.saver.failure;
    const machine = engine.level.machineStatus();
    const machines = engine.machines.status();
    const droppedMachines = engine.machines.dropped();
    const { slowDisk, unhealthy } = engine.health;
    const blockedLoop = engine.context.runtime.stalls?.recent;
    const missing = engine.missingMembers.missing ?? engine.missingMembers.fault;
    const fault = leader === undefined ? engine.ownMembership.fault : undefined;
    const warning =
      this.#lifecycle.campaignBlocker ?? unhealthy ?? engine.catchUp.restoring ?? fault?.reason;
    const takesPart = phase === 'running' && isMember && leader !== undefined;
    const isCurrent = takesPart && warning === undefined && catchUp === undefined;
    return {
      id,
      ready: isCurrent && engine.repair.admits(engine.autopilot !== undefined),
      address,
      storeId,
      store: store.kind,
      role: this.#roleIn(engine),
      term: raft.term,
      leader,
      leaderAddress: leader === undefined ? undefined : this.#addressOf(engine, leader),
      commitIndex: raft.commitIndex,
      appliedIndex: applier.index,
      snapshotIndex: raft.snapshotIndex,
      firstIndex: raft.firstIndex,
      lastIndex: raft.lastIndex,
      lastTerm: raft.lastTerm,
      inheritedIndex: raft.inheritedIndex,
      clusterTime: role === 'leader' ? clock.stamp() : applier.time,
      clusterId: engine.peers.clusterId,
      membership,
      transferTo: raft.transferTo,
      unhealthy: warning,
      pendingCommands: engine.calls.pendingCommands,
      level: engine.level.status(),
      ...(fullHeap && { fullHeap }),
      ...(missing === undefined ? {} : { missing }),
      ...(role === 'leader' ? { presentVoters: engine.missingMembers.presentVoters } : {}),
      ...(fault?.code === 'removed-node' ? { removed: true } : {}),
      ...(slowDisk === undefined ? {} : { slowDisk }),
      ...(blockedLoop === undefined ? {} : { blockedLoop }),
      ...(catchUp === undefined ? {} : { catchingUp: catchUp }),
      ...(machineFault === undefined ? {} : { machineFault }),
      ...(state === undefined ? {} : { state }),
      ...(machine === undefined ? {} : { machine }),
      ...(machines.length === 0 ? {} : { machines }),
      ...(droppedMachines.length === 0 ? {} : { droppedMachines }),
      ...(snapshotFailure === undefined ? {} : { snapshotFailure }),
    };
  }

  briefStatus(): BriefStatus {
    const { engine } = this.#lifecycle;
    if (engine === undefined) return bootstrapStatus(this.#lifecycle);
    const { raft, applier, peers } = engine;
    return {
      role: this.#roleIn(engine),
      term: raft.term,
      clusterId: peers.clusterId,
      membership: raft.membership,
      transferTo: raft.transferTo,
      commitIndex: raft.commitIndex,
      appliedIndex: applier.index,
      snapshotIndex: raft.snapshotIndex,
      lastIndex: raft.lastIndex,
    };
  }

  #roleIn({ raft }: Engine): NodeStatus['role'] {
    const { phase, storeId } = this.#lifecycle;
    if (phase === 'stopped') return phase;
    return memberOf(raft.membership, this.id)?.storeId === storeId ? raft.role : 'joining';
  }

  #addressOf(engine: Engine, id: NodeId): string | undefined {
    if (id === this.id) return this.#options.address;
    return engine.peers.connected(id)?.address ?? memberOf(engine.raft.membership, id)?.address;
  }
}

/** The status of a node that has not bootstrapped or joined a cluster yet. */
export function bootstrapStatus({
  phase,
  bootstrap,
  opening,
}: Pick<Lifecycle, 'phase' | 'bootstrap' | 'opening'>): Omit<
  NodeStatus,
  'id' | 'address' | 'storeId' | 'store'
> {
  const membership: Membership | undefined = bootstrap?.membership;
  return {
    role: phase === 'starting' ? 'joining' : 'stopped',
    term: 0,
    leader: undefined,
    leaderAddress: undefined,
    commitIndex: 0,
    appliedIndex: 0,
    snapshotIndex: 0,
    firstIndex: 0,
    lastIndex: 0,
    clusterTime: 0,
    clusterId: membership?.clusterId ?? '',
    membership,
    transferTo: undefined,
    unhealthy: opening,
    pendingCommands: 0,
  };
}
