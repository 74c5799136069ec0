/**
 * The opening of every connection. Each side first sends eight bytes and one frame:
 *
 * | bytes | field |
 * |---|---|
 * | 0-3 | magic `HLDF` |
 * | 4-5 | protocol version, little-endian |
 * | 6   | stream kind: 1 peer, 2 bulk, 3 client, 4 offer (the acceptor repeats the dialer's) |
 * | 7   | 0 |
 * | 8-  | the dialer: a `hello` frame; the acceptor: a `helloReply` frame |
 *
 * The dialer sends the highest version it supports. The acceptor responds with the highest version
 * that both support, and that one is used.
 *
 * The eight bytes and the layout of the reply are the same in every version, so that both sides can
 * read a rejection. The frames may gain fields, see `FieldWriter`.
 */
import { ByteReader, ByteWriter, oneLine } from '../base/index.ts';
import { FrameDecoder } from './frame-decoder.ts';
import { encodeFrame, FrameKind, WireError, type Frame } from './frame.ts';
import { tooOld } from './old-releases.ts';

/** The version that this release speaks. */
export const PROTOCOL_VERSION = 4;
/** The version of a rejection that is sent before the hello is read. Every release reads it. */
export const REJECTION_VERSION = 3;
/** Longest hello accepted. */
export const MAX_HELLO_BYTES: number = 64 * 1024;

/** The purpose of a connection. */
export type StreamKind =
  /** Messages between nodes. */
  | 'peer'
  /** Large messages between nodes. */
  | 'bulk'
  | 'client'
  /** Connections on which replicas that discover each other offer to become members. */
  | 'offer';

export interface Hello {
  readonly streamKind: StreamKind;
  /**
   * The highest protocol version that the dialer offers. `HelloReader` lowers it to the highest
   * that both sides support.
   */
  readonly version: number;
  /** The identity of a node or a `ClientHello`, depending on the stream kind. */
  readonly payload: Uint8Array;
}

/** Why a connection is rejected; `code` is an `ErrorCode`. */
export interface Rejection {
  readonly code: string;
  /** One human-readable line. */
  readonly reason: string;
}

export type HelloReply =
  | { readonly type: 'accepted'; readonly payload: Uint8Array }
  | ({ readonly type: 'refused' } & Rejection);

/** The most characters that are shown of a reason or error message from another node. */
export const MAX_REASON_CHARS = 1_000;

const MAGIC = 'HLDF';
const OPENING_BYTES = 8;
const STREAM_KINDS: readonly StreamKind[] = ['peer', 'bulk', 'client', 'offer'];

function encodeOpening(streamKind: StreamKind, frame: Uint8Array, version: number): Uint8Array {
  const writer = new ByteWriter(OPENING_BYTES + frame.length);
  for (const char of MAGIC) writer.u8(char.charCodeAt(0));
  writer.u8(version & 0xff).u8(version >>> 8);
  writer.u8(STREAM_KINDS.indexOf(streamKind) + 1).u8(0);
  return writer.raw(frame).finish();
}

/** Encodes the first bytes that a dialer sends: the eight-byte prefix and the `hello` frame. */
export function encodeHello({ streamKind, version, payload }: Hello): Uint8Array {
  return encodeOpening(streamKind, encodeFrame(FrameKind.hello, payload), version);
}

/** Encodes the first bytes that an acceptor sends. `version` is the negotiated protocol version. */
export function encodeHelloReply(
  { streamKind, version }: Pick<Hello, 'streamKind' | 'version'>,
  reply: HelloReply,
): Uint8Array {
  const writer = new ByteWriter();
  if (reply.type === 'accepted') writer.u8(1).raw(reply.payload);
  else writer.u8(0).text(reply.code).text(reply.reason);
  const frame = encodeFrame(FrameKind.helloReply, writer.finish());
  return encodeOpening(streamKind, frame, version);
}

/** Decodes the head of a `helloReply` frame; throws `MalformedBytesError`. */
export function decodeHelloReply(head: Uint8Array): HelloReply {
  const reader = new ByteReader(head);
  if (reader.boolean()) return { type: 'accepted', payload: reader.raw(reader.remaining) };
  const code = reader.text();
  const reason = oneLine(reader.text(), MAX_REASON_CHARS);
  const reply = { type: 'refused', code, reason } as const;
  reader.end();
  return reply;
}

