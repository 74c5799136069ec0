import type { NodeId } from '../../src/raft/index.ts';
import { checkPeer, recheckPeer } from '../../src/transport/admission.ts';
import { duplicateNodeRejection } from '../../src/transport/duplicate-node.ts';
import type { PeerIdentity, TransportHandlers } from '../../src/transport/index.ts';
import { ConnectionEnd } from './certificates.ts';
import type {
  Link,
  LinkSession,
  NetworkObserver,
  SimulatedNetwork,
  NetworkNode,
} from './network.ts';

/** The default connect timeout of the TCP transport, which includes the lookup. */
const CONNECT_TIMEOUT_MS = 2_000;

/** A node's connection to one peer. */
export class PeerLink implements Link {
  #session: LinkSession | undefined = undefined;
  /** Both ends of the connection; empty if certificates are not checked. */
  #ends: readonly ConnectionEnd[] = [];
  /** The arrival time of the last message sent. Later messages do not overtake it. */
  lastArrivalMs = 0;
  readonly freeAtMs: Link['freeAtMs'] = { bulk: 0, quick: 0 };
  readonly id: NodeId;
  readonly address: string;
  readonly random: () => number;
  readonly #network: SimulatedNetwork;
  readonly #owner: NetworkNode;
  readonly #handlers: TransportHandlers;
  #closed = false;
  #attempt = 0;
  /** The connection that was closed in favour of a new one, until that one is open. */
  #before: LinkSession | undefined = undefined;
  /** The reason why the last handshake failed, kept so that it is logged only once. */
  #said: string | undefined = undefined;

  constructor(owner: NetworkNode, handlers: TransportHandlers, id: NodeId, address: string) {
    this.id = id;
    this.address = address;
    this.#owner = owner;
    this.#network = owner.network;
    this.#handlers = handlers;
    this.random = owner.network.options.randomOf(`${owner.id}>${id}`);
    owner.incarnation.setTimer(this.#network.latencyMs(this.random), this.#attemptNow());
  }

  get session(): LinkSession | undefined {
    return this.#session;
  }

  #leave(): void {
    this.#session = undefined;
    for (const end of this.#ends) end.close();
    this.#ends = [];
  }

  get owner(): NetworkNode {
    return this.#owner;
  }

  get observer(): NetworkObserver {
    return this.#owner.observer;
  }

  close(): void {
    this.#closed = true;
    this.#leave();
  }

  /** The connection broke, and the messages in transit are lost. */
  lost(): void {
    if (this.session === undefined) return;
    this.#leave();
    this.#owner.incarnation.run(() => {
      if (this.#closed) return;
      this.#handlers.peerLost(this.id);
      this.#retry();
    });
  }

  /** Reconnects, because the peer has outdated information about this node. */
  reconnect(): void {
    this.#before ??= this.session;
    this.#leave();
    this.#attempt++;
    this.#owner.incarnation.setTimer(this.#network.latencyMs(this.random), this.#attemptNow());
  }

  /**
   * Called when the peer's identity has changed. Breaks the connection if the peer would no longer
   * accept it.
   */
  reverify(target: NetworkNode): void {
    const { session } = this;
    if (session?.target !== target) return;
    const own = target.identity(session.sender.id);
    if (own === undefined) return;
    if (recheckPeer(own, session.sender) !== undefined) this.lost();
  }

  /** Returns a callback that connects, unless a newer attempt has begun by then. */
  #attemptNow(): () => void {
    const attempt = this.#attempt;
    const connect = (failure?: string): void => {
      if (attempt === this.#attempt) this.#connect(failure);
    };
    return () => {
      if (attempt === this.#attempt && !this.#closed) this.#lookUp(connect);
    };
  }

  /** Calls `done` once, with a reason if the peer's name was not resolved in time. */
  #lookUp(done: (failure?: string) => void): void {
    const [{ dns }, { incarnation }] = [this.#network, this.#owner];
    if (dns === undefined) return done();
    let isLate = false;
    const cancel = incarnation.setTimer(CONNECT_TIMEOUT_MS, () => {
      isLate = true;
      done('no response from DNS');
    });
    dns.resolve(incarnation, this.address, (result) => {
      cancel();
      if (!isLate) done('reason' in result ? result.reason : undefined);
    });
  }

  /** Rejects one of two processes that run on one store; see `src/transport/duplicate-node.ts`. */
  #settleRival(
    target: NetworkNode,
    theirs: TransportHandlers,
    own: PeerIdentity,
  ): string | undefined {
    const rival = this.#network.rivalOf(own, target);
    const present = rival?.owner.identity(target.id);
    if (rival === undefined || present === undefined) return undefined;
    if (theirs.staysConnected(present, own)) {
      const rejection = duplicateNodeRejection(own);
      this.#handlers.refused(rejection);
      return rejection.reason;
    }
    rival.lost();
    return undefined;
  }

