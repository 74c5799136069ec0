import type { Socket } from 'node:net';
import { nextTick } from '../../system/index.ts';
import { Flag, FRAME_HEADER_BYTES, FrameType } from './protocol.ts';

const MIN_MEMORY_BYTES = 512;
const MAX_MEMORY_BYTES = 32 * 1024;
/**
 * Payloads below this size are copied into the batch buffer. Longer ones are written by reference.
 */
const COPY_BELOW_BYTES = 2048;
/**
 * With this many unflushed bytes, DATA frames wait, so that pings and other streams can overtake.
 */
const FULL_BYTES = 128 * 1024;
/** An HPACK dynamic table size update to 0. */
const NO_TABLE = Uint8Array.of(0x20);

/**
 * Batches outgoing frames into one socket write, which is flushed on `process.nextTick`. Sends
 * nothing before `open`.
 */
export class FrameWriter {
  readonly #socket: Socket;
  readonly #drained: () => void;
  /** The buffer for frames. The part from `#from` to `#to` is not flushed yet. */
  #memory: Uint8Array = Buffer.allocUnsafeSlow(MIN_MEMORY_BYTES);
  #from = 0;
  #to = 0;
  /** Unflushed chunks, to be written before the range from `#from` to `#to` of `#memory`. */
  #chunks: Uint8Array[] = [];
  #bytes = 0;
  #sent: (() => void)[] = [];
  #isScheduled = false;
  #isBlocked = false;
  #isOver = false;
  #isOpen = false;
  #hasSentHeaders = false;
  readonly #flushNow = (): void => this.flush();

  /** @param drained called when the writer is no longer full */
  constructor(socket: Socket, drained: () => void) {
    this.#socket = socket;
    this.#drained = drained;
    socket.on('drain', () => {
      this.#isBlocked = false;
      drained();
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  open(): void {
    if (this.#isOpen || this.#isOver) return;
    this.#isOpen = true;
    this.#schedule();
  }

  /** Whether DATA frames have to wait. */
  get isFull(): boolean {
    return this.#isBlocked || this.#bytes >= FULL_BYTES;
  }

  /** The bytes that were written, but not sent yet. */
  get waitingBytes(): number {
    return this.#bytes + this.#socket.writableLength;
  }

  /** Queues a frame. A payload of `COPY_BELOW_BYTES` or more is not copied, and must not change. */
  write(type: number, flags: number, stream: number, payload: Uint8Array): void {
    this.writePart(type, flags, stream, payload, 0, payload.length);
  }

  /**
   * Queues a HEADERS frame. A client that lowers its HPACK table size expects a size update in the
   * next block (RFC 9113, 4.3.1). The server uses no table, so its first block sets the size to 0.
   */
  writeHeaders(flags: number, stream: number, block: Uint8Array): void {
    const payload = this.#hasSentHeaders ? block : Buffer.concat([NO_TABLE, block]);
    this.#hasSentHeaders = true;
    this.write(FrameType.headers, Flag.endHeaders | flags, stream, payload);
  }

  writePart(
    type: number,
    flags: number,
    stream: number,
    payload: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.#isOver) return;
    const length = end - start;
    const isCopied = length < COPY_BELOW_BYTES;
    const at = this.#reserve(FRAME_HEADER_BYTES + (isCopied ? length : 0));
    const memory = this.#memory;
    memory[at] = length >>> 16;
    memory[at + 1] = length >>> 8;
    memory[at + 2] = length;
    memory[at + 3] = type;
    memory[at + 4] = flags;
    memory[at + 5] = stream >>> 24;
    memory[at + 6] = stream >>> 16;
    memory[at + 7] = stream >>> 8;
    memory[at + 8] = stream;
    this.#bytes += FRAME_HEADER_BYTES + length;
    const isWhole = start === 0 && end === payload.length;
    const part = isWhole ? payload : payload.subarray(start, end);
    if (isCopied) {
      memory.set(part, at + FRAME_HEADER_BYTES);
    } else {
      this.#closeRun();
      this.#chunks.push(part);
    }
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    nextTick(this.#flushNow);
  }

  /** Calls `sent` once the socket has taken what was written so far. */
  whenSent(sent: () => void): void {
    this.#sent.push(sent);
  }

  /** Flushes, and then closes the socket. */
  end(): void {
    this.flush();
    this.#isOver = true;
    this.#socket.end();
  }

  #reserve(length: number): number {
    if (this.#to + length > this.#memory.length) this.#renewMemory(length);
    this.#to += length;
    return this.#to - length;
  }

  #renewMemory(length: number): void {
    const begun = this.#memory.subarray(this.#from, this.#to);
    // Move short unflushed data to the new buffer, since one socket write is faster than several.
    const isMoved = begun.length < MAX_MEMORY_BYTES;
    if (!isMoved) this.#closeRun();
    const start = isMoved ? begun.length : 0;
    const larger = Math.min(Math.max(this.#memory.length, start) * 2, MAX_MEMORY_BYTES);
    this.#memory = Buffer.allocUnsafeSlow(Math.max(larger, start + length));
    if (isMoved) this.#memory.set(begun);
    this.#from = 0;
    this.#to = start;
  }

  #closeRun(): void {
    if (this.#to > this.#from) this.#chunks.push(this.#memory.subarray(this.#from, this.#to));
    this.#from = this.#to;
  }

  /** Writes the batched frames to the socket at once. */
  flush(): void {
    this.#isScheduled = false;
    if (!this.#isOpen) return;
    this.#closeRun();
    const chunks = this.#chunks;
    if (chunks.length === 0) return;
    const wasFull = this.isFull;
    const sent = this.#sent;
    this.#chunks = [];
    this.#bytes = 0;
    if (sent.length > 0) this.#sent = [];
    if (this.#socket.destroyed) return;
    this.#isBlocked = !this.#write(chunks, sent);
    // If the socket is blocked, its `drain` event calls `#drained` later.
    if (!this.#isBlocked && wasFull) this.#drained();
  }

  #write(chunks: readonly Uint8Array[], sent: readonly (() => void)[]): boolean {
    const socket = this.#socket;
    const last = chunks.length - 1;
    if (last > 0) socket.cork();
    for (let i = 0; i < last; i++) socket.write(chunks[i]!);
    const onWritten = (error?: Error | null): void => {
      if (error == null) for (const one of sent) one();
    };
    const hasCapacity =
      sent.length > 0 ? socket.write(chunks[last]!, onWritten) : socket.write(chunks[last]!);
    if (last > 0) socket.uncork();
    return hasCapacity && !socket.writableNeedDrain;
  }
}
