/** A client's connection to a node: protocol frames in both directions, as over TCP. */
import type { EndpointEvents } from '../../src/client/link/link.ts';
import {
  decodeRequest,
  decodeResponse,
  frameRequest,
  frameResponse,
  type Channel,
  type Request,
  type Response,
} from '../../src/protocol/index.ts';
import { NODE, withLogin } from '../../src/registry/index.ts';
import { OutgoingBatch } from '../../src/wire/index.ts';
import { ClientStream, type StreamOptions } from './client-stream.ts';
import { takeBytes } from './frame-bytes.ts';
import type { LateCommands } from './late-commands.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { SimulatedNode } from './node.ts';
import type { ResponseFault } from './response-faults.ts';
import { partsOf, type RetrySafety, type SentPart } from './retry-safety.ts';
import type { World } from './world.ts';

const batch = new OutgoingBatch(Number.MAX_SAFE_INTEGER);
/** The share of commands in which a client with a login claims to be a node. */
const FORGED = 0.02;

export interface ConnectionHost {
  readonly world: World;
  readonly random: () => number;
  readonly latencyMs: () => number;
  /** The node that runs at this address now. */
  nodeAt(address: string): SimulatedNode | undefined;
  /**
   * Whether a connection attempt to an address without a running node gets `ECONNREFUSED`. If not,
   * the machine is off, and the attempt gets no response.
   */
  respondsAt(address: string): boolean;
  opened(connection: ClientConnection): void;
  closed(connection: ClientConnection): void;
  broken(): void;
  acceptedDamage(): void;
  /**
   * Creates the object that delivers a connection's completed commands again, late. Absent if the
   * run has no such fault.
   */
  readonly lateCommands?: () => LateCommands;
  /** Checks the client's commands and their retries. Absent if they are not checked. */
  readonly retrySafety?: RetrySafety;
  /**
   * Decides whether a response is lost or duplicated. `parts` are the commands whose results it
   * has. Absent if every response arrives once.
   */
  readonly faultOf?: (response: Response, parts?: readonly SentPart[]) => ResponseFault | undefined;
  /** The login that the client acts under; undefined if it has a node's full permissions. */
  readonly login?: number | undefined;
  /** Whether the welcome includes the cluster id, which a login's proof needs. */
  readonly namesCluster?: boolean;
  /**
   * Whether the node's first notice, with the members and the level, always follows the welcome, as
   * over TCP. Otherwise it may overtake the welcome, and the client then ignores the members.
   */
  readonly isWelcomeFirst?: boolean;
  /** Whether a partition blocks the way to this node, or back. Absent if none ever does. */
  readonly isCut?: (node: string, toNode: boolean) => boolean;
}

/**
 * Forges a proposal that claims a node's login. Only nodes may write logins into commands, so the
 * node must reject it.
 */
function forged(request: Request): Request {
  if (request.type !== 'propose') return request;
  return { ...request, command: withLogin(NODE, request.command) };
}

export class ClientConnection implements Channel {
  readonly #host: ConnectionHost;
  readonly #incarnation: SimulatedProcess;
  readonly #events: EndpointEvents;
  readonly #address: string;
  readonly #lateCommands: LateCommands | undefined;
  /** The commands without a response, by the ids of their requests. */
  readonly #proposed = new Map<number, readonly SentPart[]>();
  #losesResponses = false;
  #node: SimulatedNode | undefined = undefined;
  #channel: Channel | undefined = undefined;
  #toNode: ClientStream | undefined = undefined;
  #toClient: ClientStream | undefined = undefined;
  #closed = false;
  #silentUntilMs = 0;

