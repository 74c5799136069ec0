/**
 * Reads numbers and slices in LevelDB's format. Reading a number beyond the end throws a
 * `RangeError`.
 */

/** The position of a reader. */
export interface Cursor {
  at: number;
}

const MAX_BITS = 64;

/** Reads a varint. Throws `RangeError` from 2^53 on, which no size or file number reaches. */
export function readVarint(bytes: Buffer, cursor: Cursor): number {
  let value = 0;
  for (let shift = 0; shift < MAX_BITS; shift += 7) {
    const byte = bytes.readUInt8(cursor.at);
    cursor.at++;
    value += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) {
      if (Number.isSafeInteger(value)) return value;
      break;
    }
  }
  throw new RangeError('varint of more than 53 bits');
}

/** Reads `length` bytes, or as many as there are. */
export function readBytes(bytes: Buffer, cursor: Cursor, length: number): Buffer {
  const begin = cursor.at;
  cursor.at += length;
  return bytes.subarray(begin, cursor.at);
}

/** Reads bytes that are preceded by their length. */
export function readSlice(bytes: Buffer, cursor: Cursor): Buffer {
  return readBytes(bytes, cursor, readVarint(bytes, cursor));
}
