import type { Socket } from 'node:net';
import {
  HoldfastError,
  jitteredBackoffMs,
  MalformedBytesError,
  peerAt,
  setSilenceTimer,
} from '../../base/index.ts';
import { GrowingTimeouts } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import {
  FrameKind,
  FrameWriter,
  MAY_NEED_SECRET,
  offerHello,
  PROTOCOL_VERSION,
  receiveFrames,
  type FrameDecoder,
  type HelloResult,
  failureText,
} from '../../wire/index.ts';
import { checkPeer } from '../admission.ts';
import type { PeerIdentity, PeerMessage, TransportHandlers } from '../contract.ts';
import type { TransportEnvironment } from '../environment.ts';
import { decodeIdentity, encodeIdentity } from '../identity-codec.ts';
import { encodePeerMessage } from '../message-codec.ts';
import { LogOnce } from '../log-once.ts';
import { dial, limitDial } from './dial.ts';
import { writeResponse } from './liveness-check.ts';
import type { TcpLimits, TlsOptions } from './options.ts';
import { untilCheck } from './check-time.ts';
import type { PeerVerifier } from './peer-verifier.ts';
import { QueueLimit } from './queue-backpressure.ts';

export interface OutboundOptions {
  readonly streamKind: 'peer' | 'bulk';
  /** The peer to reach, and its address. */
  readonly id: NodeId;
  readonly address: string;
  readonly maxQueueBytes: number;
  readonly limits: TcpLimits;
  readonly tls: TlsOptions | undefined;
  readonly environment: TransportEnvironment;
  readonly handlers: TransportHandlers;
  /**
   * Whether a different process on a copy of this peer's store is already connected to this node:
   * see `duplicate-node.ts`.
   */
  readonly hasDuplicate: (peer: PeerIdentity) => boolean;
  readonly verifier: PeerVerifier;
  readonly opened: (peer: PeerIdentity) => void;
  /** Called when an open stream has closed, or messages were dropped because its queue was full. */
  readonly lost: (cause: 'closed' | 'overflow') => void;
}

const HAS_DUPLICATE =
  "another process with a copy of that peer's store is connected: run only one of the two";

/** An unused bulk stream pings after so many intervals at most, whatever the peer's settings. */
const MAX_SPARE_INTERVALS = 3;

type State =
  | { readonly type: 'stopped' }
  | { readonly type: 'waiting'; readonly cancelTimer: () => void }
  | { readonly type: 'dialing'; readonly socket: Socket; readonly cancelTimer: () => void }
  | { readonly type: 'open'; readonly socket: Socket; readonly writer: FrameWriter };

/**
 * The connection over which this node sends to one peer. It reconnects whenever it breaks.
 *
 *     stopped ──start──> dialing ──hello accepted──> open
 *                         ^   │                       │
 *                 timer,  │   │ failed, rejected      │ closed, or silent for too long
 *                 dialNow │   v                       │
 *                        waiting <────────────────────┘
 *
 * `stop` and `abort` lead from every state to `stopped`.
 */
export class OutboundStream {
  readonly #options: OutboundOptions;
  readonly #notice: LogOnce;
  readonly #queue: QueueLimit;
  readonly #handshakes: GrowingTimeouts;
  #state: State = { type: 'stopped' };
  /** The number of retries since the peer last sent a frame. It determines the backoff. */
  #retries = 0;
  /** All failed attempts and lost connections. Each moves on to the next address of a name. */
  #failures = 0;
  /** The keepalive intervals that have ended since the last frame from the peer. */
  #silentIntervals = 0;
  /** Those of them at whose end the peer had a message or a ping to respond to. */
  #missedIntervals = 0;
  #heardAtMs = 0;
  /** Whether a message was sent since the last frame from the peer. */
  #isUsed = false;
  #cancelPing: () => void = () => undefined;
  /**
   * Whether this node's identity changed during the current handshake. If so, the stream reconnects
   * as soon as it opens, to send the new identity.
   */
  #isOutdated = false;
  /**
   * Whether `reconnect` has closed an open connection without calling `lost`. The loss is
   * reported only if the reconnect fails.
   */
  #wasOpen = false;

