import type { Socket } from 'node:net';
import { backoffMs, HoldfastError, unreachable } from '../../base/index.ts';
import { ConnectionTracker } from '../../connections/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { formatAddress, type Rejection } from '../../wire/index.ts';
import type { PeerIdentity, PeerMessage, Transport, TransportHandlers } from '../contract.ts';
import { acceptClient } from './accept-client.ts';
import { DescriptorWatch } from './descriptor-watch.ts';
import { ExpiryWatch } from './expiry-watch.ts';
import { InboundStreams } from './inbound-streams.ts';
import { rejectInbound, type Acceptor, type Introduction } from './inbound-handshake.ts';
import { Listener } from './listener.ts';
import { DEFAULT_TCP_LIMITS, type TcpLimits, type TcpTransportOptions } from './options.ts';
import { PeerVerifier } from './peer-verifier.ts';
import { PeerLink } from './peer-link.ts';
import { RejectionLog } from './rejection-log.ts';
import { tlsCertificates } from './tls-certificates.ts';
import { expiryOf } from './tls-defects.ts';
import { tryConnection } from './trial-connection.ts';

/**
 * The first delay before this node asks the other members whether an unknown peer has joined, as a
 * multiple of `rejectedRetryMs`. The peer is rejected about this many times meanwhile.
 */
const REJECTIONS_BEFORE_ASKING = 5;
/**
 * The limit of the backoff between two requests for the peers' member lists, as a multiple of the
 * first delay.
 */
const MAX_ASKING_FACTOR = 1024;
const TOO_EARLY: Rejection = { code: 'no-leader', reason: 'it is still opening its store' };
const NO_OFFERS: Rejection = {
  code: 'configuration-mismatch',
  reason: 'that node runs with the option `peers`: restart it with `discover` instead, on its data',
};

/**
 * Connects nodes over TCP or TLS. One port accepts peers, bulk streams and clients; the hello says
 * which. Each node sends on its outbound connections, and receives on its inbound ones.
 */
export class TcpTransport implements Transport {
  readonly #options: TcpTransportOptions;
  readonly #limits: TcpLimits;
  readonly #connections: ConnectionTracker;
  readonly #links = new Map<NodeId, PeerLink>();
  #inbound: InboundStreams | undefined = undefined;
  #descriptors: DescriptorWatch | undefined = undefined;
  #expiry: ExpiryWatch | undefined = undefined;
  #forgetTls: (() => void) | undefined = undefined;
  /** The last identity of each peer that is connected. */
  readonly #present = new Map<NodeId, PeerIdentity>();
  #peers: ReadonlyMap<NodeId, string> = new Map();
  #handlers: TransportHandlers | undefined = undefined;
  #verifier: PeerVerifier | undefined = undefined;
  #cancelAsking: (() => void) | undefined = undefined;
  #timesAsked = 0;
  readonly #notices = new RejectionLog((line) => this.#handlers?.notice(line));
  #listener: Acceptor | undefined = undefined;
  #listening: Promise<void> | undefined = undefined;
  #closing: Promise<void> | undefined = undefined;
  /** Whether `send` was called since the last flush. */
  #hasSent = false;

  constructor(options: TcpTransportOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_TCP_LIMITS, ...options.limits };
    const { handshakeTimeoutMs } = this.#limits;
    this.#connections =
      options.connections ??
      new ConnectionTracker((_level, line) => this.#handlers?.notice(line), { handshakeTimeoutMs });
  }

  /**
   * Returns the listening address as `host:port`. After `start`, port 0 is replaced by the actual
   * port.
   */
  address(): string {
    return this.#listener?.address ?? formatAddress(this.#options);
  }

  listenEarly(): void {
    // Ignore a failure: `start` tries again, and reports it.
    this.#listen().catch(() => undefined);
  }

