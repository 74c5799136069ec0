import type { Socket } from 'node:net';
import { InvariantError, type GrowingTimeouts } from '../base/index.ts';
import { queueMicrotask } from '../system/index.ts';
import { MAX_HELLO_BYTES } from '../wire/index.ts';
import { deadlineMs, timeoutReason, WaitClock } from './deadlines.ts';
import type { Activity, DisconnectCause, Phase, Protocol, ProtocolHandler } from './handler.ts';
import type { ConnectionLimits } from './limits.ts';
import type { Account, ConnectionBudget } from './connection-budget.ts';
import type { PacedRequests } from './paced-requests.ts';
import { PacedWork } from './paced-work.ts';
import type { LargeResponse, ResponseScheduler } from './response-scheduler.ts';
import { isDisconnected, queuedWrites, sentBytes } from './socket-state.ts';

/** The heap that a write takes while it waits in a socket. */
const QUEUED_WRITE_BYTES = 200;
/** The fraction of the idle deadline after which the node pings an idle client. */
const PROBE_AT = 0.6;
/**
 * The phases in which a client that makes no progress counts as hung. In other phases, such as
 * `idle`, a silent client may be healthy.
 */
const HANGING_PHASES: ReadonlySet<Phase> = new Set(['headers', 'body', 'response', 'closing']);
const HANGING_AFTER_MS = 1_000;

/** The part of `ConnectionTracker` that a connection uses. */
export interface ConnectionOwner {
  readonly limits: ConnectionLimits;
  /** The timeouts of handshakes, by remote host. */
  readonly handshakes: GrowingTimeouts;
  readonly backlog: ConnectionBudget;
  readonly heap: ConnectionBudget;
  readonly pace: PacedRequests;
  readonly responses: ResponseScheduler;
  /**
   * Admits the connection as a client and returns undefined, or returns the reason for rejecting
   * it.
   */
  admit(connection: TrackedConnection): string | undefined;
  admitPeer(connection: TrackedConnection): void;
  /** Closes connections if a budget is exceeded. */
  enforceBudgets(): void;
  rejected(connection: TrackedConnection, line: string): void;
  wasForcedToClose(connection: TrackedConnection, cause: DisconnectCause, reason: string): void;
  closed(connection: TrackedConnection): void;
}

/**
 * Memory that a connection uses outside its protocol handler, such as for watches. The code that
 * holds the memory updates these counts.
 */
interface Tally {
  backlogBytes: number;
  /** The bytes of watch events that wait to be encoded. They count against the backlog budget. */
  eventBytes: number;
  heapBytes: number;
}

const bySocket = new WeakMap<Socket, TrackedConnection>();

/** The connection of a socket that a `Port` or a `ConnectionTracker` has accepted. */
export function connectionOf(socket: Socket): TrackedConnection {
  const connection = bySocket.get(socket);
  if (connection === undefined) throw new InvariantError('a socket was not accepted by a tracker');
  return connection;
}

/** One accepted connection, from its first byte until its socket is closed. */
export class TrackedConnection {
  /** The IP address of the other side. A socket forgets it when it is closed. */
  readonly host: string;
  readonly pace: PacedRequests;
  readonly work: PacedWork;
  readonly backlog: Account;
  readonly heap: Account;
  readonly tally: Tally = { backlogBytes: 0, eventBytes: 0, heapBytes: 0 };
  /**
   * Called when `measure` finds a change in the connection's backlog: its buffered input and
   * output.
   */
  onBacklog: (() => void) | undefined = undefined;
  readonly #owner: ConnectionOwner;
  readonly #tcp: Socket;
  readonly #isHttpPort: boolean;
  readonly #handshakeMs: number;
  readonly #clock = new WaitClock();
  #socket: Socket;
  #handler: ProtocolHandler | undefined = undefined;
  /** The connection's phase until `serve` attaches a protocol handler. */
  #opening: 'handshake' | 'hello' | 'busy';
  #isPeer = false;
  #isRejected = false;
  #rejection: string | undefined = undefined;
  #queuedWrites = 0;
  #willEnforce = false;
  #isClosed = false;

