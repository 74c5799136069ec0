import { HoldfastError, optionNames, checkKnownOptions, type StopSettings } from '../base/index.ts';
import type { RegistryOptions } from '../client/index.ts';
import { registrySettings } from '../client/values/settings.ts';
import { checkBackupOptions, type AutoBackupOptions } from './backup-options.ts';
import { memberTls } from './embedded-node.ts';
import { isEtcdOn } from './etcd-option.ts';
import { exposureCheck, type SecretOptions } from './exposure.ts';
import { httpBinding, type HttpOptions } from './http-options.ts';
import { checkMachine } from './machine-option.ts';
import { nodeCode } from './node-loader.ts';
import type { HoldfastNode } from './registry-node.ts';
import type { ServerOptions, ServiceLimits } from '../server/index.ts';
import { addressSchema, nodeIdSchema, reportedEtcdVersion } from '../protocol/index.ts';
import { resolveOptions, type ResolvedOptions } from '../server/lifecycle/server-options.ts';
import type { StateMachineNode } from './state-machine-node.ts';
import { replicaTls, resolveDiscovery, type DiscoveryOptions } from './replica/options.ts';
import type { HoldfastService, ServiceOptions } from './service/api.ts';
import { serviceNamed } from './service/process-services.ts';
import { callerOf } from './service/reloads.ts';
import { resolveShutdown, type ShutdownOptions } from './shutdown/options.ts';
import type { Stoppable } from './node-stop.ts';
import { Participant } from './shutdown/participant.ts';
import { startWithShutdown } from './shutdown/process-shutdown.ts';
import { serveNode } from './thread/serve-thread.ts';
import { startThreadNode, type ThreadOptions } from './thread/start-thread.ts';
import { NodeLogger, type NodeSettings, type StateMachine } from '../node/index.ts';
import { warnOfSecondStart } from './second-start.ts';

/** The options of every node. */
export interface StartOptions
  extends
    SecretOptions,
    Omit<ServerOptions, 'peers' | 'limits' | 'serviceLimits' | 'machines' | 'audit'> {
  /**
   * The initial members with their addresses, this node included: the same list on each node.
   * Absent: this node is a single-node cluster. Empty: it joins an existing cluster, once it has
   * been added there with `addMember`.
   */
  readonly peers?: Readonly<Record<string, string>>;
  /**
   * Serves HTTP: probes, metrics, and a page that shows the cluster. `true`: on the node's own
   * port. Off by default.
   */
  readonly http?: boolean | Partial<HttpOptions>;
  /**
   * Takes SIGTERM and SIGINT, from this call on. At a signal your service drains, a replica hands
   * its role over meanwhile, the node stops, and the process exits. A `start` that still waits is
   * given up, and never settles. Off by default: the node then touches no signal.
   */
  readonly shutdown?: boolean | ShutdownOptions;
}

/** A node of the locking registry. */
export interface RegistryNodeOptions
  extends
    StartOptions,
    AutoBackupOptions,
    Pick<ServerOptions, 'limits' | 'serviceLimits' | 'machines' | 'audit'> {
  /** Options for this node's own `registry`. */
  readonly registry?: RegistryOptions;
  /**
   * Serves a part of etcd's v3 API over gRPC on the node's own port, so that etcd's clients can use
   * the registry. Off by default.
   */
  readonly etcd?: boolean;
  /**
   * The version of etcd that `/version` and `Status` report, for clients that demand a certain one.
   * It changes no behaviour. `3.5.24` by default.
   */
  readonly etcdVersion?: string;
  readonly stateMachine?: undefined;
}

/** One of many identical processes, which discover each other and decide which hold the data. */
export interface ReplicaOptions
  extends DiscoveryOptions, Omit<RegistryNodeOptions, NotForReplicas | 'listen'> {}

const NOT_FOR_REPLICAS = ['id', 'peers', 'routes', 'environment', 'stateMachine'] as const;
type NotForReplicas = (typeof NOT_FOR_REPLICAS)[number];

/**
 * The options of a node on its own thread. Pass `registry` and `shutdown` to `Holdfast.start`
 * instead.
 */
export type ServeThreadOptions =
  | Omit<NodeOptions<undefined>, 'registry' | 'shutdown' | 'stateMachine'>
  | Omit<ReplicaOptions, 'registry' | 'shutdown'>;

/** A node with your own state machine. */
export interface StateMachineNodeOptions extends StartOptions {
  /** The state machine: the same class with the same configuration on every node. */
  readonly stateMachine: StateMachine;
  readonly registry?: undefined;
}

