/** The real `ReplicaHost`: the port, the store, and the nodes that a `Replica` starts. */
import { NEWEST_LEVEL, RELEASE, type ReplicaStatus, isReplicaReady } from '../../../base/index.ts';
import type { HoldfastError, StopPlan } from '../../../base/index.ts';
import { discoveryOf } from '../../../client/link/discovery.ts';
import type { OwnNode } from '../../../client/link/own-endpoint.ts';
import type { LogStore } from '../../../log-store/index.ts';
import type { Metric } from '../../../metrics/index.ts';
import type { Environment, NodeStatus, RaftNode } from '../../../node/index.ts';
import type { StatusReport } from '../../../protocol/index.ts';
import { Replica } from '../../../replica/index.ts';
import { chooseOrigin, type Origin } from '../../../replica/index.ts';
import type { HostedNode, IdleStore, NodeStart, ReplicaSettings } from '../../../replica/index.ts';
import type { StoredMember, StoreEdit } from '../../../replica/index.ts';
import { emptyRegistry, reportOf, serveAsSpare, stateBudget } from '../../../server/index.ts';
import type { RunningServer } from '../../../server/index.ts';
import { OfferClient, ReplicaPort } from '../../../transport/index.ts';
import { Leaderships } from '../../leaderships.ts';
import { processMetrics } from '../../serving/process-metrics.ts';
import { serveRegistry } from '../../serving/served-registry.ts';
import type { Listeners, ServedRegistry } from '../../serving/served-registry.ts';
import type { OriginCheck } from '../../origin-check.ts';
import type { ReplicaSetup } from '../../setup/setup.ts';
import { writeFirstState } from '../first-state.ts';
import { storeWriterOf } from '../store-writer.ts';
import { replicaMetrics } from './replica-metrics.ts';
import { memberView, spareView } from './replica-views.ts';

export interface ReplicaProcessOptions {
  /** It has the replica's own id and address. */
  readonly setup: ReplicaSetup;
  readonly store: LogStore;
  readonly stored: StoredMember;
  readonly origin: OriginCheck;
  readonly environment: Environment;
  readonly listeners: Listeners;
  readonly idle: IdleStore;
}

export class ReplicaProcess {
  readonly replica: Replica;
  readonly leaderships: Leaderships;
  readonly setup: ReplicaSetup;
  readonly listeners: Listeners;
  /** The node that it runs at times, as a client in this process reaches it. */
  readonly own: OwnNode;
  /** Resolves once the ports are closed and the store is released: to the failure, if any. */
  readonly ended: Promise<HoldfastError | undefined>;
  /**
   * A registry without data that holds the state machines' definitions, for a spare, which runs no
   * node.
   */
  readonly emptyRegistry: RunningServer['registry'];
  readonly #options: ReplicaProcessOptions;
  readonly #port: ReplicaPort;
  readonly #offers: OfferClient;
  /** The node that is starting or running. */
  #raft: RaftNode | undefined;
  #served: ServedRegistry | undefined;
  #isClosed = false;
  #isLeaving = false;
  readonly #skipSnapshot = new AbortController();

