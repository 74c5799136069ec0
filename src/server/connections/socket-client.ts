import type { Socket } from 'node:net';
import { InvariantError, limitFields, type HoldfastError, REPORT_BUG } from '../../base/index.ts';
import {
  connectionOf,
  GROUP_SIZE,
  type Activity,
  type ProtocolHandler,
  type TrackedConnection,
} from '../../connections/index.ts';
import {
  readRequest,
  frameResponse,
  MAX_FRAME_BYTES,
  REQUEST_FRAME,
  type Request,
  type Response,
} from '../../protocol/index.ts';
import { setImmediate } from '../../system/index.ts';
import { NODE } from '../../registry/index.ts';
import type { ClientConnection } from '../../transport/index.ts';
import {
  acceptHello,
  CLIENT_HELLO,
  encodeClientWelcome,
  FrameKind,
  FrameWriter,
  receiveFrames,
  WireError,
  type ClientWelcome,
  type Frame,
  type FrameDecoder,
  type FrameFlow,
} from '../../wire/index.ts';
import { clientAt, describeClient, type ConnectedClient } from '../requests/connected-client.ts';
import { RequestHandler, type ClientEnd } from '../requests/request-handler.ts';
import type { HandlerContext, ResponseSink } from '../requests/handler-context.ts';
import type { ServiceLimits } from '../limits.ts';
import type { PacedWrites } from './paced-writes.ts';

export type MemberRequest = Extract<Request, { type: 'member' }>;

export interface SocketClientHooks {
  /** Whether the client has a member's certificate, which grants all permissions. */
  readonly isMember: boolean;
  readonly writes: PacedWrites;
  readonly now: () => number;
  /**
   * Called once when the connection ends. `fault` describes its error, and is undefined if the
   * client closed it cleanly or the node disconnected the client.
   */
  readonly onClosed: (end: ClientEnd, fault: string | undefined) => void;
  /** Returns an error if this client may not make the membership change, otherwise undefined. */
  readonly checkChange: (request: MemberRequest) => HoldfastError | undefined;
}

/** The delay before TCP keep-alive probes an idle connection. */
const KEEP_ALIVE_DELAY_MS = 15_000;
/**
 * The size of unread responses from which they are reported to the connection tracker at once. Less
 * output is counted at the tracker's next periodic check.
 */
const BACKLOG_FROM_BYTES = 16 * 1024;
/** While a request of at least this size arrives, the node sends the client heartbeats. */
const LONG_REQUEST_BYTES = 128 * 1024;
/**
 * The cost of copying one chunk of a long request, as a number of ordinary requests. It is charged
 * to the budget of requests per event loop iteration.
 */
const CHUNK_COST = 8;
/** The minimum interval between heartbeats. Clients consider a node dead after 2 s of silence. */
const HEARTBEAT_INTERVAL_MS = 500;

/**
 * Serves one client over a socket. All responses of one event loop iteration go out in one write.
 * Backpressure: while the client does not read its responses, the node stops reading from it, its
 * watches fall back to history, and its queries and requests wait.
 */
export class SocketClient implements ClientEnd, ResponseSink, ProtocolHandler {
  readonly protocol = 'native';
  /** Always 0: the request handler reports the memory of open requests and watches itself. */
  readonly heapBytes = 0;
  readonly connection: TrackedConnection;
  readonly handler: RequestHandler;
  readonly client: ConnectedClient;
  readonly #socket: Socket;
  readonly #decoder: FrameDecoder;
  readonly #frames: FrameWriter;
  readonly #limits: ServiceLimits;
  readonly #hooks: SocketClientHooks;
  readonly #context: HandlerContext;
  /** The longest frame that this client accepts. */
  readonly #maxResponseBytes: number;
  /** Set when `pauseOutputBytes` are queued, until the socket has drained. */
  #full = false;
  #willDrain = false;
  /**
   * Below this many queued bytes, `send` skips the backpressure check and the memory accounting.
   */
  readonly #noticeBytes: number;
  /** When the last heartbeat was sent during a long request. */
  #lastHeartbeatMs = -Infinity;
  /** The number of complete frames received. */
  #received = 0;
  #flow: FrameFlow | undefined = undefined;
  /**
   * The number of requests in the current socket read that are not yet charged to the budget of
   * requests per event loop iteration.
   */
  #uncounted = 0;
  /**
   * Whether reading is paused until a later event loop iteration, because this iteration's budget
   * of requests is spent.
   */
  #waitsForIteration = false;
  #closed = false;

