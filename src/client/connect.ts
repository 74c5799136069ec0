import { withCaller } from './calls/caller-trace.ts';
import { HoldfastError } from '../base/index.ts';
import type { Diagnostic, MemberStatus } from '../protocol/index.ts';
import { checkRealTimers } from '../system/index.ts';
import { lookupHost, parseAddress, systemLookups } from '../wire/index.ts';
import { streamBackup } from './backup/backup-stream.ts';
import { knownOptions } from './values/option-names.ts';
import { ClusterPin } from './link/cluster-pin.ts';
import { openOwn } from './link/own-endpoint.ts';
import { tcpEndpoints } from './link/tcp-endpoint.ts';
import { credentialsOf } from './auth/credentials.ts';
import { withLogin } from './auth/login-channel.ts';
import { RetryingLink } from './link/retrying-link.ts';
import { Endpoints } from './link/endpoints.ts';
import { settledWithin } from './time/waiting.ts';
import { MAX_TIMEOUT_FACTOR } from './link/connector.ts';
import { SILENCE_MS } from './link/connection.ts';
import { programNamed, systemClientEnvironment } from './time/environment.ts';
import {
  type Link,
  type LinkRequest,
  type OpenEndpoint,
  type Route,
  statusIn,
} from './link/link.ts';
import { type ConnectSettings, connectSettings } from './values/settings.ts';
import { parseDuration } from './values/arguments.ts';
import { RegistryClient } from './registry-client.ts';
import { callOnce } from './link/node-link.ts';
import { type EndpointStatus, probe } from './link/probe.ts';
import { MemberCalls } from './link/member-calls.ts';
import { ReplicaRepair } from './verify/repair.ts';
import type { BackupOptions } from './api/backup.ts';
import type { CallOptions } from './api/common.ts';
import type { ConnectOptions, DiscoverOptions } from './api/connect.ts';
import type { Jobs } from './api/jobs.ts';
import type { ClientJobs } from './jobs/jobs.ts';
import type { NamedMachine } from './api/machines.ts';
import type { Registry } from './api/registry.ts';
import type { ReplicaCare, Verification, VerifyOptions } from './api/verify.ts';

/** A node to add to a cluster. */
export interface NewMember {
  readonly id: string;
  /** The address at which the other nodes reach the new node, as `host:port`. */
  readonly address: string;
  /** Make the node a voter automatically once it has caught up; true by default. */
  readonly promote?: boolean;
}

/** A connection to a cluster, with its registry and the calls that operators need. */
export interface HoldfastClient extends ReplicaCare, AsyncDisposable {
  readonly registry: Registry;
  /** Queues and schedules. A client can add jobs and run them, like a node. */
  readonly jobs: Jobs;
  /**
   * Returns the calls of a state machine that the cluster's nodes were started with.
   *
   * @throws HoldfastError `invalid-argument` for a definition without a name
   * @example
   * const orders = client.machine(definition);
   * const { result } = await orders.propose({ type: 'offer', price: 101 });
   */
  machine<Calls>(definition: NamedMachine<Calls>): Calls;
  /**
   * Returns the status of every configured endpoint, in the given order, and of those that
   * `discover` lists. An endpoint that cannot be reached is reported in its entry and does not
   * reject the call.
   */
  status(options?: CallOptions): Promise<readonly EndpointStatus[]>;
  /** Returns the members of the cluster, as the connected node knows them. */
  members(options?: CallOptions): Promise<readonly MemberStatus[]>;
  /**
   * Adds a node to the cluster. Rejects with `membership-refused` when the membership cannot change
   * now.
   */
  addMember(member: NewMember, options?: CallOptions): Promise<void>;
  /** Promotes a learner (a non-voting member) that has caught up to a voter. */
  promote(id: string, options?: CallOptions): Promise<void>;
  demote(id: string, options?: CallOptions): Promise<void>;
  removeMember(id: string, options?: CallOptions): Promise<void>;
  /**
   * Immediately raises the cluster's level (its version) to the highest that all members support,
   * regardless of `holdLevel`. From then on no older release can participate. It also activates the
   * versions of state machines that all members have, and resolves once they are active or the last
   * migration has begun; the status shows a migration's result. Rejects with `membership-refused`
   * while a member supports no higher level, or if a version waits and none can be activated.
   */
  raiseLevel(options?: CallOptions): Promise<void>;
  /** Transfers leadership to the given node; by default to the most suitable follower. */
  transfer(to?: string, options?: CallOptions): Promise<void>;
  /**
   * Streams a backup of the whole registry. `saveBackup` writes the bytes to a file, and
   * `restoreBackup` reads them; any other storage works too. The bytes come from the first endpoint
   * that accepts the request, over a separate connection. The backup is complete only if the
   * iteration reaches its end; otherwise the iteration throws.
   *
   * @throws HoldfastError `overloaded` if the node is already sending its maximum number of
   * backups, `overrun` if the backup was read too slowly, `aborted`, and any error of a read.
   */
  backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
  /**
   * Drains the client's jobs, releases its locks, ends the registry's own session, and closes all
   * connections. Can be called repeatedly. The signals of the locks abort first, and functions of
   * `withLock` have 2 s to end. The lock of a function that still runs then is left to expire.
   */
  close(): Promise<void>;
}

