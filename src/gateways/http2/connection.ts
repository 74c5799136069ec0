import type { Socket } from 'node:net';
import { messageOf } from '../../base/index.ts';
import {
  connectionOf,
  GROUP_SIZE,
  type Activity,
  type DisconnectCause,
  type ProtocolHandler,
  type TrackedConnection,
} from '../../connections/index.ts';
import { FrameHandler, type FrameReceiver } from './frame-handler.ts';
import { uint32 } from './numbers.ts';
import { FlowControl } from './flow-control.ts';
import { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  ErrorCode,
  Flag,
  FrameType,
  INITIAL_WINDOW,
  MAX_WINDOW,
  Setting,
} from './protocol.ts';
import type { Rejection, Request } from './request.ts';
import { encodeSettings } from './settings.ts';
import { Stream, type StreamHandler, type StreamOwner } from './stream.ts';

/** Serves the requests of one connection. */
export interface ConnectionHandler {
  stream(stream: Stream): StreamHandler;
  /** Called once, after all streams were closed. */
  closed(): void;
}

/** Returns the stream handler for a connection. */
export type RequestsOf = (connection: Connection) => ConnectionHandler['stream'];

export interface ConnectionLimits {
  /** The maximum number of concurrent streams. */
  readonly maxStreams: number;
  /** The size limit for one request's headers, counted as in RFC 9113, 6.5.2. */
  readonly maxHeaderBytes: number;
}

const NOTHING = new Uint8Array(0);
/**
 * The number of received bytes after which the connection's flow control window is refilled. It is
 * so large that only stream windows limit input.
 */
const WINDOW_STEP_BYTES = 2 ** 30;
/**
 * Reading pauses while more than this much output is queued, since each frame may cause a reply.
 */
const PAUSE_BYTES = 1024 * 1024;
/** A client that sends nothing for this long, not even a ping reply, is considered dead. */
const IDLE_MS = 50_000;
/**
 * The next three constants are estimated heap sizes: of a stream with its call, of a chunk of
 * queued data, and of a stream id in a set.
 */
const STREAM_HEAP_BYTES = 2048;
const CHUNK_HEAP_BYTES = 256;
const NUMBER_HEAP_BYTES = 32;
/** The RST_STREAM error code for each reason to reject a stream. */
const REJECTIONS = {
  malformed: 'protocol',
  'too-large': 'enhanceYourCalm',
  crowded: 'refusedStream',
} as const;
/**
 * The payload of the ping that follows the first GOAWAY. Its reply shows that the client has read
 * the GOAWAY.
 */
const LAST_PING = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1);
const ALIVE_PING = new Uint8Array(8);

/** The server's side of one connection. */
export class Connection implements StreamOwner, FrameReceiver, ProtocolHandler {
  protocol: 'grpc' | 'http' = 'grpc';
  readonly idleMs: number = IDLE_MS;
  readonly tracked: TrackedConnection;
  readonly writer: FrameWriter;
  readonly outflow: FlowControl;
  readonly #socket: Socket;
  readonly #limits: ConnectionLimits;
  readonly #handler: ConnectionHandler;
  readonly #incoming: FrameHandler;
  readonly #streams = new Map<number, Stream>();
  /**
   * Ids of streams that were closed before the client had sent everything. Its late frames on them
   * are ignored.
   */
  readonly #closedEarly = new Set<number>();
  #lastStream = 0;
  #received = 0;
  /** The bytes of incomplete messages that stream handlers retain. */
  #keptBytes = 0;
  /** The size of the headers of all open streams. */
  #headerBytes = 0;
  /** The total DATA bytes received on open streams, as progress for the body deadline. */
  #dataBytes = 0;
  /**
   * The cost of the frames read from the current chunk, in units of small frames, that was not
   * charged to `PacedRequests` yet.
   */
  #uncounted = 0;
  /** True while further frames are deferred to a later event loop iteration. */
  #waitsForIteration = false;
  /**
   * The shutdown state. `leaving`: the first GOAWAY was sent. `last`: no new streams are accepted.
   */
  #state: 'open' | 'leaving' | 'last' | 'over' = 'open';
  #isHeld = false;

