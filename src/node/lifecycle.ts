/**
 * Starting and stopping: in which order store, transport, core and loop come up and go down.
 *
 *     new ──start──> starting ──takes part──> running ──stop──> stopping ──finished──> stopped
 *                       │                        │                                        ▲
 *                       │                        └── cannot continue (`#die`) ────────────┤
 *                       ├── stop ──> stopping ──released──────────────────────────────────┤
 *                       └── start fails ──────────────────────────────────────────────────┘
 */
import {
  HoldfastError,
  InvariantError,
  needsNewerRelease,
  NewerFormatError,
  throwIfNewer,
  messageOf,
} from '../base/index.ts';
import type { RecoveredLog } from '../log-store/index.ts';
import { FIRST_MACHINE_VERSION, NO_TERM, Raft } from '../raft/index.ts';
import type { Membership, SnapshotMeta } from '../raft/index.ts';
import type { StorePosition, TransportHandlers } from '../transport/index.ts';
import { notifyVersions } from './disk/restore.ts';
import { openStore, OPENS_STORE } from './disk/open-store.ts';
import { initializeCluster, withFirstTerm } from './bootstrap/initialize-cluster.ts';
import type { NodeOptions } from './runtime/contract.ts';
import { Engine } from './engine.ts';
import { Bootstrap } from './bootstrap/bootstrap.ts';
import type { BootstrapOutcome } from './bootstrap/bootstrap.ts';
import { storedAgreement, withoutAgreement } from './bootstrap/bootstrap-agreement.ts';
import { LoopStalls } from './runtime/loop-stalls.ts';
import { LoopScheduler } from './runtime/loop-scheduler.ts';
import { OwnIdentity } from './members/own-identity.ts';
import { PeerAdmission } from './members/peer-admission.ts';
import { checkConfiguration } from './bootstrap/peer-list-check.ts';
import { Peers } from './members/peers.ts';
import { raftOptions } from './runtime/raft-options.ts';
import { EffectiveSettings } from './runtime/effective-settings.ts';
import { Instruments } from './runtime/instruments.ts';
import { noteAt } from './calls/log-notes.ts';
import type { CallTiming } from './runtime/call-timing.ts';
import type { Runtime } from './runtime/runtime.ts';
import { checkSeed, findSeed, isBlank, withoutSeed, type Seed } from './bootstrap/seed.ts';
import { checkVersion } from './runtime/machine-version.ts';
import { markOutdated, checkNotOutdated, type OutdatedBy } from './members/outdated-store.ts';
import { MainLoop } from './main-loop.ts';

/**
 * A stopping node spends at most this many election timeouts on transferring leadership, and as
 * many on finishing calls.
 */
const STOP_TIMEOUTS = 3;

export class Lifecycle {
  readonly #options: NodeOptions;
  readonly #scheduler: LoopScheduler;
  readonly #runtime: Runtime;
  #phase: 'new' | 'starting' | 'running' | 'stopping' | 'stopped' = 'new';
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #bootstrap: Bootstrap | undefined;
  #bootstrapRecord: SnapshotMeta | undefined;
  /** The id of the cluster this node has decided to join, while it knows nothing else of it. */
  #joinedClusterId = '';
  #abortStart: ((error: HoldfastError) => void) | undefined;
  #hasRestored = false;
  #storeId = '';
  #self: OwnIdentity | undefined;
  #peers: Peers | undefined;
  #admission: PeerAdmission | undefined;
  #engine: Engine | undefined;
  #mainLoop: MainLoop | undefined;
  #fatal: HoldfastError | undefined;
  #campaignBlocker: string | undefined;
  /** Why this store is out of date, once a peer has reported that it is. */
  #outdatedBy: OutdatedBy | undefined;