  constructor(
    host: ConnectionHost,
    incarnation: SimulatedProcess,
    address: string,
    events: EndpointEvents,
  ) {
    this.#host = host;
    this.#incarnation = incarnation;
    this.#address = address;
    this.#events = events;
    this.#lateCommands = host.lateCommands?.();
    host.world.after(host.latencyMs(), () => this.#dial());
  }

  get node(): SimulatedNode | undefined {
    return this.#node;
  }

  #dial(): void {
    if (this.#closed) return;
    const node = this.#host.nodeAt(this.#address);
    if (node === undefined) {
      if (this.#host.respondsAt(this.#address)) this.reset('connection refused');
      return;
    }
    if (this.#isCut(node, true) || this.#isCut(node, false)) return;
    this.#node = node;
    this.#host.opened(this);
    node.incarnation.run(() => this.#accept(node));
  }

  #isCut({ id }: SimulatedNode, toNode: boolean): boolean {
    return this.#host.isCut?.(id, toNode) === true;
  }

  #accept(node: SimulatedNode): void {
    if (this.#closed) return;
    const { world, random, latencyMs } = this.#host;
    const common = { world, random, latencyMs, acceptedDamage: () => this.#host.acceptedDamage() };
    this.#toNode = new ClientStream({
      ...common,
      receiver: node.incarnation,
      isCut: () => this.#isCut(node, true),
      frame: ({ head }) => this.#channel?.send(decodeRequest(head)),
      broken: (reason) => this.#broken(reason),
    } satisfies StreamOptions);
    this.#toClient = new ClientStream({
      ...common,
      receiver: this.#incarnation,
      isCut: () => this.#isCut(node, false),
      frame: ({ head }) => this.#events.response(decodeResponse(head)),
      broken: (reason) => this.#broken(reason),
    });
    const welcomeAtMs = Math.max(this.#silentUntilMs, world.now + latencyMs());
    this.silence(this.#host.isWelcomeFirst === true ? welcomeAtMs : this.#silentUntilMs);
    const { leaderAddress = '', clusterId } = node.raft.status();
    world.at(welcomeAtMs, () => {
      this.#incarnation.run(() => this.#opened(node.id, leaderAddress, clusterId));
    });
    const events = {
      response: (response: Response) => this.#respond(response),
      closed: (reason: string) => this.reset(reason),
    };
    this.#channel = node.openChannel?.(events, this.#host.login);
  }

  /**
   * Delivers the node's welcome to the client, as over TCP, followed by the leader's address (empty
   * if unknown).
   */
  #opened(nodeId: string, leaderAddress: string, clusterId: string): void {
    if (this.#closed) return;
    this.#events.opened(
      nodeId,
      undefined,
      this.#host.namesCluster === true ? clusterId : undefined,
    );
    if (this.#host.isWelcomeFirst === true) return;
    this.#events.response({ type: 'leader', id: 0, address: leaderAddress });
  }

  send(request: Request): void {
    if (this.#closed || this.#toNode === undefined) return;
    if (this.#node?.incarnation.over === true) {
      // The machine has restarted, and does not know this connection.
      if (this.#host.nodeAt(this.#address) !== undefined) this.reset('connection reset');
      return;
    }
    if (request.type === 'propose') {
      const parts = partsOf(request.command);
      this.#proposed.set(request.id, parts);
      this.#host.retrySafety?.sent(parts);
      this.#lateCommands?.sent(request);
    }
    frameRequest(batch, this.#isForged(request) ? forged(request) : request);
    this.#toNode.send(takeBytes(batch));
  }

  #isForged({ type }: Request): boolean {
    return type === 'propose' && this.#host.login !== undefined && this.#host.random() < FORGED;
  }

  #respond(response: Response): void {
    const parts = this.#proposed.get(response.id);
    this.#proposed.delete(response.id);
    if (parts !== undefined) {
      this.#host.retrySafety?.responded(parts, response);
      this.#lateCommands?.onResponse(response, parts, this.#node!.briefStatus().clusterId);
    }
    if (this.#closed || this.#toClient === undefined || this.#losesResponses) return;
    const { world, faultOf } = this.#host;
    const fault = faultOf?.(response, parts);
    if (fault?.type === 'lost') {
      this.#losesResponses = true;
      world.after(fault.delayMs, () => this.reset('connection reset'));
      return;
    }
    frameResponse(batch, response);
    const bytes = takeBytes(batch);
    this.#toClient.send(bytes);
    if (fault !== undefined) world.after(fault.delayMs, () => this.#toClient?.send(bytes));
  }

  /** Closes the connection from the client's side. */
  close(): void {
    if (this.#closed) return;
    const node = this.#node;
    const channel = this.#channel;
    this.#end();
    this.#host.world.after(this.#host.latencyMs(), () =>
      node?.incarnation.run(() => channel?.close()),
    );
  }

  /** Breaks the connection; both sides notice. */
  reset(reason: string): void {
    if (this.#closed) return;
    const { world, latencyMs } = this.#host;
    const channel = this.#channel;
    const node = this.#node;
    this.#end();
    node?.incarnation.run(() => channel?.close());
    world.after(latencyMs(), () => this.#incarnation.run(() => this.#events.closed(reason)));
  }

  #broken(reason: string): void {
    this.#host.broken();
    this.reset(reason);
  }

  damage(fault: 'frame' | 'corrupt'): void {
    const stream = this.#host.random() < 0.5 ? this.#toNode : this.#toClient;
    if (stream !== undefined) stream.fault = fault;
  }

  /** Delays all traffic in both directions until `untilMs`. */
  silence(untilMs: number): void {
    this.#silentUntilMs = untilMs;
    for (const stream of [this.#toNode, this.#toClient]) {
      if (stream !== undefined) stream.silentUntilMs = untilMs;
    }
  }

  #end(): void {
    this.#closed = true;
    this.#toNode?.end();
    this.#toClient?.end();
    this.#host.closed(this);
  }
}
