import { ByteWriter, crc32 } from '../base/index.ts';
import {
  FRAME_HEADER_BYTES,
  BATCHED_HEADER_BYTES,
  writeFrameHeader,
  writeBatchedHeader,
} from './frame.ts';

/**
 * Payloads and parts of a tail below this size are copied into the buffer, which is cheaper than
 * passing a separate chunk to the socket.
 */
const COPY_BELOW_BYTES = 2048;
/**
 * The size above which a series (small frames that share one header) is ended. A longer series
 * would more often span two socket reads, and the receiver would have to copy it.
 */
const LONG_SERIES_BYTES = 8 * 1024;
const MIN_CAPACITY = 512;
const MAX_CAPACITY = 64 * 1024;
/**
 * A new buffer is sized at this multiple of the last batch, since consecutive batches are similar.
 */
const BATCHES_PER_BUFFER = 8;
const NOTHING = new Uint8Array(0);
const NO_TAIL: readonly Uint8Array[] = [];
const HEADER_SPACE = new Uint8Array(FRAME_HEADER_BYTES);
const BATCHED_HEADER_SPACE = new Uint8Array(BATCHED_HEADER_BYTES);

/** A part of the batch's own buffer, or bytes of the caller that are sent without a copy. */
type Part =
  | { readonly type: 'own'; readonly from: number; readonly to: number }
  | { readonly type: 'borrowed'; readonly bytes: Uint8Array };

/** Where frames are written: a batch, or the frame writer of a socket. */
export type FrameTarget = Pick<OutgoingBatch, 'begin' | 'end'>;

/**
 * Batches outgoing frames, so that one write sends many. Fields are written straight into the
 * batch's buffer; large payloads and tails are borrowed, not copied, and must not change until they
 * are sent. Consecutive small frames become a series, see `frame.ts`: with 1,000 gets in flight,
 * that raises a cluster's throughput by a tenth.
 *
 * ```ts
 * batch.begin().varint(term).varint(index);   // the head's fields
 * batch.end(kind, payload, records);          // payload closes the head, records are the tail
 * ```
 */
export class OutgoingBatch {
  readonly #maxFrameBytes: number;
  #writer: ByteWriter = new ByteWriter(MIN_CAPACITY);
  #parts: Part[] = [];
  /**
   * The buffer offset at which this batch begins. Earlier bytes belong to batches already taken.
   */
  #batchFrom = 0;
  /** The buffer offset from which bytes are not yet covered by an entry of `#parts`. */
  #runFrom = 0;
  /** The buffer offset at which the current frame's fields begin. */
  #fieldsFrom = 0;
  #byteLength = 0;
  /**
   * The offset of the current series' header, which is written when it ends; -1 without a series.
   */
  #seriesFrom = -1;
  #firstKind = 0;
  #firstSize = 0;