  constructor(
    socket: Socket,
    limits: ConnectionLimits,
    createHandler: (connection: Connection) => ConnectionHandler,
  ) {
    this.#socket = socket;
    this.tracked = connectionOf(socket);
    this.#limits = limits;
    this.#incoming = new FrameHandler(this, limits.maxHeaderBytes);
    this.writer = new FrameWriter(socket, () => this.#drained());
    this.outflow = new FlowControl(this.writer);
    socket.setNoDelay(true);
    socket.on('close', () => this.#closed());
    socket.on('data', (chunk: Uint8Array) => this.#receive(chunk));
    this.tracked.serve(this);
    this.#handler = createHandler(this);
    const settings = encodeSettings([
      [Setting.maxStreams, limits.maxStreams],
      [Setting.maxHeaderBytes, limits.maxHeaderBytes],
    ]);
    this.writer.write(FrameType.settings, 0, 0, settings);
    this.#openWindow(MAX_WINDOW - INITIAL_WINDOW);
    socket.resume();
  }

  get inputBytes(): number {
    return this.#incoming.heldBytes + this.#headerBytes + this.#keptBytes;
  }

  get outputBytes(): number {
    return this.outflow.waitingBytes + this.writer.waitingBytes - this.#socket.writableLength;
  }

  get heapBytes(): number {
    return (
      this.#streams.size * STREAM_HEAP_BYTES +
      this.outflow.waitingChunks * CHUNK_HEAP_BYTES +
      this.#closedEarly.size * NUMBER_HEAP_BYTES +
      this.#headerBytes +
      this.#incoming.knownBytes
    );
  }

  /**
   * Reports what the connection is waiting for, which selects its deadline. The oldest stream that
   * waits for the client counts. Output on a stream that has not ended has no deadline, since that
   * is how the consumer of a watch applies backpressure.
   */
  activity(): Activity {
    const incoming = this.#incoming;
    if (this.#isHeld || this.#waitsForIteration) return { phase: 'busy', step: 0 };
    if (incoming.lacksHeaders) return { phase: 'headers', step: this.#lastStream };
    for (const stream of this.#streams.values()) {
      const step = stream.id;
      if (stream.awaitsData) return { phase: 'body', step, progressBytes: this.#dataBytes };
      if (stream.awaitsReading) {
        return { phase: 'response', step, progressBytes: this.outflow.releasedBytes };
      }
    }
    // A new `step` restarts the deadline. Negate it so that it cannot equal the stream id above.
    if (incoming.heldBytes > 0) return { phase: 'headers', step: -incoming.frameCount };
    return { phase: 'idle', step: incoming.frameCount };
  }

  /**
   * Recounts the connection's memory. `keptBytes` is the change in the bytes that stream handlers
   * retain.
   */
  count(keptBytes = 0): void {
    this.#keptBytes += keptBytes;
    if (keptBytes < 0) this.tracked.measure();
    else this.tracked.account();
  }

  onForcedClose(cause: DisconnectCause, reason: string): void {
    if (this.#state === 'over') return;
    const code = cause === 'idle' ? ErrorCode.none : ErrorCode.enhanceYourCalm;
    this.#goAway(this.#lastStream, code, reason);
    this.#end();
  }

  worked(cost: number): boolean {
    this.#uncounted += cost;
    if (this.#uncounted < GROUP_SIZE) return true;
    const { pace } = this.tracked;
    const hasCapacity = pace.hasCapacityAfterGroup(this.#uncounted);
    this.#uncounted = 0;
    if (hasCapacity) return true;
    this.#waitsForIteration = true;
    this.#socket.pause();
    pace.wait(() => {
      this.#waitsForIteration = false;
      this.#receive(undefined);
      this.#resumeReading();
    });
    return false;
  }

  /** Sends a ping as a liveness check. */
  probe(): void {
    this.writer.write(FrameType.ping, 0, 0, ALIVE_PING);
  }

  /** Sends the server's SETTINGS frame. Nothing is sent before this call or the first request. */
  sendSettings(): void {
    this.writer.open();
  }

  /** Pauses reading until `release` is called. */
  hold(): void {
    this.#isHeld = true;
    this.#socket.pause();
  }

  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#drained();
  }

  /** Sends GOAWAY, and closes the connection once all streams have ended. */
  close(): void {
    if (this.#state !== 'open') return;
    if (!this.writer.isOpen) return this.#end();
    this.#state = 'leaving';
    // New streams may be in flight, so this GOAWAY has the highest stream id. A second one names
    // the real last stream after the ping reply.
    this.#goAway(MAX_WINDOW, ErrorCode.none);
    this.writer.write(FrameType.ping, 0, 0, LAST_PING);
    // Flush now, since the server may close the socket in this event loop iteration.
    this.writer.flush();
  }

  /** Closes the connection after a protocol error of the client. */
  #fail({ code, message }: ConnectionError): void {
    if (this.#state === 'over') return;
    const { host } = this.tracked;
    const line = `closed a connection from ${host} (${this.protocol}): ${message}`;
    this.tracked.reject(`${line}; if this repeats, check that client and any proxy in between`);
    this.sendSettings();
    this.#goAway(this.#lastStream, code, message);
    this.#end();
  }

  closed(stream: Stream): void {
    this.#streams.delete(stream.id);
    this.#headerBytes -= stream.request.headerBytes;
    if (!stream.isHalfClosed) this.#noteClosedEarly(stream.id);
    this.#endIfLast();
  }

  headers(id: number, request: Request | Rejection, isLast: boolean): void {
    if (id <= this.#lastStream) return this.#trailers(id, isLast);
    if (id % 2 === 0) throw new ConnectionError('protocol', `a client cannot open stream ${id}`);
    if (this.#state === 'last') return;
    this.#lastStream = id;
    this.sendSettings();
    const rejection = typeof request === 'string' ? request : this.#crowded();
    if (typeof request === 'string' || rejection !== undefined) {
      if (!isLast) this.#noteClosedEarly(id);
      this.#reset(id, REJECTIONS[rejection ?? 'malformed']);
      return;
    }
    const stream = new Stream(id, request, this);
    stream.isHalfClosed = isLast;
    this.#streams.set(id, stream);
    this.#headerBytes += request.headerBytes;
    stream.begin(this.#handler.stream(stream));
  }

  data(id: number, bytes: Uint8Array, size: number, isLast: boolean): void {
    this.#received += size;
    if (this.#received >= WINDOW_STEP_BYTES) this.#openWindow(this.#received);
    const stream = this.#streams.get(id);
    if (stream === undefined) return this.#late(id, isLast);
    if (stream.isHalfClosed) return stream.reset('streamClosed');
    stream.window -= size;
    if (stream.window < 0) return stream.reset('flowControl');
    // Padding is consumed at once, so return its share of the window.
    if (size > bytes.length && !isLast) stream.allow(size - bytes.length);
    this.#dataBytes += bytes.length;
    stream.take(bytes, isLast);
  }

  reset(id: number): void {
    if (!this.#hasBegun(id)) return;
    this.#closedEarly.delete(id);
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    // The client sends nothing more after a reset.
    stream.isHalfClosed = true;
    stream.close();
  }

  settings(initialWindow: number | undefined): void {
    if (initialWindow !== undefined) this.outflow.setInitialWindow(initialWindow);
    this.writer.write(FrameType.settings, Flag.ack, 0, NOTHING);
  }

  ping(payload: Uint8Array): void {
    this.writer.write(FrameType.ping, Flag.ack, 0, payload);
  }

  pong(payload: Uint8Array): void {
    if (this.#state !== 'leaving' || payload[7] !== LAST_PING[7]) return;
    this.#state = 'last';
    this.#goAway(this.#lastStream, ErrorCode.none);
    this.#endIfLast();
  }

  /** Handles the client's GOAWAY: it opens no more streams. */
  goAway(): void {
    if (this.#state !== 'over') this.#state = 'last';
    this.#endIfLast();
  }

  allow(id: number, bytes: number): void {
    if (id === 0) {
      if (bytes === 0)
        throw new ConnectionError('protocol', 'WINDOW_UPDATE with an increment of 0');
      return this.outflow.allow(bytes);
    }
    if (!this.#hasBegun(id)) return;
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    if (bytes === 0) stream.reset('protocol');
    else if (!this.outflow.allowOn(stream, bytes)) stream.reset('flowControl');
  }

  /** @param chunk undefined to continue with the deferred frames */
  #receive(chunk: Uint8Array | undefined): void {
    try {
      if (chunk === undefined) this.#incoming.resume();
      else this.#incoming.push(chunk);
      this.outflow.resume();
    } catch (error) {
      const isFault = error instanceof ConnectionError;
      this.#fail(isFault ? error : new ConnectionError('internal', messageOf(error)));
    }
    this.#uncounted = 0;
    this.tracked.account();
    if (this.writer.waitingBytes > PAUSE_BYTES) this.#socket.pause();
  }

  #resumeReading(): void {
    if (this.#isHeld || this.#waitsForIteration || this.writer.waitingBytes > PAUSE_BYTES) return;
    this.#socket.resume();
  }

  /** Resumes reading and sending once the socket has drained. */
  #drained(): void {
    this.#resumeReading();
    this.outflow.resume();
    this.count();
  }

  #crowded(): 'crowded' | undefined {
    return this.#streams.size >= this.#limits.maxStreams ? 'crowded' : undefined;
  }

  /** Handles a second header block on a stream. These are trailers, and must end the stream. */
  #trailers(id: number, isLast: boolean): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return this.#late(id, isLast);
    if (stream.isHalfClosed) return stream.reset('streamClosed');
    if (!isLast) return stream.reset('protocol');
    stream.take(NOTHING, true);
  }

  /**
   * Whether stream `id` was ever opened. False for a stream that was ignored because the connection
   * is closing. Throws for any other unopened stream.
   */
  #hasBegun(id: number): boolean {
    if (id <= this.#lastStream) return true;
    if (this.#state === 'last') return false;
    throw new ConnectionError('protocol', `stream ${id} is not open`);
  }

  /**
   * Handles a frame on a closed stream. It is an error unless the server closed the stream early.
   */
  #late(id: number, isLast: boolean): void {
    if (!this.#hasBegun(id)) return;
    if (!this.#closedEarly.has(id))
      throw new ConnectionError('streamClosed', `stream ${id} is closed`);
    if (isLast) this.#closedEarly.delete(id);
  }

  #noteClosedEarly(id: number): void {
    const [oldest] = this.#closedEarly;
    if (this.#closedEarly.size >= this.#limits.maxStreams) this.#closedEarly.delete(oldest!);
    this.#closedEarly.add(id);
  }

  #reset(id: number, code: keyof typeof ErrorCode): void {
    this.writer.write(FrameType.reset, 0, id, uint32(ErrorCode[code]));
  }

  #openWindow(bytes: number): void {
    this.#received = 0;
    this.writer.write(FrameType.windowUpdate, 0, 0, uint32(bytes));
  }

  #goAway(lastStream: number, code: number, message = ''): void {
    const payload = Buffer.concat([uint32(lastStream), uint32(code), Buffer.from(message)]);
    this.writer.write(FrameType.goAway, 0, 0, payload);
  }

  #endIfLast(): void {
    if (this.#state === 'last' && this.#streams.size === 0) this.#end();
  }

  /**
   * Ends the socket, but keeps reading: unread input could reset the connection before the client
   * has received the last frames.
   */
  #end(): void {
    this.#state = 'over';
    this.#incoming.end();
    this.#closeStreams();
    this.writer.end();
    this.#socket.resume();
  }

  #closeStreams(): void {
    for (const stream of this.#streams.values()) stream.close();
  }

  #closed(): void {
    this.#state = 'over';
    this.#incoming.end();
    this.#closeStreams();
    this.#handler.closed();
  }
}