const MAX_CONNECT_TIMEOUT_MS = 1_000;
const MIN_CONNECT_TIMEOUT_MS = 100;
/**
 * A node is reported as unreachable if its status lags behind another node's by more than this, and
 * by more than `STATUS_SHARE` of the call's timeout.
 */
const STATUS_LAG_MS = 2_000;
const STATUS_SHARE = 0.4;
/**
 * The first lookups of a process may take this many timeouts, before a call's own begins. Behind a
 * dead name server each takes 5 s, which is the default timeout.
 */
const LOOKUP_TIMEOUTS = 2;
/** A new client looks up this many endpoints, since some names may hang. */
const FIRST_LOOKUPS = 3;

/**
 * Connects to a cluster through any of its nodes, and follows its leader. Resolves when a node has
 * accepted the connection. The client stays with this cluster: if nodes of another cluster take
 * over its endpoints, calls fail with `wrong-cluster`. It does follow a cluster that was restored
 * from this one: its sessions are lost then, and its watches end with `compacted`.
 *
 * @throws HoldfastError `invalid-argument` for invalid options; `connection-lost` if no endpoint
 * could be reached within `requestTimeout`, with the reason for each. A slow first DNS
 * lookup gets up to twice that time before. If all endpoints reject the
 * client permanently, it throws without waiting: `wrong-cluster` if their cluster does not match
 * `clusterName` or `clusterId`, `wrong-certificate` if either side does not trust the other's
 * certificate, `not-logged-in` if the password or token is wrong or has ended, `wrong-version`, or
 * `invalid-argument` if the nodes run a custom state machine instead of the registry, and so serve
 * no clients.
 *
 * @example
 * await using client = await connect({ endpoints: ['127.0.0.1:7400'], clusterName: 'orders' });
 * await using lock = await client.registry.acquire('jobs/nightly', { wait: '5s' });
 */
export async function connect(options: ConnectOptions | DiscoverOptions): Promise<HoldfastClient> {
  checkRealTimers();
  return await connectAndReach(connectSettings(options));
}

export async function connectAndReach(
  settings: ConnectSettings,
  options?: CallOptions,
): Promise<HoldfastClient> {
  const client = new ClusterClient(settings);
  try {
    await withCaller(client.reached(options));
  } catch (error) {
    await client.close();
    throw error;
  }
  return client;
}

/** The client of a node in the same process. */
export interface NodeBoundClient extends HoldfastClient {
  readonly jobs: ClientJobs;
  readonly functions: RegistryClient['functions'];
  /** See `EmbeddedParts.nodeFailed`. */
  nodeFailed(why: string): void;
}

/** Returns a client that connects lazily, on its first call. */
export function connectWith(settings: ConnectSettings): NodeBoundClient {
  return new ClusterClient(settings);
}

