/** Performs the hello handshake on a socket, and then receives frames. */
import type { Socket } from 'node:net';
import { MalformedBytesError } from '../base/index.ts';
import type { FrameDecoder } from './frame-decoder.ts';
import { WireError, type Frame } from './frame.ts';
import {
  decodeHelloReply,
  encodeHello,
  encodeHelloReply,
  HelloReader,
  PROTOCOL_VERSION,
  REJECTION_VERSION,
  type Hello,
  type HelloReply,
  type Opening,
  type Rejection,
} from './hello.ts';
import { tooOld } from './old-releases.ts';

/** Calls `callback` once, not before `delayMs` has passed; returns a function that cancels it. */
export type SetTimer = (delayMs: number, callback: () => void) => () => void;

export interface HelloOptions {
  /**
   * Called instead of `done` when the other side speaks HTTP. The socket is paused, and the bytes
   * read so far are put back into it. Without this callback, an HTTP connection fails.
   */
  readonly http?: (() => void) | undefined;
}

export interface HandshakeOptions extends HelloOptions {
  /** The time limit for sending the hello and receiving the response. */
  readonly timeoutMs: number;
  readonly setTimer: SetTimer;
}

export type AcceptResult =
  /**
   * The hello has arrived. The caller responds with `acceptHello` or `rejectHello`, then calls
   * `receiveFrames`.
   */
  | { readonly type: 'hello'; readonly hello: Hello; readonly decoder: FrameDecoder }
  /**
   * No valid hello arrived, and the caller must close the socket. `silent`: the other side has sent
   * nothing.
   */
  | { readonly type: 'failed'; readonly error: WireError; readonly silent: boolean };

export type HelloResult =
  | { readonly type: 'accepted'; readonly payload: Uint8Array; readonly decoder: FrameDecoder }
  /** The other side rejected the hello, or is too old. The socket is closed. */
  | ({ readonly type: 'refused' } & Rejection)
  | { readonly type: 'failed'; readonly error: WireError };

type ReadResult =
  | { readonly type: 'opening'; readonly opening: Opening }
  | { readonly type: 'failed'; readonly error: WireError };

/**
 * Waits for the other side's hello. Once it has arrived, pauses the socket and removes the
 * listeners that were added here.
 */
function readOpening(
  socket: Socket,
  reader: HelloReader,
  options: HelloOptions & Partial<HandshakeOptions>,
  done: (result: ReadResult) => void,
): void {
  const release = (): void => {
    cancelTimer?.();
    socket.off('data', onData).off('error', onError).off('close', onClose);
  };
  const finish = (result: ReadResult): void => {
    release();
    // Ignore later errors: a socket error without a listener would crash the process.
    if (result.type === 'failed') socket.on('error', () => undefined);
    done(result);
  };
  const fail = (error: WireError): void => finish({ type: 'failed', error });
  const onData = (chunk: Uint8Array): void => {
    const { filled } = reader;
    let opening: Opening | undefined;
    try {
      opening = reader.push(chunk);
    } catch (error) {
      socket.pause();
      if (!(error instanceof WireError)) throw error;
      const received = Buffer.concat([reader.beginning(filled), chunk]);
      if (options.http === undefined || !mayBeHttp(received)) return fail(error);
      release();
      if (isHttp2(received)) ofHttp2.add(socket);
      socket.unshift(received);
      options.http();
      return;
    }
    if (opening === undefined) return;
    socket.pause();
    finish({ type: 'opening', opening });
  };
  const onError = (error: Error): void => fail(new WireError('closed', error.message));
  const onClose = (): void =>
    fail(new WireError('closed', 'connection closed during the handshake'));
  const cancelTimer = options.setTimer?.(options.timeoutMs ?? 0, () => {
    const message = `no complete handshake within ${options.timeoutMs} ms`;
    fail(new WireError('handshake-timeout', message));
  });
  socket.on('data', onData).on('error', onError).on('close', onClose);
}

/** The first bytes of an HTTP/2 connection. */
const HTTP2_PREFACE = 'PRI ';
const HTTP_METHODS = ['GET ', 'HEAD ', 'POST ', 'PUT ', 'DELETE ', 'OPTIONS ', 'PATCH '];

/** Whether a connection that begins with these bytes may speak HTTP. */
export function mayBeHttp(received: Uint8Array): boolean {
  return [...HTTP_METHODS, HTTP2_PREFACE].some((method) => {
    const length = Math.min(method.length, received.length);
    return method.startsWith(String.fromCharCode(...received.subarray(0, length)));
  });
}

/**
 * The sockets that began with the HTTP/2 preface, recorded while the hello is read. Peeking later
 * is unsafe: a flowing socket that is read and then gets its bytes back may stall forever.
 */
const ofHttp2 = new WeakSet<Socket>();

function isHttp2(begun: Uint8Array): boolean {
  // One byte is not enough: POST, PUT and PATCH also begin with P.
  return begun.length > 1 && HTTP2_PREFACE.startsWith(String.fromCharCode(...begun.subarray(0, 4)));
}

/** Whether a connection that speaks HTTP has begun with HTTP/2. */
export function speaksHttp2(socket: Socket): boolean {
  return ofHttp2.has(socket);
}

/**
 * Reads the hello of a new connection. `done` is called once, after this function has returned. The
 * caller enforces the deadline: on a node's port, the connection tracker does.
 */
