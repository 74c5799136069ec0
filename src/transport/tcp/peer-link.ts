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
  /**
   * Whether a different process on a copy of this peer's store is already connected to this node.
   */
  readonly hasDuplicate: (peer: PeerIdentity) => boolean;
  /** Called when messages were lost although the peer remains connected. */
  readonly lostSome: () => void;
  readonly verifier: PeerVerifier;
}

/**
 * The outbound connections to one peer: a message stream and, once that is open, a bulk stream.
 * Bulk data has its own stream so that heartbeats never wait behind it: see `isBulk`. Every release
 * accepts any message on either stream.
 */
export class PeerLink {
  readonly address: string;
  readonly #messages: OutboundStream;
  readonly #bulk: OutboundStream;
  /** Whether the bulk stream has closed, and the loss of its messages is not reported yet. */
  #hasLostBulk = false;
  readonly #maxSnapshotQueueBytes: number;
  /** Whether the message stream is open. */
  #isOpen = false;

  constructor(options: PeerLinkOptions) {
    const { id, handlers, limits, lostSome } = options;
    this.address = options.address;
    this.#maxSnapshotQueueBytes = limits.maxSnapshotQueueBytes;
    this.#bulk = new OutboundStream({
      ...options,
      streamKind: 'bulk',
      maxQueueBytes: limits.maxQueueBytes,
      // Report a closed bulk stream only once it has reopened. If the peer has exited instead, the
      // message stream closes too, and reports the peer as lost.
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
        // Stop the bulk stream: the message stream alone redials the peer and logs the failures.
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

  /** Skips the reconnect backoff. Call it when the peer has just connected to this node. */
  dialNow(): void {
    this.#messages.dialNow();
  }

  /** Reconnects, so that the peer gets this node's current identity in a new hello. */
  reconnect(): void {
    this.#bulk.stop(true);
    this.#messages.reconnect();
  }

  send(message: PeerMessage): void {
    const stream = isBulk(message) && this.#bulk.isOpen ? this.#bulk : this.#messages;
    stream.send(message);
  }

  flush(): void {
    this.#messages.flush();
    this.#bulk.flush();
  }

  /** Closes both streams. Returns the sockets that may still be flushing their queues. */
  stop(): Socket[] {
    this.#isOpen = false;
    const sockets = [this.#messages.stop(), this.#bulk.stop()];
    return sockets.filter((socket) => socket !== undefined);
  }
}