/** Lends the connections of a client that this module has created to another registry. */
export function routeOf(client: object): Route {
  return ClusterClient.routeOf(client as ClusterClient);
}

/**
 * Returns the settings with the currently discovered addresses added to the endpoints.
 * @throws HoldfastError `connection-lost` if there is no address at all
 */
async function withDiscovered(settings: ConnectSettings): Promise<ConnectSettings> {
  if (settings.discovery === undefined) return settings;
  const found = new Endpoints(settings.endpoints, systemClientEnvironment, settings.discovery);
  const [discovered, { requestTimeoutMs }] = [found.rediscover(), settings.registry];
  await awaitDns(discovered, requestTimeoutMs);
  await settledWithin(discovered, requestTimeoutMs, systemClientEnvironment);
  if (found.named.length > 0) return { ...settings, endpoints: found.named };
  throw new HoldfastError('connection-lost', `discover: ${found.discoveryFault}`);
}

/**
 * Returns the addresses that `discover` lists now. Rejects with `connection-lost` if there are
 * none.
 */
export async function discoverEndpoints(options: DiscoverOptions): Promise<readonly string[]> {
  return (await withDiscovered(connectSettings(options))).endpoints;
}

/**
 * Returns the status of every endpoint. Asks each one separately, and does not fail when some or
 * all of them cannot be reached.
 *
 * @throws HoldfastError `invalid-argument` for invalid options.
 */
export async function statusOf(
  options: ConnectOptions | DiscoverOptions,
): Promise<readonly EndpointStatus[]> {
  const settings = await withDiscovered(connectSettings(options));
  const { requestTimeoutMs } = settings.registry;
  const pin = settings.clusterId === '' ? undefined : new ClusterPin(settings.clusterId);
  return await probeAll(settings, endpointsOf(settings, pin, requestTimeoutMs), requestTimeoutMs);
}

/**
 * Requests the status of each endpoint, whichever cluster it belongs to: each status names its
 * cluster. The first request is anonymous, so a node that cannot check a login still counts as
 * reachable. With credentials, a second request adds what that user may see, such as exhausted
 * quotas.
 */
function probeAll(
  settings: ConnectSettings,
  loggedIn: OpenEndpoint,
  timeoutMs: number,
): Promise<EndpointStatus[]> {
  const { endpoints } = settings;
  let responded: () => void;
  const firstResponse = new Promise<void>((resolve) => (responded = resolve));
  const lag = { firstResponse, maxMs: Math.max(STATUS_LAG_MS, STATUS_SHARE * timeoutMs) };
  const ask = (endpoint: string, open: OpenEndpoint): Promise<EndpointStatus> =>
    probe(endpoint, open, systemClientEnvironment, timeoutMs, lag);
  const anonymous = endpointsOf({ ...settings, login: {} }, undefined, timeoutMs);
  const hasLogin = credentialsOf(settings.login) !== undefined;
  const statusAt = async (endpoint: string): Promise<EndpointStatus> => {
    // Lookups take turns.
    await awaitDns(resolved(endpoint), timeoutMs * Math.ceil(endpoints.length / LOOKUP_TIMEOUTS));
    const first = await ask(endpoint, anonymous);
    if (first.status !== undefined) responded();
    if (!hasLogin || first.status === undefined) return first;
    const { status, error = '' } = await ask(endpoint, loggedIn);
    return status === undefined ? { ...first, loginError: error } : { ...first, status };
  };
  return Promise.all(endpoints.map(statusAt));
}

/**
 * Requests diagnostic data from the node at the first endpoint.
 * @throws HoldfastError `wrong-version` if the node is too old
 */
