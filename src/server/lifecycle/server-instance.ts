/** One instance of a server's node. A reinstall ends one instance and starts the next. */
import { isIP } from 'node:net';
import { JobsMachine } from '../../jobs/index.ts';
import {
  createNode,
  type Environment,
  type NodeLogger,
  type NodeId,
  type NodeOptions,
  type NodeStatus,
  type RaftNode,
} from '../../node/index.ts';
import { oneLine, type BackupStatus, type HoldfastError } from '../../base/index.ts';
import type { ConnectionTracker } from '../../connections/index.ts';
import { shedding, RegistryStateMachine } from '../../registry/index.ts';
import type { Downtime, RegistryLimits } from '../../registry/index.ts';
import {
  renewable,
  ruleOf,
  TcpTransport,
  tcpLimitsOf,
  type RenewableTls,
  type TcpTransportOptions,
  type HttpHandler,
} from '../../transport/index.ts';
import { certificateNames, isLocalhost, isLoopback } from '../../wire/index.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import { clientOn } from '../requests/connected-client.ts';
import type { Diagnose, Maintain } from '../requests/handler-context.ts';
import { LimitsNotice } from './limits-notice.ts';
import { hostedMachinesOf } from './machine-options.ts';
import { MachineActivity } from '../monitoring/machine-activity.ts';
import { UnhandledEffects } from '../monitoring/unhandled-effects.ts';
import { RegistryService } from '../registry-service.ts';
import type { RegistryServiceOptions } from '../service-options.ts';
import type { ResolvedOptions, ServerTls } from './server-options.ts';
import { nodeBudgets } from './state-budget.ts';
import { trackConnections } from './track-connections.ts';
import { runTreeWork } from './hash-tree-scheduler.ts';
import { type ServiceStage, serviceUpgrades, StoreSharers } from './service-upgrades.ts';
import { datedState, WallClock } from './wall-clock.ts';
import { rejectingStartOn } from './stored-kind.ts';

/** The parts and hooks from the server's owner, used by every instance of its node. */
export interface ServerHooks {
  /** This node's own log store, not opened yet. */
  readonly store: NodeOptions['store'];
  readonly log: NodeLogger;
  /** Aborts the start. */
  readonly signal?: AbortSignal | undefined;
  /** Tracks the connections on all ports of the node. By default each instance has its own. */
  readonly connections?: ConnectionTracker;
  /** Serves diagnostic requests; see `Diagnose`. */
  readonly diagnose?: Diagnose;
  /** Passed on to the node as the option of the same name; see `NodeOptions`. */
  readonly onLeadership?: NodeOptions['onLeadership'];
  /** See `NodeOptions`. */
  readonly checkOrigin?: NodeOptions['checkOrigin'];
  /** Called before a node is started. */
  readonly onStarting?: (node: RaftNode) => void;
  /** Receives the HTTP connections to the node's port; without it they are closed. */
  readonly onHttp?: HttpHandler | undefined;
  readonly backups?: () => BackupStatus | undefined;
  /** Replaces the system's environment, and logs to `log` too. */
  readonly environment?: Environment;
  /**
   * For the only node of a cluster: how long it has not run, which then counts for sessions, and
   * the ms that they had left before, as far as they are known.
   */
  readonly downtime?: Downtime;
  /** See `SessionLeases.offlineRenewals`. */
  readonly offlineRenewals?: () => (session: number) => number;
  /** Present for a service on one machine. Replicas always count as production. */
  readonly localStage?: ServiceStage;
  /** Closes the node's port to whoever lacks this key: see `port-key.ts`. */
  readonly portKey?: string | undefined;
  /** Present if the node belongs to a replica, whose port it shares. */
  readonly replica?: {
    readonly voters: number;
    readonly acceptor: TcpTransportOptions['acceptor'];
    readonly joins: NodeOptions['joins'];
    readonly status: () => Pick<NodeStatus, 'replica' | 'missing'>;
  };
}

export interface ServerInstance {
  readonly node: RaftNode;
  readonly service: RegistryService;
  readonly registry: RegistryStateMachine;
  /** Stops the node's background tasks. */
  readonly stopBackgroundTasks: () => void;
  /**
   * Resolves to the reason why this node could not reconnect to these voters with an empty store,
   * or to undefined. See `TcpTransport`.
   */
  readonly whyCannotRejoin?: (voters: readonly NodeId[]) => Promise<string | undefined>;
}