  /** @param maxFrameBytes the longest frame that the other side accepts, including its header */
  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** The total size of the completed frames in this batch. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** Begins a frame. Write the fields of its head into the returned writer, then call `end`. */
  begin(): ByteWriter {
    if (this.#seriesBytes > LONG_SERIES_BYTES) this.#endSeries();
    const writer = this.#writer.raw(this.#seriesFrom < 0 ? HEADER_SPACE : BATCHED_HEADER_SPACE);
    this.#fieldsFrom = writer.length;
    return writer;
  }

  /**
   * Completes the frame. `payload` ends the head and is covered by the frame's checksum; the chunks
   * of `tail` are not. Returns the frame's size, or 0 when it exceeds the limit and was left out.
   */
  end(kind: number, payload: Uint8Array = NOTHING, tail: readonly Uint8Array[] = NO_TAIL): number {
    const headSize = this.#writer.length - this.#fieldsFrom + payload.length;
    if (tail.length > 0 || payload.length >= COPY_BELOW_BYTES) {
      return this.#endSingleFrame(kind, headSize, payload, tail);
    }
    if (headSize + FRAME_HEADER_BYTES > this.#maxFrameBytes) return this.#leaveOutFrame();
    if (this.#seriesBytes + payload.length > this.#maxFrameBytes) this.#detachFrame();
    const { memory } = this.#writer.raw(payload);
    const isFirst = this.#seriesFrom < 0;
    const headerBytes = isFirst ? FRAME_HEADER_BYTES : BATCHED_HEADER_BYTES;
    const headerFrom = this.#fieldsFrom - headerBytes;
    if (isFirst) {
      this.#seriesFrom = headerFrom;
      this.#firstKind = kind;
      this.#firstSize = headSize;
    } else {
      writeBatchedHeader(memory, headerFrom, kind, headSize);
    }
    this.#byteLength += headerBytes + headSize;
    return headerBytes + headSize;
  }

  /** Returns the batch's bytes as chunks to write in order, and empties the batch. */
  take(): Uint8Array[] {
    this.#endSeries();
    if (this.#parts.length === 0) return this.#takeRun();
    this.#closeRun(this.#writer.length);
    const own = this.#writer.finish();
    const chunks = this.#parts.map((part) =>
      part.type === 'own' ? own.subarray(part.from, part.to) : part.bytes,
    );
    this.clear();
    return chunks;
  }

  /** The fast path of `take` for the common case: all bytes of the batch are in its own buffer. */
  #takeRun(): Uint8Array[] {
    const isEmpty = this.#writer.length === this.#runFrom;
    const chunks = isEmpty ? [] : [this.#writer.finishFrom(this.#runFrom)];
    this.clear();
    return chunks;
  }

  /** Drops all waiting frames. */
  clear(): void {
    // Never rewind the buffer: the socket may still be sending chunks that `take` returned.
    const used = this.#writer.length - this.#batchFrom;
    if (this.#writer.spareBytes < used) {
      const capacity = Math.min(Math.max(used * BATCHES_PER_BUFFER, MIN_CAPACITY), MAX_CAPACITY);
      this.#writer = new ByteWriter(capacity);
    }
    this.#parts = [];
    this.#batchFrom = this.#writer.length;
    this.#runFrom = this.#writer.length;
    this.#byteLength = 0;
    this.#seriesFrom = -1;
  }

  /** The size of the current series, including the current frame's fields; 0 without a series. */
  get #seriesBytes(): number {
    return this.#seriesFrom < 0 ? 0 : this.#writer.length - this.#seriesFrom;
  }

  /** Writes the header of the current series, which then takes no further frames. */
  #endSeries(): void {
    const from = this.#seriesFrom;
    if (from < 0) return;
    this.#seriesFrom = -1;
    const { memory, length } = this.#writer;
    const size = length - from - FRAME_HEADER_BYTES;
    const headSize = this.#firstSize;
    const headChecksum = crc32(memory, from + FRAME_HEADER_BYTES, length);
    const isSeries = size > headSize;
    const header = { kind: this.#firstKind, size, headSize, headChecksum, isSeries };
    writeFrameHeader(memory, from, header);
  }

  /** Moves the current frame out of the series, and gives it a header of its own. */
  #detachFrame(): void {
    if (this.#seriesFrom < 0) return;
    const fields = this.#writer.finishFrom(this.#fieldsFrom).slice();
    this.#writer.truncate(this.#fieldsFrom - BATCHED_HEADER_BYTES);
    this.#endSeries();
    this.#fieldsFrom = this.#writer.raw(HEADER_SPACE).length;
    this.#writer.raw(fields);
  }

  #endSingleFrame(
    kind: number,
    headSize: number,
    payload: Uint8Array,
    tail: readonly Uint8Array[],
  ): number {
    this.#detachFrame();
    let size = headSize;
    for (const part of tail) size += part.length;
    if (size + FRAME_HEADER_BYTES > this.#maxFrameBytes) return this.#leaveOutFrame();
    const own = this.#writer.memory;
    const from = this.#fieldsFrom;
    const fieldsChecksum = crc32(own, from, this.#writer.length);
    const headChecksum = crc32(payload, 0, payload.length, fieldsChecksum);
    const header = { kind, size, headSize, headChecksum, isSeries: false };
    writeFrameHeader(own, from - FRAME_HEADER_BYTES, header);
    this.#append(payload);
    for (const part of tail) this.#append(part);
    this.#byteLength += FRAME_HEADER_BYTES + size;
    return FRAME_HEADER_BYTES + size;
  }

  #append(bytes: Uint8Array): void {
    if (bytes.length < COPY_BELOW_BYTES) {
      this.#writer.raw(bytes);
      return;
    }
    this.#closeRun(this.#writer.length);
    this.#parts.push({ type: 'borrowed', bytes });
  }

  #closeRun(to: number): void {
    if (to > this.#runFrom) this.#parts.push({ type: 'own', from: this.#runFrom, to });
    this.#runFrom = to;
  }

  #leaveOutFrame(): 0 {
    const headerBytes = this.#seriesFrom < 0 ? FRAME_HEADER_BYTES : BATCHED_HEADER_BYTES;
    this.#writer.truncate(this.#fieldsFrom - headerBytes);
    return 0;
  }
}
