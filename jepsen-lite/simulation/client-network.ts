/** The clients of a run, their connections, and the faults that hit them. */
import type { Channel, Response } from '../../src/protocol/index.ts';
import type { RegistryOptions } from '../../src/client/index.ts';
import type { EndpointEvents } from '../../src/client/link/link.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { GUEST } from '../../src/registry/index.ts';
import type { ClientCutFault } from '../faults/fault.ts';
import type { Interruption } from '../workloads/holds/programs.ts';
import { ClientConnection, type ConnectionHost } from './client-connection.ts';
import {
  linkedRegistry,
  simulatedRegistry,
  type ClientParts,
  type LinkedRegistry,
} from './client.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { HolderPauses } from './holder-pauses.ts';
import { LateCommands } from './late-commands.ts';
import { AFTER_WAKING_MS, Clock, SimulatedProcess } from './process-clock.ts';
import { randomByTime } from './random.ts';
import type { ResponseFault } from './response-faults.ts';
import { RetrySafety, type SentPart } from './retry-safety.ts';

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
  /**
   * Connects another process on this client's machine, whose network faults it shares. With `only`
   * it calls that node, and otherwise it follows the leader.
   */
  readonly connect: (
    process: SimulatedProcess,
    options: RegistryOptions,
    only?: string,
  ) => ProcessClient;
}

interface ProcessClient extends LinkedRegistry {
  /** Closes its connections, as the end of its process does. */
  readonly disconnect: () => void;
}

type OpenFrom = (address: string, events: EndpointEvents, process?: SimulatedProcess) => Channel;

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

  /** Adds a client that connects to these nodes. */
  add(nodes: readonly string[]): SimulatedClient {
    const client = this.#create(`client-${this.#clients.length}`, nodes, this.holderPauses);
    this.#clients.push(client);
    return client;
  }

  /** Adds an unnumbered client, which client faults never hit. */
  addBeside(name: string, nodes: readonly string[]): SimulatedClient {
    const client = this.#create(name, nodes);
    this.#beside.push(client);
    return client;
  }

  #create(name: string, nodes: readonly string[], pauses?: HolderPauses): SimulatedClient {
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
    const again = randomByTime(seed, `late commands of ${name}`, () => world.now);
    const hasLate = cluster.configuration.extras?.includes('lateCommands') === true;
    const retrySafety = new RetrySafety(cluster.violations);
    this.#sent.set(name, retrySafety);
    const retries = {
      retrySafety,
      faultOf: (response: Response, sent?: readonly SentPart[]) =>
        this.#interrupt(client, response, sent) ?? this.#faultOf(response),
      ...(hasLate && { lateCommands: () => new LateCommands(cluster, again, retrySafety) }),
    };
    const open: OpenFrom = (address, events, process = incarnation) => {
      const connection = new ClientConnection(
        { ...host, ...retries, login: client.login },
        process,
        address,
        events,
      );
      if (client.silentUntilMs > cluster.world.now) connection.silence(client.silentUntilMs);
      return connection;
    };
    const options = cluster.configuration.client;
    const parts = { incarnation, open, options, holder: pauses?.eventsOf(incarnation) };
    const registry = simulatedRegistry({ ...this.#linkTo(nodes), ...parts });
    const client: SimulatedClient = {
      incarnation,
      registry,
      connections,
      silentUntilMs: 0,
      interruption: undefined,
      login: undefined,
      connect: (process, own, only) => this.#connect(process, own, open, only),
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

  #linkTo(nodes: readonly string[]): Omit<ClientParts, 'incarnation' | 'open' | 'options'> {
    const { electionTimeoutMs = 1_000 } = this.#cluster.configuration.settings;
    return {
      endpoints: nodes.map((id) => this.#cluster.at(id).address),
      connectTimeoutMs: electionTimeoutMs,
      silenceMs: 2 * electionTimeoutMs,
    };
  }

  #connect(
    incarnation: SimulatedProcess,
    options: RegistryOptions,
    from: OpenFrom,
    only?: string,
  ): ProcessClient {
    const channels: Channel[] = [];
    const open = (address: string, events: EndpointEvents): Channel => {
      channels.push(from(address, events, incarnation));
      return channels.at(-1)!;
    };
    const link = this.#linkTo(
      only === undefined ? [...this.#cluster.initialMembers.keys()] : [only],
    );
    return {
      ...linkedRegistry({ ...link, incarnation, open, options }),
      disconnect: () => channels.forEach((channel) => channel.close()),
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

/** Delays all traffic of the client's machine until `untilMs`. */
function silence(client: SimulatedClient, untilMs: number): void {
  client.silentUntilMs = untilMs;
  for (const connection of client.connections) connection.silence(untilMs);
}