/**
 * The options of `start`. One signature covers both kinds of nodes, so that the compiler reports a
 * mistake once: with two overloads, it would also reject every use of the node.
 */
interface NodeOptions<Machine extends StateMachine | undefined> extends Omit<
  RegistryNodeOptions,
  'listen' | 'registry' | 'stateMachine'
> {
  /**
   * Where to listen, `host:port`; port 0 selects a free port. Absent: at this node's address in
   * `peers`.
   */
  readonly listen?: string;
  /** Options for this node's own `registry`. */
  readonly registry?: RegistryOptions | undefined;
  /**
   * A state machine of your own in place of the registry: the same class with the same
   * configuration on every node.
   */
  readonly stateMachine?: Machine;
}

type AnyOptions = NodeOptions<StateMachine | undefined>;
type NamedOptions = (RegistryNodeOptions | StateMachineNodeOptions) & Pick<ServerOptions, 'peers'>;

/** The node that `start` resolves to. */
type NodeWith<Machine> = Machine extends undefined ? HoldfastNode : StateMachineNode;

const ofAll = {
  listen: true,
  advertise: true,
  clusterName: true,
  store: true,
  settings: true,
  tls: true,
  secret: true,
  insecure: true,
  holdLevel: true,
  skipEntries: true,
  http: true,
  log: true,
  logLevel: true,
  signal: true,
  shutdown: true,
} as const;
const ofStart = { id: true, peers: true, routes: true, environment: true, ...ofAll } as const;
const ofRegistry = {
  limits: true,
  serviceLimits: true,
  registry: true,
  machines: true,
  audit: true,
  backups: true,
  adopts: true,
  backupInterval: true,
  etcd: true,
  etcdVersion: true,
} as const;
const REGISTRY_NAMES = optionNames<RegistryNodeOptions>({
  ...ofStart,
  ...ofRegistry,
  stateMachine: true,
});
const ofReplica = {
  discover: true,
  create: true,
  voters: true,
  zone: true,
  handOver: true,
  ephemeral: true,
  manualRecovery: true,
  restore: true,
  ...ofAll,
  ...ofRegistry,
} as const;
const REPLICA_NAMES = optionNames<ReplicaOptions>(ofReplica);
const { clusterName: _name, signal: _signal, ...ofService } = ofReplica;
const SERVICE_NAMES = optionNames<ServiceOptions>({
  ...ofService,
  endpoints: true,
  data: true,
  thread: true,
  user: true,
  password: true,
  token: true,
});
const THREAD_NAMES = optionNames<ThreadOptions>({
  thread: true,
  registry: true,
  log: true,
  signal: true,
  shutdown: true,
});
const MACHINE_NAMES = optionNames<StateMachineNodeOptions>({
  ...ofStart,
  registry: true,
  stateMachine: true,
});

/**
 * Returns this process's part in the service with that name: the same object at each call, also in
 * a reloaded module or another bundle. It starts nothing. The environment chooses where the data
 * live: see docs/developers/how-to/production.md.
 *
 * @throws HoldfastError `invalid-argument` for an invalid name or an unknown option
 * @example
 * export const node = Holdfast.service('shop');
 * node.jobs.cron('report', '0 2 * * *', sendReport);
 * // Where the server starts:
 * await node.start();
 */
function service(name: string, options?: ServiceOptions): HoldfastService {
  if (options !== undefined) checkKnownOptions('Holdfast.service', options, SERVICE_NAMES);
  return serviceNamed(name, options, () => callerOf(service));
}

/**
 * Starts a node in this process. Resolves when the node takes part in its cluster; it may not have
 * a leader yet. The first start of a cluster waits until all initial members have connected.
 *
 * With `discover` it starts a replica, and resolves when an orchestrator may stop another one. It
 * rejects with `wrong-version` if the cluster uses a level or machine version that this code lacks.
 *
 * With `thread` the node runs in that Worker: see `Holdfast.serveThread`.
 *
 * @throws HoldfastError `invalid-argument` for invalid options, `address-in-use`, `data-directory`,
 * `data-in-use`, `corrupt-data`, `configuration-mismatch` when peers or the stored membership
 * disagree with the options, `aborted` when `signal` ended the start.
 *
 * @example
 * await using node = await Holdfast.start({
 *   id: 'a',
 *   peers: { a: '10.0.0.1:7400', b: '10.0.0.2:7400', c: '10.0.0.3:7400' },
 *   store: new SqliteLogStore({ path: 'data/a.db' }),
 * });
 * await node.registry.put('config/rate', '100', { ttl: '10m' });
 */
