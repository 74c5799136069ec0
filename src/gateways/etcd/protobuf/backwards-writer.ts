import { allocateShortLived } from '../../../base/index.ts';

const MORE = 0x80;
const BITS = 0x7f;
const FIRST_BYTES = 256;
const LARGEST_WORD = 2 ** 31;
const halves = new DataView(new ArrayBuffer(8));
const utf8 = new TextEncoder();

/**
 * Writes from the end to the beginning. A message is written before its length prefix, so nothing
 * has to be measured or copied in advance.
 */
export class BackwardsWriter {
  #bytes: Uint8Array;
  #start: number;

  /** @param bytes the length of what will be written, if it is known */
  constructor(bytes: number = FIRST_BYTES) {
    this.#bytes = bytes > FIRST_BYTES ? Buffer.allocUnsafe(bytes) : allocateShortLived(bytes);
    this.#start = bytes;
  }

  /** The number of bytes written so far. */
  get length(): number {
    return this.#bytes.length - this.#start;
  }

  /** Writes a varint. A negative one takes ten bytes. */
  int(value: number): void {
    if (value < 0 || !Number.isSafeInteger(value)) return this.long(BigInt(Math.trunc(value)));
    let groups = 1;
    for (let rest = value; rest >= MORE; rest = Math.floor(rest / MORE)) groups++;
    let at = this.#reserve(groups);
    let rest = value;
    for (; rest >= LARGEST_WORD; rest = Math.floor(rest / MORE)) {
      this.#bytes[at++] = (rest % MORE) | MORE;
    }
    for (; rest >= MORE; rest >>>= 7) this.#bytes[at++] = (rest & BITS) | MORE;
    this.#bytes[at] = rest;
  }

  /**
   * Writes a 64-bit varint. Avoids slow `bigint` arithmetic, since each response header has two.
   */
  long(value: bigint): void {
    halves.setBigInt64(0, value);
    let high = halves.getUint32(0);
    let low = halves.getUint32(4);
    const bits = high === 0 ? 32 - Math.clz32(low | 1) : 64 - Math.clz32(high);
    const groups = Math.ceil(bits / 7);
    let at = this.#reserve(groups);
    for (let left = groups; left > 1; left--) {
      this.#bytes[at++] = (low & BITS) | MORE;
      low = (low >>> 7) | (high << 25);
      high >>>= 7;
    }
    this.#bytes[at] = low;
  }

  raw(bytes: ArrayLike<number>): void {
    const at = this.#reserve(bytes.length);
    this.#bytes.set(bytes, at);
  }

  string(text: string): void {
    this.raw(utf8.encode(text));
  }

  /** Returns the bytes written. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(this.#start);
  }

  #reserve(length: number): number {
    if (length > this.#start) {
      const { length: written } = this;
      const larger = new Uint8Array(2 * this.#bytes.length + length);
      larger.set(this.finish(), larger.length - written);
      this.#bytes = larger;
      this.#start = larger.length - written;
    }
    this.#start -= length;
    return this.#start;
  }
}
