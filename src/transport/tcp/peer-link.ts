import type { Socket } from 'node:net';
import type { NodeId } from '../../raft/index.ts';
import type { PeerIdentity, PeerMessage, TransportHandlers } from '../contract.ts';
import type { TransportEnvironment } from '../environment.ts';
import { isBulk } from '../message-priority.ts';
import type { TcpLimits, TlsOptions } from './options.ts';
import { OutboundStream } from './outbound-stream.ts';
import type { PeerVerifier } from './peer-verifier.ts';

export interface PeerLinkOptions {
  readonly id: NodeId;
  readonly address: string;
  readonly limits: TcpLimits;
  readonly tls: TlsOptions | undefined;
  readonly environment: TransportEnvironment;
  readonly handlers: TransportHandlers;
  /** See `OutboundOptions`. */
  readonly hasRival: (peer: PeerIdentity) => boolean;
  /** Messages were lost, but the peer remains connected. */
  readonly lostSome: () => void;
  readonly verifier: PeerVerifier;
}

/**
 * Everything this node sends to one peer. There is a stream for messages and, once that is open,
 * another for bulk data, so that heartbeats never wait behind it: see `isBulk`. Each release reads
 * every message on either stream.
 */
export class PeerLink {
  readonly address: string;
  readonly #messages: OutboundStream;
  readonly #bulk: OutboundStream;
  /** The bulk stream was closed, with messages in flight. */
  #hasLostBulk = false;
  readonly #maxSnapshotQueueBytes: number;
  /** Whether the stream of messages is open. */
  #isOpen = false;

  constructor(options: PeerLinkOptions) {
    const { id, handlers, limits, lostSome } = options;
    this.address = options.address;
    this.#maxSnapshotQueueBytes = limits.maxSnapshotQueueBytes;
    this.#bulk = new OutboundStream({
      ...options,
      streamKind: 'bulk',
      maxQueueBytes: limits.maxQueueBytes,
      // A peer that exits closes both streams, and is gone. So the loss of this stream alone is
      // reported only once it is open again.
      opened: () => {
        if (this.#hasLostBulk) lostSome();
        this.#hasLostBulk = false;
      },
      lost: (cause) => {
        if (cause === 'overflow') lostSome();
        else this.#hasLostBulk = true;
      },
    });
    this.#messages = new OutboundStream({
      ...options,
      streamKind: 'peer',
      maxQueueBytes: limits.maxQueueBytes,
      opened: (peer) => {
        this.#isOpen = true;
        this.#bulk.start();
        handlers.peerSeen(peer);
      },
      lost: (cause) => {
        if (cause === 'overflow') {
          lostSome();
          return;
        }
        this.#isOpen = false;
        // One stream is enough to dial a lost peer and to log the reason.
        this.#bulk.abort();
        this.#hasLostBulk = false;
        handlers.peerLost(id);
      },
    });
    this.#messages.start();
  }

  /** Whether messages reach the peer now. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get snapshotReady(): boolean {
    return this.#bulk.isOpen && this.#bulk.queuedBytes < this.#maxSnapshotQueueBytes;
  }

  /** The peer has just connected to this node: dials it now if the connection is down. */
  hurry(): void {
    this.#messages.hurry();
  }

  /** This node's identity has changed since its last hello. */
  connectAnew(): void {
    this.#bulk.stop(true);
    this.#messages.connectAnew();
  }

  send(message: PeerMessage): void {
    const stream = isBulk(message) && this.#bulk.isOpen ? this.#bulk : this.#messages;
    stream.send(message);
  }

  flush(): void {
    this.#messages.flush();
    this.#bulk.flush();
  }

  /** Returns the sockets that may still be sending. */
  stop(): Socket[] {
    this.#isOpen = false;
    const sockets = [this.#messages.stop(), this.#bulk.stop()];
    return sockets.filter((socket) => socket !== undefined);
  }
}