function start<Machine extends StateMachine | undefined = undefined>(
  options: NodeOptions<Machine> | ReplicaOptions | ThreadOptions,
): Promise<NodeWith<Machine>>;
async function start(
  options: AnyOptions | ReplicaOptions | ThreadOptions,
): Promise<HoldfastNode | StateMachineNode> {
  const shutdown = resolveShutdown((options as typeof options | undefined)?.shutdown);
  if (shutdown === undefined) return startNode(options);
  const participant = new Participant(shutdown, stopSettingsOf(options), new NodeLogger(options));
  const node = await startWithShutdown(participant, (signal) => {
    const given = options.signal === undefined ? [] : [options.signal];
    return startNode({ ...options, signal: AbortSignal.any([signal, ...given]) });
  });
  if ('discover' in options && options.discover !== undefined) warnOfSecondStart(node, options);
  return node;
}

/** Validates the options. Those of a node in a Worker are unknown until it has started. */
function stopSettingsOf(options: AnyOptions | ReplicaOptions | ThreadOptions): StopSettings {
  const what = 'Holdfast.start';
  if (hasThread(options)) return { handOverMs: undefined, stopTimeoutMs: undefined };
  const { handOverMs, node } = isReplica(what, options)
    ? resolveDiscovery(options)
    : { handOverMs: undefined, node: resolveOptions(namedOptions(what, options)) };
  return { handOverMs, stopTimeoutMs: node.settings.stopTimeoutMs };
}

async function startNode(
  options: AnyOptions | ReplicaOptions | ThreadOptions,
): Promise<(HoldfastNode | StateMachineNode) & Stoppable> {
  if (hasThread(options)) return startThreadNode(options);
  if (isReplica('Holdfast.start', options)) return (await nodeCode.load()).startReplica(options);
  const named = namedOptions('Holdfast.start', options);
  const { startRegistryNode, startStateMachineNode } = await nodeCode.load();
  if (named.stateMachine === undefined) return (await startRegistryNode(named)).node;
  return startStateMachineNode(named);
}

/**
 * Runs a node in this Worker, so that a blocked event loop of your program does not disturb the
 * cluster. The node starts when the program gives the Worker to `Holdfast.start`, which also
 * reports every mistake in these options.
 *
 * @throws HoldfastError `invalid-argument` on the main thread, or when it is called twice
 * @example
 * // node.js
 * Holdfast.serveThread({ discover, create: true, store: new FileLogStore({ path }) });
 * // main.js
 * const node = await Holdfast.start({ thread: new Worker(new URL('node.js', import.meta.url)) });
 */
function serveThread(given: ServeThreadOptions): void {
  const what = 'Holdfast.serveThread';
  serveNode(given, async (replaced) => {
    const options: AnyOptions | ReplicaOptions = { ...given, ...replaced };
    for (const name of ['registry', 'shutdown'] as const) {
      if (options[name] === undefined) continue;
      throw new HoldfastError('invalid-argument', `${what}: give ${name} to Holdfast.start`);
    }
    const { startRegistryNode, startReplica } = await nodeCode.load();
    if (isReplica(what, options)) {
      const { handOverMs } = resolveDiscovery(options);
      return { node: await startReplica(options), handOverMs };
    }
    const named = namedOptions(what, options);
    if (named.stateMachine === undefined) return await startRegistryNode(named);
    const rule =
      'a node on its own thread always runs the registry: pass your state machines in `machines`';
    throw new HoldfastError('invalid-argument', `stateMachine: ${rule}`);
  });
}

/**
 * Whether the options have `thread`. If so, throws for any option that cannot be combined with it.
 */
function hasThread(options: object): options is ThreadOptions {
  const given: Readonly<Record<string, unknown>> = Object(options);
  if (given['thread'] === undefined) return false;
  const other = Object.keys(given).find((name) => !THREAD_NAMES.has(name));
  if (other === undefined) return true;
  const rule =
    'only registry, log, signal and shutdown go with thread. Pass the other options ' +
    'to Holdfast.serveThread, in the worker';
  throw new HoldfastError('invalid-argument', `${other} cannot be used with thread: ${rule}`);
}

/**
 * Whether the options have `discover` or `create`. If so, throws for any option that replicas lack.
 */
function isReplica(what: string, options: AnyOptions | ReplicaOptions): options is ReplicaOptions {
  const given: Readonly<Record<string, unknown>> = Object(options);
  if (given['discover'] === undefined && given['create'] === undefined) return false;
  const other = NOT_FOR_REPLICAS.find((name) => given[name] !== undefined);
  if (other !== undefined) {
    const rule =
      other === 'stateMachine'
        ? 'replicas always run the registry: pass your state machines in `machines`'
        : `replicas generate their own ids and find each other, so leave ${other} out`;
    throw new HoldfastError(
      'invalid-argument',
      `${other} cannot be used with discover or create: ${rule}`,
    );
  }
  checkKnownOptions(what, options, REPLICA_NAMES);
  return true;
}