export interface InstanceOptions {
  /** The audit log; undefined without the option `audit`. */
  readonly audit: AuditLog | undefined;
  readonly resolved: ResolvedOptions;
  readonly environment: Environment;
  /** The initial members; empty to join an existing cluster. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** Passed on to the node as the option of the same name; see `NodeOptions`. */
  readonly joins: NodeOptions['joins'];
  /**
   * The cluster level that the node had applied before a reinstall; undefined without a reinstall.
   */
  readonly previousLevel: number | undefined;
  readonly maintain: Maintain;
  readonly fatal: (error: HoldfastError) => void;
  readonly hooks: ServerHooks;
}

/**
 * Creates and connects the node, its registry, its transport and its client service. Nothing is
 * opened before the node is started.
 */
export function assembleInstance(setup: InstanceOptions): ServerInstance {
  const { resolved, environment, peers, joins, maintain, fatal, hooks } = setup;
  const { id, clusterName, address, settings } = resolved;
  const { registry, activity } = registryOf(setup);
  const secured = tlsOf(resolved.tls);
  const wallClock = datesOf(registry, environment);
  const connections = trackerOf(setup);
  const sharers = hooks.localStage && new StoreSharers();
  const port = { ...secured, connections };
  const transport = transportOf(setup, port, (): RegistryService => service, sharers);
  const nodeOptions: NodeOptions = {
    id,
    clusterName,
    address,
    peers,
    joins,
    service: upgradesOf(setup, registry, sharers),
    downtime: (hooks.replica ?? hooks.downtime) && datedState(registry),
    store: hooks.store,
    transport,
    stateMachine: registry,
    notes: wallClock,
    environment,
    settings,
    ...beginningOf(setup),
    shedding,
    autopilot: hooks.replica,
    holdLevel: resolved.holdLevel,
    skipEntries: resolved.skipEntries,
    ...nodeBudgets({ store: hooks.store, settings: resolved.chosenSettings }),
    onApplied: () => {
      wallClock?.reached(registry.view.time);
      service.applied();
      notice.applied();
    },
    isObserved: () => resolved.machines.length > 0 || service.isObserved,
    onLeaderChanged: () => service.leaderChanged(),
    onLeadership: hooks.onLeadership,
    onFatal: (error) => {
      service.close();
      fatal(error);
    },
  };
  const notice = noticeOf(setup, registry);
  const unhandled = unhandledOf(setup, registry);
  const node = createNode(nodeOptions);
  hooks.onStarting?.(node);
  const service = new RegistryService({
    node,
    registry,
    clusterName,
    environment,
    limits: resolved.serviceLimits,
    connections,
    capacity: settings,
    maintain,
    diagnose: hooks.diagnose,
    replica: hooks.replica?.status,
    backups: hooks.backups,
    ...securityOf(setup, secured.tls),
    previousLevel: setup.previousLevel,
    audit: setup.audit,
    activity,
    unhandled,
  });
  const tasks = [{ stop: runTreeWork(registry, environment) }, notice, unhandled];
  const stopBackgroundTasks = (): void => tasks.forEach((task) => task.stop());
  const whyCannotRejoin = transport.whyCannotRejoin.bind(transport);
  return { node, service, registry, stopBackgroundTasks, whyCannotRejoin };
}

function securityOf(
  { resolved }: InstanceOptions,
  tls: RenewableTls | undefined,
): Pick<RegistryServiceOptions, 'tls' | 'peerRule' | 'exposure'> {
  const { host } = resolved.listen;
  const isOnLoopback = isLocalhost(host) || (isLoopback(host) && isIP(host) !== 0);
  const exposure = { isOnLoopback, isInsecure: resolved.protection.isInsecure };
  return { tls, peerRule: ruleOf(tls, resolved.id), exposure };
}

function unhandledOf(
  { environment }: InstanceOptions,
  registry: RegistryStateMachine,
): UnhandledEffects {
  const isLeader = (): boolean => registry.leaderSide.isLeading;
  return new UnhandledEffects({ registry: registry.view, environment, isLeader });
}