  constructor(options: OutboundOptions) {
    const { handlers } = options;
    this.#options = options;
    this.#notice = new LogOnce((line) => handlers.notice(line));
    this.#handshakes = new GrowingTimeouts(options.limits.handshakeTimeoutMs, options.environment);
    this.#queue = new QueueLimit(options.maxQueueBytes, () => this.#overflowed());
  }

  get isOpen(): boolean {
    return this.#state.type === 'open';
  }

  /** The number of bytes that are queued and not yet sent. */
  get queuedBytes(): number {
    return this.#state.type === 'open' ? this.#state.writer.queuedBytes : 0;
  }

  start(): void {
    if (this.#state.type === 'stopped') this.#dial();
  }

  /** Skips the backoff and dials at once, because the peer has just connected to this node. */
  dialNow(): void {
    if (this.#state.type !== 'waiting') return;
    this.#state.cancelTimer();
    this.#dial();
  }

  /** Reconnects, because this node's identity has changed since its last hello. */
  reconnect(): void {
    switch (this.#state.type) {
      case 'stopped':
        return;
      case 'dialing':
        this.#isOutdated = true;
        return;
      case 'waiting':
      case 'open':
        this.#wasOpen ||= this.#state.type === 'open';
        this.stop(true);
        this.#dial();
    }
  }

  /** Closes the connection without sending what is queued. */
  abort(): void {
    const state = this.#state;
    this.#leave();
    if (state.type === 'waiting' || state.type === 'dialing') state.cancelTimer();
    if (state.type === 'dialing' || state.type === 'open') state.socket.destroy();
  }

  /**
   * Closes the connection once the queue is flushed, or after `closeGraceMs`. Returns the closing
   * socket. With `waitsForPeer` it keeps reading until the peer has closed as well: closing a
   * socket that holds unread bytes resets the connection, which the peer would mistake for a
   * failure.
   */
  stop(waitsForPeer: boolean = false): Socket | undefined {
    const state = this.#state;
    if (state.type !== 'open') {
      this.abort();
      return undefined;
    }
    this.#leave();
    const { socket, writer } = state;
    writer.flush();
    if (waitsForPeer) socket.end();
    else socket.destroySoon();
    const { environment, limits } = this.#options;
    const cancelTimer = environment.setTimer(limits.closeGraceMs, () => socket.destroy());
    socket.once('close', cancelTimer);
    return socket;
  }

  /** Drops the message when the connection is down or its queue is full. */
  send(message: PeerMessage): void {
    const state = this.#state;
    if (state.type !== 'open' || !this.#queue.admits(state.writer.queuedBytes)) return;
    const { limits, handlers, id } = this.#options;
    this.#isUsed = true;
    const bytes = encodePeerMessage(state.writer, message);
    if (bytes > 0) return handlers.transferred?.('sentBytes', id, bytes);
    this.#notice.log(
      `${this.#name()}: dropped a message (${message.type}) longer than ` +
        `${limits.maxFrameBytes} bytes, so a call may time out even though its write was ` +
        'applied. Keep commands and their results below that size',
    );
  }

  flush(): void {
    if (this.#state.type === 'open') this.#state.writer.flush();
  }

  #overflowed(): void {
    const { maxQueueBytes, lost, environment } = this.#options;
    this.#notice.log(
      `${this.#name()}: ${maxQueueBytes} bytes waiting, dropping further messages. ` +
        'Raft resends log entries by itself; if this persists, check that peer and the network',
    );
    // Defer the callback: `send` runs inside the node's main loop, which must not be re-entered.
    environment.defer(() => lost('overflow'));
  }

  #name(): string {
    const { id, address, streamKind } = this.#options;
    return `${peerAt(id, address)}${streamKind === 'bulk' ? ' (bulk data)' : ''}`;
  }

