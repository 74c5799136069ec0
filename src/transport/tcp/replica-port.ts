import type { Socket } from 'node:net';
import type { Offer, OfferResponse } from '../offer.ts';
import { acceptClient } from './accept-client.ts';
import type { Acceptor, Introduction } from './inbound-handshake.ts';
import { Listener, type ListenerOptions } from './listener.ts';
import { OfferServer } from './offer-streams.ts';
import type { ClientConnection } from './options.ts';

export interface ReplicaPortOptions extends Omit<ListenerOptions, 'introduced'> {
  readonly clusterName: string;
  readonly onOffer: (offer: Offer) => OfferResponse;
  /** Receives clients while the replica has no node. */
  readonly onClient: (connection: ClientConnection) => void;
}

/**
 * The listening port of a replica. It stays open while the replica starts and stops nodes. It
 * accepts offers and HTTP at all times, and passes peers and clients to the current node's
 * transport.
 */
export class ReplicaPort {
  readonly #options: ReplicaPortOptions;
  readonly #listener: Listener;
  readonly #offers: OfferServer;
  #introduceToNode: ((introduction: Introduction) => void) | undefined;
  /** The connections of peers and clients. They are closed when a node attaches or stops. */
  #sockets = new Set<Socket>();

  constructor(options: ReplicaPortOptions) {
    this.#options = options;
    this.#offers = new OfferServer(options, options.onOffer);
    this.#listener = new Listener({ ...options, introduced: (one) => this.#introduced(one) });
  }

  /** Rejects with `address-in-use` or `invalid-argument`. */
  listen(): Promise<void> {
    return this.#listener.listen();
  }

  /**
   * Routes peers and clients to a node's transport. Pass it as that transport's `acceptor` option.
   */
  readonly attach = (introduced: (introduction: Introduction) => void): Acceptor => {
    for (const socket of this.#sockets) socket.destroySoon();
    const sockets = new Set<Socket>();
    this.#sockets = sockets;
    this.#introduceToNode = introduced;
    return {
      address: this.#listener.address,
      listen: () => Promise.resolve(),
      stop: async () => {
        this.#introduceToNode = undefined;
        this.#sockets = new Set();
        await Promise.all(Array.from(sockets, closeSoon));
      },
      destroyAll: () => {
        for (const socket of sockets) socket.destroy();
      },
    };
  };

  /** Closes the port and all its connections. Call it once no node is attached. */
  async close(): Promise<void> {
    const stopped = this.#listener.stop();
    this.#listener.destroyAll();
    await stopped;
  }

  #introduced(introduction: Introduction): void {
    const { socket, hello } = introduction;
    if (hello.streamKind === 'offer') {
      this.#offers.accept(introduction);
      return;
    }
    const sockets = this.#sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    const { clusterName, onClient } = this.#options;
    if (this.#introduceToNode !== undefined) this.#introduceToNode(introduction);
    else if (hello.streamKind === 'client') acceptClient(introduction, clusterName, onClient);
    // Close without a rejection, so that the peer retries sooner: a node may be about to start
    // here.
    else socket.destroy();
  }
}

function closeSoon(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()).destroySoon());
}