  constructor(context: HandlerContext, connection: ClientConnection, hooks: SocketClientHooks) {
    const { socket, decoder } = connection;
    this.client = clientAt(connection);
    this.#socket = socket;
    this.#decoder = decoder;
    this.connection = connectionOf(socket);
    this.#context = context;
    this.#limits = context.limits;
    this.#hooks = hooks;
    const { maxFrameBytes, pauseOutputBytes } = context.limits;
    this.#noticeBytes = Math.min(pauseOutputBytes, BACKLOG_FROM_BYTES);
    this.#maxResponseBytes = Math.min(maxFrameBytes, MAX_FRAME_BYTES);
    this.#frames = new FrameWriter(socket, {
      maxFrameBytes: this.#maxResponseBytes,
      defer: hooks.writes.addWrite,
    });
    this.handler = new RequestHandler(context, this, hooks.isMember ? NODE : undefined);
    decoder.maxFrameBytes = maxFrameBytes;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS);
    socket.on('drain', () => this.#drainLater());
    this.connection.serve(this);
  }

  /** Accepts the client and begins to read, which may end the connection at once. */
  start(welcome: ClientWelcome): void {
    acceptHello(this.#socket, CLIENT_HELLO, encodeClientWelcome(welcome));
    this.#flow = receiveFrames(this.#socket, this.#decoder, {
      frame: (frame) => this.#receive(frame),
      violated: (reason) => this.abandon(reason),
      closed: (reason) => this.#end(reason),
      isFull: () => this.#full || this.#waitsForIteration,
      partial: (reservedBytes) => {
        if (reservedBytes < LONG_REQUEST_BYTES) return;
        this.#sendHeartbeat();
        this.#chargeBudget(CHUNK_COST);
      },
    });
    // Registered after `receiveFrames`, so this runs once the frames of each chunk have been
    // handled.
    this.#socket.on('data', () => {
      this.#uncounted = 0;
      this.connection.account();
    });
  }

  get writable(): boolean {
    return !this.#full;
  }

  get inputBytes(): number {
    return this.#decoder.heldBytes;
  }

  get outputBytes(): number {
    return this.#frames.queuedBytes - this.#socket.writableLength;
  }

  activity(): Activity {
    const step = this.#received;
    if (this.#full || this.#waitsForIteration) return { phase: 'busy', step };
    if (this.#decoder.isInsideFrame) {
      return { phase: 'body', step, progressBytes: this.#socket.bytesRead };
    }
    return { phase: this.handler.isIdle ? 'idle' : 'busy', step };
  }

  describe(): string {
    return describeClient(this.client);
  }

  onForcedClose(): void {
    this.#end(undefined);
  }

  send(response: Response): void {
    if (this.#closed) return;
    if (frameResponse(this.#frames, response) === 0) {
      this.#sendTooLarge(response.id);
    }
    this.#added();
  }

  flush(): void {
    if (!this.#closed && this.#hooks.writes.allowsEarlyWrite) this.#frames.flush();
  }

  #added(): void {
    const queued = this.#frames.queuedBytes;
    if (queued >= this.#noticeBytes) this.#applyBackpressure(queued);
  }

  #applyBackpressure(queued: number): void {
    if (!this.#full && queued >= this.#limits.pauseOutputBytes) {
      this.#full = true;
      this.#socket.pause();
      // Check again in the next iteration, when the responses have been written: a socket that
      // accepts them all at once emits no `drain` event.
      this.#drainLater();
    }
    this.connection.account();
  }

  /**
   * Resumes output in the next event loop iteration. Resuming at once would let a client that reads
   * fast keep the current iteration running forever.
   */
  #drainLater(): void {
    if (this.#willDrain) return;
    this.#willDrain = true;
    setImmediate(() => {
      this.#willDrain = false;
      this.#drained();
    });
  }

  /** Sends a heartbeat, so that the client does not time out while its long request arrives. */
  #sendHeartbeat(): void {
    const now = this.#hooks.now();
    if (now - this.#lastHeartbeatMs < HEARTBEAT_INTERVAL_MS) return;
    this.#lastHeartbeatMs = now;
    this.send(this.#context.leaderNotice());
  }

  notify(response: Response): void {
    this.send(response);
  }

  abandon(reason: string): void {
    this.connection.cut('protocol', reason);
  }

  finish(): void {
    if (this.#closed) return;
    this.handler.stop();
    this.#frames.flush();
    this.#end(undefined);
    // The connection ends once the responses are sent. The service calls `cut` if that takes too
    // long.
    this.#socket.destroySoon();
  }

  /** Ends the connection without waiting for the client to read. */
  cut(): void {
    this.#socket.destroy();
  }

  /** Calls `ended` when the socket has closed. */
  onceEnded(ended: () => void): void {
    if (this.#socket.closed) ended();
    else this.#socket.once('close', ended);
  }

  #receive(frame: Frame): void {
    this.#uncounted += 1;
    if (this.#uncounted === GROUP_SIZE) this.#chargeBudget(GROUP_SIZE);
    this.#received += 1;
    if (frame.kind === FrameKind.ping) {
      this.#frames.begin();
      this.#frames.end(FrameKind.pong);
      this.#added();
      return;
    }
    if (frame.kind !== REQUEST_FRAME || frame.tail.length > 0) {
      throw new WireError('unexpected-frame', `frame of kind ${frame.kind} instead of a request`);
    }
    const request = readRequest(frame.head, (response) => this.send(response));
    if (request === undefined) return;
    const rejection = request.type === 'member' ? this.#hooks.checkChange(request) : undefined;
    if (rejection !== undefined) {
      const { code, message, outcome } = rejection;
      this.send({ type: 'error', id: request.id, code, message, outcome, leader: '' });
      return;
    }
    try {
      if (request.type === 'examine') this.#diagnose(request);
      else this.handler.handle(request);
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      this.abandon(`request ${request.type} failed: ${String(error)}; ${REPORT_BUG}`);
    }
  }

  /**
   * Handles a diagnostic request, and charges its run time to this event loop iteration's budget.
   * Any client may request metrics, which cost as much as hundreds of other requests.
   */
  #diagnose(request: Request): void {
    this.connection.pace.measure(() => this.handler.handle(request));
    this.#chargeBudget(0);
  }

  /**
   * Charges `cost` requests to this event loop iteration's budget, and pauses reading once the
   * budget is spent.
   */
  #chargeBudget(cost: number): void {
    const { pace } = this.connection;
    this.#uncounted = 0;
    if (pace.hasCapacityAfterGroup(cost) || this.#waitsForIteration) return;
    this.#waitsForIteration = true;
    this.#socket.pause();
    pace.wait(() => {
      this.#waitsForIteration = false;
      if (!this.#closed) this.#flow?.resume();
    });
  }

  /**
   * Decodes a request. If it is oversized or of unknown type, sends an error and returns undefined.
   */
  #sendTooLarge(id: number): void {
    const limit = this.#maxResponseBytes;
    const message = `the response exceeds ${limit} bytes (maxFrameBytes): request less data`;
    const fields = limitFields('maxFrameBytes', limit);
    const error = { type: 'error', id, code: 'too-large', message, fields } as const;
    const response = { ...error, outcome: 'unknown', leader: '' } as const;
    frameResponse(this.#frames, response);
  }

  #drained(): void {
    if (this.#closed) return;
    this.#frames.flush();
    // Wait for the next `drain` event if the socket's buffer is still full.
    if (this.#frames.queuedBytes >= this.#socket.writableHighWaterMark) return;
    this.connection.measure();
    const wasFull = this.#full;
    this.#full = false;
    this.handler.wake();
    if (wasFull && !this.#full) this.#flow?.resume();
  }

  #end(fault: string | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    this.handler.close();
    this.#hooks.onClosed(this, fault);
  }
}
