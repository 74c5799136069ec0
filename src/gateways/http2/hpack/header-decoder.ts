import { bytesToByteString } from '../../../base/index.ts';
import { ConnectionError } from '../protocol.ts';
import { headerField, type HeaderField } from './header-field.ts';
import { HeaderTable } from './header-table.ts';
import { decodeHuffman } from './huffman.ts';

/** The default size of the dynamic table, which applies unless SETTINGS changes it. */
const TABLE_BYTES = 4096;
/**
 * The most continuation bytes of an HPACK integer. A longer integer is above 2^28, and so beyond
 * every limit.
 */
const MAX_NUMBER_BYTES = 4;

const NOTHING = new Uint8Array(0);

/** Decodes the header blocks of one connection, in the order in which they arrived. */
export class HeaderDecoder {
  readonly #maxListBytes: number;
  readonly #table = new HeaderTable(TABLE_BYTES);
  #bytes: Uint8Array = NOTHING;
  #at = 0;
  #end = 0;

  /** @param maxListBytes the limit for the total `size` of the fields in one block */
  constructor(maxListBytes: number) {
    this.#maxListBytes = maxListBytes;
  }

  /**
   * The version of the dynamic table. While it is unchanged, equal blocks decode to equal fields.
   */
  get version(): number {
    return this.#table.version;
  }

  /**
   * Returns undefined if the fields exceed the limit. The next block can still be decoded.
   *
   * @throws ConnectionError if this block makes all later ones unreadable
   */
  decode(bytes: Uint8Array, from = 0, to: number = bytes.length): HeaderField[] | undefined {
    this.#bytes = bytes;
    this.#at = from;
    this.#end = to;
    const fields: HeaderField[] = [];
    let size = 0;
    while (this.#at < to) {
      const field = this.#next(fields.length === 0 && size === 0);
      if (field === undefined) continue;
      size += field.size;
      if (size <= this.#maxListBytes) fields.push(field);
    }
    // Do not keep the input chunk in memory.
    this.#bytes = NOTHING;
    return size <= this.#maxListBytes ? fields : undefined;
  }

  /**
   * Reads the next field. Returns undefined for a table size update, which must precede all fields.
   */
  #next(isFirst: boolean): HeaderField | undefined {
    const byte = this.#bytes[this.#at]!;
    if (byte >= 0x80) return this.#known(this.#number(7));
    if (byte >= 0x40) {
      const field = this.#literal(6);
      this.#table.add(field);
      return field;
    }
    if (byte < 0x20) return this.#literal(4);
    const size = this.#number(5);
    if (!isFirst || size > TABLE_BYTES)
      throw fault(`invalid HPACK table size update to ${size} bytes`);
    this.#table.resize(size);
    return undefined;
  }

  #literal(bits: number): HeaderField {
    const number = this.#number(bits);
    const name = number === 0 ? this.#string() : this.#known(number).name;
    return headerField(name, this.#string());
  }

  #known(number: number): HeaderField {
    const field = this.#table.at(number);
    if (field === undefined) throw fault(`invalid HPACK index ${number}`);
    return field;
  }

  /** Reads an integer whose prefix is the last `bits` of the first byte (RFC 7541, 5.1). */
  #number(bits: number): number {
    const max = (1 << bits) - 1;
    let value = this.#byte() & max;
    if (value < max) return value;
    for (let i = 0; i < MAX_NUMBER_BYTES; i++) {
      const byte = this.#byte();
      value += (byte & 0x7f) * 2 ** (7 * i);
      if (byte < 0x80) return value;
    }
    throw fault('HPACK integer overflow');
  }

  #string(): string {
    const isHuffman = this.#at < this.#end && this.#bytes[this.#at]! >= 0x80;
    const length = this.#number(7);
    const from = this.#at;
    const to = from + length;
    if (to > this.#end) throw fault('an HPACK string exceeds its header block');
    this.#at = to;
    return isHuffman
      ? decodeHuffman(this.#bytes, from, to)
      : bytesToByteString(this.#bytes, from, to);
  }

  #byte(): number {
    if (this.#at >= this.#end) throw fault('truncated header block');
    return this.#bytes[this.#at++]!;
  }
}

function fault(message: string): ConnectionError {
  return new ConnectionError('compression', message);
}
