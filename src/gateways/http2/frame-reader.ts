import { readUint32 } from './numbers.ts';
import { ConnectionError, FRAME_HEADER_BYTES, MAX_PAYLOAD_BYTES, MAX_WINDOW } from './protocol.ts';

const NOTHING = new Uint8Array(0);

/**
 * Splits the input into frames. After `next` has returned true, the fields describe the frame, and
 * its payload is in `bytes` from `start` to before `end`.
 */
export class FrameReader {
  type = 0;
  flags = 0;
  stream = 0;
  bytes: Uint8Array = NOTHING;
  start = 0;
  end = 0;
  #chunk: Uint8Array = NOTHING;
  #at = 0;
  /** The buffer of an incomplete frame. It has the size of a header until the length is known. */
  #partial: Uint8Array | undefined = undefined;
  #filled = 0;

  /** Memory that is kept for frames which were not read yet. */
  get heldBytes(): number {
    return this.#chunk.length + (this.#partial?.length ?? 0);
  }

  /** Sets the next input chunk. All frames of the previous chunk must have been read. */
  push(chunk: Uint8Array): void {
    this.#chunk = chunk;
    this.#at = 0;
  }

  /** @throws ConnectionError for a frame that is too long */
  next(): boolean {
    if (this.#partial !== undefined) return this.#nextPartial(this.#partial);
    const left = this.#chunk.length - this.#at;
    if (left >= FRAME_HEADER_BYTES) {
      const length = FRAME_HEADER_BYTES + payloadLength(this.#chunk, this.#at);
      if (left >= length) {
        this.#take(this.#chunk, this.#at, length);
        this.#at += length;
        return true;
      }
      this.#partial = new Uint8Array(length);
    } else if (left > 0) {
      this.#partial = new Uint8Array(FRAME_HEADER_BYTES);
    }
    this.#fill(this.#partial ?? NOTHING);
    return false;
  }

  #nextPartial(partial: Uint8Array): boolean {
    if (!this.#fill(partial)) return false;
    const length = FRAME_HEADER_BYTES + payloadLength(partial, 0);
    if (length > partial.length) {
      this.#partial = new Uint8Array(length);
      this.#partial.set(partial);
      return this.#nextPartial(this.#partial);
    }
    this.#partial = undefined;
    this.#filled = 0;
    this.#take(partial, 0, length);
    return true;
  }

  /** Copies input into `partial`, and returns whether it is full. */
  #fill(partial: Uint8Array): boolean {
    const end = Math.min(this.#at + partial.length - this.#filled, this.#chunk.length);
    partial.set(this.#chunk.subarray(this.#at, end), this.#filled);
    this.#filled += end - this.#at;
    this.#at = end;
    // Release the consumed chunk, so that an idle connection does not keep it in memory.
    if (end === this.#chunk.length) {
      this.push(NOTHING);
      this.bytes = NOTHING;
    }
    return this.#filled === partial.length;
  }

  #take(bytes: Uint8Array, at: number, length: number): void {
    this.type = bytes[at + 3]!;
    this.flags = bytes[at + 4]!;
    this.stream = readUint32(bytes, at + 5) & MAX_WINDOW;
    this.bytes = bytes;
    this.start = at + FRAME_HEADER_BYTES;
    this.end = at + length;
  }
}

function payloadLength(bytes: Uint8Array, at: number): number {
  const length = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!;
  if (length <= MAX_PAYLOAD_BYTES) return length;
  throw new ConnectionError('frameSize', `a frame of ${length} bytes is too large`);
}
