import type { HoldfastError, StateVerification, StopPlan } from '../base/index.ts';
import type {
  BackupOptions,
  CallOptions,
  Duration,
  Jobs,
  Registry,
  RegistryOptions,
  ReplicaCare,
  Verification,
  VerifyOptions,
} from '../client/index.ts';
import {
  embeddedRegistry,
  othersOverTcp,
  type EmbeddedParts,
  type Peers,
} from '../client/embedded.ts';
import { registrySettings, type RegistrySettings } from '../client/values/settings.ts';
import type { Metric } from '../metrics/index.ts';
import type { OpenChannel } from '../protocol/index.ts';
import type { HttpNode } from '../gateways/http/index.ts';
import { renewable, type RenewableTls } from '../transport/index.ts';
import type { LoginKeys } from '../wire/index.ts';
import type { AutoBackups } from '../backups/index.ts';
import { backupMetrics } from './backup-metrics.ts';
import type { AutoBackupOptions } from './backup-options.ts';
import { loggingTo } from './client-log.ts';
import { openBackups } from './open-backups.ts';
import { shownConfiguration } from './configuration.ts';
import { NodeControls, type EmbeddedNode, type NodeContext, memberTls } from './embedded-node.ts';
import { diagnosticsOf } from './diagnostics.ts';
import type { EtcdApiServer } from '../gateways/etcd/index.ts';
import { etcdServer, etcdView, withEtcdNames } from './etcd-gateway.ts';
import { openHttpListener, type ListenerOptions, type HttpListener } from './http-listener.ts';
import { NodeLogger, systemEnvironment, type NodeStatus, type RaftNode } from '../node/index.ts';
import { registryView } from './http-view.ts';
import { Leaderships, type LeadingNode } from './leaderships.ts';
import { LocalMachines, type LocalDefinition } from './local-machines.ts';
import { NodeStop, type Stoppable } from './node-stop.ts';
import { PageRegistries } from './page-registries.ts';
import { processMetrics } from './process-metrics.ts';
import {
  startServer,
  type Diagnose,
  type RunningServer,
  type ServerHooks,
  type ServerOptions,
  type ServiceLimits,
} from '../server/index.ts';
import { resolveOptions } from '../server/lifecycle/server-options.ts';
import { systemTimers } from '../system/index.ts';

export interface StopOptions {
  /**
   * For a replica: overrides its option `handOver`. It also bounds the drain of jobs. With 0 it
   * stops at once and stays a member.
   */
  readonly handOver?: Duration;
}

/** A node of the locking registry in this process. */
export interface HoldfastNode extends EmbeddedNode, ReplicaCare {
  /**
   * The registry, accessed through this node. Requests that need the leader are forwarded to it.
   */
  readonly registry: Registry;
  /** Queues and schedules, whose handlers run in this process. */
  readonly jobs: Jobs;
  /**
   * Returns the calls of one of the state machines in `machines`, used through this node. They are
   * those of a client, plus `effects`.
   *
   * @throws HoldfastError `invalid-argument` for a definition without a name
   */
  machine<Calls>(definition: LocalDefinition<Calls>): Calls;
  /**
   * A backup of the whole registry, taken from this node: the bytes that `saveBackup` writes into a
   * file and `restoreBackup` reads. Rejects like `HoldfastClient.backup` when it is interrupted.
   */
  backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
  /**
   * See `EmbeddedNode.stop`. A replica that holds data also waits until other replicas have
   * replaced it, for `handOver` at most. A later call can shorten that wait; with `handOver: 0` it
   * also ends the wait for a snapshot.
   */
  stop(options?: StopOptions): Promise<void>;
}

const NOTHING_COMPARED: StateVerification = { index: 0, diverged: false, members: [] };

export type RegistryNodeSetup = ServerOptions &
  ListenerOptions &
  AutoBackupOptions & {
    readonly registry?: RegistryOptions;
    readonly etcd?: boolean;
  };

/**
 * The TLS state, logger and gateways that a process sets up before its node starts. A replica keeps
 * them while its nodes start and stop.
 */
export interface Listeners {
  readonly tls: RenewableTls | undefined;
  readonly log: NodeLogger;
  readonly http: HttpListener;
  readonly etcd: EtcdApiServer | undefined;
  readonly backups?: AutoBackups | undefined;
  readonly hooks?: Pick<ServerHooks, 'downtime' | 'offlineRenewals' | 'environment' | 'localStage'>;
}

