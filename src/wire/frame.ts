/**
 * The unit in which everything is sent. Little-endian: a header of 16 bytes, the head, the tail.
 *
 * | bytes | field |
 * |---|---|
 * | 0-3   | size of head and tail together |
 * | 4-7   | size of the head |
 * | 8-11  | CRC-32 of the head |
 * | 12    | kind, see below |
 * | 13-15 | low 24 bits of the CRC-32 of bytes 0-12 |
 * | 16-   | head, then tail |
 *
 * The checksum of the head is verified here. The tail is for bytes with checksums of their own,
 * such as encoded log entries. So they are neither copied nor checked again for each peer, but the
 * receiver of a tail must verify it. The header has a checksum, too: a damaged length is detected
 * at once, instead of waiting for bytes that never come.
 *
 * Small frames without a tail that are sent together form a *series*, with one header and one
 * checksum for all. The highest bit of the kind is set, the head is that of the first frame, and
 * the other frames take the place of the tail, each after its size (4 bytes) and its kind (1 byte).
 * The checksum covers everything after the header.
 *
 * Kinds 0-15 are defined here, 16 to 127 by the protocols above.
 */
import { crc32 } from '../base/index.ts';

export const FRAME_HEADER_BYTES = 16;

/** The bit in the header's kind byte that marks a series of frames. */
const SERIES = 0x80;
/** The size of the short header (size and kind) before each frame of a series but the first. */
export const BATCHED_HEADER_BYTES = 5;

/** The frame kinds that are common to all streams. */
export const FrameKind = {
  hello: 1,
  helloReply: 2,
  /**
   * Probes whether the other side is alive, on a stream that may be silent for long. The response
   * is `pong`.
   */
  ping: 3,
  pong: 4,
} as const;

/** The first frame kind that higher-level protocols may use. */
export const FIRST_FREE_KIND = 16;

export interface Frame {
  readonly kind: number;
  /**
   * The first part of the frame's content, which the frame's checksum has verified. It is a view of
   * the received chunk if the frame arrived within one chunk.
   */
  readonly head: Uint8Array;
  /**
   * The bytes after the head. They carry their own checksums, which the receiver must verify. Empty
   * for most kinds.
   */
  readonly tail: Uint8Array;
}

export type WireRule =
  /** The header's own checksum does not match: this is not a frame, or a damaged one. */
  | 'header-checksum'
  | 'head-checksum'
  /** The header gives a head size that exceeds the frame's size. */
  | 'impossible-length'
  /** The frame exceeds this stream's size limit. */
  | 'too-large'
  /** The stream ended inside a frame. */
  | 'truncated'
  /** The first bytes are not Holdfast's. */
  | 'wrong-magic'
  | 'wrong-version'
  | 'unknown-stream-kind'
  /** A frame that is not allowed at this point. */
  | 'unexpected-frame'
  /** The hello did not arrive completely within the timeout. */
  | 'handshake-timeout'
  /** The socket failed or closed before the hello was done. */
  | 'closed';

/** The other side violated the protocol. Only this connection is closed. */
export class WireError extends Error {
  readonly rule: WireRule;

  constructor(rule: WireRule, message: string) {
    super(message);
    this.name = 'WireError';
    this.rule = rule;
  }
}

const NOTHING = new Uint8Array(0);

function setU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value & 0xff;
  bytes[at + 1] = (value >>> 8) & 0xff;
  bytes[at + 2] = (value >>> 16) & 0xff;
  bytes[at + 3] = value >>> 24;
}

function getU32(bytes: Uint8Array, at: number): number {
  const low = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
  return (low | (bytes[at + 3]! << 24)) >>> 0;
}

export interface FrameHeader {
  readonly kind: number;
  readonly size: number;
  readonly headSize: number;
  /** The checksum of the head; for a series, of everything after the header. */
  readonly headChecksum: number;
  readonly isSeries: boolean;
}

/** Writes a header into `bytes` at `at`, where `FRAME_HEADER_BYTES` are free. */
export function writeFrameHeader(bytes: Uint8Array, at: number, header: FrameHeader): void {
  setU32(bytes, at, header.size);
  setU32(bytes, at + 4, header.headSize);
  setU32(bytes, at + 8, header.headChecksum);
  bytes[at + 12] = header.isSeries ? header.kind | SERIES : header.kind;
  const check = crc32(bytes, at, at + 13);
  bytes[at + 13] = check & 0xff;
  bytes[at + 14] = (check >>> 8) & 0xff;
  bytes[at + 15] = (check >>> 16) & 0xff;
}

/** Reads the header at `at`; throws `WireError` when it is damaged or the frame over the limit. */
export function readFrameHeader(bytes: Uint8Array, at: number, maxBytes: number): FrameHeader {
  const check = bytes[at + 13]! | (bytes[at + 14]! << 8) | (bytes[at + 15]! << 16);
  if ((crc32(bytes, at, at + 13) & 0xffffff) !== check) {
    throw new WireError('header-checksum', 'frame header fails its checksum');
  }
  const header = {
    kind: bytes[at + 12]! & ~SERIES,
    isSeries: (bytes[at + 12]! & SERIES) !== 0,
    size: getU32(bytes, at),
    headSize: getU32(bytes, at + 4),
    headChecksum: getU32(bytes, at + 8),
  };
  if (header.size + FRAME_HEADER_BYTES > maxBytes) {
    const size = header.size + FRAME_HEADER_BYTES;
    throw new WireError('too-large', `frame of ${size} bytes, the limit here is ${maxBytes}`);
  }
  if (header.headSize > header.size) {
    throw new WireError('impossible-length', "a frame's header is longer than the frame");
  }
  return header;
}

/**
 * Writes the short header (size and kind) of a frame that joins a series of frames with one
 * checksum.
 */
export function writeBatchedHeader(
  bytes: Uint8Array,
  at: number,
  kind: number,
  size: number,
): void {
  setU32(bytes, at, size);
  bytes[at + 4] = kind;
}

/** Reads the frame at `at` in a verified series; throws `WireError` when it is malformed. */
export function readBatchedFrame(bytes: Uint8Array, at: number): Frame {
  const from = at + BATCHED_HEADER_BYTES;
  const end = from + (from > bytes.length ? 0 : getU32(bytes, at));
  if (end > bytes.length) {
    throw new WireError('impossible-length', 'malformed data: a frame exceeds its batch');
  }
  return { kind: bytes[at + 4]!, head: bytes.subarray(from, end), tail: NOTHING };
}

/**
 * Encodes a frame without a tail into a new buffer. Frequent frames use `OutgoingBatch` instead.
 */
export function encodeFrame(kind: number, head: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER_BYTES + head.length);
  bytes.set(head, FRAME_HEADER_BYTES);
  const headChecksum = crc32(head, 0, head.length);
  const { length: size } = head;
  writeFrameHeader(bytes, 0, { kind, size, headSize: size, headChecksum, isSeries: false });
  return bytes;
}
