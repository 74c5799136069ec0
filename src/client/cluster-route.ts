/** The route to a cluster over the network. */
import { HoldfastError } from '../base/index.ts';
import { lookupHost, type HolderRoute, parseAddress, systemLookups } from '../wire/index.ts';
import { credentialsOf } from './auth/credentials.ts';
import { withLogin } from './auth/login-channel.ts';
import { withCaller } from './calls/caller-trace.ts';
import { ClusterPin } from './link/cluster-pin.ts';
import { SILENCE_MS } from './link/connection.ts';
import { MAX_TIMEOUT_FACTOR } from './link/connector.ts';
import { Endpoints } from './link/endpoints.ts';
import type { BackupEndpoints, LinkRequest, LinkResult, OpenEndpoint, Route } from './link/link.ts';
import { openOwn, type OwnNode } from './link/own-endpoint.ts';
import { type EndpointStatus, probe } from './link/probe.ts';
import { RetryingLink } from './link/retrying-link.ts';
import { tcpEndpoints } from './link/tcp-endpoint.ts';
import {
  programNamed,
  systemClientEnvironment,
  type ClientEnvironment,
} from './time/environment.ts';
import { fixedDeadline } from './time/call-deadline.ts';
import { settledWithin } from './time/waiting.ts';
import type { ConnectSettings, RegistrySettings } from './values/settings.ts';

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

/** Follows the leader. It connects at the first call. */
export class ClusterRoute implements Route {
  readonly link: RetryingLink;
  readonly open: OpenEndpoint;
  readonly #settings: ConnectSettings;
  readonly #endpoints: Endpoints;
  readonly #firstDiscovery: Promise<void>;

  constructor(settings: ConnectSettings) {
    this.#settings = settings;
    const { endpoints, discovery, clusterId, clusterName, followsRestores = false } = settings;
    const { registry, environment = systemClientEnvironment } = settings;
    const pin = new ClusterPin(clusterId, followsRestores ? clusterName : undefined);
    pin.followsReplicas = settings.followsReplicas === true;
    this.open = endpointsOf(settings, pin, connectTimeoutMs(settings) * MAX_TIMEOUT_FACTOR);
    this.#endpoints = new Endpoints(endpoints, systemClientEnvironment, discovery);
    this.#firstDiscovery = this.#endpoints.rediscover();
    this.link = new RetryingLink({
      endpoints: this.#endpoints,
      open: this.open,
      pin,
      environment,
      followLeader: true,
      own: settings.own,
      program: programNamed(registry.name, systemClientEnvironment),
      maxInFlight: registry.maxInFlight,
      connectTimeoutMs: connectTimeoutMs(settings),
      silenceMs: SILENCE_MS,
    });
  }

  /** Resolves when a node has responded. Closes the link if none does in time. */
  async reach(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    const { endpoints, registry } = this.#settings;
    if (endpoints.length === 0) await awaitDns(this.#firstDiscovery, registry.requestTimeoutMs);
    const lookups = this.#endpoints.shuffled.slice(0, FIRST_LOOKUPS).map(async (endpoint) => {
      await resolved(endpoint);
      this.#endpoints.resolved ??= endpoint;
    });
    await awaitDns(Promise.any(lookups), registry.requestTimeoutMs);
    try {
      await this.call({ type: 'status' }, timeoutMs, signal);
    } catch (error) {
      this.link.close();
      throw error;
    }
  }

  /** Sends an operator's request. */
  call(request: LinkRequest, timeoutMs: number, signal?: AbortSignal): Promise<LinkResult> {
    // A transfer to a named node is idempotent, so it can be retried. One without a target is not.
    const repeatable =
      request.type === 'status' || (request.type === 'transfer' && request.to !== '');
    const { environment = systemClientEnvironment } = this.#settings;
    const deadline = fixedDeadline(environment, timeoutMs, signal);
    return withCaller(this.link.call({ request, repeatable, deadline }));
  }

  async statuses(timeoutMs: number): Promise<readonly EndpointStatus[]> {
    return await probeAll(await withDiscovered(this.#settings), this.open, timeoutMs);
  }

  readonly backupSource = (): BackupEndpoints => ({
    endpoints: this.#endpoints.forBackup,
    open: this.open,
    connectTimeoutMs: connectTimeoutMs(this.#settings),
    silenceMs: SILENCE_MS,
  });
}

/** A replica's cluster, as far as its process knows it. */
export interface OwnCluster extends Pick<ConnectSettings, 'clusterName' | 'clusterId' | 'tls'> {
  readonly own: OwnNode;
  /** Returns those of the replicas, its own first. */
  readonly addresses: () => readonly string[];
}

/** Returns the route of a replica's client, which calls its own node in process. */
export function replicaRoute(
  { addresses, ...cluster }: OwnCluster,
  environment: ClientEnvironment,
  registry: RegistrySettings,
): ClusterRoute {
  const discovery = (): Promise<string[]> => Promise.resolve([...addresses()]);
  const found = { endpoints: [], discovery, login: {}, followsRestores: true };
  return new ClusterRoute({ ...cluster, ...found, environment, registry });
}

/**
 * Returns the settings with the currently discovered addresses added to the endpoints.
 * @throws HoldfastError `connection-lost` if there is no address at all
 */
export async function withDiscovered(settings: ConnectSettings): Promise<ConnectSettings> {
  if (settings.discovery === undefined) return settings;
  const found = new Endpoints(settings.endpoints, systemClientEnvironment, settings.discovery);
  const [discovered, { requestTimeoutMs }] = [found.rediscover(), settings.registry];
  await awaitDns(discovered, requestTimeoutMs);
  await settledWithin(discovered, requestTimeoutMs, systemClientEnvironment);
  if (found.named.length > 0) return { ...settings, endpoints: found.named };
  throw new HoldfastError('connection-lost', `discover: ${found.discoveryFault}`);
}

/**
 * Requests the status of each endpoint, whichever cluster it belongs to: each status names its
 * cluster. The first request is anonymous, so a node that cannot check a login still counts as
 * reachable. With credentials, a second request adds what that user may see, such as exhausted
 * quotas.
 */
export function probeAll(
  settings: ConnectSettings,
  loggedIn: OpenEndpoint,
  timeoutMs: number,
): Promise<EndpointStatus[]> {
  const { endpoints } = settings;
  const { promise: firstResponse, resolve: responded } = Promise.withResolvers<void>();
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
  route?: HolderRoute,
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
  const dial = tcpEndpoints({ ...shared, tls, route });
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