export async function diagnoseNode(
  options: ConnectOptions | DiscoverOptions,
  diagnostic: Diagnostic,
): Promise<Uint8Array> {
  const settings = await withDiscovered(connectSettings(options));
  const [address = ''] = settings.endpoints;
  const lastsMs = 'durationMs' in diagnostic ? diagnostic.durationMs : 0;
  const timeoutMs = settings.registry.requestTimeoutMs + lastsMs;
  const open = endpointsOf(settings, undefined, timeoutMs);
  const node = { address, open, environment: systemClientEnvironment };
  try {
    const { response } = await callOnce(node, { type: 'examine', diagnostic }, timeoutMs);
    return response.type === 'ok' ? response.payload : new Uint8Array(0);
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'wrong-version') throw error;
    const remedy = 'this node runs a release that does not support this request: upgrade it';
    throw new HoldfastError('wrong-version', `${remedy} (${error.message})`, { cause: error });
  }
}

/** Waits for `found`, but only while the system's name servers are being asked. */
function awaitDns(found: Promise<void>, timeoutMs: number): Promise<void> {
  const ended = Promise.race([found, systemLookups.idle]);
  return settledWithin(ended, LOOKUP_TIMEOUTS * timeoutMs, systemClientEnvironment);
}

async function resolved(endpoint: string): Promise<void> {
  await lookupHost(parseAddress(endpoint).host);
}

export function endpointsOf(
  settings: ConnectSettings,
  pin: ClusterPin | undefined,
  timeoutMs: number,
  socketPath?: string,
): OpenEndpoint {
  const credentials = credentialsOf(settings.login);
  const shared = {
    clusterName: settings.clusterName,
    pin,
    connectTimeoutMs: timeoutMs,
    environment: settings.environment ?? systemClientEnvironment,
    program: programNamed(settings.registry.name, systemClientEnvironment),
  };
  const { own, tls } = settings;
  const dial = tcpEndpoints({ ...shared, tls, socketPath });
  const open: OpenEndpoint = (address, events) =>
    (address === own?.address ? openOwn(own, events, shared) : undefined) ?? dial(address, events);
  return credentials === undefined ? open : withLogin(open, credentials);
}

/**
 * Returns the connect timeout for one endpoint, in ms. Endpoints are tried one after another, so
 * the request timeout is divided among them: even if all others hang, the last one gets its
 * attempt.
 */
function connectTimeoutMs({ endpoints, registry }: ConnectSettings): number {
  const share = Math.floor(registry.requestTimeoutMs / (endpoints.length + 1));
  return Math.max(MIN_CONNECT_TIMEOUT_MS, Math.min(share, MAX_CONNECT_TIMEOUT_MS));
}

class ClusterClient implements NodeBoundClient {
  readonly registry: RegistryClient;
  readonly #replicas: ReplicaRepair;
  readonly #link: RetryingLink;
  readonly #settings: ConnectSettings;
  readonly #open: OpenEndpoint;
  readonly #endpoints: Endpoints;
  readonly #firstDiscovery: Promise<void>;

