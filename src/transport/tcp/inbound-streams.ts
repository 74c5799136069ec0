import type { Socket } from 'node:net';
import { MalformedBytesError, setSilenceTimer } from '../../base/index.ts';
import { connectionOf } from '../../connections/index.ts';
import {
  acceptHello,
  encodeFrame,
  FRAME_HEADER_BYTES,
  FrameKind,
  receiveFrames,
  rejectHello,
  type Frame,
  type Rejection,
} from '../../wire/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { checkPeer, recheckPeer } from '../admission.ts';
import type { PeerIdentity, TransportHandlers } from '../contract.ts';
import type { TransportEnvironment } from '../environment.ts';
import { decodeIdentity, encodeIdentity } from '../identity-codec.ts';
import { decodePeerMessage } from '../message-codec.ts';
import type { Envelope } from '../message-fields.ts';
import { isSameStore, duplicateNodeRejection } from '../duplicate-node.ts';
import { LivenessCheck } from './liveness-check.ts';
import type { Introduction } from './inbound-handshake.ts';
import type { TcpLimits } from './options.ts';
import { untilCheck } from './check-time.ts';
import type { PeerVerifier } from './peer-verifier.ts';
import type { RejectionLog } from './rejection-log.ts';

const PONG = encodeFrame(FrameKind.pong, new Uint8Array(0));
const MALFORMED_ADVICE =
  ". The invalid message was discarded: if this repeats, check the network and the peer's release";

export interface InboundOptions {
  readonly limits: TcpLimits;
  readonly environment: TransportEnvironment;
  readonly handlers: TransportHandlers;
  readonly notices: RejectionLog;
  /**
   * Called when a peer's message stream (not its bulk stream) has closed without being replaced.
   */
  readonly ended: (id: NodeId) => void;
  readonly verifier: PeerVerifier;
}

interface InboundStream {
  readonly socket: Socket;
  readonly peer: PeerIdentity;
  readonly livenessCheck: LivenessCheck;
}

/** Verifies, accepts and reads the streams that other nodes have opened to this one. */
export class InboundStreams {
  readonly #options: InboundOptions;
  /** The newest stream of each kind from each peer. */
  readonly #streams = new Map<string, InboundStream>();

  constructor(options: InboundOptions) {
    this.#options = options;
  }

  /** Accepts or rejects a connection whose hello has the stream kind `peer` or `bulk`. */
  accept(introduction: Introduction): void {
    const { hello, remote } = introduction;
    const { handlers } = this.#options;
    let peer: PeerIdentity;
    try {
      peer = decodeIdentity(hello.payload);
    } catch (error) {
      if (!(error instanceof MalformedBytesError)) throw error;
      const reason = `malformed peer identity: ${error.message}`;
      this.#reject(introduction, remote, 'a peer', { code: 'wrong-version', reason });
      return;
    }
    const own = handlers.identity(peer.id);
    const rejection =
      this.#options.verifier.check(peer, introduction.socket) ??
      checkPeer({ own, peer, expected: undefined, admit: (one) => handlers.admit(one) });
    if (rejection !== undefined) {
      this.#rejectPeer(introduction, peer, rejection);
      return;
    }
    const present = this.#streams.get(streamName('peer', peer));
    if (present !== undefined && isSameStore(present.peer, peer)) {
      this.#compare(introduction, peer, present);
      return;
    }
    const unsound = handlers.refuseStore(peer);
    if (unsound === undefined) this.#accept(introduction, peer);
    else this.#rejectPeer(introduction, peer, unsound);
  }

  /** Whether a different process that runs on a copy of this peer's store is already connected. */
  hasDuplicate(peer: PeerIdentity): boolean {
    const present = this.#streams.get(streamName('peer', peer));
    return present !== undefined && isSameStore(present.peer, peer);
  }