  constructor(options: NodeOptions, clock: CallTiming) {
    this.#options = options;
    const { id, environment, settings, stateMachine } = options;
    const instruments = new Instruments();
    const stalls = new LoopStalls(environment);
    this.#scheduler = new LoopScheduler(environment, instruments.delays, {
      late: (lateMs) => stalls.late(lateMs),
      iterate: () => this.#mainLoop?.run(),
      nextIterationAt: () => this.#mainLoop?.nextIterationAt ?? Infinity,
      failed: (error) => this.#die(fatalError(error)),
    });
    const followed = new EffectiveSettings(
      settings,
      () => this.#engine?.raft.membership.electionTimeoutMs,
    );
    this.#runtime = {
      id,
      environment,
      instruments,
      stalls,
      clock,
      get settings() {
        return followed.present;
      },
      joinedIn: (command) => stateMachine.joinedIn?.(command),
      sentAs: (command) => stateMachine.sentAs?.(command) ?? command,
      post: (completion) => this.#scheduler.post(completion),
      schedule: () => this.#scheduler.schedule(),
    };
  }

  get phase(): 'new' | 'starting' | 'running' | 'stopping' | 'stopped' {
    return this.#phase;
  }

  get instruments(): Instruments {
    return this.#runtime.instruments;
  }

  get storeId(): string {
    return this.#storeId;
  }

  /** Whether the start is complete, so that the state includes the stored snapshot. */
  get hasRestored(): boolean {
    return this.#hasRestored;
  }

  /** A status phrase to follow the node's name while it opens its store; otherwise undefined. */
  get opening(): string | undefined {
    return this.#phase === 'starting' && this.#storeId === '' ? OPENS_STORE : undefined;
  }

  /** The running components; undefined until this node has bootstrapped or joined a cluster. */
  get engine(): Engine | undefined {
    return this.#engine;
  }

  /** The cluster's first snapshot (the bootstrap record), if the engine was started on it. */
  get bootstrap(): SnapshotMeta | undefined {
    return this.#bootstrapRecord;
  }

  /** The error that calls get now; undefined while calls are accepted. */
  get rejection(): HoldfastError | undefined {
    const { id } = this.#options;
    if (this.#phase === 'running') return undefined;
    if (this.#phase === 'starting') {
      const work = this.#engine?.catchUp.work ?? this.opening;
      if (work !== undefined) return new HoldfastError('no-leader', `${id} ${work}`);
      const missing = this.#bootstrap?.missing() ?? [];
      const waiting = missing.length === 0 ? '' : `: waiting for ${missing.join(', ')}`;
      return new HoldfastError('no-leader', `${id} has not found its cluster yet${waiting}`);
    }
    return this.#fatal ?? new HoldfastError('stopped', `node ${id} is not running`);
  }

  /** Why this node must not lead, as given to `suspendCampaigns`; undefined if it may. */
  get campaignBlocker(): string | undefined {
    return this.#campaignBlocker;
  }

  suspendCampaigns(reason: string | undefined): void {
    const engine = this.#engine;
    if (this.#phase !== 'running' || engine === undefined || reason === this.#campaignBlocker)
      return;
    this.#campaignBlocker = reason;
    this.#runtime.post(() => {
      if (reason === undefined) engine.permit.allow('operator');
      else engine.permit.forbid('operator');
    });
    this.#runtime.schedule();
  }

  start(): Promise<void> {
    if (this.#phase !== 'new') {
      const text = 'a node can be started once; create another';
      return Promise.reject(new HoldfastError('invalid-argument', text));
    }
    this.#phase = 'starting';
    this.#starting = this.#startOrRelease();
    return this.#starting;
  }

  async #startOrRelease(): Promise<void> {
    try {
      await this.#start();
    } catch (error) {
      this.#end(messageOf(error));
      await this.#release();
      throwIfNewer(error);
      throw error;
    }
  }

  async #start(): Promise<void> {
    const { id, peers, transport, environment } = this.#options;
    if (peers.size > 0 && !peers.has(id)) {
      const text = `the peer list must name this node, ${id}: ${[...peers.keys()].join(', ')}`;
      throw new HoldfastError('configuration-mismatch', text);
    }
    let recovered = await openStore(this.#options);
    this.#checkStillStarting();
    this.#storeId = recovered.storeId;
    for (const line of recovered.repaired) environment.log('warn', line);
    checkNotOutdated(recovered.metadata);
    const seed = findSeed(recovered);
    if (seed !== undefined) checkSeed(seed, this.#options);
    this.#introduce(seed, recovered);
    const isNew = seed !== undefined || isBlank(recovered);
    const seeksCluster = seed !== undefined || !knowsCluster(recovered);
    if (seeksCluster) {
      await transport.start(this.#handlers());
      // Check for an earlier `stop` now: `stop` can abort `#find` only once that has begun.
      this.#checkStillStarting();
      recovered = await this.#find(recovered, seed, isNew);
    }
    recovered = await withFirstTerm(this.#options.store, recovered);
    this.#checkStillStarting();
    this.#startEngine(recovered, isNew);
    if (!seeksCluster) await transport.start(this.#handlers());
    this.#checkStillStarting();
    this.#peers!.announce();
    this.#scheduler.schedule();
    await this.#restore(recovered.snapshot);
    this.#checkStillStarting();
    this.#hasRestored = true;
    this.#phase = 'running';
  }

  #checkStillStarting(): void {
    if (this.#phase === 'starting') return;
    throw new HoldfastError('stopped', 'the node was stopped while it was starting');
  }

  /** Bootstraps or joins the cluster, and stores the cluster's initial state. */
  async #find(
    recovered: RecoveredLog,
    seed: Seed | undefined,
    isNew: boolean,
  ): Promise<RecoveredLog> {
    const { environment } = this.#options;
    const outcome = await new Promise<BootstrapOutcome>((resolve, reject) => {
      this.#abortStart = reject;
      const self = {
        storeId: this.#storeId,
        seed,
        mayBootstrap: isNew,
        agreed: storedAgreement(recovered.metadata),
        reconnect: () => this.#options.transport.identityChanged(),
      };
      this.#bootstrap = new Bootstrap(this.#options, self, resolve);
      this.#peers!.announce();
      const missing = this.#bootstrap.missing();
      if (missing.length > 0) environment.log('info', `waiting for ${missing.join(', ')}`);
      const { id, address, peers, joins } = this.#options;
      if (peers.size === 0 && !joins)
        environment.log('info', `waits to be added as ${id}=${address}`);
      this.#bootstrap.begin();
    });
    if (outcome.type === 'refused') throw outcome.error;
    environment.log('info', outcome.how);
    if (outcome.from !== undefined) this.#peers!.joins(outcome.from);
    if (outcome.type === 'join') {
      this.#joinedClusterId = outcome.from.clusterId;
      return seed === undefined ? recovered : withoutSeed(recovered);
    }
    return initializeCluster(this.#options, recovered, seed, outcome.record);
  }

  /** Restores the state from the snapshot. The node stays reachable meanwhile. */
  async #restore(snapshot: SnapshotMeta | undefined): Promise<void> {
    if (snapshot === undefined || snapshot.index === 0) return;
    const { applier } = this.#engine!;
    this.#engine!.restore(snapshot);
    await new Promise<void>((resolve, reject) => {
      this.#abortStart = reject;
      this.#mainLoop!.until(() => {
        if (applier.restored === undefined) resolve();
        return applier.restored === undefined;
      });
    });
  }

  #startEngine(recovered: RecoveredLog, isNew: boolean): void {
    const { stateMachine, environment, notes } = this.#options;
    const peers = this.#peers!;
    const { snapshot } = recovered;
    if (snapshot?.term === NO_TERM) this.#bootstrapRecord = snapshot;
    const metadata = withoutAgreement(recovered.metadata);
    const start = { ...recovered, metadata };
    const settings = raftOptions(this.#options, this.#storeId, isNew, peers);
    const openingNote = notes && ((time: number): Uint8Array => noteAt(notes, raft, time));
    const raft: Raft = new Raft({ ...settings, ...(openingNote && { openingNote }) }, start);
    if (!isNew) {
      const lines = checkConfiguration(this.#options, this.#storeId, raft.membership);
      for (const line of lines) environment.log('warn', line);
    }
    checkVersion(stateMachine, raft.membership);
    // Notify the state machine of the level here only if no restore follows, which would do it.
    const isBootstrap = snapshot?.index === 0;
    const version = isBootstrap ? notifyVersions(stateMachine, snapshot) : FIRST_MACHINE_VERSION;
    const engine = new Engine({
      runtime: this.#runtime,
      options: this.#options,
      raft,
      peers,
      storeId: this.#storeId,
      isNew,
      startTerm: recovered.metadata.term,
      applied: { index: raft.status().appliedIndex, time: snapshot?.time ?? 0, version },
      fatal: (error) => this.#die(error),
    });
    this.#engine = engine;
    const leaderChanged = (): void => this.#options.onLeaderChanged?.();
    this.#mainLoop = new MainLoop(engine, this.#scheduler, { leaderChanged });
  }

  #position({ lastIndex, termRuns, metadata }: RecoveredLog): StorePosition {
    const raft = this.#engine?.raft;
    if (raft !== undefined) {
      const lastTerm = raft.termAt(raft.lastIndex) ?? 0;
      return { lastTerm, lastIndex: raft.lastIndex, term: raft.term };
    }
    return { lastTerm: termRuns.at(-1)?.term ?? 0, lastIndex, term: metadata.term };
  }

  #introduce(seed: Seed | undefined, recovered: RecoveredLog): void {
    const membership = (): Membership | undefined =>
      this.#engine?.raft.membership ?? this.#bootstrapRecord?.membership;
    const self = new OwnIdentity(this.#options, this.#storeId, seed, {
      membership,
      bootstrap: () =>
        this.#engine === undefined ||
        this.#engine.raft.snapshotIndex === this.#bootstrapRecord?.index
          ? this.#bootstrapRecord
          : undefined,
      joined: () => this.#joinedClusterId,
      agreement: () => this.#bootstrap?.agreement ?? '',
      position: () => this.#position(recovered),
      pendingSkips: () => this.#engine?.skipSnapshot.pending,
    });
    const peers = new Peers(this.#options, self, membership);
    this.#self = self;
    this.#peers = peers;
    this.#admission = new PeerAdmission(this.#options, self, {
      membership,
      isLeader: () => this.#engine?.raft.role === 'leader',
      disagreement: (text) => this.#bootstrap?.disagreement(text),
      connected: (id) => peers.connected(id),
      isSilent: (id) => peers.isSilent(id),
    });
  }

  #handlers(): TransportHandlers {
    const [self, peers, admission] = [this.#self!, this.#peers!, this.#admission!];
    return {
      identity: (listener) => self.seenBy(listener),
      members: () => peers.members(),
      admit: (peer) => admission.admit(peer),
      peerSeen: (peer) => {
        peers.seen(peer);
        this.#bootstrap?.peerSeen(peer);
        this.#engine?.calls.forwardSender.reached(peer.id);
        this.#scheduler.schedule();
      },
      message: (message, peer) => {
        if (peers.isOfThisCluster(peer)) this.#mainLoop?.received(message, peer);
      },
      arriving: (peer) => {
        if (peers.isOfThisCluster(peer)) this.#mainLoop?.arriving(peer);
      },
      transferred: (direction, id, bytes) => this.instruments[direction].add(id, bytes),
      peerLost: (id) => {
        peers.lost(id);
        this.#bootstrap?.peerLost(id);
        this.#mainLoop?.peerLost(id);
      },
      staysConnected: (present, newcomer) => admission.staysConnected(present, newcomer),
      refuseStore: (peer) => peers.positions.check(peer),
      refused: ({ code, reason }) => {
        if (code !== 'data-in-use' && code !== 'corrupt-data') return;
        this.#outdatedBy = code;
        this.#die(new HoldfastError(code, reason));
      },
      notice: (line) => this.#options.environment.log('warn', line, true),
    };
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const phase = this.#phase;
    const { id } = this.#options;
    if (phase === 'starting') {
      // `start` notices this at its next step, releases everything and rejects.
      this.#phase = 'stopping';
      this.#bootstrap?.abandon();
      this.#abortStart?.(new HoldfastError('stopped', `node ${id} was stopped`));
      await this.#starting?.catch(() => {});
      return;
    }
    if (phase !== 'running') {
      if (this.#fatal === undefined) this.#phase = 'stopped';
      return;
    }
    this.#phase = 'stopping';
    this.#engine?.missingMembers.leaves();
    await this.#handOver();
    await this.#finishPending();
    this.#end(`node ${id} was stopped`);
    await this.#release();
  }

  /**
   * Transfers leadership, so that the cluster has a new leader without waiting for an election
   * timeout.
   */
  async #handOver(): Promise<void> {
    const { raft } = this.#engine!;
    const { successor } = raft;
    if (successor !== undefined) {
      this.#runtime.post(() => raft.transfer(successor));
      await this.#waitFor(() => raft.role !== 'leader');
    }
    const { voters } = raft.membership;
    const alone = voters.length === 1 && raft.role === 'leader';
    if (!alone) this.#runtime.post(() => this.#engine!.permit.forbid('stop'));
  }

  async #finishPending(): Promise<void> {
    const engine = this.#engine!;
    await this.#waitFor(() => {
      return engine.calls.pendingCommands + engine.reads.length === 0 && engine.writer.idle;
    });
  }

  /** Resolves when `check` returns true after a loop iteration, or when the stop timeout passes. */
  #waitFor(check: () => boolean): Promise<void> {
    const { environment, settings } = this.#runtime;
    return new Promise((resolve) => {
      const timeoutMs = STOP_TIMEOUTS * settings.electionTimeoutMs;
      const cancel = environment.setTimer(timeoutMs, resolve);
      this.#mainLoop!.until(() => {
        if (this.#phase === 'stopping' && !check()) return false;
        cancel();
        resolve();
        return true;
      });
      this.#scheduler.schedule();
    });
  }

  #end(message: string): void {
    this.#phase = 'stopped';
    this.#scheduler.stop();
    this.#engine?.failAll(message);
    this.#engine?.stop();
  }

  async #release(): Promise<void> {
    const { transport, store, environment } = this.#options;
    if (this.#outdatedBy !== undefined) {
      await markOutdated(store, this.#outdatedBy).catch((error: unknown) => {
        environment.log('error', `the store cannot be marked as out of date: ${messageOf(error)}`);
      });
    }
    for (const part of [transport, store]) {
      await part.close().catch((error: unknown) => {
        environment.log('warn', `closing failed: ${messageOf(error)}`);
      });
    }
  }

  /** Stops the node after a fatal error: it writes and sends nothing more. */
  #die(error: HoldfastError): void {
    if (this.#phase === 'stopped') return;
    this.#fatal = error;
    this.#options.environment.log('error', `the node stops: ${error.message}`);
    this.#end(`the node stopped: ${error.message}`);
    this.#bootstrap?.abandon();
    this.#abortStart?.(error);
    this.#stopping ??= this.#release();
    this.#options.onFatal?.(error);
  }
}

/** Whether the store has a membership. A node stopped while joining may have only a term. */
function knowsCluster({ snapshot, membershipEntries }: RecoveredLog): boolean {
  return snapshot !== undefined || membershipEntries.length > 0;
}

function fatalError(error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  if (error instanceof NewerFormatError) return needsNewerRelease(error);
  const kind = error instanceof InvariantError ? 'a broken invariant' : 'an unexpected error';
  return new HoldfastError('internal', `${kind}: ${messageOf(error)}`, {
    outcome: 'unknown',
    cause: error,
  });
}
