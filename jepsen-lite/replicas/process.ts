/**
 * One process of the service: the real `Replica` and its real nodes, in a simulated environment.
 */
import type { AutoBackups } from '../../src/backups/index.ts';
import { ancestorsOfRestored, HoldfastError, RELEASE } from '../../src/base/index.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { NodeStop } from '../../src/embed/node-stop.ts';
import { RegistryStateMachine } from '../../src/registry/index.ts';
import type { StoreEdit } from '../../src/replica/contract.ts';
import { IdleStore, writeEmptySeed, readStoredMember, Replica } from '../../src/replica/index.ts';
import { writeOrigin } from '../../src/replica/index.ts';
import type { HostedNode, NodeStart, StoreOwner } from '../../src/replica/index.ts';
import { replayingInto } from '../../src/server/lifecycle/wall-clock.ts';
import type { Offer, OfferResponse, StateBudget } from '../../src/transport/index.ts';
import { CLUSTER_NAME, registryApplication } from '../simulation/application.ts';
import { Clock, SimulatedProcess } from '../simulation/process-clock.ts';
import { SimulatedNode } from '../simulation/node.ts';
import { ObservedStore } from '../simulation/observed-store.ts';
import { simulatedStore } from '../simulation/stores.ts';
import { ignore } from '../simulation/unobserved.ts';
import { backupsOf, registryOf } from './backups/wiring.ts';
import type { ProcessSetup, SimulatedReplica } from './fleet-view.ts';
import type { Fleet } from './fleet.ts';
import { BALLAST } from './scenario.ts';
import { StoreView } from './store-view.ts';

/** The default of the option `handOver`. */
export const HAND_OVER_MS = 20_000;
/** The option `drainTimeout`. */
const SERVICE_DRAIN_MS = 10_000;

export class ReplicaProcess implements SimulatedReplica {
  readonly setup: ProcessSetup;
  readonly address: string;
  readonly incarnation: SimulatedProcess;
  readonly view: StoreView = new StoreView();
  readonly startedAtMs: number;
  id: string;
  node: SimulatedNode | undefined = undefined;
  readyAtMs: number = Infinity;
  isLeaving = false;
  hasResumed = false;
  readonly #fleet: Fleet;
  readonly #store: LogStore;
  readonly #idle: IdleStore;
  readonly #exited: (why: unknown) => void;
  readonly #backups: AutoBackups | undefined;
  #replica: Replica | undefined = undefined;
  #stopper: NodeStop | undefined = undefined;
  /** The deadline for handing over after SIGTERM, on the process's own clock. */
  #leavesAtMs = Infinity;