  #accept(introduction: Introduction, peer: PeerIdentity): void {
    const { socket, hello } = introduction;
    const { handlers, notices } = this.#options;
    const own = handlers.identity(peer.id);
    notices.forget(`peer ${peer.id}`);
    connectionOf(socket).admitPeer();
    acceptHello(socket, hello, encodeIdentity(own));
    this.#receive(introduction, peer, own);
    if (hello.streamKind === 'peer') handlers.peerSeen(peer);
  }

  #rejectPeer(introduction: Introduction, peer: PeerIdentity, rejection: Rejection): void {
    this.#reject(introduction, `peer ${peer.id}`, `peer '${peer.id}'`, rejection);
  }

  #reject(introduction: Introduction, source: string, who: string, rejection: Rejection): void {
    const { socket, hello, remote } = introduction;
    this.#options.notices.log(source, `rejected ${who} from ${remote}: ${rejection.reason}`);
    connectionOf(socket).reject();
    rejectHello(socket, hello, rejection);
  }

  /**
   * Decides between two processes that use copies of one store. The new connection replaces the old
   * one, unless the old process still responds to a probe and `staysConnected` prefers it.
   */
  #compare(introduction: Introduction, peer: PeerIdentity, present: InboundStream): void {
    const { handlers, limits } = this.#options;
    // The probe must end before the new connection's handshake times out.
    present.livenessCheck.ask(limits.handshakeTimeoutMs / 2, (liveness) => {
      if (introduction.socket.destroyed) return;
      if (liveness !== undefined) {
        const asked = { ...present.peer, start: { ...present.peer.start, ...liveness } };
        if (handlers.staysConnected(asked, peer)) {
          this.#rejectPeer(introduction, peer, duplicateNodeRejection(peer));
          return;
        }
        handlers.notice(duplicateNodeRejection(present.peer).reason);
      }
      this.#streams.delete(streamName('peer', peer));
      present.socket.destroy();
      this.accept(introduction);
    });
  }

  /**
   * Rechecks all streams after this node's identity has changed, and closes those that now fail.
   */
  reverify(): void {
    const { handlers } = this.#options;
    for (const { socket, peer } of this.#streams.values()) {
      const rejection = recheckPeer(handlers.identity(peer.id), peer);
      if (rejection === undefined) continue;
      socket.destroy();
      handlers.notice(`closed the connection of peer '${peer.id}': ${rejection.reason}`);
    }
  }

  #receive(introduction: Introduction, peer: PeerIdentity, own: PeerIdentity): void {
    const { socket, hello, decoder, remote } = introduction;
    const { environment, limits, handlers } = this.#options;
    const name = streamName(hello.streamKind, peer);
    const livenessCheck = new LivenessCheck(
      (frame) => socket.write(frame),
      (delayMs, callback) => setSilenceTimer(environment, delayMs, callback),
    );
    const stream = { socket, peer, livenessCheck };
    // The peer has reconnected, so its earlier stream is dead, even if the socket still looks open.
    this.#streams.get(name)?.socket.destroy();
    this.#streams.set(name, stream);
    decoder.maxFrameBytes = limits.maxFrameBytes;
    const stopWatching = this.#watch(socket);
    let pongDueAt = -Infinity;
    let advice = '';
    // Any bytes get a pong, at most one in an interval: a ping may wait behind a large frame.
    const respond = (): void => {
      const now = environment.now();
      if (now < pongDueAt) return;
      pongDueAt = now + limits.pingIntervalMs;
      socket.write(PONG);
    };
    receiveFrames(socket, decoder, {
      frame: (frame) => {
        respond();
        if (frame.kind === FrameKind.pong) livenessCheck.onResponse(frame.head);
        else this.#handle(frame, peer, { from: peer.id, to: own.id });
      },
      partial: () => {
        respond();
        handlers.arriving?.(peer);
      },
      violated: () => (advice = MALFORMED_ADVICE),
      closed: (reason) => {
        stopWatching();
        if (this.#streams.get(name) === stream) {
          this.#streams.delete(name);
          if (hello.streamKind === 'peer') this.#options.ended(peer.id);
        }
        livenessCheck.over();
        if (reason === undefined) return;
        const what = `closed the connection of peer '${peer.id}' from ${remote}`;
        handlers.notice(`${what}: ${reason}; a running peer reconnects by itself${advice}`);
      },
    });
  }

  #handle(frame: Frame, peer: PeerIdentity, envelope: Envelope): void {
    if (frame.kind === FrameKind.ping) return;
    const { handlers } = this.#options;
    const bytes = FRAME_HEADER_BYTES + frame.head.length + frame.tail.length;
    handlers.transferred?.('receivedBytes', peer.id, bytes);
    const message = decodePeerMessage(frame, envelope);
    if (message !== undefined) handlers.message(message, peer);
  }

  /**
   * Closes the stream after twice as much silence as the dialing node tolerates, which should time
   * out first and log why. It counts checks, so that a stall of this process is no silence of the
   * peer. Returns a function that stops it.
   */
  #watch(socket: Socket): () => void {
    const { environment, limits } = this.#options;
    const intervalMs = 2 * limits.pingIntervalMs;
    let seenBytes = socket.bytesRead;
    let silentIntervals = 0;
    const check = (): void => {
      silentIntervals = socket.bytesRead === seenBytes ? silentIntervals + 1 : 0;
      seenBytes = socket.bytesRead;
      if (silentIntervals <= limits.missedPings) {
        cancel = environment.setTimer(untilCheck(environment, intervalMs), check);
        return;
      }
      connectionOf(socket).cut('idle', `no data for ${silentIntervals * intervalMs} ms`);
    };
    let cancel = environment.setTimer(untilCheck(environment, intervalMs), check);
    return () => cancel();
  }
}

function streamName(streamKind: string, peer: PeerIdentity): string {
  return `${streamKind} ${peer.id}`;
}