  #leave(): void {
    this.#state = { type: 'stopped' };
    this.#cancelPing();
    this.#queue.reset();
  }

  #dial(): void {
    const { environment, limits, address, tls } = this.#options;
    let socket: Socket;
    let offered = false;
    const connected = (): void => {
      offered = true;
      this.#offer(socket);
    };
    try {
      socket = dial(address, tls, connected, this.#failures);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      this.#retryLater(error.message, limits.rejectedRetryMs);
      return;
    }
    const giveUp = (reason: string): void => {
      if (offered || !this.#isDialing(socket)) return;
      cancelTimer();
      socket.destroy();
      this.#retryLater(reason);
    };
    const handshakes = this.#handshakes;
    const cancelTimer = limitDial(socket, { ...limits, address, handshakes, environment }, giveUp);
    this.#state = { type: 'dialing', socket, cancelTimer };
    // These listeners stay for the socket's lifetime. That is harmless, since `giveUp` does nothing
    // once the hello was sent.
    socket.on('error', (error) => giveUp(failureText(error)));
    socket.on('close', () => giveUp('connection closed during the handshake'));
  }

  #isDialing(socket: Socket): boolean {
    return this.#state.type === 'dialing' && this.#state.socket === socket;
  }

  #isOpen(socket: Socket): boolean {
    return this.#state.type === 'open' && this.#state.socket === socket;
  }

  #offer(socket: Socket): void {
    const state = this.#state;
    if (state.type !== 'dialing' || state.socket !== socket) return;
    state.cancelTimer();
    const { environment, address, streamKind, handlers, id } = this.#options;
    this.#isOutdated = false;
    const hello = {
      streamKind,
      version: PROTOCOL_VERSION,
      payload: encodeIdentity(handlers.identity(id)),
    };
    const handshake = {
      timeoutMs: this.#handshakes.ms(address),
      setTimer: setSilenceTimer.bind(undefined, environment),
    };
    offerHello(socket, hello, handshake, (result) => {
      if (result.type === 'failed' && result.error.rule === 'handshake-timeout')
        this.#handshakes.took(address, handshake.timeoutMs);
      if (this.#isDialing(socket)) this.#onResponse(socket, result);
    });
  }

  #onResponse(socket: Socket, result: HelloResult): void {
    const { limits } = this.#options;
    if (result.type === 'failed') {
      const isPlain = result.error.rule === 'closed' && this.#options.tls === undefined;
      this.#retryLater(result.error.message + (isPlain ? MAY_NEED_SECRET : ''));
      return;
    }
    if (result.type === 'refused') {
      this.#retryLater(`rejected this node: ${result.reason}`, limits.rejectedRetryMs);
      this.#options.handlers.refused(result);
      return;
    }
    const verdict = this.#verify(socket, result.payload);
    if (verdict.type === 'refused') {
      socket.on('error', () => undefined).destroy();
      this.#retryLater(`rejected by this node: ${verdict.reason}`, limits.rejectedRetryMs);
      return;
    }
    this.#open(socket, result.decoder, verdict.peer);
  }

  #verify(
    socket: Socket,
    payload: Uint8Array,
  ): { type: 'fits'; peer: PeerIdentity } | { type: 'refused'; reason: string } {
    const { id, address, handlers } = this.#options;
    try {
      const peer = decodeIdentity(payload);
      const unproven = this.#options.verifier.check(peer, socket);
      if (unproven !== undefined) return { type: 'refused', reason: unproven.reason };
      const rejection = checkPeer({
        own: handlers.identity(id),
        peer,
        expected: { id, address },
        admit: (one) => handlers.admit(one),
      });
      if (rejection !== undefined) return { type: 'refused', reason: rejection.reason };
      if (this.#options.hasDuplicate(peer)) return { type: 'refused', reason: HAS_DUPLICATE };
      const unsound = handlers.refuseStore(peer);
      return unsound === undefined ? { type: 'fits', peer } : { ...unsound, type: 'refused' };
    } catch (error) {
      if (!(error instanceof MalformedBytesError)) throw error;
      return { type: 'refused', reason: `malformed peer identity: ${error.message}` };
    }
  }

  #open(socket: Socket, decoder: FrameDecoder, peer: PeerIdentity): void {
    const { maxFrameBytes } = this.#options.limits;
    const writer = new FrameWriter(socket, { maxFrameBytes });
    this.#state = { type: 'open', socket, writer };
    this.#wasOpen = false;
    this.#resetKeepalive();
    this.#notice.clear();
    this.#schedulePing();
    receiveFrames(socket, decoder, {
      // On this stream the peer sends only keepalives and liveness probes.
      frame: ({ kind, head }) => {
        this.#resetKeepalive();
        this.#retries = 0;
        if (kind === FrameKind.ping) this.#sendPong(head);
      },
      closed: (reason) => this.#closed(socket, reason ?? 'closed by the peer'),
    });
    if (this.#isOpen(socket)) this.#options.opened(peer);
    if (this.#isOutdated && this.#isOpen(socket)) this.reconnect();
  }

  #sendPong(question: Uint8Array): void {
    const state = this.#state;
    const { start } = this.#options.handlers.identity();
    if (state.type !== 'open') return;
    writeResponse(state.writer.begin(), question, start);
    state.writer.end(FrameKind.pong);
  }

  #resetKeepalive(): void {
    this.#heardAtMs = this.#options.environment.now();
    this.#silentIntervals = 0;
    this.#missedIntervals = 0;
    this.#isUsed = false;
  }

  #schedulePing(): void {
    const { environment, limits } = this.#options;
    const delayMs = untilCheck(environment, limits.pingIntervalMs);
    const lateMs = environment.now() + delayMs + limits.pingIntervalMs;
    this.#cancelPing = environment.setTimer(delayMs, () => this.#ping(environment.now() > lateMs));
  }

  /** @param isLate whether this process has stalled, while the peer kept counting its silence */
  #ping(isLate: boolean): void {
    const state = this.#state;
    if (state.type !== 'open') return;
    const { missedPings, pingIntervalMs } = this.#options.limits;
    // An unused bulk stream waits longer, since the message stream shows that the peer is alive.
    const isSpare = this.#options.streamKind === 'bulk' && !this.#isUsed;
    const limit = isSpare ? missedPings + 2 : missedPings;
    if (this.#missedIntervals >= limit && this.#isOverdue()) {
      state.socket.destroy();
      this.#closed(state.socket, `no response for ${limit * pingIntervalMs} ms`);
      return;
    }
    const spareIntervals = Math.min(MAX_SPARE_INTERVALS, Math.floor(missedPings / 2));
    // The peer responds to any bytes, so a stream needs a ping only after a silent interval.
    const needsPing = this.#silentIntervals++ > (isSpare ? spareIntervals : 0) || isLate;
    if (needsPing || this.#isUsed) this.#missedIntervals++;
    if (needsPing) {
      state.writer.begin();
      state.writer.end(FrameKind.ping);
    }
    this.#schedulePing();
  }

  /** Whether even a busy peer would have responded by now. */
  #isOverdue(): boolean {
    const { environment, handlers } = this.#options;
    return environment.now() - this.#heardAtMs >= (handlers.slackMs?.() ?? 0);
  }

  #closed(socket: Socket, reason: string): void {
    if (!this.#isOpen(socket)) return;
    this.#leave();
    this.#retryLater(reason);
    this.#options.lost('closed');
  }

  #nextDelayMs(): number {
    const { limits, environment } = this.#options;
    const backoff = { firstMs: limits.minRetryMs, maxMs: limits.maxRetryMs };
    return jitteredBackoffMs(backoff, this.#retries++, environment.random());
  }

  #retryLater(reason: string, delayMs: number = this.#nextDelayMs()): void {
    this.#notice.log(`${this.#name()}: ${reason}; this node retries the connection`);
    this.#failures++;
    const cancelTimer = this.#options.environment.setTimer(delayMs, () => this.#dial());
    this.#state = { type: 'waiting', cancelTimer };
    if (!this.#wasOpen) return;
    this.#wasOpen = false;
    this.#options.lost('closed');
  }
}
