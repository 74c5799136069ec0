import { MalformedBytesError } from '../../../base/index.ts';

/** Protobuf's wire types. `counted` means length-delimited. */
export const WireType = { varint: 0, eightBytes: 1, counted: 2, fourBytes: 5 } as const;

const MORE = 0x80;
const BITS = 0x7f;
const LARGEST = Number.MAX_SAFE_INTEGER;
/** The longest varint, in bytes, whose value a `number` always holds exactly. */
const EXACT_GROUPS = 7;
const MAX_GROUPS = 10;
const utf8 = new TextDecoder();

/**
 * Reads the fields of a protobuf message. Throws `MalformedBytesError` for a field that is invalid
 * or goes beyond the end of the message.
 */
export class FieldReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get hasMore(): boolean {
    return this.#at < this.#end;
  }

  /** Reads a signed 64-bit varint, clamped to the safe integers. */
  int(): number {
    let value = 0;
    let factor = 1;
    const start = this.#at;
    for (let group = 0; group < EXACT_GROUPS; group++) {
      const byte = this.#byte();
      value += (byte & BITS) * factor;
      if (byte < MORE) return value;
      factor *= MORE;
    }
    this.#at = start;
    const exact = Number(this.long());
    // Clients send the largest 64-bit integer for "no limit".
    return Math.max(-LARGEST, Math.min(exact, LARGEST));
  }

  long(): bigint {
    let value = 0n;
    for (let group = 0; group < MAX_GROUPS; group++) {
      const byte = this.#byte();
      value |= BigInt(byte & BITS) << BigInt(7 * group);
      if (byte < MORE) return BigInt.asIntN(64, value);
    }
    throw new MalformedBytesError('a varint is longer than ten bytes');
  }

  /** Reads a length-delimited value, and returns it as a view. */
  bytes(): Uint8Array {
    const length = this.#length();
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  string(): string {
    return utf8.decode(this.bytes());
  }

  /** Returns a reader for the next length-delimited value. */
  part(): FieldReader {
    const length = this.#length();
    return new FieldReader(this.#bytes, this.#at - length, this.#at);
  }

  skip(wireType: number): void {
    if (wireType === WireType.varint) this.long();
    else if (wireType === WireType.counted) this.#length();
    else if (wireType === WireType.eightBytes) this.#advance(8);
    else if (wireType === WireType.fourBytes) this.#advance(4);
    else throw new MalformedBytesError(`a field has the unknown wire type ${wireType}`);
  }

  /** Reads a length, and skips that many bytes. */
  #length(): number {
    const length = this.int();
    this.#advance(length);
    return length;
  }

  #advance(length: number): void {
    if (length < 0 || length > this.#end - this.#at) {
      throw new MalformedBytesError('a field goes beyond the end of its message');
    }
    this.#at += length;
  }

  #byte(): number {
    this.#advance(1);
    return this.#bytes[this.#at - 1]!;
  }
}
