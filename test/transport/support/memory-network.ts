/** Connects nodes of one process without sockets. */
import { HoldfastError } from '../../../src/base/index.ts';
import type { NodeId } from '../../../src/raft/index.ts';
import { FrameDecoder, OutgoingBatch } from '../../../src/wire/index.ts';
import { checkPeer, recheckPeer } from '../../../src/transport/admission.ts';
import type {
  PeerIdentity,
  PeerMessage,
  Transport,
  TransportHandlers,
} from '../../../src/transport/index.ts';
import type { TransportEnvironment } from '../../../src/transport/environment.ts';
import { decodePeerMessage, encodePeerMessage } from '../../../src/transport/message-codec.ts';
import { LogOnce } from '../../../src/transport/log-once.ts';
import { isSameStore, duplicateNodeRejection } from '../../../src/transport/duplicate-node.ts';

const DEFAULT_RETRY_MS = 20;

export interface MemoryNetworkOptions {
  readonly environment: Pick<TransportEnvironment, 'setTimer' | 'defer'>;
  /** Encodes and decodes every message; otherwise the objects themselves are passed. */
  readonly throughCodec?: boolean;
  /** Pause before the next attempt to reach a peer that is down or has rejected this node. */
  readonly retryMs?: number;
}

/** One completed handshake of a link; a new session begins with each reconnection. */
interface LinkSession {
  readonly target: MemoryTransport;
  readonly targetHandlers: TransportHandlers;
  /** The sender's identity at the handshake. */
  readonly sender: PeerIdentity;
  readonly targetId: NodeId;
}

/** A message in flight, and the link on which it was sent. */
interface Packet {
  readonly link: MemoryLink;
  readonly session: LinkSession;
  readonly message: PeerMessage;
}

/**
 * A network in memory. Everything sent in one turn arrives at the end of the turn, in the order it
 * was sent. Links can be cut in one direction: messages are then lost silently, as in a network
 * that drops packets, and no new handshake succeeds.
 */
export class MemoryNetwork {
  readonly environment: Pick<TransportEnvironment, 'setTimer' | 'defer'>;
  readonly retryMs: number;
  readonly #throughCodec: boolean;
  readonly #stations = new Map<string, MemoryTransport>();
  readonly #cuts = new Set<string>();
  #parcels: Packet[] = [];

  constructor(options: MemoryNetworkOptions) {
    this.environment = options.environment;
    this.retryMs = options.retryMs ?? DEFAULT_RETRY_MS;
    this.#throughCodec = options.throughCodec ?? false;
  }

  /** Drops everything that `from` sends to `to` from now on, including messages in flight. */
  cut(from: NodeId, to: NodeId): void {
    this.#cuts.add(linkName(from, to));
  }

  heal(from: NodeId, to: NodeId): void {
    this.#cuts.delete(linkName(from, to));
  }

  healAll(): void {
    this.#cuts.clear();
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.has(linkName(from, to));
  }

  /** The transport that listens at this address. */
  at(address: string): MemoryTransport | undefined {
    return this.#stations.get(address);
  }

  join(address: string, transport: MemoryTransport): void {
    if (this.#stations.has(address)) {
      throw new HoldfastError('address-in-use', `address ${address} is in use in this network`);
    }
    this.#stations.set(address, transport);
  }

