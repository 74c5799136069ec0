/** The transport of a node's process, as its peers reach it. */
import { HoldfastError } from '../../src/base/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type {
  PeerIdentity,
  PeerMessage,
  Transport,
  TransportHandlers,
} from '../../src/transport/index.ts';
import { CertificateCheck, type CertificateFile } from './certificates.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { NetworkObserver, SimulatedNetwork, NetworkNode } from './network.ts';
import { PeerLink } from './peer-link.ts';

export class SimulatedTransport implements Transport, NetworkNode {
  readonly network: SimulatedNetwork;
  readonly incarnation: SimulatedProcess;
  readonly id: NodeId;
  readonly #address: string;
  readonly #links = new Map<NodeId, PeerLink>();
  #peers: ReadonlyMap<NodeId, string> = new Map();
  #handlers: TransportHandlers | undefined = undefined;
  #closed = false;
  /**
   * All nodes that it has connected to, even if the connection was replaced: each must notice when
   * this one ends.
   */
  readonly reached: Set<NetworkNode> = new Set();
  /** The node's certificate, set before the start; undefined if the cluster uses none. */
  certificate: CertificateFile | undefined = undefined;
  check: CertificateCheck | undefined = undefined;
  /** Observes the messages that it sends. */
  observer: NetworkObserver;

  constructor(
    network: SimulatedNetwork,
    incarnation: SimulatedProcess,
    id: NodeId,
    address: string,
  ) {
    this.network = network;
    this.incarnation = incarnation;
    this.id = id;
    this.#address = address;
    this.observer = network.options.observer;
  }

  /** The identity that it sends to its peers; undefined before the start and after the end. */
  identity(listener?: NodeId): PeerIdentity | undefined {
    return this.handlers?.identity(listener);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** The node's transport handlers; undefined before its start and after its end. */
  get handlers(): TransportHandlers | undefined {
    return this.#closed ? undefined : this.#handlers;
  }

  start(handlers: TransportHandlers): Promise<void> {
    if (this.#closed) return Promise.reject(new HoldfastError('closed', 'it is closed'));
    this.network.join(this.#address, this);
    const { incarnation, certificate } = this;
    const { retryMs } = this.network.options;
    const reconnect = (): void => this.#reconnect();
    this.check =
      certificate &&
      new CertificateCheck(certificate, handlers, { incarnation, retryMs, reconnect });
    this.#handlers = this.check?.handlers ?? handlers;
    this.setPeers(this.#peers);
    return Promise.resolve();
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
    for (const [id, address] of this.#peers) {
      if (id === this.id || this.#links.has(id)) continue;
      this.#links.set(id, new PeerLink(this, handlers, id, address));
    }
  }

  linkTo(target: NetworkNode): PeerLink | undefined {
    return [...this.#links.values()].find(({ session }) => session?.target === target);
  }

  /** Called after the certificate was renewed. New connections present the new one. */
  renewed(): void {
    this.check?.renewed();
  }

  #reconnect(): void {
    for (const link of this.#links.values()) link.reconnect();
  }

  identityChanged(): void {
    this.#reconnect();
    this.network.identityChanged(this);
  }

  /** Called by the network when the identity of another node has changed. */
  targetChanged(target: NetworkNode): void {
    for (const link of this.#links.values()) link.reverify(target);
  }

  send(message: PeerMessage): void {
    if (this.incarnation.over) return;
    const link = this.#links.get(message.to);
    if (link?.session !== undefined) this.network.carry(link, link.session, message);
  }

  /** Does nothing, since messages are not buffered. */
  flush(): void {}

  snapshotReady(id: NodeId): boolean {
    return this.#links.get(id)?.session !== undefined;
  }

  /**
   * Whether the link to this peer is connected and the peer's process is alive, even if this node
   * has not noticed its end yet.
   */
  isConnectedTo(id: NodeId): boolean {
    return this.#links.get(id)?.session?.target.incarnation.over === false;
  }

  close(): Promise<void> {
    this.end(false);
    return Promise.resolve();
  }

  /** Closes the transport. With `silently`, peers are not notified, as in a power loss. */
  end(silently: boolean): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    this.network.leave(this.#address, this, { silently, reached: this.reached });
  }

  /** Reports the peer as lost, unless a new process of that node has connected since. */
  dialerGone(id: NodeId): void {
    const isBack = this.network.isConnected(id, this) || this.#links.get(id)?.session !== undefined;
    if (!isBack) this.handlers?.peerLost(id);
  }

  /** Called by the network when another node has closed; it may have dialed this one. */
  targetGone(target: NetworkNode, wasConnected: boolean): void {
    const link = this.linkTo(target);
    if (link !== undefined) link.lost();
    else if (wasConnected) this.incarnation.run(() => this.dialerGone(target.id));
  }
}
