/** Runs a node of the registry with its ports. It builds no client for the program. */
import type { AutoBackups } from '../../backups/index.ts';
import { SharedCall, stopPlan, type StopPlan } from '../../base/index.ts';
import { namedForNode, type DialOptions } from '../../client/embedded.ts';
import type { EtcdApiServer } from '../../gateways/etcd/index.ts';
import type { HttpNode } from '../../gateways/http/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { NodeLogger, RaftNode } from '../../node/index.ts';
import { startServer } from '../../server/index.ts';
import type { RunningServer, ServerHooks } from '../../server/index.ts';
import { RenewableTls } from '../../transport/index.ts';
import type { NodeControls } from '../backends/backend.ts';
import { loggingTo } from '../client-log.ts';
import { Leaderships } from '../leaderships.ts';
import type { NodeSetup } from '../setup/setup.ts';
import { backupMetrics } from './backup-metrics.ts';
import { diagnosticsOf } from './diagnostics.ts';
import { etcdView } from './etcd-gateway.ts';
import { openHttpListener, type HttpListener } from './http-listener.ts';
import { registryView } from './http-view.ts';
import { PageRegistries } from './page-registries.ts';
import { raftControls } from './raft-controls.ts';
import { onDemand } from '../on-demand.ts';

/** What a process has before its node starts, and keeps while its nodes start and stop. */
export interface Around {
  readonly log: NodeLogger;
  readonly backups: AutoBackups | undefined;
  /** See `ConnectionTracker.isBackground`. */
  readonly isBackground?: boolean;
}

export interface Listeners extends Around {
  readonly tls: RenewableTls | undefined;
  readonly http: HttpListener;
  readonly etcd: EtcdApiServer | undefined;
}

/** What differs between the nodes that a process starts. */
export interface NodeParts extends Omit<ServerHooks, 'log'> {
  readonly store: LogStore;
  /** Those that a replica adds. */
  readonly metrics?: () => readonly Metric[];
  /** Aborted when a stopping node must not wait for its final snapshot. */
  readonly skipSnapshot?: AbortSignal;
}

export interface ServedRegistry {
  readonly node: NodeControls;
  readonly server: RunningServer;
  readonly view: HttpNode;
  /** For a client of this node. */
  readonly dialing: DialOptions;
  /** Saves a snapshot within the plan, and stops the node. A later call waits for the first. */
  readonly stop: (plan?: StopPlan) => Promise<void>;
  /** Stops the node without that snapshot, as when it is removed. */
  readonly stopAtOnce: () => Promise<void>;
}

export async function openListeners(
  setup: NodeSetup,
  around: Around,
  signal: AbortSignal | undefined,
): Promise<Listeners> {
  const { ports, server } = setup;
  const tls = server.tls && new RenewableTls(server.tls, around.log);
  const etcd = ports.etcd ? new (await onDemand.etcd()).EtcdApiServer() : undefined;
  const http = await openHttpListener(setup, { ...around, tls, signal, mounted: etcd });
  return { ...around, tls, http, etcd };
}

/** Starts a node whose ports close with it. */
export async function startRegistry(
  setup: NodeSetup,
  around: Around,
  parts: NodeParts,
): Promise<ServedRegistry> {
  const listeners = await openListeners(setup, around, parts.signal);
  const { http } = listeners;
  const served = await serveRegistry(setup, listeners, parts).catch((error: unknown) => {
    http.close();
    throw error;
  });
  void served.server.stopped.then(() => http.close());
  http.started(served.view);
  return served;
}

/** Starts a node, and accepts its clients. The caller serves the result's `view` over HTTP. */
export async function serveRegistry(
  setup: NodeSetup,
  listeners: Listeners,
  { metrics: ofReplica, skipSnapshot, ...hooks }: NodeParts,
): Promise<ServedRegistry> {
  const { tls, log, http, etcd, backups } = listeners;
  const leading = new Leaderships(setup.server.id);
  /** The running node; undefined until it takes part in its cluster. */
  let started: ServedRegistry | undefined;
  const server = await startServer(
    { ...setup.server, tls },
    {
      log,
      connections: http.connections,
      diagnose: diagnosticsOf(setup, listeners, () => started),
      onLeadership: leading.changed,
      backups: () => backups?.status(),
      onHttp: http.onHttp,
      onStarting: (node: RaftNode) => http.starting(() => node.status().unhealthy),
      ...hooks,
    },
  );
  backups?.attach(server);
  void server.stopped.then(() => etcd?.close());
  void server.stopped.then(() => leading.end());
  const node = controlsOf(server, listeners, leading);
  const dialing = dialingOf(setup, server, listeners);
  const view = Object.assign(registryView(server, new PageRegistries(server, dialing)), {
    // Only the route `/metrics` has etcd's names. A program that embeds the node may have its own
    // metrics with such names as `process_cpu_seconds_total`.
    metrics() {
      const own = [...node.metrics(), ...(ofReplica?.() ?? [])];
      return [...own, ...(etcd?.metrics(own) ?? [])];
    },
  });
  const stopAtOnce = async (): Promise<void> => {
    await etcd?.stopping();
    await server.stop();
  };
  const stopping = new SharedCall();
  const stop = (plan = stopPlan({ ...setup.stop, handOverMs: undefined })): Promise<void> =>
    stopping.run(() => saveForRestart(server, skipSnapshot, plan).then(stopAtOnce));
  started = { node, server, view, dialing, stop, stopAtOnce };
  etcd?.started(etcdView(server, tls !== undefined, setup.ports.etcdVersion));
  return started;
}

function controlsOf(
  server: RunningServer,
  { tls, log, http, backups }: Listeners,
  leading: Leaderships,
): NodeControls {
  const context = { address: server.address, leading, tls, log, connections: http.connections };
  const raft = raftControls(() => server.node, context);
  return {
    ...raft,
    registry: () => server.registry.view,
    status() {
      const saved = backups?.status();
      return { ...raft.status(), ...(saved && { backups: saved }) };
    },
    metrics: () => [
      ...raft.metrics(),
      ...server.service.metrics(),
      ...backupMetrics(backups?.status()),
    ],
  };
}

function dialingOf(setup: NodeSetup, server: RunningServer, { tls, log }: Listeners): DialOptions {
  const { id, clusterName, environment = loggingTo(log) } = setup.server;
  const settings = namedForNode({ environment, settings: setup.registry }, id);
  // It looks the service up each time, since a reinstall replaces that.
  return { clusterName, environment, settings, tls, nodeKeys: () => server.service.nodeKeys };
}

async function saveForRestart(
  { node, registry, service }: RunningServer,
  skip: AbortSignal | undefined,
  { snapshotMs }: StopPlan,
): Promise<void> {
  // A sole node has no other node's state to get, so no command may follow its last snapshot.
  const isAlone = Object.keys(node.members ?? {}).length === 1;
  if (isAlone && registry.machines.inForce.size > 0) service.stopAccepting();
  await node.saveForRestart(skip, snapshotMs);
}