/** Checks the names of the options, and fills in the addresses that were left out. */
function namedOptions(what: string, options: AnyOptions): NamedOptions {
  if (typeof options !== 'object' || options === null) {
    throw new HoldfastError('invalid-argument', `${what} takes an object of options`);
  }
  const { stateMachine, registry, ...others } = options;
  const isRegistry = stateMachine === undefined;
  if (!isRegistry && options.machines !== undefined) {
    const rule = 'use only one: leave stateMachine out, and pass all state machines in `machines`';
    throw new HoldfastError('invalid-argument', `machines and stateMachine: ${rule}`);
  }
  checkKnownOptions(what, options, isRegistry ? REGISTRY_NAMES : MACHINE_NAMES);
  if (!isRegistry && registry !== undefined) {
    const rule = 'a node runs the registry or a state machine of your own, not both';
    throw new HoldfastError('invalid-argument', `registry and stateMachine: ${rule}`);
  }
  if (Array.isArray(options.peers)) {
    const rule = "an object is expected, like { a: '10.0.0.1:7400', b: '10.0.0.2:7400' }";
    throw new HoldfastError('invalid-argument', `peers: ${rule}`);
  }
  const listen = options.listen ?? options.peers?.[options.id];
  if (listen === undefined) {
    const ids = Object.keys(options.peers ?? {}).join(', ');
    const lacking = ids === '' ? '' : `; peers lists ${ids}, but not '${options.id}'`;
    const rule = `set listen to host:port, or give this node an address in peers${lacking}`;
    throw new HoldfastError('invalid-argument', `listen: ${rule}`);
  }
  const peers = options.peers ?? singleNodePeers(options.id, options.advertise ?? listen);
  // Report an invalid address in `peers` only once, not again as an error of `listen`.
  const isOwn = options.listen !== undefined || addressSchema.safeParse(listen).success;
  const common = { ...others, listen: isOwn ? listen : '127.0.0.1:0', peers };
  if (!isRegistry) return { ...common, stateMachine };
  return registry === undefined ? common : { ...common, registry };
}

/**
 * Returns the `peers` of a single-node cluster. It is empty if the id or address is invalid, so
 * that the mistake is not reported again as an error in `peers`.
 */
function singleNodePeers(id: string, address: string): Readonly<Record<string, string>> {
  const isRight = nodeIdSchema.safeParse(id).success && addressSchema.safeParse(address).success;
  return isRight ? { [id]: address } : {};
}

/** The effective options of a node, with all defaults filled in. */
export interface CheckedOptions {
  /**
   * Where other nodes and clients reach the node, `host:port`; '' for a replica without
   * `advertise`.
   */
  readonly address: string;
  readonly settings: NodeSettings;
  readonly serviceLimits: ServiceLimits;
}

/**
 * Validates the options as `start` does, without starting a node. The option `log` receives the
 * warnings about certificates and open ports.
 *
 * @throws HoldfastError `invalid-argument` for invalid options
 */
function check(options: AnyOptions | ReplicaOptions): CheckedOptions {
  let resolved: Pick<ResolvedOptions, keyof CheckedOptions>;
  const log = options?.log ? new NodeLogger({ log: options.log }) : undefined;
  if (isReplica('Holdfast.check', options)) {
    resolved = { ...resolveDiscovery(options).node, address: options.advertise ?? '' };
    replicaTls(options, log);
  } else {
    const named = namedOptions('Holdfast.check', options);
    if (named.stateMachine !== undefined) checkMachine(named.stateMachine);
    resolved = resolveOptions(named);
    memberTls(named, log);
  }
  const listen = options.listen ?? resolved.address;
  exposureCheck(options, httpBinding(options.http, listen), log?.write)(listen);
  registrySettings(options.registry ?? {});
  resolveShutdown(options.shutdown);
  checkBackupOptions(options);
  isEtcdOn(options.etcd);
  reportedEtcdVersion(options.etcdVersion);
  const { address, settings, serviceLimits } = resolved;
  return { address, settings, serviceLimits };
}

/** Starts nodes in your process: see `Holdfast.service` and `Holdfast.start`. */
export const Holdfast: {
  readonly service: typeof service;
  readonly start: typeof start;
  readonly serveThread: typeof serveThread;
  readonly check: typeof check;
} = { service, start, serveThread, check };