export function readHello(
  socket: Socket,
  options: HelloOptions,
  done: (result: AcceptResult) => void,
): void {
  const reader = new HelloReader('hello');
  readOpening(socket, reader, options, (result) => {
    if (result.type === 'opening') {
      const { streamKind, version, frame, decoder } = result.opening;
      done({ type: 'hello', hello: { streamKind, version, payload: frame.head }, decoder });
      return;
    }
    done({ ...result, silent: reader.filled === 0 });
  });
}

/** The fields of a hello that are needed to respond to it. */
export type AcceptedHello = Pick<Hello, 'streamKind' | 'version'>;

/** The value to pass to `rejectHello` when the other side's hello was not read. */
export const UNKNOWN_HELLO: AcceptedHello = { streamKind: 'client', version: REJECTION_VERSION };

/** The value to pass for a client's hello that was read. */
export const CLIENT_HELLO: AcceptedHello = { streamKind: 'client', version: PROTOCOL_VERSION };

/** Accepts the dialer. Frames may follow at once. */
export function acceptHello(socket: Socket, hello: AcceptedHello, payload: Uint8Array): void {
  socket.write(encodeHelloReply(hello, { type: 'accepted', payload }));
}

/** Rejects the dialer with a reason, and ends this side of the connection. */
export function rejectHello(socket: Socket, hello: AcceptedHello, rejection: Rejection): void {
  const reply: HelloReply = { type: 'refused', code: rejection.code, reason: rejection.reason };
  // Drain what still arrives: with unread bytes, closing would reset the connection, and the reason
  // could be lost.
  socket
    .on('data', () => undefined)
    .on('error', () => undefined)
    .resume();
  socket.end(encodeHelloReply(hello, reply));
}

/**
 * Sends a hello on a connected socket and waits for the response. `done` is called once, after this
 * function has returned. Unless the hello was accepted, the socket is closed.
 */
export function offerHello(
  socket: Socket,
  hello: Hello,
  options: HandshakeOptions,
  done: (result: HelloResult) => void,
): void {
  const reader = new HelloReader('helloReply');
  readOpening(socket, reader, options, (result) => {
    const response = result.type === 'opening' ? readResponse(result.opening) : result;
    if (response.type !== 'accepted') socket.on('error', () => undefined).destroy();
    done(response);
  });
  socket.write(encodeHello(hello));
}

function readResponse(opening: Opening): HelloResult {
  try {
    const reply = decodeHelloReply(opening.frame.head);
    // In an older version, a supported release sends only rejections for other reasons.
    const isOfVersion = reply.type === 'accepted' || reply.code === 'wrong-version';
    if (opening.version < PROTOCOL_VERSION && isOfVersion) {
      return { type: 'refused', ...tooOld('the responding node') };
    }
    return reply.type === 'refused' ? reply : { ...reply, decoder: opening.decoder };
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    const message = `malformed handshake response: ${error.message}`;
    return { type: 'failed', error: new WireError('unexpected-frame', message) };
  }
}

export interface FrameHandlers {
  /** Handles one frame. Throwing `WireError` or `MalformedBytesError` closes the connection. */
  frame(frame: Frame): void;
  /**
   * Called once when the connection closes. `reason` is undefined for a clean close between frames.
   */
  closed(reason: string | undefined): void;
  /** Called before the socket is closed because the other side has violated the protocol. */
  violated?(reason: string): void;
  /**
   * Backpressure: while this returns true, no frame is delivered; call `resume` afterwards. When
   * the connection ends, the buffered frames are delivered anyway.
   */
  isFull?(): boolean;
  /** Called when a frame is still incomplete. `reservedBytes` is the memory buffered for it. */
  partial?(reservedBytes: number): void;
}

/** Lets a receiver resume the delivery of a connection's frames after backpressure. */
export interface FrameFlow {
  /** Delivers the frames that were buffered while the receiver was full, and continues reading. */
  resume(): void;
}

/**
 * Resumes the socket and delivers its frames, until the connection ends or violates the protocol.
 * Frames already in `decoder` are delivered before this function returns.
 *
 * For backpressure, a receiver both pauses the socket and returns true from `isFull`. Pausing alone
 * is not enough, since one chunk may hold many frames.
 */
export function receiveFrames(
  socket: Socket,
  decoder: FrameDecoder,
  handlers: FrameHandlers,
): FrameFlow {
  let open = true;
  const close = (reason: string | undefined): void => {
    if (!open) return;
    open = false;
    socket.destroy();
    handlers.closed(reason);
  };
  const guard = (work: () => void): void => {
    try {
      work();
    } catch (error) {
      if (!(error instanceof WireError || error instanceof MalformedBytesError)) throw error;
      if (open && !hasEnded) handlers.violated?.(error.message);
      close(error.message);
    }
  };
  /** Whether the other side has finished sending. */
  let hasEnded = false;
  const isFull = (): boolean => !hasEnded && handlers.isFull?.() === true;
  const drain = (): void => {
    while (!isFull()) {
      const frame = decoder.next();
      if (frame === undefined) {
        if (decoder.reservedBytes > 0) handlers.partial?.(decoder.reservedBytes);
        return;
      }
      handlers.frame(frame);
      if (!open || socket.destroyed) return;
    }
  };
  socket.on('data', (chunk: Uint8Array) =>
    guard(() => {
      if (!open) return;
      decoder.push(chunk);
      drain();
    }),
  );
  socket.on('error', (error) => close(error.message));
  socket.on('end', () =>
    guard(() => {
      hasEnded = true;
      if (open) drain();
      if (open) decoder.end();
    }),
  );
  socket.on('close', () => close(undefined));
  const resume = (): void => {
    guard(drain);
    if (open && !isFull()) socket.resume();
  };
  resume();
  return { resume };
}