  constructor(options: ReplicaProcessOptions) {
    const { setup, environment, listeners } = options;
    const { id, address, clusterName, listen, serviceLimits, settings } = setup.server;
    this.#options = options;
    this.setup = setup;
    this.listeners = listeners;
    this.emptyRegistry = emptyRegistry(setup.server);
    this.leaderships = new Leaderships(id);
    this.own = {
      address,
      open: (events, program) => this.#served?.server.service.openOwnChannel(events, program),
    };
    const { maxFrameBytes } = serviceLimits;
    const streams = { clusterName, tls: listeners.tls, environment };
    this.#offers = new OfferClient(streams, settings.electionTimeoutMs);
    this.#port = new ReplicaPort({
      ...streams,
      ...listen,
      tracker: listeners.http.connections,
      http: listeners.http.onHttp,
      notice: (line) => environment.log('warn', line, true),
      onOffer: (offer) => this.replica.respond(offer),
      onClient: (client) => serveAsSpare(client, maxFrameBytes, () => this.#spareReport()),
    });
    this.replica = new Replica(this.#settings(), {
      environment,
      backups: listeners.backups,
      discover: discoveryOf(setup.discovery.discover),
      send: (to, offer, done) => this.#offers.send(to, offer, done),
      startNode: (start) => this.#startNode(start),
      emptyStore: () => options.idle.empty(),
      editStore: (edit) => this.#editStore(edit),
    });
    this.ended = this.replica.ended.then((why) => this.#close().then(() => why));
  }

  /** Returns those of the replicas, its own first. */
  readonly addresses = (): string[] => {
    const members = this.replica.members.map(({ address }) => address);
    return [...new Set([this.own.address, ...members])];
  };

  /** The node, once it takes part in the cluster. */
  get served(): ServedRegistry | undefined {
    return this.#served;
  }

  /** Listens on the replica's port. Rejects with `address-in-use` or `invalid-argument`. */
  async open(): Promise<this> {
    await this.#port.listen();
    this.#show(undefined);
    this.replica.start();
    return this;
  }

  async #close(): Promise<void> {
    this.#isClosed = true;
    this.leaderships.end();
    this.#offers.close();
    this.listeners.etcd?.close();
    this.listeners.http.close();
    await this.#port.close();
    await this.#options.idle.release();
  }

  status(): NodeStatus {
    const shown = this.#replicaStatus();
    const { replica } = shown;
    const backups = this.listeners.backups?.status();
    if (this.#raft) return { ...this.#raft.status(), ...shown, ...(backups && { backups }) };
    const { id, address } = this.setup.server;
    const { clusterId, leaderAddress, members } = this.replica;
    const leader = members.find((one) => one.address === leaderAddress)?.id as NodeStatus['leader'];
    return {
      id,
      address,
      role: this.#isClosed ? 'stopped' : 'spare',
      ready: !this.#isClosed && isReplicaReady(replica),
      term: 0,
      leader,
      leaderAddress,
      commitIndex: 0,
      appliedIndex: 0,
      snapshotIndex: 0,
      firstIndex: 0,
      lastIndex: 0,
      clusterTime: 0,
      clusterId,
      storeId: '',
      store: this.#options.store.kind,
      membership: undefined,
      transferTo: undefined,
      unhealthy: replica.waitsFor || undefined,
      pendingCommands: 0,
      ...shown,
    };
  }

  /** A replica stays ready, so one that later waits for a person says that in `missing`. */
  #replicaStatus(): Pick<NodeStatus, 'missing'> & { readonly replica: ReplicaStatus } {
    const { advice } = this.replica;
    return { replica: this.replica.status(), ...(advice !== '' && { missing: advice }) };
  }

  metrics(): readonly Metric[] {
    if (this.#served !== undefined) return this.#served.view.metrics();
    const { http: listener, tls } = this.listeners;
    return [...listener.connections.metrics(), ...processMetrics(tls?.expiresAt), ...this.#own()];
  }

  #own(): Metric[] {
    return replicaMetrics(this.replica, this.#raft?.status().role === 'leader');
  }

  #settings(): ReplicaSettings {
    const { clusterId: storedClusterId, formerClusterId, soleVoterUpTo } = this.#options.stored;
    const { id, address, clusterName, holdLevel: holdsLevel, settings } = this.setup.server;
    const { zone, voters, discover, fixedList, own } = this.setup.discovery;
    const { electionTimeoutMs } = settings;
    const machines = [...this.emptyRegistry.machines.known];
    const versions = { release: RELEASE, newestLevel: NEWEST_LEVEL, holdsLevel, machines };
    const abilities = {
      ...versions,
      budget: stateBudget(settings.maxStateBytes),
      stage: this.setup.start.stage,
    };
    const store = { storedClusterId, formerClusterId, soleVoterUpTo };
    return {
      id,
      address,
      zone,
      voters,
      clusterName,
      discover: typeof discover === 'function' ? undefined : String(discover),
      fixedList,
      ...store,
      storedLog: this.#options.stored.log,
      hasSecret: this.setup.ports.hasSecret,
      isAdvertised: own.advertise !== undefined,
      electionTimeoutMs,
      versions: abilities,
    };
  }

  async #editStore(edit: StoreEdit): Promise<void> {
    const { idle, environment, setup } = this.#options;
    const { backups } = this.listeners;
    const facts = { hasBackup: backups?.hasBackup === true, hasFile: setup.restore !== undefined };
    // A survivor without data begins with what a new cluster would.
    if (edit.type === 'recover' && !edit.hasData && chooseOrigin(facts) === 'file') {
      await idle.empty();
      await idle.release();
      await this.#writeOrigin();
    }
    await idle.edit(edit, storeWriterOf(setup, backups, environment));
  }

  #spareReport(): StatusReport {
    const { clusterName } = this.setup.server;
    const certificate = this.listeners.tls?.warning;
    return reportOf(this.status(), { revision: 0, clusterName, certificate });
  }

  /**
   * Makes the HTTP gateway serve the running node, or without one, the replica's view as a spare.
   */
  #show(served: ServedRegistry | undefined): void {
    this.#served = served;
    const { http: listener, tls } = this.listeners;
    const { replica } = this;
    if (served !== undefined) return listener.started(memberView(served.view, replica));
    const spare = { metrics: () => this.metrics(), status: () => this.#spareReport() };
    // Authentication can be enabled only if the replicas have a certificate authority.
    listener.started(spareView(spare, replica, tls?.ca !== undefined));
  }

  #startNode(start: NodeStart): HostedNode {
    const aborted = new AbortController();
    let raft: RaftNode | undefined;
    const serving = this.#serve(start, aborted.signal, (node) => (raft = this.#raft = node)).then(
      (served) => {
        void served.server.stopped.then((why) => why && this.replica.fail(why));
        return served;
      },
      (error: unknown) => void (aborted.signal.aborted || this.replica.fail(error)),
    );
    return {
      get raft() {
        return raft;
      },
      stop: async (isRemoved) => {
        aborted.abort();
        const served = await serving;
        if (isRemoved) await served?.stopAtOnce();
        else await served?.stop();
        this.#raft = undefined;
        this.listeners.backups?.attach(undefined);
        this.#show(undefined);
      },
    };
  }

  /**
   * Hands the replica's role over, for `handOverMs` at most, and then ends the replica. A repeated
   * call with 0 also aborts the final snapshot.
   */
  async leave({ handOverMs }: StopPlan): Promise<void> {
    if (this.#isLeaving && handOverMs === 0) this.#skipSnapshot.abort();
    this.#isLeaving = true;
    this.replica.leave(handOverMs);
    await this.ended;
  }

  async #serve(
    start: NodeStart,
    signal: AbortSignal,
    onStarting: (node: RaftNode) => void,
  ): Promise<ServedRegistry> {
    const { setup, store, listeners, environment, idle } = this.#options;
    const isNew = start.type === 'bootstrap';
    await idle.release();
    const origin = isNew ? await this.#writeOrigin() : undefined;
    const { id, address } = setup.server;
    const server = { ...setup.server, peers: new Map(isNew ? [[id, address]] : []) };
    const served = await serveRegistry({ ...setup, server }, listeners, {
      store,
      signal,
      onStarting,
      onLeadership: this.leaderships.changed,
      metrics: () => this.#own(),
      skipSnapshot: this.#skipSnapshot.signal,
      replica: {
        voters: setup.discovery.voters,
        acceptor: this.#port.attach,
        joins: start.type === 'join' ? start.cluster : undefined,
        status: () => this.#replicaStatus(),
      },
    });
    this.#show(served);
    if (isNew && origin !== 'backup') {
      const state = origin === 'empty' ? 'with no data' : 'from the backup';
      environment.log('warn', `this replica begins the cluster ${this.replica.clusterId} ${state}`);
    }
    return served;
  }

  async #writeOrigin(): Promise<Origin> {
    const { setup, store, listeners, environment, origin } = this.#options;
    await origin.run();
    const writer = storeWriterOf(setup, listeners.backups, environment);
    return await writeFirstState(store, writer, environment);
  }
}