  constructor(owner: ConnectionOwner, tcp: Socket, port: { isTls: boolean; isHttp: boolean }) {
    this.host = tcp.remoteAddress ?? 'unknown address';
    this.pace = owner.pace;
    this.work = new PacedWork(owner.pace);
    const cut = (reason: string): void => this.cut('memory', reason);
    this.backlog = { bytes: 0, progressAt: 0, cut };
    this.heap = { bytes: 0, progressAt: 0, cut };
    this.#owner = owner;
    this.#tcp = tcp;
    this.#socket = tcp;
    this.#handshakeMs = owner.handshakes.ms(this.host);
    this.#isHttpPort = port.isHttp;
    this.#opening = port.isTls ? 'handshake' : 'hello';
    this.#follow(tcp);
  }

  /** The socket that carries requests: with TLS, the encrypted one once the handshake is over. */
  get socket(): Socket {
    return this.#socket;
  }

  get protocol(): Protocol {
    return this.#isPeer ? 'peer' : (this.#handler?.protocol ?? 'unknown');
  }

  get phase(): Phase {
    return this.#activity().phase;
  }

  /** Bytes of responses that wait for the client to read. */
  get unreadBytes(): number {
    return this.#socket.writableLength + (this.#handler?.outputBytes ?? 0);
  }

  /** The most heap that one large response may take. */
  get maxResponseHeapBytes(): number {
    return this.#owner.responses.maxHeapBytes;
  }

  /** The client's name for the log; undefined if its protocol handler provides none. */
  get description(): string | undefined {
    return this.#handler?.describe?.();
  }

