/** The public options of all entries, and which names go together. */
import type { Worker } from 'node:worker_threads';
import { checkKnownOptions, invalid, optionNames, type Logger } from '../../base/index.ts';
import type { Discover, LoginOptions, RegistryOptions } from '../../client/index.ts';
import type { LogLevel, StateMachine } from '../../node/index.ts';
import type { ServerOptions } from '../../server/index.ts';
import { checkNoRemovedOptions } from '../../settings/removed.ts';
import type { ShutdownOptions } from '../shutdown/options.ts';
import type { AutoBackupOptions } from './backup-options.ts';
import type { DiscoveryOptions } from './discovery.ts';
import type { SecretOptions } from './ports.ts';
import type { HttpOptions } from './http-options.ts';
import type { StorageOptions } from './storage.ts';

/** The options of every node. */
export interface StartOptions
  extends
    SecretOptions,
    Omit<ServerOptions, 'peers' | 'store' | 'limits' | 'serviceLimits' | 'machines' | 'audit'>,
    StorageOptions {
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
export interface NodeOptions<Machine extends StateMachine | undefined> extends Omit<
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

export type AnyOptions = NodeOptions<StateMachine | undefined> | ReplicaOptions;

/** A node on a thread of its own. All its other options go to `Holdfast.serveThread`. */
export interface ThreadOptions {
  /** A new Worker whose file calls `Holdfast.serveThread`. */
  readonly thread: Worker;
  /** Options for the node's `registry`. */
  readonly registry?: RegistryOptions;
  /**
   * Receives the lines of the node's log, and the warnings of its jobs and locks. A logger also
   * gets their `LogFields`. Absent: warnings and errors go to standard error.
   */
  readonly log?: ((level: LogLevel, line: string) => void) | Logger;
  /** Aborts a start that is still waiting. */
  readonly signal?: AbortSignal;
  /** Lets SIGTERM and SIGINT end the process: see `StartOptions.shutdown`. */
  readonly shutdown?: boolean | ShutdownOptions;
}

/**
 * The options of `Holdfast.service`: these, those of a replica, and the login of a client. Most
 * services need none. An option overrides the environment variable of the same name.
 */
export interface ServiceOptions
  extends
    Partial<Omit<ReplicaOptions, 'discover' | 'clusterName' | 'signal' | 'shutdown'>>,
    LoginOptions {
  /**
   * Makes the process a replica, which finds the others there. With `'local'`, the default in
   * development, the processes of this machine share one store.
   */
  readonly discover?: Discover | undefined;
  /** Makes the process a client of the cluster at these addresses, each as `host:port`. */
  readonly endpoints?: readonly string[] | undefined;
  /**
   * Lets a replica without `data` keep the data in memory. A crash of a majority then needs a
   * person, and a stop of all loses whatever no backup has. It also lets one machine run
   * without a volume, and allows a start without the `backups` that the data have had.
   */
  readonly mayLoseData?: boolean | undefined;
  /**
   * Runs the node in a Worker, so that a busy event loop delays only this process's own calls. It
   * takes no `machines`, and no function or instance as `store`, `discover` or `backups`. A client
   * ignores it.
   */
  readonly thread?: boolean | undefined;
  /** As in `Holdfast.start`, but on by default. The signals are taken from the start on. */
  readonly shutdown?: boolean | ShutdownOptions;
}

const ofAll = {
  listen: true,
  advertise: true,
  clusterName: true,
  store: true,
  data: true,
  settings: true,
  tls: true,
  secret: true,
  insecure: true,
  publicMetrics: true,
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
  voters: true,
  zone: true,
  handOver: true,
  restore: true,
  ...ofAll,
  ...ofRegistry,
} as const;
const REPLICA_NAMES = optionNames<ReplicaOptions>(ofReplica);
const { clusterName: _name, signal: _signal, ...ofService } = ofReplica;
const SERVICE_NAMES = optionNames<ServiceOptions>({
  ...ofService,
  endpoints: true,
  mayLoseData: true,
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

/** @throws HoldfastError `invalid-argument` for an unknown name */
export function checkServiceNames(options: ServiceOptions | undefined): void {
  checkNoRemovedOptions('Holdfast.service', options);
  if (options === undefined) return;
  if (Object(options).peers !== undefined) {
    throw invalid('Holdfast.service takes no `peers`: for a fixed list, use Holdfast.start');
  }
  checkKnownOptions('Holdfast.service', options, SERVICE_NAMES);
}

/** Whether the options have `thread`. If so, throws for any option that does not go with it. */
export function hasThread(options: object): options is ThreadOptions {
  const given: Readonly<Record<string, unknown>> = Object(options);
  if (given['thread'] === undefined) return false;
  const other = Object.keys(given).find((name) => !THREAD_NAMES.has(name));
  if (other === undefined) return true;
  const rule =
    'only registry, log, signal and shutdown go with thread. Pass the other options ' +
    'to Holdfast.serveThread, in the worker';
  throw invalid(`${other} cannot be used with thread: ${rule}`);
}

/**
 * @param what the function that has got the options
 * @throws HoldfastError `invalid-argument` for a name that this kind of node lacks
 */
export function checkNodeNames(what: string, options: AnyOptions): void {
  if (typeof options !== 'object' || options === null) {
    throw invalid(`${what} takes an object of options`);
  }
  checkNoRemovedOptions(what, options);
  const given: Readonly<Record<string, unknown>> = Object(options);
  if (given['discover'] !== undefined) {
    checkNoneForFixedPeers(given);
    return checkKnownOptions(what, options, REPLICA_NAMES);
  }
  if (given['stateMachine'] === undefined) return checkKnownOptions(what, options, REGISTRY_NAMES);
  if (options.machines !== undefined) {
    const rule = 'use only one: leave stateMachine out, and pass all state machines in `machines`';
    throw invalid(`machines and stateMachine: ${rule}`);
  }
  checkKnownOptions(what, options, MACHINE_NAMES);
  if (options.registry !== undefined) {
    const rule = 'a node runs the registry or a state machine of your own, not both';
    throw invalid(`registry and stateMachine: ${rule}`);
  }
}

function checkNoneForFixedPeers(given: Readonly<Record<string, unknown>>): void {
  const other = NOT_FOR_REPLICAS.find((name) => given[name] !== undefined);
  if (other === undefined) return;
  const rule =
    other === 'stateMachine'
      ? 'replicas always run the registry: pass your state machines in `machines`'
      : `replicas generate their own ids and find each other, so leave ${other} out`;
  throw invalid(`${other} cannot be used with discover: ${rule}`);
}