function noticeOf(
  { resolved, environment }: InstanceOptions,
  registry: RegistryStateMachine,
): LimitsNotice {
  const { limits: configured, settings } = resolved;
  const activeLimits = (): RegistryLimits => registry.view.limits;
  return new LimitsNotice({ activeLimits, configured, settings, environment });
}

function upgradesOf(
  { resolved, hooks }: InstanceOptions,
  registry: RegistryStateMachine,
  sharers: StoreSharers | undefined,
): NodeOptions['service'] {
  const stage = stageOf(hooks);
  const { levelDelayMs } = resolved.chosenSettings;
  return stage && serviceUpgrades(registry, { stage, levelDelayMs, sharers });
}

function stageOf({ replica, localStage }: ServerHooks): ServiceStage | undefined {
  return replica === undefined ? localStage : 'production';
}

function trackerOf({ hooks, environment, resolved, audit }: InstanceOptions): ConnectionTracker {
  const { serviceLimits, settings } = resolved;
  const tracker =
    hooks.connections ??
    trackConnections(environment.log.bind(environment), serviceLimits, settings);
  tracker.onUntrusted = (socket) => {
    const [name = ''] = certificateNames(socket.getPeerX509Certificate()!);
    const attempt = { method: 'certificate', name: oneLine(name) } as const;
    audit?.loginFailed(attempt, 'wrong-certificate', clientOn(socket));
  };
  return tracker;
}

function transportOf(
  { resolved, environment, hooks }: InstanceOptions,
  port: Pick<TcpTransportOptions, 'tls' | 'connections'>,
  service: () => RegistryService,
  sharers: StoreSharers | undefined,
): TcpTransport {
  return new TcpTransport({
    ...resolved.listen,
    environment,
    routes: resolved.routes,
    limits: tcpLimitsOf(resolved.settings),
    ...port,
    onClient: (connection) => {
      sharers?.connected(connection);
      return service().serveClient(connection);
    },
    onHttp: hooks.onHttp,
    portKey: hooks.portKey,
    acceptor: hooks.replica?.acceptor,
  });
}

/** Adds dates to the results of history queries, if the environment has a wall clock. */
function datesOf(registry: RegistryStateMachine, environment: Environment): WallClock | undefined {
  if (environment.date === undefined) return undefined;
  const clock = new WallClock(environment.date.bind(environment), registry);
  registry.datedBy(clock);
  return clock;
}

/**
 * Stops an instance. Clients are notified first, so that they move to other nodes during the
 * leadership transfer.
 */
export async function stopInstance({
  node,
  service,
  stopBackgroundTasks,
}: ServerInstance): Promise<void> {
  service.stopAccepting();
  await node.stop();
  stopBackgroundTasks();
  service.close();
}

function tlsOf(tls: ServerTls | undefined): { readonly tls?: RenewableTls } {
  return tls === undefined ? {} : { tls: renewable(tls) };
}

function registryOf({ resolved, environment, hooks }: InstanceOptions): {
  readonly registry: RegistryStateMachine;
  readonly activity: MachineActivity;
} {
  const machines = hostedMachinesOf(resolved.machines);
  const isLeader = (): boolean => registry.leaderSide.isLeading;
  const observer = new MachineActivity(environment, [...machines.keys()], isLeader);
  const jobs = new JobsMachine();
  const registry = new RegistryStateMachine({
    queriesUnused: stageOf(hooks) === 'production',
    limits: resolved.limits,
    machines,
    jobs,
    observer,
  });
  registry.leaderSide.leases.downtime = hooks.downtime;
  registry.leaderSide.leases.offlineRenewals = hooks.offlineRenewals;
  return { registry, activity: observer };
}

function beginningOf({
  hooks,
  resolved,
}: InstanceOptions): Pick<
  NodeOptions,
  'beginsAlone' | 'beginsAtDate' | 'checkOrigin' | 'checkStoredKind' | 'protection'
> {
  return {
    beginsAlone: resolved.peers.size === 1,
    // A store in memory is for tests and examples, which expect small revisions.
    beginsAtDate: hooks.store.kind !== 'memory',
    checkOrigin: hooks.checkOrigin,
    checkStoredKind: rejectingStartOn('own-machine'),
    protection: resolved.protection,
  };
}