  #listen(): Promise<void> {
    if (this.#listening !== undefined) return this.#listening;
    const { host, port, tls, onHttp, environment, acceptor } = this.#options;
    const introduced = (introduction: Introduction): void => this.#introduced(introduction);
    const listener =
      acceptor?.(introduced) ??
      new Listener({
        host,
        port,
        tls,
        environment,
        tracker: this.#connections,
        introduced,
        http: onHttp,
        portKey: this.#options.portKey,
        notice: (line) => this.#handlers?.notice(line),
      });
    this.#listener = listener;
    this.#listening = listener.listen().catch((error: unknown) => {
      this.#listening = undefined;
      throw error;
    });
    return this.#listening;
  }

  async start(handlers: TransportHandlers): Promise<void> {
    if (this.#closing !== undefined) throw new HoldfastError('closed', 'transport is closed');
    if (this.#handlers !== undefined) {
      throw new HoldfastError('invalid-argument', 'transport was started already');
    }
    const verifier = new PeerVerifier({
      ...tlsCertificates(this.#options.tls, handlers.identity().id),
      identity: () => handlers.identity(),
      members: () => handlers.members?.() ?? {},
      askMembers: () => this.#askMembersSoon(),
      reliesOnToken: (id, madeBy) => {
        const remedy = `give ${id} a certificate with its name before ${madeBy} leaves the cluster`;
        const text = `peer '${id}' still needs its join token, which ${madeBy} signed`;
        notices.log(`token ${id}`, `${text}: ${remedy}, which invalidates the token`);
      },
    });
    const guarded = this.#guard(handlers, verifier);
    this.#handlers = guarded;
    const notices = this.#notices;
    const { tls, environment } = this.#options;
    const ended = (id: NodeId): void => {
      if (this.#links.get(id)?.isOpen !== true) guarded.peerLost(id);
    };
    this.#inbound = new InboundStreams({
      limits: this.#limits,
      environment,
      handlers: guarded,
      notices,
      verifier,
      ended,
    });
    await this.#listen();
    if (this.#closing !== undefined) throw new HoldfastError('closed', 'transport is closed');
    const notice = (line: string): void => guarded.notice(line);
    this.#descriptors = new DescriptorWatch(environment, notice);
    if (tls !== undefined) {
      const expiry = new ExpiryWatch({ environment, tls, notice });
      this.#expiry = expiry;
      this.#forgetTls = tls.onRenewal?.(() => {
        verifier.renewed();
        expiry.renewed();
      });
    }
    this.#verifier = verifier;
    this.setPeers(this.#peers);
  }

  #routed(addresses: ReadonlyMap<NodeId, string>): Map<NodeId, string> {
    const { routes } = this.#options;
    return new Map([...addresses].map(([id, address]) => [id, routes?.get(id) ?? address]));
  }

  setPeers(addresses: ReadonlyMap<NodeId, string>): void {
    this.#peers = this.#routed(addresses);
    const [handlers, verifier] = [this.#handlers, this.#verifier];
    if (handlers === undefined || verifier === undefined || this.#closing !== undefined) return;
    for (const [id, link] of this.#links) {
      if (this.#peers.get(id) === link.address) continue;
      link.stop();
      this.#links.delete(id);
    }
    const ownId = handlers.identity().id;
    const { environment, tls } = this.#options;
    for (const [id, address] of this.#peers) {
      if (id === ownId || this.#links.has(id)) continue;
      const hasDuplicate = (peer: PeerIdentity): boolean => this.#inbound!.hasDuplicate(peer);
      const shared = { limits: this.#limits, tls, environment, handlers, verifier, hasDuplicate };
      const lostSome = (): void => {
        const peer = this.#present.get(id);
        handlers.peerLost(id);
        if (peer !== undefined) handlers.peerSeen(peer);
      };
      this.#links.set(id, new PeerLink({ id, address, ...shared, lostSome }));
    }
  }

  identityChanged(): void {
    if (this.#closing !== undefined) return;
    this.#inbound?.reverify();
    for (const link of this.#links.values()) link.reconnect();
  }

  checkCertificate(): void {
    const { tls } = this.#options;
    const expired = tls && expiryOf(tls.cert);
    if (expired !== undefined) throw new HoldfastError('invalid-argument', expired);
  }

  /**
   * Tests with trial connections whether these peers would admit this node again after a reinstall.
   * Resolves to the first reason why one would not, or to undefined.
   */
  async whyCannotRejoin(ids: readonly NodeId[]): Promise<string | undefined> {
    const [handlers, verifier] = [this.#handlers, this.#verifier];
    if (handlers === undefined || verifier === undefined) return undefined;
    const { tls, environment } = this.#options;
    const shared = { verifier, tls, environment, limits: this.#limits };
    const trials = ids.map(async (id) => {
      const [peer, address] = [this.#present.get(id), this.#links.get(id)?.address];
      if (peer === undefined || address === undefined) return `${id} cannot be reached`;
      return await tryConnection({ ...shared, peer, address, own: handlers.identity(id) });
    });
    return (await Promise.all(trials)).find((reason) => reason !== undefined);
  }

  /**
   * Fetches the peers' member lists after an unknown node has tried to connect. The lists travel in
   * handshakes, so this reconnects to all peers. It waits first: the unknown node has usually just
   * been added, and this node is about to learn of it anyway. The delay backs off, since a removed
   * node keeps connecting.
   */
  #askMembersSoon(): void {
    if (this.#cancelAsking !== undefined) return;
    const firstMs = REJECTIONS_BEFORE_ASKING * this.#limits.rejectedRetryMs;
    const delayMs = backoffMs({ firstMs, maxMs: MAX_ASKING_FACTOR * firstMs }, this.#timesAsked);
    this.#cancelAsking = this.#options.environment.setTimer(delayMs, () => {
      this.#cancelAsking = undefined;
      this.#timesAsked++;
      for (const link of this.#links.values()) link.reconnect();
    });
  }

  send(message: PeerMessage): void {
    this.#hasSent = true;
    this.#links.get(message.to)?.send(message);
  }

  flush(): void {
    if (!this.#hasSent) return;
    this.#hasSent = false;
    for (const link of this.#links.values()) link.flush();
  }

  snapshotReady(id: NodeId): boolean {
    return this.#links.get(id)?.snapshotReady ?? false;
  }

  /**
   * Closes all connections, including those of clients. Queued messages get `closeGraceMs` to be
   * sent.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#cancelAsking?.();
    this.#descriptors?.stop();
    this.#expiry?.stop();
    this.#forgetTls?.();
    const draining = [...this.#links.values()].flatMap((link) => link.stop());
    this.#links.clear();
    const listener = this.#listener;
    const ended = draining.map((socket) => hasClosed(socket));
    if (listener !== undefined) ended.push(listener.stop());
    const cancelTimer = this.#options.environment.setTimer(this.#limits.closeGraceMs, () => {
      listener?.destroyAll();
    });
    await Promise.all(ended);
    cancelTimer();
  }

  #introduced(introduction: Introduction): void {
    const [inbound, handlers] = [this.#inbound, this.#handlers];
    if (this.#closing !== undefined) {
      introduction.socket.destroy();
      return;
    }
    if (inbound === undefined || handlers === undefined) {
      rejectInbound(introduction, TOO_EARLY);
      return;
    }
    const { streamKind } = introduction.hello;
    switch (streamKind) {
      case 'peer':
      case 'bulk':
        inbound.accept(introduction);
        return;
      case 'client':
        acceptClient(introduction, handlers.identity().clusterName, this.#options.onClient);
        return;
      case 'offer':
        rejectInbound(introduction, NO_OFFERS);
        return;
      default:
        unreachable(streamKind);
    }
  }

  /**
   * Wraps the node's handlers. The wrapper adds the credentials to this node's identity and tracks
   * the connected peers. Once the transport closes, it admits no peer and delivers no message.
   */
  #guard(handlers: TransportHandlers, verifier: PeerVerifier): TransportHandlers {
    const open = (): boolean => this.#closing === undefined;
    return {
      identity: (listener) => verifier.introduce(handlers.identity(listener)),
      admit: (peer) => (open() ? handlers.admit(peer) : 'this node is stopping'),
      peerSeen: (peer) => {
        if (!open()) return;
        verifier.recordMembers(peer);
        this.#links.get(peer.id)?.dialNow();
        this.#present.set(peer.id, peer);
        handlers.peerSeen(peer);
      },
      message: (message, peer) => {
        if (open() && verifier.acceptsMessages(peer)) handlers.message(message, peer);
      },
      arriving: (peer) => void (open() && handlers.arriving?.(peer)),
      transferred: (direction, id, bytes) => handlers.transferred?.(direction, id, bytes),
      peerLost: (id) => {
        // The inbound and the outbound stream both report the loss. Notify the node only once.
        if (this.#present.delete(id) && open()) handlers.peerLost(id);
      },
      staysConnected: (present, newcomer) => handlers.staysConnected(present, newcomer),
      refuseStore: (peer) => handlers.refuseStore(peer),
      refused: (rejection) => void (open() && handlers.refused(rejection)),
      notice: (line) => void (open() && handlers.notice(line)),
    };
  }
}

function hasClosed(socket: Socket): Promise<void> {
  if (socket.closed) return Promise.resolve();
  return new Promise((resolve) => {
    socket.once('close', () => resolve());
  });
}