  constructor(settings: ConnectSettings) {
    this.#settings = settings;
    const { clusterId, clusterName, followsRestores = false } = settings;
    const { registry, environment = systemClientEnvironment } = settings;
    const pin = new ClusterPin(clusterId, followsRestores ? clusterName : undefined);
    pin.followsReplicas = settings.followsReplicas === true;
    const open = endpointsOf(settings, pin, connectTimeoutMs(settings) * MAX_TIMEOUT_FACTOR);
    this.#open = open;
    this.#endpoints = new Endpoints(
      settings.endpoints,
      systemClientEnvironment,
      settings.discovery,
    );
    this.#firstDiscovery = this.#endpoints.rediscover();
    this.#link = new RetryingLink({
      endpoints: this.#endpoints,
      open,
      pin,
      environment,
      followLeader: true,
      own: settings.own,
      program: programNamed(registry.name, systemClientEnvironment),
      maxInFlight: settings.registry.maxInFlight,
      connectTimeoutMs: connectTimeoutMs(settings),
      silenceMs: SILENCE_MS,
    });
    const members = new MemberCalls(this.#link, {
      open: ({ address }, events) => open(address, events),
      environment: systemClientEnvironment,
      connectTimeoutMs: MAX_CONNECT_TIMEOUT_MS,
      silenceMs: SILENCE_MS,
    });
    this.registry = new RegistryClient(this.#link, environment, registry, members);
    this.#replicas = new ReplicaRepair(this.registry, members, registry);
  }

  static routeOf(client: ClusterClient): Route {
    return { link: client.#link, open: client.#open };
  }

  get functions(): RegistryClient['functions'] {
    return this.registry.functions;
  }

  get jobs(): ClientJobs {
    return this.registry.jobs;
  }

  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return this.registry.machine(definition);
  }

  nodeFailed(why: string): void {
    this.#link.giveUp(`its node stopped: ${why}`);
    void this.jobs.stop({ drain: 0 });
  }

  async reached(options?: CallOptions): Promise<void> {
    const { endpoints, registry } = this.#settings;
    if (endpoints.length === 0) await awaitDns(this.#firstDiscovery, registry.requestTimeoutMs);
    const lookups = this.#endpoints.shuffled.slice(0, FIRST_LOOKUPS).map(async (endpoint) => {
      await resolved(endpoint);
      this.#endpoints.resolved ??= endpoint;
    });
    await awaitDns(Promise.any(lookups), registry.requestTimeoutMs);
    await this.#call({ type: 'status' }, options, true);
  }

  async status(options?: CallOptions): Promise<readonly EndpointStatus[]> {
    const timeoutMs = this.#timeoutMs(options);
    return await probeAll(await withDiscovered(this.#settings), this.#open, timeoutMs);
  }

  async members(options?: CallOptions): Promise<readonly MemberStatus[]> {
    return statusIn(await this.#call({ type: 'status' }, options, true)).members;
  }

  async addMember(member: NewMember, options?: CallOptions): Promise<void> {
    const { id, address, promote = true } = member;
    await this.#call({ type: 'member', change: { type: 'add', id, address, promote } }, options);
  }

  async promote(id: string, options?: CallOptions): Promise<void> {
    await this.#call({ type: 'member', change: { type: 'promote', id } }, options);
  }

  async demote(id: string, options?: CallOptions): Promise<void> {
    await this.#call({ type: 'member', change: { type: 'demote', id } }, options);
  }

  async removeMember(id: string, options?: CallOptions): Promise<void> {
    await this.#call({ type: 'member', change: { type: 'remove', id } }, options);
  }

  async raiseLevel(options?: CallOptions): Promise<void> {
    await this.#call({ type: 'member', change: { type: 'raiseLevel' } }, options);
  }

  async transfer(to = '', options?: CallOptions): Promise<void> {
    // A transfer to a named node is idempotent, so it can be retried. One without a target is not.
    await this.#call({ type: 'transfer', to }, options, to !== '');
  }

  verify(options?: VerifyOptions): Promise<Verification> {
    return this.#replicas.verify(options);
  }

  quarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#replicas.quarantine(id, options);
  }

  endQuarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#replicas.endQuarantine(id, options);
  }

  reinstall(id: string, options?: CallOptions): Promise<void> {
    return this.#replicas.reinstall(id, options);
  }

  backup(options: BackupOptions = {}): AsyncIterable<Uint8Array> {
    const source = {
      endpoints: this.#endpoints.forBackup,
      open: this.#open,
      environment: systemClientEnvironment,
      connectTimeoutMs: connectTimeoutMs(this.#settings),
      startTimeoutMs: this.#timeoutMs(options, 'backup'),
      silenceMs: SILENCE_MS,
    };
    return streamBackup(source, options);
  }

  close(): Promise<void> {
    return this.registry.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #call(
    request: LinkRequest,
    options: CallOptions | undefined,
    repeatable = false,
  ): ReturnType<Link['call']> {
    const timeoutMs = this.#timeoutMs(options);
    return withCaller(this.#link.call({ request, repeatable, timeoutMs, signal: options?.signal }));
  }

  #timeoutMs(options: CallOptions | undefined, kind: 'call' | 'backup' = 'call'): number {
    knownOptions(kind, options);
    if (options?.timeout === undefined) return this.#settings.registry.requestTimeoutMs;
    return parseDuration(options.timeout, 'timeout');
  }
}
