import { HoldfastError } from '../base/index.ts';
import type { Diagnostic, MemberStatus } from '../protocol/index.ts';
import { checkRealTimers } from '../system/index.ts';
import type { BackupOptions } from './api/backup.ts';
import type { CallOptions } from './api/common.ts';
import type { ConnectOptions, DiscoverOptions } from './api/connect.ts';
import type { Jobs } from './api/jobs.ts';
import type { NamedMachine } from './api/machines.ts';
import type { Registry } from './api/registry.ts';
import type { ReplicaCare } from './api/verify.ts';
import { backupOver, clientOn } from './client-on-route.ts';
import { ClusterRoute, endpointsOf, probeAll, withDiscovered } from './cluster-route.ts';
import { ClusterPin } from './link/cluster-pin.ts';
import { type LinkRequest, type LinkResult, statusIn } from './link/link.ts';
import { callOnce } from './link/node-link.ts';
import type { EndpointStatus } from './link/probe.ts';
import type { RegistryClient } from './registry-client.ts';
import { systemClientEnvironment } from './time/environment.ts';
import { parseDuration } from './values/arguments.ts';
import { knownOptions } from './values/option-names.ts';
import { connectSettings, type RegistrySettings } from './values/settings.ts';
import { ReplicaRepair } from './verify/repair.ts';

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
  const settings = connectSettings(options);
  const route = new ClusterRoute(settings);
  await route.reach(settings.registry.requestTimeoutMs);
  return new ClusterClient(route, settings.registry);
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

class ClusterClient extends ReplicaRepair implements HoldfastClient {
  readonly registry: RegistryClient;
  readonly jobs: Jobs;
  readonly #route: ClusterRoute;
  readonly #settings: RegistrySettings;

  constructor(route: ClusterRoute, settings: RegistrySettings) {
    const { registry, members } = clientOn(route, systemClientEnvironment, settings);
    super(registry, members, settings);
    this.registry = registry;
    this.jobs = registry.jobs;
    this.#route = route;
    this.#settings = settings;
  }

  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return this.registry.machine(definition);
  }

  async status(options?: CallOptions): Promise<readonly EndpointStatus[]> {
    return await this.#route.statuses(this.#timeoutMs(options));
  }

  async members(options?: CallOptions): Promise<readonly MemberStatus[]> {
    return statusIn(await this.#call({ type: 'status' }, options)).members;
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
    await this.#call({ type: 'transfer', to }, options);
  }

  backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    return backupOver(this.#route, systemClientEnvironment, this.#settings, options);
  }

  close(): Promise<void> {
    return this.registry.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #call(request: LinkRequest, options: CallOptions | undefined): Promise<LinkResult> {
    return this.#route.call(request, this.#timeoutMs(options), options?.signal);
  }

  #timeoutMs(options: CallOptions | undefined): number {
    knownOptions('call', options);
    if (options?.timeout === undefined) return this.#settings.requestTimeoutMs;
    return parseDuration(options.timeout, 'timeout');
  }
}