  /**
   * Whether the client has kept the node waiting for `HANGING_AFTER_MS` or more, in one of
   * `HANGING_PHASES`.
   */
  get hangs(): boolean {
    if (this.#clock.waitedMs < HANGING_AFTER_MS) return false;
    const activity = this.#activity();
    return HANGING_PHASES.has(activity.phase) && this.#clock.continues(activity);
  }

  /** Switches to the TLS socket once the handshake is complete. */
  secured(socket: Socket): void {
    this.#socket = socket;
    this.#opening = 'hello';
    this.#follow(socket);
  }

  /**
   * Suspends the deadline once a peer's hello has arrived. The transport accepts or rejects the
   * peer within its own deadline.
   */
  introduced(): void {
    this.#opening = 'busy';
  }

  /**
   * Marks the connection as an accepted peer. No deadline or limit closes it from now on: the
   * transport checks its liveness.
   */
  admitPeer(): void {
    this.#isPeer = true;
    this.#owner.admitPeer(this);
  }

  /** Attaches the protocol handler, which from now on reports the connection's phase and memory. */
  serve(handler: ProtocolHandler): void {
    this.#handler = handler;
  }

  /** Counts the connection as a client, or returns why it was rejected. Idempotent. */
  admit(): string | undefined {
    if (this.#isClosed) return 'the connection is closed';
    this.#rejection ??= this.#owner.admit(this);
    return this.#rejection;
  }

  /**
   * Marks the connection as rejected, which gives the other side a short time to close it. The
   * caller sends the rejection.
   * @param line the line to log; undefined if the caller logs the rejection
   */
  reject(line?: string): void {
    this.#isRejected = true;
    if (line !== undefined) this.#owner.rejected(this, line);
  }

  /** Logs the reason and closes the connection at once. */
  cut(cause: DisconnectCause, reason: string): void {
    if (this.#isClosed) return;
    this.#owner.wasForcedToClose(this, cause, reason);
    this.#release();
    this.#handler?.onForcedClose(cause, reason);
    this.#socket.destroy();
  }

  /**
   * Recounts this connection's memory and enforces the budgets, which may close any connection.
   * Call it after memory use has grown.
   */
  account(): void {
    this.measure();
    this.#owner.enforceBudgets();
  }

  /**
   * Adds `bytes` to one counter of `Tally`, and recounts the memory. An increase may exceed a
   * budget, and so close any connection.
   */
  count(what: keyof Tally, bytes: number): void {
    this.tally[what] += bytes;
    if (bytes > 0) this.account();
    else this.measure();
  }

  /** Queues a large response. Returns a function to call once it is sent or abandoned. */
  awaitAdmission(response: LargeResponse): () => void {
    const { responses } = this.#owner;
    if (this.#isClosed) response.abort();
    else responses.add(this, response);
    return () => responses.remove(this, response);
  }

  /**
   * Returns why the client may not open another watch, or undefined if it may. One connection gets
   * at most half of the heap budget. Unlike `account`, this never closes a connection
   * synchronously.
   */
  checkHeap(): string | undefined {
    this.measure();
    const { heap } = this.#owner;
    if (heap.isExceeded && !this.#willEnforce) {
      this.#willEnforce = true;
      queueMicrotask(() => {
        this.#willEnforce = false;
        this.#owner.enforceBudgets();
      });
    }
    if (this.heap.bytes <= heap.maxBytes / 2) return undefined;
    const use = `this client uses ${this.heap.bytes} bytes of the node's heap`;
    return `${use}, the limit for one client`;
  }

  /** Updates the connection's use of the budgets. */
  measure(): void {
    if (this.#isClosed || this.#isPeer) return;
    const socket = this.#socket;
    const { tally } = this;
    const handler = this.#handler;
    const { unreadBytes } = this;
    // Without a protocol handler, the socket buffers at most one hello. Input that arrives after a
    // rejection is discarded.
    const keptBytes = handler?.inputBytes ?? Math.min(socket.bytesRead, MAX_HELLO_BYTES);
    const inputBytes = keptBytes + socket.readableLength;
    const queuedBytes = this.work.waitingBytes + tally.backlogBytes + tally.eventBytes;
    const backlogBytes = unreadBytes + inputBytes + queuedBytes;
    const writesBytes = unreadBytes === 0 ? 0 : this.#queuedWrites * QUEUED_WRITE_BYTES;
    const responsesBytes = this.#owner.responses.heapBytesOf(this);
    const heapBytes = writesBytes + responsesBytes + (handler?.heapBytes ?? 0) + tally.heapBytes;
    const hasChanged = backlogBytes !== this.backlog.bytes;
    this.#owner.backlog.set(this.backlog, backlogBytes);
    this.#owner.heap.set(this.heap, heapBytes);
    if (hasChanged) this.onBacklog?.();
  }

  /**
   * Called on each tick of the tracker's timer. Recounts the memory, pings a client that has long
   * been idle, and closes the connection if it has missed its deadline or its client is gone.
   */
  check(elapsedMs: number): void {
    this.#queuedWrites = queuedWrites(this.#socket);
    this.measure();
    const activity = this.#activity();
    const { phase } = activity;
    const beforeMs = this.#clock.waitedMs;
    this.#clock.advance(activity, elapsedMs);
    if (phase === 'busy') return this.#closeIfGone();
    const { waitedMs } = this.#clock;
    const { unreadBytes } = this;
    const factors = { isHttpPort: this.#isHttpPort, idleMs: this.#handler?.idleMs, unreadBytes };
    const limitMs = deadlineMs(phase, this.#owner.limits, {
      ...factors,
      handshakeMs: this.#handshakeMs,
    });
    const probeMs = PROBE_AT * limitMs;
    if (phase === 'idle' && beforeMs < probeMs && waitedMs >= probeMs) this.#handler?.probe?.();
    if (beforeMs >= probeMs && waitedMs >= limitMs) {
      if (phase === 'handshake' || phase === 'hello')
        this.#owner.handshakes.took(this.host, limitMs);
      this.cut(phase, timeoutReason(phase, limitMs, unreadBytes));
    }
  }

  /**
   * The phase `busy` has no deadline, and relies on the socket to close when the client is gone.
   * But Node.js stops reading a socket whose input is not consumed, and then misses a reset or a
   * failed TCP keep-alive.
   */
  #closeIfGone(): void {
    if (this.#socket.readableLength > 0 && isDisconnected(this.#tcp)) this.#socket.destroy();
  }

  #activity(): Activity {
    const socket = this.#socket;
    if (this.#isPeer) return { phase: 'busy', step: 0 };
    if (this.#isRejected) return { phase: 'closing', step: 0 };
    if (socket.writableLength > 0) return { phase: 'response', step: sentBytes(socket, this.#tcp) };
    if (socket.writableEnded) return { phase: 'closing', step: 0 };
    return this.#handler?.activity() ?? { phase: this.#opening, step: 0 };
  }

  #follow(socket: Socket): void {
    bySocket.set(socket, this);
    socket.once('close', () => this.#release());
    // Most errors close the socket by themselves, but the error for too many TLS renegotiations
    // does not.
    socket.on('error', (error) => {
      if (!socket.destroyed) this.cut('protocol', error.message.trim());
    });
  }

  #release(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.work.clear();
    this.#owner.backlog.set(this.backlog, 0);
    this.#owner.heap.set(this.heap, 0);
    this.#owner.responses.closed(this);
    this.#owner.closed(this);
  }
}
