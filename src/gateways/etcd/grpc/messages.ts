/** gRPC's message framing: a zero byte, a 4-byte length, and the message. */
import { StatusCode, StatusError } from './status.ts';

const HEADER_BYTES = 5;
const MIN_SPARE_BYTES = 1024;
const NOTHING = new Uint8Array(0);

/** The longest message whose length fits into its header. */
const MAX_MESSAGE_BYTES = 2 ** 32 - 1;

export function frameMessage(message: Uint8Array): Uint8Array {
  return frameFirstChunk(message, message.length);
}

/**
 * Prepends the gRPC header to the first chunk of a message of `length` bytes.
 *
 * @throws StatusError if the length does not fit into the header
 */
export function frameFirstChunk(first: Uint8Array, length: number): Uint8Array {
  if (length > MAX_MESSAGE_BYTES) {
    const text = `grpc: message too large (${length} bytes): read the range with a limit`;
    throw new StatusError(StatusCode.resourceExhausted, text);
  }
  const frame = Buffer.allocUnsafe(HEADER_BYTES + first.length);
  frame[0] = 0;
  frame.writeUInt32BE(length, 1);
  frame.set(first, HEADER_BYTES);
  return frame;
}

/** Splits the body of a call into its messages. */
export class MessageReader {
  readonly #maxBytes: number;
  /** The input buffer. Its unread bytes are from `#start` to `#end`. */
  #bytes: Uint8Array = NOTHING;
  #start = 0;
  #end = 0;
  /** True if this reader allocated `#bytes`, and so may append after `#end`. */
  #isOwn = false;

  /** @param maxBytes the size limit of one message */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The number of buffered bytes that `next` has not returned yet. */
  get waitingBytes(): number {
    return this.#end - this.#start;
  }

  /** The size of the whole buffer that holds the unread bytes. */
  get heldBytes(): number {
    return this.#bytes.length;
  }

  /** Whether the header of the next message has arrived, so that its length is known. */
  get hasBegun(): boolean {
    return this.waitingBytes >= HEADER_BYTES;
  }

  push(chunk: Uint8Array): void {
    if (this.#start === this.#end) {
      this.#bytes = chunk;
      this.#start = 0;
      this.#end = chunk.length;
      this.#isOwn = false;
      return;
    }
    const end = this.#end + chunk.length;
    if (!this.#isOwn || end > this.#bytes.length) this.#move(chunk.length);
    this.#bytes.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Returns the next message as a view of the buffer; undefined until all of it has arrived.
   * @throws StatusError for a message that is too large or compressed
   */
  next(): Uint8Array | undefined {
    const from = this.#start + HEADER_BYTES;
    if (from <= this.#end) this.#check();
    const to = from + this.#length;
    if (to > this.#end) {
      // Copy the short remainder, since a view of it would keep the whole chunk in memory.
      if (!this.#isOwn && this.#start < this.#end) this.#move(0);
      return undefined;
    }
    const message = this.#bytes.subarray(from, to);
    this.#start = to;
    // Release the buffer, or an idle stream would keep its last message in memory.
    if (to === this.#end) this.push(NOTHING);
    return message;
  }

  /** The number of bytes still missing from the next message. */
  get missingBytes(): number {
    return Math.max(0, HEADER_BYTES + this.#length - this.waitingBytes);
  }

  /** The length of the next message; 0 if it is not known. */
  get #length(): number {
    const at = this.#start;
    const bytes = this.#bytes;
    if (this.#end - at < HEADER_BYTES) return 0;
    const low = (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!;
    return bytes[at + 1]! * 2 ** 24 + low;
  }

  #check(): void {
    if (this.#bytes[this.#start] !== 0) {
      throw new StatusError(
        StatusCode.unimplemented,
        'grpc: compressed messages are not supported: turn off compression in the client',
      );
    }
    if (this.#length <= this.#maxBytes) return;
    const text = `grpc: received message larger than max (${this.#length} vs. ${this.#maxBytes})`;
    throw new StatusError(StatusCode.resourceExhausted, text);
  }

  /** Copies the unread bytes to a buffer with spare capacity. Returned messages stay valid. */
  #move(added: number): void {
    const length = this.waitingBytes;
    // Never allocate much more than has arrived, whatever length the header claims.
    const spareBytes = Math.max(
      added,
      Math.min(this.missingBytes, Math.max(length, MIN_SPARE_BYTES)),
    );
    const larger = new Uint8Array(length + spareBytes);
    larger.set(this.#bytes.subarray(this.#start, this.#end));
    this.#bytes = larger;
    this.#start = 0;
    this.#end = length;
    this.#isOwn = true;
  }
}