/** The callbacks and metrics that a replica passes to each node that it starts. */
interface ReplicaHooks extends Required<Pick<ServerHooks, 'replica' | 'onStarting'>> {
  readonly onLeadership: Leaderships['changed'];
  readonly metrics: () => readonly Metric[];
  /** Aborted when a stopping node must not wait for its final snapshot. */
  readonly skipSnapshot: AbortSignal;
}

/** A node with the members that a shutdown and a service use, and no program. */
export interface StartedRegistry extends HoldfastNode, Stoppable, LeadingNode {
  readonly localMachines: LocalMachines;
}

export interface ServedRegistry {
  readonly node: StartedRegistry;
  readonly server: RunningServer;
  readonly view: HttpNode;
  readonly peers: () => Peers;
  /** Stops a removed node without a final snapshot: its store will not be read again. */
  readonly stopRemoved: () => Promise<void>;
}

export async function openListeners(
  options: RegistryNodeSetup,
  limits: ServiceLimits,
  log: NodeLogger,
): Promise<Listeners> {
  const etcd = await etcdServer(options.etcd);
  const listener = await openHttpListener(options, limits, log, etcd);
  return { tls: options.tls && renewable(options.tls), log, http: listener, etcd };
}

export async function startRegistryNode(given: RegistryNodeSetup): Promise<ServedRegistry> {
  const log = new NodeLogger(given);
  const backups = await openBackups(given, resolveOptions(given), systemEnvironment(log));
  const started = startWithParts(given, { backups, log });
  const close = (): void => backups?.close();
  started.then(({ server }) => server.stopped).then(close, close);
  return await started;
}

/** `startRegistryNode` with parts that outlive the node. */
export async function startWithParts(
  given: RegistryNodeSetup,
  parts: Pick<Listeners, 'log' | 'backups' | 'hooks'>,
): Promise<ServedRegistry> {
  const { log } = parts;
  const { serviceLimits } = resolveOptions(given);
  const tls = memberTls(given, log);
  const options = { ...given, ...(tls && { tls }) };
  const settings = registrySettings(options.registry ?? {});
  const listeners = { ...(await openListeners(options, serviceLimits, log)), ...parts };
  const { http: listener } = listeners;
  const served = await serveRegistry(options, settings, listeners).catch((error: unknown) => {
    listener.close();
    throw error;
  });
  void served.server.stopped.then(() => listener.close());
  listener.started(served.view);
  return served;
}

/** Starts a node, and accepts its clients. The caller serves the result's `view` over HTTP. */
export async function serveRegistry(
  options: RegistryNodeSetup,
  settings: RegistrySettings,
  { tls, log, http: listener, etcd, backups, hooks }: Listeners,
  ofReplica?: ReplicaHooks,
): Promise<ServedRegistry> {
  const leaderships = new Leaderships(options.id);
  /** The running node; undefined until it takes part in its cluster. */
  let started: ServedRegistry | undefined;
  const { connections } = listener;
  const server = await startServer(options, {
    log,
    connections,
    diagnose: diagnoseOf(options, { tls, log }, () => started),
    onLeadership: leaderships.changed,
    backups: () => backups?.status(),
    onHttp: listener.onHttp,
    onStarting: (node: RaftNode) => listener.starting(() => node.status().unhealthy),
    ...hooks,
    ...ofReplica,
  });
  backups?.attach(server);
  void server.stopped.then(() => etcd?.close());
  const environment = options.environment ?? loggingTo(log);
  const { clusterName = '' } = options;
  const common = { nodeId: server.node.id, clusterName, environment, settings, tls: options.tls };
  // Looks the service up each time, since a reinstall replaces it.
  const openChannel: OpenChannel = (events) => server.service.openChannel(events);
  const nodeKeys = (): LoginKeys | undefined => server.service.nodeKeys;
  const peers = (): Peers => peersOf(server.node, options.routes);
  const others = othersOverTcp({ ...common, nodeKeys }, peers);
  const parts = embeddedRegistry({ ...common, openChannel, nodeKeys, others });
  const stopTimeoutMs = options.settings?.stopTimeoutMs;
  const around = { leaderships, tls, log, connections, stopTimeoutMs, environment, backups };
  const node = new RegistryNode(server, parts, around, etcd, ofReplica?.skipSnapshot);
  const view = Object.assign(registryView(server, parts, new PageRegistries(server, common)), {
    metrics: () => withEtcdNames([...node.metrics(), ...(ofReplica?.metrics() ?? [])], etcd),
  });
  started = { node, server, view, peers, stopRemoved: () => node.stopServing() };
  etcd?.started(etcdView(server, tls !== undefined, options.etcdVersion));
  return started;
}