  #retry(): void {
    this.#owner.incarnation.setTimer(this.#network.options.retryMs, this.#attemptNow());
  }

  #connect(lookupFailure: string | undefined): void {
    if (this.#closed) return;
    const reason = lookupFailure ?? this.#handshake();
    if (reason !== undefined) {
      this.#leave();
      this.#retry();
      this.#reportLoss();
    }
    this.#before = undefined;
    if (reason !== undefined && reason !== this.#said) {
      this.#handlers.notice(`peer '${this.id}' at ${this.address}: ${reason}`);
    }
    this.#said = reason;
  }

  /** Notifies both sides that the old connection is lost, because the new one failed. */
  #reportLoss(): void {
    const before = this.#before;
    if (before === undefined) return;
    this.#handlers.peerLost(this.id);
    const { target } = before;
    target.incarnation.run(() => target.dialerGone(this.#owner.id));
  }

  /**
   * Verifies both certificates, and returns the reason for a rejection. As over TCP, the side that
   * was dialed verifies first.
   */
  #checkCertificates(
    target: NetworkNode,
    peer: PeerIdentity,
    own: PeerIdentity,
  ): string | undefined {
    const [here, there] = [this.#owner.check, target.check];
    if (here === undefined || there === undefined) return undefined;
    const destroy = (): void => this.lost();
    const theirEnd = new ConnectionEnd(here.certificate, destroy);
    const ownEnd = new ConnectionEnd(there.certificate, destroy);
    this.#ends = [theirEnd, ownEnd];
    const rejected = there.check(own, theirEnd);
    if (rejected !== undefined) return `rejected this node: ${rejected}`;
    const rejection = here.check(peer, ownEnd);
    return rejection && `rejected by this node: ${rejection}`;
  }

  /** Returns the reason if the handshake failed, else undefined. */
  #handshake(): string | undefined {
    const target = this.#network.at(this.address);
    const [theirs, peer] = [target?.handlers, target?.identity(this.#owner.id)];
    if (target === undefined || theirs === undefined || peer === undefined) {
      return 'no node listens there';
    }
    const own = this.#owner.identity(this.id) ?? this.#handlers.identity(this.id);
    const isCut = this.#network.stops(own.id, target.id) || this.#network.stops(target.id, own.id);
    if (isCut || target.incarnation.standsStill) return 'no response';
    const untrusted = this.#checkCertificates(target, peer, own);
    if (untrusted !== undefined) return untrusted;
    const theirView = { own: peer, peer: own, expected: undefined };
    const theirRejection = checkPeer({ ...theirView, admit: (one) => theirs.admit(one) });
    if (theirRejection !== undefined) return `rejected this node: ${theirRejection.reason}`;
    const duplicate = this.#settleRival(target, theirs, own);
    if (duplicate !== undefined) return `rejected this node: ${duplicate}`;
    const unsound = theirs.refuseStore(own);
    if (unsound !== undefined) {
      this.#handlers.refused(unsound);
      return `rejected this node: ${unsound.reason}`;
    }
    const ownView = { own, peer, expected: { id: this.id, address: this.address } };
    const rejection = checkPeer({ ...ownView, admit: (one) => this.#handlers.admit(one) });
    if (rejection !== undefined) return `rejected by this node: ${rejection.reason}`;
    if (this.#network.rivalOf(peer, this.#owner) !== undefined) {
      return 'another process on its store is connected';
    }
    const older = this.#handlers.refuseStore(peer);
    if (older !== undefined) return `rejected by this node: ${older.reason}`;
    this.#session = { target, targetHandlers: theirs, sender: own };
    this.#owner.reached.add(target);
    // A node may be waiting for this handshake.
    this.#network.world.wakeFully();
    theirs.peerSeen(own);
    this.#handlers.peerSeen(peer);
    return undefined;
  }
}