function describeOtherProtocol(opening: Uint8Array): string {
  const text = String.fromCharCode(...opening);
  if (text.startsWith('PRI')) return ' (HTTP/2: an etcd client? The option `etcd` is off)';
  if (/^(GET|POST|PUT|HEAD|OPTI|DELE)/.test(text)) return ' (an HTTP request?)';
  if (text.startsWith('HTTP')) return ' (an HTTP server?)';
  if (opening[0] === 0x16 && (opening[1] ?? 3) === 3)
    return ' (a TLS connection to a plaintext port? This node has no secret or TLS)';
  if (opening[0] === 0x15 && (opening[1] ?? 3) === 3)
    return ' (a plaintext connection to a TLS port? This process has no secret or TLS)';
  return '';
}

/** The other side's hello, and the decoder for what follows. */
export interface Opening {
  readonly streamKind: StreamKind;
  /** The negotiated protocol version. */
  readonly version: number;
  readonly frame: Frame;
  /** Decodes the frames after the hello. It may already hold some of their bytes. */
  readonly decoder: FrameDecoder;
}

/** Reads the other side's hello, which may arrive in several chunks. */
export class HelloReader {
  readonly #wantedKind: number;
  readonly #opening = new Uint8Array(OPENING_BYTES);
  #filled = 0;
  #decoder: FrameDecoder | undefined = undefined;

  /** @param expecting the frame that must come first */
  constructor(expecting: 'hello' | 'helloReply') {
    this.#wantedKind = FrameKind[expecting];
  }

  /** How many bytes of the eight-byte prefix have arrived; 0 if the connection has sent nothing. */
  get filled(): number {
    return this.#filled;
  }

  /** Returns a copy of the first `filled` bytes of the eight-byte prefix. */
  beginning(filled: number): Uint8Array {
    return this.#opening.slice(0, filled);
  }

  /** Takes a chunk; returns the hello once it is complete. Throws `WireError`. */
  push(chunk: Uint8Array): Opening | undefined {
    const wanted = Math.min(OPENING_BYTES - this.#filled, chunk.length);
    this.#opening.set(chunk.subarray(0, wanted), this.#filled);
    this.#filled += wanted;
    this.#checkMagic();
    if (this.#filled < OPENING_BYTES) return undefined;
    const { streamKind, version } = this.#readFixedPart();
    this.#decoder ??= new FrameDecoder({ maxFrameBytes: MAX_HELLO_BYTES });
    if (chunk.length > wanted) this.#decoder.push(chunk.subarray(wanted));
    const frame = this.#decoder.next();
    if (frame === undefined) return undefined;
    if (frame.kind !== this.#wantedKind || frame.tail.length > 0) {
      throw new WireError('unexpected-frame', `frame of kind ${frame.kind} instead of a handshake`);
    }
    return { streamKind, version, frame, decoder: this.#decoder };
  }

  /**
   * Throws at the first byte that differs from the magic, so that another protocol is detected at
   * once.
   */
  #checkMagic(): void {
    const seen = this.#opening.subarray(0, this.#filled);
    for (let at = 0; at < Math.min(seen.length, MAGIC.length); at++) {
      if (seen[at] === MAGIC.charCodeAt(at)) continue;
      throw new WireError('wrong-magic', `not Holdfast's protocol${describeOtherProtocol(seen)}`);
    }
  }

  #readFixedPart(): Pick<Opening, 'streamKind' | 'version'> {
    const named = this.#opening[4]! | (this.#opening[5]! << 8);
    const isReply = this.#wantedKind === FrameKind.helloReply;
    if (!isReply && named < PROTOCOL_VERSION) {
      throw new WireError('wrong-version', tooOld('the connecting node or client').reason);
    }
    if (isReply && (named < REJECTION_VERSION || named > PROTOCOL_VERSION)) {
      const rule = `supported is ${PROTOCOL_VERSION}`;
      throw new WireError('wrong-version', `protocol version ${named}, ${rule}`);
    }
    const streamKind = STREAM_KINDS[this.#opening[6]! - 1];
    if (streamKind === undefined || this.#opening[7] !== 0) {
      const found = `${this.#opening[6]}.${this.#opening[7]}`;
      throw new WireError('unknown-stream-kind', `stream kind ${found} is unknown`);
    }
    return { streamKind, version: Math.min(named, PROTOCOL_VERSION) };
  }
}
