import { crc32 } from '../base/index.ts';
import {
  FRAME_HEADER_BYTES,
  BATCHED_HEADER_BYTES,
  readFrameHeader,
  readBatchedFrame,
  WireError,
  type Frame,
  type FrameHeader,
} from './frame.ts';

const NOTHING = new Uint8Array(0);
/** The smallest buffer for a frame that spans several chunks, unless the frame is smaller. */
const FIRST_BODY_BYTES = 64 * 1024;
/**
 * The most frames accepted in one series (see `frame.ts`), since they may all be handled without
 * yielding to the event loop. It is ten times what `OutgoingBatch` puts into a series.
 */
const MAX_SERIES_FRAMES = 16_384;

export interface FrameDecoderOptions {
  /** Longest frame accepted, header included. */
  readonly maxFrameBytes: number;
}

/**
 * Splits a stream that arrives in arbitrary chunks into frames: `push` a chunk, then call `next`
 * until it returns undefined. A frame within one chunk is returned as views of it. Any other frame
 * is copied into a buffer of its own, which grows as bytes arrive. After `next` has thrown a
 * `WireError` the stream cannot be used any more, since the start of the next frame is unknown.
 */
export class FrameDecoder {
  /**
   * The frame size limit. It starts low for the hello, and is raised once the hello is accepted.
   */
  maxFrameBytes: number;
  #chunk: Uint8Array = NOTHING;
  #offset = 0;
  readonly #headerBytes: Uint8Array = new Uint8Array(FRAME_HEADER_BYTES);
  #headerFilled = 0;
  /** The header of a frame that spans chunks, once it is complete. */
  #header: FrameHeader | undefined = undefined;
  #body: Uint8Array = NOTHING;
  #bodyFilled = 0;
  /**
   * The frames of the current series (see `frame.ts`) after its first. Their checksum is verified.
   */
  #batch: Uint8Array = NOTHING;
  #batchAt = 0;
  #batchCount = 0;

  constructor(options: FrameDecoderOptions) {
    this.maxFrameBytes = options.maxFrameBytes;
  }

  /** Memory reserved for an incomplete frame. */
  get reservedBytes(): number {
    return this.#body.length;
  }

  /** Whether the beginning of a frame has arrived, and its rest is missing. */
  get isInsideFrame(): boolean {
    return this.#header !== undefined || this.#headerFilled > 0;
  }

  /** The total bytes that are buffered for frames which `next` has not returned yet. */
  get heldBytes(): number {
    return this.#body.length + this.#chunk.length + this.#batch.length;
  }

  /** Adds a chunk. The decoder keeps views of it, so the chunk must not be reused. */
  push(bytes: Uint8Array): void {
    // Convert the socket's Buffer to a plain Uint8Array, so that V8 sees one type in later code.
    const chunk = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const rest = this.#chunk.length - this.#offset;
    if (rest > 0) {
      const combined = new Uint8Array(rest + chunk.length);
      combined.set(this.#chunk.subarray(this.#offset));
      combined.set(chunk, rest);
      this.#chunk = combined;
    } else {
      this.#chunk = chunk;
    }
    this.#offset = 0;
  }

  /** The next complete frame, or undefined until more bytes arrive. */
  next(): Frame | undefined {
    if (this.#batchAt < this.#batch.length) return this.#nextBatched();
    if (this.#header !== undefined) return this.#continueBody(this.#header);
    if (this.#headerFilled > 0) return this.#continueHeader();
    const rest = this.#chunk.length - this.#offset;
    if (rest < FRAME_HEADER_BYTES) return rest === 0 ? this.#release() : this.#continueHeader();
    const header = readFrameHeader(this.#chunk, this.#offset, this.maxFrameBytes);
    const bodyAt = this.#offset + FRAME_HEADER_BYTES;
    this.#offset = bodyAt;
    if (this.#chunk.length - bodyAt < header.size) return this.#startBody(header);
    this.#offset = bodyAt + header.size;
    return this.#verifiedFrame(header, this.#chunk, bodyAt);
  }

  /** Throws when the stream has ended inside a frame; call it when no more bytes will come. */
  end(): void {
    const rest = this.#chunk.length - this.#offset;
    if (this.#header === undefined && this.#headerFilled === 0 && rest === 0) return;
    throw new WireError('truncated', 'connection ended in the middle of a frame');
  }

  /** Drops the fully consumed chunk, so that an idle stream holds no memory. */
  #release(): undefined {
    this.#chunk = NOTHING;
    this.#offset = 0;
    return undefined;
  }

  #continueHeader(): Frame | undefined {
    const wanted = FRAME_HEADER_BYTES - this.#headerFilled;
    const count = Math.min(wanted, this.#chunk.length - this.#offset);
    const part = this.#chunk.subarray(this.#offset, this.#offset + count);
    this.#headerBytes.set(part, this.#headerFilled);
    this.#headerFilled += count;
    this.#offset += count;
    if (count < wanted) return this.#release();
    const header = readFrameHeader(this.#headerBytes, 0, this.maxFrameBytes);
    this.#headerFilled = 0;
    return this.#startBody(header);
  }

  #startBody(header: FrameHeader): Frame | undefined {
    this.#header = header;
    this.#bodyFilled = 0;
    return this.#continueBody(header);
  }

  #continueBody(header: FrameHeader): Frame | undefined {
    const wanted = header.size - this.#bodyFilled;
    const count = Math.min(wanted, this.#chunk.length - this.#offset);
    this.#reserve(this.#bodyFilled + count, header.size);
    this.#body.set(this.#chunk.subarray(this.#offset, this.#offset + count), this.#bodyFilled);
    this.#bodyFilled += count;
    this.#offset += count;
    if (count < wanted) return this.#release();
    const body = this.#body;
    this.#header = undefined;
    this.#body = NOTHING;
    return this.#verifiedFrame(header, body, 0);
  }

  /**
   * Grows the buffer to hold `needed` bytes of a frame of `size` bytes. It does not allocate `size`
   * at once, since the sender may never send that much: beyond `FIRST_BODY_BYTES`, it reserves at
   * most twice what has arrived.
   */
  #reserve(needed: number, size: number): void {
    if (needed <= this.#body.length) return;
    const larger = new Uint8Array(Math.min(size, Math.max(2 * needed, FIRST_BODY_BYTES)));
    larger.set(this.#body.subarray(0, this.#bodyFilled));
    this.#body = larger;
  }

  #verifiedFrame(header: FrameHeader, bytes: Uint8Array, at: number): Frame {
    const { kind, headSize, headChecksum, isSeries } = header;
    const headEnd = at + headSize;
    const end = at + header.size;
    if (crc32(bytes, at, isSeries ? end : headEnd) !== headChecksum) {
      throw new WireError('head-checksum', `frame of kind ${kind} fails its checksum`);
    }
    const head = bytes.subarray(at, headEnd);
    const rest = headEnd === end ? NOTHING : bytes.subarray(headEnd, end);
    if (!isSeries) return { kind, head, tail: rest };
    this.#batch = rest;
    this.#batchAt = 0;
    this.#batchCount = 0;
    return { kind, head, tail: NOTHING };
  }

  #nextBatched(): Frame {
    if (++this.#batchCount > MAX_SERIES_FRAMES) {
      throw new WireError('too-large', `a series of more than ${MAX_SERIES_FRAMES} frames`);
    }
    const frame = readBatchedFrame(this.#batch, this.#batchAt);
    this.#batchAt += BATCHED_HEADER_BYTES + frame.head.length;
    if (this.#batchAt === this.#batch.length) this.#batch = NOTHING;
    return frame;
  }
}