  leave(address: string, transport: MemoryTransport): void {
    if (this.#stations.get(address) !== transport) return;
    this.#stations.delete(address);
    for (const station of this.#stations.values()) station.targetGone(transport);
  }

  /** The link by which another process on the newcomer's store is connected to `target`. */
  rivalOf(newcomer: PeerIdentity, target: MemoryTransport): MemoryLink | undefined {
    for (const station of this.#stations.values()) {
      const link = station.linkTo(target);
      const sender = link?.session?.sender;
      if (sender !== undefined && isSameStore(sender, newcomer)) return link;
    }
    return undefined;
  }

  identityChanged(transport: MemoryTransport): void {
    for (const station of this.#stations.values()) station.targetChanged(transport);
  }

  post(link: MemoryLink, session: LinkSession, message: PeerMessage): void {
    const sent = this.#throughCodec ? roundTrip(message) : message;
    if (this.#parcels.length === 0) this.environment.defer(() => this.#deliver());
    this.#parcels.push({ link, session, message: sent });
  }

  #deliver(): void {
    const parcels = this.#parcels;
    this.#parcels = [];
    for (const { link, session, message } of parcels) {
      const gone = link.session !== session || session.target.closed;
      if (gone || this.isCut(session.sender.id, session.targetId)) continue;
      session.targetHandlers.message(message, session.sender);
    }
  }
}

function linkName(from: NodeId, to: NodeId): string {
  return JSON.stringify([from, to]);
}

function roundTrip(message: PeerMessage): PeerMessage {
  const batch = new OutgoingBatch(Number.MAX_SAFE_INTEGER);
  encodePeerMessage(batch, message);
  const decoder = new FrameDecoder({ maxFrameBytes: Number.MAX_SAFE_INTEGER });
  for (const chunk of batch.take()) decoder.push(chunk.slice());
  const { from, to } = message;
  return decodePeerMessage(decoder.next()!, { from, to })!;
}

export interface MemoryTransportOptions {
  readonly network: MemoryNetwork;
  /** The address of this node in the network; any text. */
  readonly address: string;
}

/**
 * A node's connection to a `MemoryNetwork`. Handshakes and rejections are those of the TCP
 * transport.
 */
export class MemoryTransport implements Transport {
  readonly network: MemoryNetwork;
  readonly #address: string;
  #handlers: TransportHandlers | undefined = undefined;
  #closed = false;
  #peers: ReadonlyMap<NodeId, string> = new Map();
  readonly #links = new Map<NodeId, MemoryLink>();
  readonly #rejections = new Map<NodeId, LogOnce>();

  constructor(options: MemoryTransportOptions) {
    this.network = options.network;
    this.#address = options.address;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Undefined before the start and after the end. */
  get handlers(): TransportHandlers | undefined {
    return this.#closed ? undefined : this.#handlers;
  }

  async start(handlers: TransportHandlers): Promise<void> {
    if (this.#closed) throw new HoldfastError('closed', 'this transport is closed');
    this.network.join(this.#address, this);
    this.#handlers = handlers;
    this.setPeers(this.#peers);
  }

  setPeers(addresses: ReadonlyMap<NodeId, string>): void {
    this.#peers = new Map(addresses);
    const { handlers } = this;
    if (handlers === undefined) return;
    for (const [id, link] of this.#links) {
      if (this.#peers.get(id) === link.address) continue;
      link.close();
      this.#links.delete(id);
    }
    const ownId = handlers.identity().id;
    for (const [id, address] of this.#peers) {
      if (id === ownId || this.#links.has(id)) continue;
      this.#links.set(id, new MemoryLink(this.network, handlers, id, address));
    }
  }

  send(message: PeerMessage): void {
    const link = this.#links.get(message.to);
    if (link?.session !== undefined) this.network.post(link, link.session, message);
  }

  /** Nothing to do: the network delivers at the end of the turn. */
  flush(): void {}

  snapshotReady(id: NodeId): boolean {
    return this.#links.get(id)?.session !== undefined;
  }

  close(): Promise<void> {
    if (this.#closed) return Promise.resolve();
    this.#closed = true;
    this.network.leave(this.#address, this);
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    return Promise.resolve();
  }

  /** Called by the network when another node has closed. */
  targetGone(target: MemoryTransport): void {
    const own = this.linkTo(target);
    const theirs = target.linkTo(this)?.session;
    if (own !== undefined) own.lost();
    else if (theirs !== undefined) this.handlers?.peerLost(theirs.sender.id);
  }

  linkTo(target: MemoryTransport): MemoryLink | undefined {
    return [...this.#links.values()].find(({ session }) => session?.target === target);
  }

  identityChanged(): void {
    for (const link of this.#links.values()) link.reconnect();
    this.network.identityChanged(this);
  }

  /** Called by the network when the identity of another node has changed. */
  targetChanged(target: MemoryTransport): void {
    for (const link of this.#links.values()) link.reverify(target);
  }

  /** Called by the link of a node that has closed its connection to this one. */
  dialerLost(id: NodeId): void {
    if (this.#links.get(id)?.session === undefined) this.handlers?.peerLost(id);
  }

  /** Called by a link whose handshake this node rejected. */
  rejected(peer: NodeId, line: string): void {
    let notice = this.#rejections.get(peer);
    if (notice === undefined) {
      notice = new LogOnce((text) => this.#handlers?.notice(text));
      this.#rejections.set(peer, notice);
    }
    notice.log(line);
  }

  /** Called by a link whose handshake this node accepted. */
  admitted(peer: NodeId): void {
    this.#rejections.delete(peer);
  }
}

/** The connection that one node keeps to one peer. */
class MemoryLink {
  session: LinkSession | undefined = undefined;
  /** The session that was ended in favour of a new one, until that one exists. */
  #before: LinkSession | undefined = undefined;
  readonly id: NodeId;
  readonly address: string;
  readonly #network: MemoryNetwork;
  readonly #handlers: TransportHandlers;
  readonly #notice: LogOnce;
  #closed = false;
  #cancelTimer: () => void = () => undefined;

  constructor(network: MemoryNetwork, handlers: TransportHandlers, id: NodeId, address: string) {
    this.id = id;
    this.address = address;
    this.#network = network;
    this.#handlers = handlers;
    this.#notice = new LogOnce((line) => handlers.notice(line));
    this.#network.environment.defer(() => this.#connect());
  }

  close(): void {
    this.#closed = true;
    this.session = undefined;
    this.#cancelTimer();
  }

  /** The other side has closed, so messages in flight are lost. */
  lost(): void {
    this.session = undefined;
    this.#retry();
    this.#handlers.peerLost(this.id);
  }

  /** This node's present identity; undefined after it has closed. */
  get identity(): PeerIdentity | undefined {
    return this.#closed ? undefined : this.#handlers.identity(this.id);
  }

  /** Connects again, because this node's identity has changed since the handshake. */
  reconnect(): void {
    this.#before ??= this.session;
    this.session = undefined;
    this.#cancelTimer();
    this.#cancelTimer = this.#network.environment.setTimer(0, () => this.#connect());
  }

  /** The other side's identity has changed: it closes the connection if it would now reject it. */
  reverify(target: MemoryTransport): void {
    const { session } = this;
    if (session?.target !== target) return;
    const own = session.targetHandlers.identity(session.sender.id);
    if (recheckPeer(own, session.sender) !== undefined) this.lost();
  }

  #retry(): void {
    this.#cancelTimer = this.#network.environment.setTimer(this.#network.retryMs, () => {
      this.#connect();
    });
  }

  #connect(): void {
    if (this.#closed) return;
    const target = this.#network.at(this.address);
    const own = this.#handlers.identity(this.id);
    const theirs = target?.handlers;
    const peer = theirs?.identity(own.id);
    if (target === undefined || theirs === undefined || peer === undefined) {
      this.#fail(`peer '${this.id}' at ${this.address}: nobody listens there`);
      return;
    }
    if (this.#network.isCut(own.id, peer.id) || this.#network.isCut(peer.id, own.id)) {
      this.#fail(`peer '${this.id}' at ${this.address}: no answer`);
      return;
    }
    const rejection = this.#verify(target, theirs, own, peer);
    if (rejection !== undefined) {
      this.#fail(`peer '${this.id}' at ${this.address}: ${rejection}`);
      return;
    }
    this.#notice.clear();
    const session = { target, targetHandlers: theirs, sender: own, targetId: peer.id };
    this.session = session;
    this.#before = undefined;
    theirs.peerSeen(own);
    this.#handlers.peerSeen(peer);
  }

  #verify(
    target: MemoryTransport,
    theirs: TransportHandlers,
    own: PeerIdentity,
    peer: PeerIdentity,
  ): string | undefined {
    const theirView = { own: peer, peer: own, expected: undefined };
    const theirRejection = checkPeer({ ...theirView, admit: (one) => theirs.admit(one) });
    if (theirRejection !== undefined) {
      target.rejected(own.id, `rejected '${own.id}': ${theirRejection.reason}`);
      return `rejected this node: ${theirRejection.reason}`;
    }
    const rival = this.#network.rivalOf(own, target);
    if (rival !== undefined) {
      const present = rival.identity!;
      if (theirs.staysConnected(present, own)) {
        const { reason, code } = duplicateNodeRejection(own);
        target.rejected(own.id, `rejected '${own.id}': ${reason}`);
        this.#handlers.refused({ reason, code });
        return `rejected this node: ${reason}`;
      }
      theirs.notice(duplicateNodeRejection(present).reason);
      rival.lost();
    }
    const unsound = theirs.refuseStore(own);
    if (unsound !== undefined) {
      target.rejected(own.id, `rejected '${own.id}': ${unsound.reason}`);
      this.#handlers.refused(unsound);
      return `rejected this node: ${unsound.reason}`;
    }
    target.admitted(own.id);
    const ownView = { own, peer, expected: { id: this.id, address: this.address } };
    const rejection = checkPeer({ ...ownView, admit: (one) => this.#handlers.admit(one) });
    if (rejection !== undefined) return `rejected by this node: ${rejection.reason}`;
    const self = this.#network.at(own.address);
    const hasRival = self !== undefined && this.#network.rivalOf(peer, self) !== undefined;
    if (hasRival) return 'another process on its store is connected';
    const older = this.#handlers.refuseStore(peer);
    return older === undefined ? undefined : `rejected by this node: ${older.reason}`;
  }

  #fail(line: string): void {
    this.#notice.log(line);
    this.#retry();
    const before = this.#before;
    if (before === undefined) return;
    this.#before = undefined;
    this.#handlers.peerLost(this.id);
    before.target.dialerLost(before.sender.id);
  }
}