function peersOf(node: RaftNode, routes: ServerOptions['routes']): Peers {
  const { clusterId, membership } = node.status();
  const routed = new Map(Object.entries(routes ?? {}));
  const members = clusterId === '' ? [] : Object.entries(membership?.members ?? {});
  const others = members.filter(([id]) => id !== node.id);
  return { clusterId, addresses: others.map(([id, { address }]) => routed.get(id) ?? address) };
}

function diagnoseOf(
  options: RegistryNodeSetup,
  { tls, log }: Pick<Listeners, 'tls' | 'log'>,
  started: () => ServedRegistry | undefined,
): Diagnose {
  return diagnosticsOf({
    log,
    metrics: () => started()?.view.metrics() ?? processMetrics(tls?.expiresAt),
    configuration: () => ({
      ...shownConfiguration(options),
      address: started()?.server.address,
      limits: started()?.server.registry.view.limits,
      logLevel: log.level,
    }),
    compareMachines: async (asked) => {
      const server = started()?.server;
      if (server === undefined) return NOTHING_COMPARED;
      const { machines, jobs } = server.registry.view;
      if (machines.inForce.size === 0 && jobs === undefined) return NOTHING_COMPARED;
      return await server.node.compareStates({ ...asked, onlyEntries: true });
    },
  });
}

interface RegistryContext extends NodeContext, Pick<Listeners, 'backups'> {
  readonly stopTimeoutMs: number | undefined;
  readonly environment: { now(): number };
}

class RegistryNode extends NodeControls implements HoldfastNode {
  readonly registry: Registry;
  readonly jobs: Jobs;
  readonly address: string;
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly stopper: NodeStop;
  readonly #server: RunningServer;
  readonly #parts: EmbeddedParts;
  readonly localMachines: LocalMachines;
  readonly #etcd: EtcdApiServer | undefined;
  readonly #backups: AutoBackups | undefined;
  readonly #skipSnapshot: AbortSignal | undefined;

  constructor(
    server: RunningServer,
    parts: EmbeddedParts,
    around: RegistryContext,
    etcd: EtcdApiServer | undefined,
    skipSnapshot: AbortSignal | undefined,
  ) {
    super(() => server.node, around);
    this.#backups = around.backups;
    this.#etcd = etcd;
    this.#skipSnapshot = skipSnapshot;
    this.registry = parts.registry;
    this.jobs = parts.registry.jobs;
    this.address = server.address;
    this.#server = server;
    this.#parts = parts;
    this.localMachines = new LocalMachines(
      () => server.registry.view,
      around.leaderships,
      around.log.warn,
      systemTimers,
    );
    this.stopper = new NodeStop(
      { handOverMs: undefined, stopTimeoutMs: around.stopTimeoutMs },
      {
        now: () => around.environment.now(),
        program: {
          client: () => parts.registry,
          effects: this.localMachines,
          leaderships: around.leaderships,
        },
        leave: (plan) => this.#leave(plan),
      },
    );
    this.stopped = this.#closeRegistryWhenOver();
    void this.stopped.then(() => around.leaderships.end());
  }

  override status(): NodeStatus {
    const backups = this.#backups?.status();
    return { ...super.status(), ...(backups && { backups }) };
  }

  override metrics(): readonly Metric[] {
    const ofBackups = backupMetrics(this.#backups?.status());
    return [...super.metrics(), ...this.#server.service.metrics(), ...ofBackups];
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    return this.#parts.registry.machine(
      this.localMachines.withLocal(definition, () => this.status()),
    );
  }

  backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    return this.#parts.backup(options);
  }

  verify(options?: VerifyOptions): Promise<Verification> {
    return this.#parts.replicas.verify(options);
  }

  quarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.quarantine(id, options);
  }

  endQuarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.endQuarantine(id, options);
  }

  reinstall(id: string, options?: CallOptions): Promise<void> {
    return this.#parts.replicas.reinstall(id, options);
  }

  async #leave({ snapshotMs }: StopPlan): Promise<void> {
    // A sole node has no other node's state to get, so no command may follow its last snapshot.
    const { node, registry, service } = this.#server;
    const isAlone = Object.keys(node.members ?? {}).length === 1;
    if (isAlone && registry.machines.inForce.size > 0) service.stopAccepting();
    await node.saveForRestart(this.#skipSnapshot, snapshotMs);
    await this.stopServing();
  }

  async stopServing(): Promise<void> {
    await this.#etcd?.stopping();
    await this.#server.stop();
  }

  async #closeRegistryWhenOver(): Promise<HoldfastError | undefined> {
    const why = await this.#server.stopped;
    if (why !== undefined) this.#parts.nodeFailed(why.message);
    await this.registry.close();
    return why;
  }
}
