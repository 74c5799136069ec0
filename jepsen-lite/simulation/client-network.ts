/** The clients of a run, their connections, and the faults that hit them. */
import type { Channel, Response } from '../../src/protocol/index.ts';
import type { RegistryOptions } from '../../src/client/index.ts';
import { Endpoints } from '../../src/client/link/endpoints.ts';
import type { EndpointEvents, OpenEndpoint } from '../../src/client/link/link.ts';
import { openOwn } from '../../src/client/link/own-endpoint.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { GUEST } from '../../src/registry/index.ts';
import type { ClientCutFault } from '../faults/fault.ts';
import type { Interruption } from '../workloads/holds/programs.ts';
import type { ThreadRoute } from '../../src/embed/thread/environment.ts';
import { ClientConnection, type ConnectionHost } from './client-connection.ts';
import { simulatedLink, simulatedRegistry, type ClientParts } from './client.ts';
import type { SimulatedCluster } from './cluster.ts';
import { BALANCER, Balancer } from './dialing/balancer.ts';
import { fromNode, othersOf, type SimulatedOthers } from './dialing/detours.ts';
import type { HolderPauses } from './holder-pauses.ts';
import { LateCommands } from './late-commands.ts';
import { AFTER_WAKING_MS, Clock, SimulatedProcess } from './process-clock.ts';
import { randomByTime } from './random.ts';
import type { ResponseFault } from './response-faults.ts';
import { RetrySafety, type SentPart } from './retry-safety.ts';

/**
 * How a client reaches the cluster: at the addresses of its nodes, only through a load balancer, or
 * at one node with detours, like that node's own program.
 */
export type Route = 'direct' | 'balancer' | 'detours';

interface ProcessLink extends Partial<Pick<ClientParts, 'connectTimeoutMs' | 'silenceMs' | 'own'>> {
  /** The only node that the process calls. Without it, the process takes its machine's route. */
  readonly only?: string | undefined;
}

export interface SimulatedClient {
  readonly incarnation: SimulatedProcess;
  readonly registry: RegistryClient;
  readonly connections: Set<ClientConnection>;
  silentUntilMs: number;
  /** The fault that waits for a response to hit. */
  interruption: Exclude<Interruption, { type: 'forwarded' }> | undefined;
  /**
   * The login for the connections that the client opens from now on; undefined for a node's full
   * permissions.
   */
  login: number | undefined;
  /**
   * Opens an additional connection to node `id`: anonymously, or with the node's full permissions
   * if `asProgram`.
   */
  readonly openTo: (id: string, events: EndpointEvents, asProgram: boolean) => Channel;
  /** Connects another process on this client's machine, whose network faults it shares. */
  readonly connect: (
    process: SimulatedProcess,
    options: RegistryOptions,
    link: ProcessLink,
  ) => ProcessRoute;
  /** Returns the detours of a program on the node `id`; undefined if the run has none. */
  readonly othersOf: (id: string, process: SimulatedProcess) => SimulatedOthers | undefined;
}

interface ProcessRoute extends ThreadRoute {
  /** Closes its connections, as the end of its process does. */
  readonly disconnect: () => void;
}

const SESSION_COMMANDS: ReadonlySet<string> = new Set(['openSession', 'closeSession']);

export class ClientNetwork {
  readonly #cluster: SimulatedCluster;
  readonly #clients: SimulatedClient[] = [];
  readonly #beside: SimulatedClient[] = [];
  /** The commands of each client, by its name. */
  readonly #sent = new Map<string, RetrySafety>();
  /**
   * Decides whether a response is lost or duplicated. Undefined while every response arrives once.
   */
  responseFaults: ((response: Response) => ResponseFault | undefined) | undefined = undefined;

  /** Absent if the run pauses no holders. */
  readonly holderPauses: HolderPauses | undefined;

  constructor(cluster: SimulatedCluster, holderPauses?: HolderPauses) {
    this.holderPauses = holderPauses;
    this.#cluster = cluster;
  }

  get size(): number {
    return this.#clients.length;
  }

