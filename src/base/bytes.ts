/**
 * Reads and writes binary records, for every codec. Numbers are little-endian; integers below 2^53
 * are LEB128 varints. A *byte string* has one char for each byte, see `byte-strings.ts`.
 */
import {
  byteStringToUtf8,
  bytesToByteString,
  utf8ToByteString,
  writeBytes,
} from './byte-strings.ts';
import { copyBytes } from './copy-bytes.ts';
import { MalformedBytesError } from './malformed-bytes.ts';

const INITIAL_CAPACITY = 256;
/**
 * Varints are computed in two halves of four bytes, which are small integers to V8. Revisions and
 * session ids need both, since they begin from the date.
 */
const HALF_BITS = 28;
const HALF = 2 ** HALF_BITS;

/** A shared scratch view for converting an `f64`, which avoids a view for each buffer. */
const DOUBLE = new DataView(new ArrayBuffer(8));

/** Appends fields to a growing buffer. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  /**
   * `memory` is the buffer to write into until it is full; by default a new one of `capacity`
   * bytes.
   */
  constructor(capacity: number = INITIAL_CAPACITY, memory: Uint8Array = new Uint8Array(capacity)) {
    this.#bytes = memory;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  /** The buffer, with the written bytes at its beginning. The next write may replace it. */
  get memory(): Uint8Array {
    return this.#bytes;
  }

  /** Bytes that can be written before the buffer has to grow. */
  get spareBytes(): number {
    return this.#bytes.length - this.#length;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    // Leave slack: short fields usually follow a long value, and would double the buffer.
    const grown = new Uint8Array(Math.max(needed + INITIAL_CAPACITY, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    const bytes = this.#bytes;
    const at = this.#length;
    bytes[at] = value;
    bytes[at + 1] = value >>> 8;
    bytes[at + 2] = value >>> 16;
    bytes[at + 3] = value >>> 24;
    this.#length = at + 4;
    return this;
  }

  f64(value: number): this {
    this.#reserve(8);
    DOUBLE.setFloat64(0, value, true);
    for (let i = 0; i < 8; i++) this.#bytes[this.#length++] = DOUBLE.getUint8(i);
    return this;
  }

  /** Writes a whole number from 0 to 2^53 - 1 as a LEB128 varint. */
  varint(value: number): this {
    this.#reserve(8);
    if (value === Infinity) throw new RangeError('a varint is finite');
    const bytes = this.#bytes;
    let at = this.#length;
    let rest = value;
    while (rest >= HALF) {
      const high = Math.floor(rest / HALF);
      let low = (rest - high * HALF) | 0;
      for (const end = at + 4; at < end; low >>= 7) bytes[at++] = low | 0x80;
      rest = high;
    }
    for (rest |= 0; rest >= 0x80; rest >>= 7) bytes[at++] = rest | 0x80;
    bytes[at] = rest;
    this.#length = at + 1;
    return this;
  }

  boolean(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  /** Writes the bytes without a length prefix. */
  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    copyBytes(bytes, this.#bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Writes a varint length, then the bytes. */
  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** Writes a byte string: a varint length, then one byte per char. */
  byteString(text: string): this {
    this.varint(text.length);
    this.#reserve(text.length);
    writeBytes(text, this.#bytes, this.#length);
    this.#length += text.length;
    return this;
  }

  /** Writes any string as UTF-8, with a length prefix. */
  text(text: string): this {
    return this.byteString(utf8ToByteString(text));
  }

  /** The written bytes as a view. Later writes do not change it, but `reset` may. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Like `finish`, for the bytes from `start` on. */
  finishFrom(start: number): Uint8Array {
    return this.#bytes.subarray(start, this.#length);
  }

  /** Removes what was written beyond `length`: views of that part become invalid. */
  truncate(length: number): void {
    this.#length = length;
  }

  /** Starts again in the same buffer: earlier views become invalid. */
  reset(): this {
    this.#length = 0;
    return this;
  }
}

/** Reads fields in the order they were written. Byte fields are views, not copies. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #offset: number;
  /**
   * How many more list items may be decoded from this input, in all its lists together. Decoders of
   * lists decrement it, and reject the input when it falls below 0.
   */
  itemsLeft: number = 2 ** 30 - 1;

  constructor(bytes: Uint8Array, offset = 0) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  #take(count: number): number {
    const at = this.#offset;
    if (count > this.#bytes.length - at) throw this.#tooShort(count, at);
    this.#offset = at + count;
    return at;
  }

  #tooShort(count: number, at: number): MalformedBytesError {
    const left = this.#bytes.length - at;
    return new MalformedBytesError(`${count} bytes wanted at ${at}, ${left} left`);
  }

  u8(): number {
    const at = this.#take(1);
    return this.#bytes[at]!;
  }

  u32(): number {
    const at = this.#take(4);
    const bytes = this.#bytes;
    const low = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
    return (low | (bytes[at + 3]! << 24)) >>> 0;
  }

  f64(): number {
    const at = this.#take(8);
    for (let i = 0; i < 8; i++) DOUBLE.setUint8(i, this.#bytes[at + i]!);
    return DOUBLE.getFloat64(0, true);
  }

  varint(): number {
    const bytes = this.#bytes;
    let at = this.#offset;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 2 * HALF_BITS; shift += 7) {
      if (at >= bytes.length) throw this.#tooShort(1, at);
      const byte = bytes[at++]!;
      if (shift < HALF_BITS) low |= (byte & 0x7f) << shift;
      else high |= (byte & 0x7f) << (shift - HALF_BITS);
      if (byte >= 0x80) continue;
      const value = high === 0 ? low : high * HALF + low;
      if (value > Number.MAX_SAFE_INTEGER) break;
      this.#offset = at;
      return value;
    }
    throw new MalformedBytesError('varint above 2^53 - 1');
  }

  boolean(): boolean {
    const byte = this.u8();
    if (byte > 1) throw new MalformedBytesError(`boolean of ${byte}`);
    return byte === 1;
  }

  raw(count: number): Uint8Array {
    const at = this.#take(count);
    return this.#bytes.subarray(at, at + count);
  }

  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  /** Returns the bytes from offset `begin` up to the current offset. */
  readSince(begin: number): Uint8Array {
    return this.#bytes.subarray(begin, this.#offset);
  }

  skipVarint(): void {
    while (this.u8() >= 0x80);
  }

  /** Skips a byte string, or bytes with their length. */
  skipBytes(): void {
    this.#take(this.varint());
  }

  byteString(): string {
    return this.byteStringLike('');
  }

  /** Like `byteString`, but allocates no new string if the result equals `expected`. */
  byteStringLike(expected: string): string {
    const length = this.varint();
    const at = this.#take(length);
    if (length === expected.length) {
      let same = 0;
      while (same < length && this.#bytes[at + same] === expected.charCodeAt(same)) same++;
      if (same === length) return expected;
    }
    return bytesToByteString(this.#bytes, at, at + length);
  }

  text(): string {
    return byteStringToUtf8(this.byteString());
  }

  /** Throws unless every byte was read. */
  end(): void {
    if (this.remaining > 0) throw new MalformedBytesError(`${this.remaining} bytes left over`);
  }
}