  /** `exited` is called once, with the error that has ended the process, if any. */
  constructor(fleet: Fleet, setup: ProcessSetup, exited: (why: unknown) => void) {
    const { world, dice } = fleet;
    this.#fleet = fleet;
    this.#exited = exited;
    this.setup = setup;
    this.id = setup.name;
    this.address = setup.address;
    this.startedAtMs = world.now;
    const incarnation = new SimulatedProcess(world, setup.name, {
      clock: new Clock(world, 1e6 * dice.random()),
    });
    this.incarnation = incarnation;
    const store = simulatedStore(setup.disk, incarnation, world);
    this.#store = new ObservedStore(store, {
      world,
      incarnation,
      real: undefined,
      observer: this.view,
    });
    this.#idle = new IdleStore(this.#store, incarnation);
    const { backups } = fleet;
    this.#backups = backups && backupsOf(this, backups, world, backups.storageOf(this));
    this.#run().then(
      (why) => this.#exit(why, false),
      (error: unknown) => this.#exit(error, false),
    );
  }

  get isReady(): boolean {
    return this.readyAtMs < Infinity;
  }

  get hasCluster(): boolean {
    return this.isReady || this.hasResumed || (this.node !== undefined && this.view.lastIndex > 0);
  }

  get clusterId(): string {
    return this.#replica?.clusterId ?? '';
  }

  get #hasClusterEnded(): boolean {
    const { backups, safety } = this.#fleet;
    return backups?.hasEnded(safety.cluster.membership?.clusterId ?? '') === true;
  }

  get #budget(): StateBudget | undefined {
    const { stateBytes } = this.setup;
    return stateBytes === undefined ? undefined : { heapBytes: stateBytes, totalBytes: stateBytes };
  }

  get waitsFor(): string {
    return this.#replica?.status().waitsFor ?? 'it opens its store';
  }

  get advice(): string {
    return this.#replica?.advice ?? '';
  }

  get otherCluster(): string {
    return this.#replica?.status().otherCluster ?? '';
  }

  respond(offer: Offer): OfferResponse {
    const response = this.#replica!.respond(offer);
    const { removedAt = 0 } = response.placement ?? {};
    if (removedAt > 0) this.#fleet.safety.reportsRemoval(this, offer.id, removedAt);
    return response;
  }

  /** Follows the plan of a stop. In half of the processes a service drains first. */
  terminate(): void {
    const { incarnation } = this;
    const { dice, world, backups } = this.#fleet;
    const drainMs =
      backups?.drainMs() ?? (dice.random() < 0.5 ? dice.magnitude(1, SERVICE_DRAIN_MS) : 0);
    this.isLeaving = true;
    incarnation.run(() => {
      const stopper = this.#stopper;
      if (stopper === undefined) return this.kill(false);
      this.#leavesAtMs = Math.min(this.#leavesAtMs, incarnation.now() + HAND_OVER_MS);
      const stop = (): void => {
        world.wakeFully();
        void stopper.stop();
      };
      if (drainMs === 0) return stop();
      this.#fleet.met('serviceDrained');
      world.wakeFully();
      stopper.prepare(stopper.planAtSignal(Math.max(SERVICE_DRAIN_MS, drainMs)));
      incarnation.setTimer(drainMs, stop);
    });
  }

  kill(power: boolean): void {
    this.#exit(undefined, power);
  }

  #exit(why: unknown, power: boolean): void {
    if (this.incarnation.over) return;
    const fleet = this.#fleet;
    fleet.safety.observe(this);
    this.incarnation.end();
    this.node?.end(power);
    this.setup.disk.crash(power);
    if (fleet.scenario.isInMemory) this.setup.disk.replace(undefined);
    fleet.running.delete(this.address);
    if (power) fleet.dark.add(this.address);
    else fleet.reset(this.address);
    this.#exited(why);
  }

  async #run(): Promise<HoldfastError | undefined> {
    const { incarnation, address } = this;
    const fleet = this.#fleet;
    const { zone, newestLevel } = this.setup;
    const stored = await readStoredMember(this.#idle, incarnation);
    if (incarnation.over) return undefined;
    this.id = stored.id ?? this.id;
    const { clusterId: storedClusterId, formerClusterId } = stored;
    this.hasResumed = storedClusterId !== '' || formerClusterId !== '';
    if (this.hasResumed) fleet.met(formerClusterId === '' ? 'resumed' : 'spareReturned');
    const budget = this.#budget;
    const versions = { release: RELEASE, newestLevel, holdsLevel: false, machines: [], budget };
    const shared = {
      voters: fleet.scenario.voters,
      clusterName: CLUSTER_NAME,
      discover: 'dns:replicas:7400',
      soleVoterUpTo: stored.soleVoterUpTo,
      storedLog: stored.log,
      hasSecret: (fleet.backups?.secrets.length ?? 0) > 0,
      isAdvertised: fleet.backups?.isAdvertised === true,
    };
    const replica = new Replica(
      { id: this.id, address, zone, versions, storedClusterId, formerClusterId, ...shared },
      {
        environment: incarnation,
        backups: this.#backups,
        discover: () => fleet.discovery.lookUp(incarnation, address),
        send: (to, offer, done) => fleet.send(this, to, offer, done),
        startNode: (start) => this.#startNode(start, replica),
        emptyStore: () => this.#emptyStore(),
        editStore: (edit) => this.#editStore(edit),
      },
    );
    this.#replica = replica;
    const stopper = (this.#stopper = stopperOf(replica, incarnation, this.#backups));
    this.#listen();
    replica.start();
    replica.ready.then(() => this.#becameReady(), ignore);
    const why = await replica.ended;
    if (why === undefined && !incarnation.over && !stopper.isClosing) {
      fleet.violations.report('stops-in-order', `${this.id} ends while its service drains`, [
        this.id,
      ]);
    }
    const isEarly = why === undefined && !incarnation.over && incarnation.now() < this.#leavesAtMs;
    if (isEarly && fleet.backups?.hasFinalOf(this.clusterId) !== true)
      fleet.safety.givesUp(this, 'ended');
    return why;
  }

  #becameReady(): void {
    const { world } = this.#fleet;
    const { crashMs } = this.setup;
    this.readyAtMs = world.now;
    if (crashMs !== undefined) world.after(crashMs, () => this.kill(false));
    this.#fleet.joins(this, this.clusterId);
    this.#fleet.onReady(this);
  }

  #listen(): void {
    const { running, dark, network, scenario } = this.#fleet;
    const bytesPerMs = (BALLAST.keys * BALLAST.bytes) / scenario.fillMs;
    for (const { id } of running.values()) {
      network.narrow(id, this.id, bytesPerMs);
      network.narrow(this.id, id, bytesPerMs);
    }
    running.set(this.address, this);
    dark.delete(this.address);
  }

  async #emptyStore(): Promise<void> {
    if (!this.incarnation.over && !this.#hasClusterEnded)
      this.#fleet.safety.givesUp(this, 'emptied');
    await this.#idle.empty();
    this.view.emptied();
  }

  async #editStore(edit: StoreEdit): Promise<void> {
    const { id, address, incarnation } = this;
    if (incarnation.over) return;
    if (edit.type !== 'spare') this.#fleet.met(edit.type);
    if (edit.type === 'recover') this.#fleet.safety.recovers(this);
    const newMachine: StoreOwner['newMachine'] = () =>
      replayingInto(new RegistryStateMachine({}), incarnation);
    const backups = this.#backups;
    await this.#idle.edit(edit, { id, address, clusterName: CLUSTER_NAME, newMachine, backups });
  }

  #startNode(start: NodeStart, replica: Replica): HostedNode {
    let node: SimulatedNode | undefined;
    let isStopped = false;
    const failed = (error: unknown): void => void (isStopped || replica.fail(error));
    const create = async (): Promise<void> => {
      if (start.type === 'join') this.#fleet.joins(this, start.cluster.clusterId);
      await this.#idle.release();
      if (start.type === 'bootstrap') await this.#writeSeed();
      if (isStopped || this.incarnation.over) return;
      this.node = node = this.#createNode(start, failed);
      this.#backups?.attach({ node: node.raft, registry: registryOf(node.application) });
    };
    const created = create().catch(failed);
    return {
      get raft() {
        return node?.raft;
      },
      stop: async (isRemoved) => {
        isStopped = true;
        this.#fleet.world.wakeFully();
        await created;
        if (!isRemoved) await node?.raft.saveForRestart();
        await node?.stop();
        this.#fleet.safety.observe(this);
        this.node = undefined;
        this.#backups?.attach(undefined);
        if (!this.incarnation.over) this.#fleet.reset(this.address);
      },
    };
  }

  async #writeSeed(): Promise<void> {
    if (!this.incarnation.over) this.#fleet.safety.bootstraps(this);
    const state = registryApplication({}).stateMachine.snapshot();
    const ancestors = ancestorsOfRestored(this.setup.restores ?? '');
    const cluster = { id: this.id, clusterName: CLUSTER_NAME, ancestors };
    const empty = (): Promise<void> =>
      writeEmptySeed(this.#store, cluster, state, this.incarnation);
    const backup = (): Promise<void> | undefined => this.#backups?.writeSeed(this.#store, this.id);
    const facts = { hasBackup: this.#backups?.hasBackup === true, hasFile: !!this.setup.restores };
    await writeOrigin(facts, { backup, file: empty, empty });
  }

  #createNode(start: NodeStart, failed: (error: unknown) => void): SimulatedNode {
    const { world, network, scenario, safety } = this.#fleet;
    const { address, incarnation } = this;
    const id = this.id as NodeId;
    return new SimulatedNode({
      id,
      address,
      newestLevel: this.setup.newestLevel,
      holdsLevel: false,
      peers: new Map(start.type === 'bootstrap' ? [[id, address]] : []),
      replica: {
        autopilot: { voters: scenario.voters },
        joins: start.type === 'join' ? start.cluster : undefined,
      },
      certificate: undefined,
      world,
      incarnation,
      network,
      store: this.#store,
      settings: scenario.settings,
      stateBudget: this.#budget,
      application: registryApplication({}),
      machine: safety.machineOf(this),
      traffic: network.options.observer,
      watching: (raft) => raft,
      restartEmpty: () =>
        failed(new HoldfastError('internal', 'no operator has asked to reinstall')),
      leaderChanged: () => (this.view.mayLead = true),
      failed,
    });
  }
}

/** The steps of a replica whose program has no jobs and no effects. */
function stopperOf(replica: Replica, process: SimulatedProcess, backups?: AutoBackups): NodeStop {
  return new NodeStop(
    { handOverMs: HAND_OVER_MS, stopTimeoutMs: undefined },
    {
      now: () => process.now(),
      program: {
        effects: { stop: () => undefined },
        leaderships: { end: ignore },
      },
      hurryBackups: () => backups?.hurry(Infinity),
      announceLeaving: (forMs) => replica.announceLeaving(forMs),
      leave: async ({ handOverMs }) => {
        replica.leave(handOverMs);
        await replica.ended;
      },
    },
  );
}