  get #hasRoutes(): boolean {
    return this.#cluster.configuration.extras?.includes('cutOffNodes') === true;
  }

  /** Adds a client of a workload. The configuration decides how it reaches these nodes. */
  addForWorkload(nodes: readonly string[]): SimulatedClient {
    const { size: number } = this;
    const isPinned = this.#cluster.configuration.pinnedClients[number];
    const own = [nodes[number % nodes.length]!];
    if (!this.#hasRoutes || isPinned === undefined) return this.add(isPinned ? own : nodes);
    return isPinned || number % 2 === 0 ? this.add(own, 'detours') : this.add(nodes, 'balancer');
  }

  /** Adds a client that connects to these nodes. */
  add(nodes: readonly string[], route: Route = 'direct'): SimulatedClient {
    const client = this.#create(`client-${this.#clients.length}`, nodes, route, this.holderPauses);
    this.#clients.push(client);
    return client;
  }

  /** Adds an unnumbered client, which client faults never hit. */
  addBeside(name: string, nodes: readonly string[], route: Route = 'direct'): SimulatedClient {
    const client = this.#create(name, nodes, route);
    this.#beside.push(client);
    return client;
  }

  #create(
    name: string,
    nodes: readonly string[],
    route: Route,
    pauses?: HolderPauses,
  ): SimulatedClient {
    const cluster = this.#cluster;
    const { seed, world } = cluster;
    const random = randomByTime(seed, name, () => world.now);
    const clock = new Clock(world, 1_000_000 * random());
    const incarnation = new SimulatedProcess(world, name, { clock, random, wakes: true });
    const connections = new Set<ClientConnection>();
    const host = this.#host(
      connections,
      randomByTime(seed, `connections of ${name}`, () => world.now),
    );
    const faultOf: ConnectionHost['faultOf'] = (response, sent) =>
      this.#interrupt(client, response, sent) ?? this.#faultOf(response);
    const checked = { ...host, ...this.#retryChecks(name), faultOf };
    // The checks of retries would miss the commands that a program sends to its own node.
    const unchecked = { ...host, faultOf };
    const balancer = route === 'balancer' ? new Balancer(cluster, name) : undefined;
    const opener = (from: ConnectionHost, process: SimulatedProcess, via?: Balancer) =>
      this.#opener(() => client, from, process, via);
    const detours = (id: string, process: SimulatedProcess, from: ConnectionHost) =>
      othersOf(cluster, id, opener(fromNode(cluster, id, from), process));
    const registry = simulatedRegistry({
      ...this.#linkTo(balancer ?? nodes, incarnation),
      open: opener(checked, incarnation, balancer),
      others: route === 'detours' ? detours(nodes[0]!, incarnation, checked) : undefined,
      options: cluster.configuration.client,
      holder: pauses?.eventsOf(incarnation),
    });
    const client: SimulatedClient = {
      incarnation,
      registry,
      connections,
      silentUntilMs: 0,
      interruption: undefined,
      login: undefined,
      connect: (process, options, { only, own, ...timeouts }) => {
        const via = only === undefined ? balancer : undefined;
        const ids = only === undefined ? [...cluster.initialMembers.keys()] : [only];
        const link = { ...this.#linkTo(via ?? ids, process), ...timeouts };
        const from = own === undefined ? checked : { ...unchecked, namesCluster: true };
        return processRoute({ ...link, options, own, open: opener(from, process, via) });
      },
      othersOf: (id, process) => (this.#hasRoutes ? detours(id, process, unchecked) : undefined),
      openTo: (id, events, asProgram) => {
        const login = asProgram ? undefined : GUEST;
        const { address } = cluster.at(id);
        return new ClientConnection(
          { ...host, login, namesCluster: true },
          incarnation,
          address,
          events,
        );
      },
    };
    return client;
  }

  #retryChecks(name: string): Pick<ConnectionHost, 'retrySafety' | 'lateCommands'> {
    const cluster = this.#cluster;
    const again = randomByTime(cluster.seed, `late commands of ${name}`, () => cluster.world.now);
    const hasLate = cluster.configuration.extras?.includes('lateCommands') === true;
    const retrySafety = new RetrySafety(cluster.violations);
    this.#sent.set(name, retrySafety);
    return {
      retrySafety,
      ...(hasLate && { lateCommands: () => new LateCommands(cluster, again, retrySafety) }),
    };
  }

  #opener(
    client: () => SimulatedClient,
    host: ConnectionHost,
    process: SimulatedProcess,
    balancer: Balancer | undefined,
  ): OpenEndpoint {
    const { world, network } = this.#cluster;
    return (name, events) => {
      const dial = (address: string): Channel => {
        const { login, silentUntilMs } = client();
        const target = balancer?.route(address) ?? address;
        const connection = new ClientConnection({ ...host, login }, process, target, events);
        if (silentUntilMs > world.now) connection.silence(silentUntilMs);
        return connection;
      };
      return network.dns?.open(process, name, events, dial) ?? dial(name);
    };
  }

  #linkTo(
    to: readonly string[] | Balancer,
    incarnation: SimulatedProcess,
  ): Omit<ClientParts, 'open' | 'options'> {
    const { electionTimeoutMs = 1_000 } = this.#cluster.configuration.settings;
    return {
      incarnation,
      endpoints:
        to instanceof Balancer
          ? new Endpoints([BALANCER], incarnation)
          : to.map((id) => this.#cluster.at(id).address),
      connectTimeoutMs: electionTimeoutMs,
      silenceMs: 2 * electionTimeoutMs,
    };
  }

  /** Begins the client's interruption, if that waits for such a response. */
  #interrupt(
    client: SimulatedClient,
    response: Response,
    sent: readonly SentPart[] | undefined,
  ): ResponseFault | undefined {
    const { interruption } = client;
    if (interruption === undefined || response.type !== 'ok') return undefined;
    const isLost = interruption.type === 'lost';
    const isWrite = sent?.some(({ command }) => !SESSION_COMMANDS.has(command.type));
    if (isLost ? isWrite !== true : sent !== undefined) return undefined;
    client.interruption = undefined;
    const untilMs = this.#cluster.world.now + interruption.outageMs;
    silence(client, Math.max(untilMs, client.silentUntilMs));
    if (!isLost) return undefined;
    this.#cluster.sometimes.met('responseLost');
    return { type: 'lost', delayMs: 0 };
  }

  #faultOf(response: Response): ResponseFault | undefined {
    const fault = this.responseFaults?.(response);
    if (fault?.type === 'lost') this.#cluster.sometimes.met('responseLost');
    return fault;
  }

  #host(connections: Set<ClientConnection>, random: () => number): ConnectionHost {
    const { world, network, hosts, sometimes, violations } = this.#cluster;
    const hostAt = (address: string) =>
      [...hosts.values()].find((host) => [host.address, host.peerAddress].includes(address));
    return {
      world,
      random,
      isWelcomeFirst: this.#hasRoutes || network.dns !== undefined,
      latencyMs: () => network.latencyMs(random),
      nodeAt: (address) => {
        const node = hostAt(address)?.node;
        return node?.isStarted === true ? node : undefined;
      },
      respondsAt: (address) => hostAt(address)?.isPowered === true,
      opened: (connection) => connections.add(connection),
      closed: (connection) => connections.delete(connection),
      broken: () => sometimes.met('clientCut'),
      acceptedDamage: () => {
        violations.report('damage-refused', 'a damaged frame between client and node was taken');
      },
    };
  }

  /**
   * Called when the node's process has ended. With `silently`, its machine is off too, so
   * connections are not closed.
   */
  nodeGone(id: string, silently: boolean): void {
    if (silently) return;
    for (const { connections } of [...this.#clients, ...this.#beside]) {
      for (const connection of connections) {
        if (connection.node?.id === id) connection.reset('connection reset');
      }
    }
  }

  pause(client: number, untilMs: number, asleep: boolean): void {
    this.#clients[client]?.incarnation.pause(untilMs, asleep);
    if (asleep) this.cut(client, 'silence', untilMs + AFTER_WAKING_MS);
  }

  /** The name of the first client that has sent a command in this session. */
  userOf(session: number): string | undefined {
    return [...this.#sent].find(([, sent]) => sent.hasUsed(session))?.[0];
  }

  hasConnections(client: number): boolean {
    return (this.#clients[client]?.connections.size ?? 0) > 0;
  }

  incarnationOf(client: number): SimulatedProcess | undefined {
    return this.#clients[client]?.incarnation;
  }

  cut(client: number, how: ClientCutFault['how'], untilMs: number): void {
    const target = this.#clients[client];
    if (target === undefined) return;
    if (how === 'silence') return silence(target, untilMs);
    for (const connection of target.connections) {
      if (how === 'reset') connection.reset('connection reset');
      else connection.damage(how);
    }
  }
}

function processRoute(parts: ClientParts): ProcessRoute {
  const channels: Channel[] = [];
  const open: OpenEndpoint = (address, events) => {
    const own = address === parts.own?.address ? openOwn(parts.own, events, {}) : undefined;
    channels.push(own ?? parts.open(address, events));
    return channels.at(-1)!;
  };
  return {
    link: simulatedLink({ ...parts, open }),
    open,
    disconnect: () => channels.forEach((channel) => channel.close()),
  };
}

/** Delays all traffic of the client's machine until `untilMs`. */
function silence(client: SimulatedClient, untilMs: number): void {
  client.silentUntilMs = untilMs;
  for (const connection of client.connections) connection.silence(untilMs);
}
