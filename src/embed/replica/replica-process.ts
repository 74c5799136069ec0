/** The real `ReplicaHost`: the port, the store, and the nodes that a `Replica` starts. */
import { NEWEST_LEVEL, RELEASE, type ReplicaStatus, isReplicaReady } from '../../base/index.ts';
import type { RegistrySettings } from '../../client/values/settings.ts';
import type { Metric } from '../../metrics/index.ts';
import type { Environment, NodeStatus, RaftNode } from '../../node/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import { OWN_SEED_ADDRESS, writeEmptySeed, Replica } from '../../replica/index.ts';
import { chooseOrigin, writeOrigin, type Origin, type OriginFacts } from '../../replica/index.ts';
import type { HostedNode, IdleStore, NodeStart, ReplicaSettings } from '../../replica/index.ts';
import type { StoredMember, StoreEdit, StoreOwner } from '../../replica/index.ts';
import {
  emptyRegistry,
  replayingInto,
  reportOf,
  serveAsSpare,
  stateBudget,
} from '../../server/index.ts';
import type { RunningServer } from '../../server/index.ts';
import { resolveOptions, type ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import { OfferClient, ReplicaPort } from '../../transport/index.ts';
import { Leaderships } from '../leaderships.ts';
import { processMetrics } from '../process-metrics.ts';
import { serveRegistry, type Listeners, type RegistryNodeSetup } from '../registry-node.ts';
import type { ServedRegistry } from '../registry-node.ts';
import { sourceOfRestore } from '../find-backup.ts';
import { restoreForReplica } from '../restore.ts';
import type { ResolvedDiscovery } from './options.ts';
import { replicaMetrics } from './replica-metrics.ts';
import { memberView, spareView } from './replica-views.ts';
import { vacantAfterMs } from './vacancy.ts';

export interface ReplicaProcessOptions {
  /** The options of each node that this replica starts. */
  readonly node: RegistryNodeSetup;
  readonly registry: RegistrySettings;
  readonly discovery: ResolvedDiscovery;
  readonly stored: StoredMember;
  /** Whether the user has set `advertise`. */
  readonly isAdvertised: boolean;
  readonly environment: Environment;
  readonly listeners: Listeners;
  readonly idle: IdleStore;
}

export class ReplicaProcess {
  readonly replica: Replica;
  readonly leaderships: Leaderships;
  readonly resolved: ResolvedOptions;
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
    const { node, environment, listeners } = options;
    this.#options = options;
    this.resolved = resolveOptions(node);
    this.emptyRegistry = emptyRegistry(this.resolved);
    this.leaderships = new Leaderships(node.id);
    const { clusterName, listen, serviceLimits } = this.resolved;
    const { maxFrameBytes } = serviceLimits;
    const streams = { clusterName, tls: listeners.tls, environment };
    this.#offers = new OfferClient(streams, this.resolved.settings.electionTimeoutMs);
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
      discover: options.discovery.discovery,
      send: (address, offer, done) => this.#offers.send(address, offer, done),
      startNode: (start) => this.#startNode(start),
      emptyStore: () => options.idle.empty(),
      editStore: (edit) => this.#editStore(edit),
    });
  }

  /** The node, once it takes part in the cluster. */
  get served(): ServedRegistry | undefined {
    return this.#served;
  }

  /** Listens on the replica's port. Rejects with `address-in-use` or `invalid-argument`. */
  async open(): Promise<void> {
    await this.#port.listen();
    this.#show(undefined);
    this.replica.start();
  }

  /** Closes the ports and releases the store's lock. Call it once the replica has ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.leaderships.end();
    this.#offers.close();
    this.#options.listeners.etcd?.close();
    this.#options.listeners.http.close();
    await this.#port.close();
    await this.#options.idle.release();
  }

  status(): NodeStatus {
    const replica = this.replica.status();
    const backups = this.#options.listeners.backups?.status();
    if (this.#raft) return { ...this.#raft.status(), replica, ...(backups && { backups }) };
    const { id, address } = this.resolved;
    const { clusterId, leaderAddress, members } = this.replica;
    const leader = members.find((one) => one.address === leaderAddress)?.id as NodeStatus['leader'];
    const indexes = {
      commitIndex: 0,
      appliedIndex: 0,
      snapshotIndex: 0,
      firstIndex: 0,
      lastIndex: 0,
    };
    return {
      id,
      address,
      role: this.#isClosed ? 'stopped' : 'spare',
      ready: !this.#isClosed && isReplicaReady(replica),
      term: 0,
      leader,
      leaderAddress,
      ...indexes,
      clusterTime: 0,
      clusterId,
      storeId: '',
      store: this.#options.node.store.kind,
      membership: undefined,
      transferTo: undefined,
      unhealthy: replica.waitsFor || undefined,
      pendingCommands: 0,
      replica,
    };
  }

  metrics(): readonly Metric[] {
    if (this.#served !== undefined) return this.#served.view.metrics();
    const { http: listener, tls } = this.#options.listeners;
    return [...listener.connections.metrics(), ...processMetrics(tls?.expiresAt), ...this.#own()];
  }

  #own(): Metric[] {
    return replicaMetrics(this.replica.status(), this.#raft?.status().role === 'leader');
  }

  #settings(): ReplicaSettings {
    const { clusterId: storedClusterId, formerClusterId, soleVoterUpTo } = this.#options.stored;
    const { id, address, holdLevel: holdsLevel, settings } = this.resolved;
    const { node, discovery } = this.#options;
    const { zone, voters, createUntil, fixedList, isEphemeral, manualRecovery } = discovery;
    const vacancy = isEphemeral ? vacantAfterMs(node.store.kind, this.resolved) : undefined;
    const { electionTimeoutMs } = settings;
    const rules = { createUntil, fixedList, manualRecovery, vacantAfterMs: vacancy };
    const machines = [...this.emptyRegistry.machines.known];
    const versions = { release: RELEASE, newestLevel: NEWEST_LEVEL, holdsLevel, machines };
    const abilities = { ...versions, budget: stateBudget(settings.maxStateBytes) };
    const store = { storedClusterId, formerClusterId, soleVoterUpTo, isEphemeral };
    return {
      id,
      address,
      zone,
      voters,
      ...rules,
      ...store,
      storedLog: this.#options.stored.log,
      hasSecret: node.secret !== undefined,
      isAdvertised: this.#options.isAdvertised,
      electionTimeoutMs,
      versions: abilities,
    };
  }

  async #editStore(edit: StoreEdit): Promise<void> {
    const { idle } = this.#options;
    // A survivor without data begins with what a new cluster would.
    if (edit.type === 'recover' && !edit.hasData && chooseOrigin(this.#originFacts()) === 'file') {
      await idle.empty();
      await idle.release();
      await this.#writeOrigin();
    }
    await idle.edit(edit, this.#owner());
  }

  #owner(): StoreOwner {
    const { id, address, clusterName } = this.resolved;
    const { environment, node, listeners } = this.#options;
    const newMachine = (): ReturnType<StoreOwner['newMachine']> =>
      replayingInto(emptyRegistry(this.resolved), environment);
    return {
      id,
      address,
      clusterName,
      skipEntries: node.skipEntries,
      newMachine,
      backups: listeners.backups,
    };
  }

  #spareReport(): StatusReport {
    const { clusterName } = this.resolved;
    const certificate = this.#options.listeners.tls?.warning;
    return reportOf(this.status(), { revision: 0, clusterName, certificate });
  }

  /**
   * Makes the HTTP gateway serve the running node, or without one, the replica's view as a spare.
   */
  #show(served: ServedRegistry | undefined): void {
    this.#served = served;
    const { http: listener, tls } = this.#options.listeners;
    const replica = (): ReplicaStatus => this.replica.status();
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
        void served.node.stopped.then((why) => why && this.replica.fail(why));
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
        if (isRemoved) await served?.stopRemoved();
        else await served?.node.stop();
        this.#raft = undefined;
        this.#options.listeners.backups?.attach(undefined);
        this.#show(undefined);
      },
    };
  }

  /**
   * Hands the replica's role over, for `handOverMs` at most, and then ends the replica. A repeated
   * call with 0 also aborts the final snapshot.
   */
  leave(handOverMs: number): void {
    if (this.#isLeaving && handOverMs === 0) this.#skipSnapshot.abort();
    this.#isLeaving = true;
    this.replica.leave(handOverMs);
  }

  async #serve(
    start: NodeStart,
    signal: AbortSignal,
    onStarting: (node: RaftNode) => void,
  ): Promise<ServedRegistry> {
    const { node, registry, listeners, discovery, environment, idle } = this.#options;
    const isNew = start.type === 'bootstrap';
    await idle.release();
    const origin = isNew ? await this.#writeOrigin() : undefined;
    const peers = isNew ? { [node.id]: this.resolved.address } : {};
    const served = await serveRegistry({ ...node, peers, signal }, registry, listeners, {
      onStarting,
      onLeadership: this.leaderships.changed,
      metrics: () => this.#own(),
      skipSnapshot: this.#skipSnapshot.signal,
      replica: {
        voters: discovery.voters,
        isEphemeral: discovery.isEphemeral,
        acceptor: this.#port.attach,
        joins: start.type === 'join' ? start.cluster : undefined,
        status: () => this.replica.status(),
      },
    });
    this.#show(served);
    if (isNew && origin !== 'backup') {
      const state = origin === 'empty' ? 'with no data' : 'from the backup';
      const text = `no cluster was found, so this replica has bootstrapped a new one ${state}`;
      const remedy = 'If that is unexpected, see docs/operators/runbooks/lost-replicas.md';
      environment.log('warn', `${text}: ${this.replica.clusterId}. ${remedy}`);
    }
    return served;
  }

  /** The rule that has let this replica begin has asked `create` already. */
  #originFacts(): OriginFacts {
    const { listeners, discovery } = this.#options;
    const hasBackup = listeners.backups?.hasBackup === true;
    return {
      mode: 'replica',
      mayCreate: true,
      hasBackup,
      hasFile: discovery.restore !== undefined,
    };
  }

  #writeOrigin(): Promise<Origin> {
    const { node, discovery, listeners, environment } = this.#options;
    const { id, clusterName } = this.resolved;
    const { store } = node;
    const peers = { [id]: OWN_SEED_ADDRESS };
    const emptyState = (): AsyncIterable<Uint8Array> =>
      emptyRegistry({ ...this.resolved, machines: [] }).snapshot();
    const writers = {
      backup: () => listeners.backups?.writeSeed(store, id),
      file: async () => {
        const file = await sourceOfRestore(discovery.restore!, environment);
        await restoreForReplica({ file, store, id, clusterName, peers });
      },
      empty: () => writeEmptySeed(store, this.resolved, emptyState(), environment),
    };
    return writeOrigin(this.#originFacts(), writers, environment);
  }
}
