/** Opens a connection over a socket with a hello, and then receives frames. */
import type { Socket } from 'node:net';
import { MalformedBytesError } from '../base/index.ts';
import type { FrameDecoder } from './frame-decoder.ts';
import { WireError, type Frame } from './frame.ts';
import {
  decodeHelloReply,
  encodeHello,
  encodeHelloReply,
  FIRST_PROTOCOL_VERSION,
  HelloReader,
  type Hello,
  type HelloReply,
  type Opening,
  type Rejection,
} from './hello.ts';

/** Calls `callback` once, not before `delayMs` has passed; returns a function that cancels it. */
export type SetTimer = (delayMs: number, callback: () => void) => () => void;

export interface HelloOptions {
  /** Longest opening frame; `MAX_HELLO_BYTES` by default. */
  readonly maxHelloBytes?: number;
  /**
   * Called instead of `done` when the other side speaks HTTP. The socket is then paused, and will
   * deliver the first bytes of the request again. Without it, such a connection fails.
   */
  readonly http?: (() => void) | undefined;
}

export interface HandshakeOptions extends HelloOptions {
  /** For the whole exchange. */
  readonly timeoutMs: number;
  readonly setTimer: SetTimer;
}

export type AcceptResult =
  /** Respond with `acceptHello` or `rejectHello`, then call `receiveFrames`. */
  | { readonly type: 'hello'; readonly hello: Hello; readonly decoder: FrameDecoder }
  /** The caller closes the socket. `silent`: the other side has sent nothing. */
  | { readonly type: 'failed'; readonly error: WireError; readonly silent: boolean };

export type HelloResult =
  | {
      readonly type: 'accepted';
      readonly version: number;
      readonly payload: Uint8Array;
      readonly decoder: FrameDecoder;
    }
  /** The socket is already closed. `version` is that of the rejection; see `otherVersion`. */
  | ({ readonly type: 'refused'; readonly version: number } & Rejection)
  | { readonly type: 'failed'; readonly error: WireError };

type ReadResult =
  | { readonly type: 'opening'; readonly opening: Opening }
  | { readonly type: 'failed'; readonly error: WireError };

/** Waits for the other side's hello. Leaves the socket paused and without listeners. */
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
    // An error of a socket without a listener would end the process.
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
  const onClose = (): void => fail(new WireError('closed', 'connection closed during the hello'));
  const cancelTimer = options.setTimer?.(options.timeoutMs ?? 0, () => {
    const message = `no complete hello within ${options.timeoutMs} ms`;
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
 * Connections that began with HTTP/2. This cannot be found out by peeking later: a socket that is
 * read while it delivers data, and then gets its bytes back, may wait for more forever.
 */
const ofHttp2 = new WeakSet<Socket>();

function isHttp2(begun: Uint8Array): boolean {
  // A method of HTTP/1.1 may begin with P, too.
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
  const reader = new HelloReader('hello', options.maxHelloBytes);
  readOpening(socket, reader, options, (result) => {
    if (result.type === 'opening') {
      const { streamKind, version, frame, decoder } = result.opening;
      done({ type: 'hello', hello: { streamKind, version, payload: frame.head }, decoder });
      return;
    }
    done({ ...result, silent: reader.filled === 0 });
  });
}

/** The fields of a hello that the response to it needs. */
export type AcceptedHello = Pick<Hello, 'streamKind' | 'version'>;

/** For rejecting a connection whose hello was not read: every release can read this. */
export const UNKNOWN_HELLO: AcceptedHello = {
  streamKind: 'client',
  version: FIRST_PROTOCOL_VERSION,
};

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
  const reader = new HelloReader('helloReply', options.maxHelloBytes, hello.version);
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
    const { version, decoder } = opening;
    if (reply.type === 'refused') return { ...reply, version };
    return { type: 'accepted', version, payload: reply.payload, decoder };
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    const message = `unreadable answer to the hello: ${error.message}`;
    return { type: 'failed', error: new WireError('unexpected-frame', message) };
  }
}

/**
 * The version with which to reconnect, after the other side has rejected a newer one than it
 * supports; undefined when a retry is useless.
 */
export function otherVersion(offered: number, result: HelloResult): number | undefined {
  if (result.type !== 'refused' || result.code !== 'wrong-version') return undefined;
  return result.version < offered ? result.version : undefined;
}

export interface FrameHandlers {
  /** May throw `WireError` or `MalformedBytesError`, which closes the connection. */
  frame(frame: Frame): void;
  /**
   * Called once, with the reason for the end; undefined when the other side closed between two
   * frames.
   */
  closed(reason: string | undefined): void;
  /** Called before the socket is closed because the other side has violated the protocol. */
  violated?(reason: string): void;
  /**
   * Backpressure: while this returns true, no frame is delivered; call `resume` afterwards. When
   * the connection ends, the buffered frames are delivered anyway.
   */
  isFull?(): boolean;
  /** Part of a frame has arrived. It takes this much memory until the rest comes. */
  partial?(reservedBytes: number): void;
}

/** A connection whose frames are being delivered. */
export interface FrameFlow {
  /** Delivers the frames that were buffered while the receiver was full, and continues reading. */
  resume(): void;
}

/**
 * Delivers every frame of a connection, until it ends or violates the protocol. Frames in `decoder`
 * are delivered first, before this function returns. Resumes the socket. A receiver that cannot
 * keep up pauses the socket and returns true from `isFull`, since many frames may have arrived in
 * one chunk.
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
  /** The other side sends nothing more. */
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
