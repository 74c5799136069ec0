/**
 * Decompresses Snappy, LevelDB's default compression. Holdfast's stores are written without it, but
 * other programs that open one write compressed tables.
 *
 * Layout: "Snappy compressed format description". The length comes first, as a varint. Then come
 * elements: literals, and copies of earlier output.
 */
import { readVarint, type Cursor } from './varints.ts';

const LITERAL = 0;
const COPY_SHORT = 1;
const COPY_MEDIUM = 2;
/** The longest literal whose length fits in its tag byte. For longer ones, the length follows. */
const MAX_LENGTH_IN_TAG = 60;

/** Decompresses one Snappy block. Throws `RangeError` if the bytes are malformed. */
export function decompressSnappy(bytes: Buffer): Buffer {
  const cursor: Cursor = { at: 0 };
  const output = Buffer.alloc(readVarint(bytes, cursor));
  let { at } = cursor;
  let length = 0;
  while (at < bytes.length) {
    const tag = bytes[at++]!;
    if ((tag & 3) === LITERAL) {
      let count = (tag >> 2) + 1;
      if (count > MAX_LENGTH_IN_TAG) {
        const size = count - MAX_LENGTH_IN_TAG;
        count = bytes.readUIntLE(at, size) + 1;
        at += size;
      }
      if (at + count > bytes.length || length + count > output.length) throw malformed();
      bytes.copy(output, length, at, at + count);
      at += count;
      length += count;
    } else {
      const copy = copyAt(bytes, tag, at);
      ({ at } = copy);
      const from = length - copy.offset;
      if (copy.offset === 0 || from < 0 || length + copy.count > output.length) throw malformed();
      // Byte by byte: a copy may overlap its own output.
      for (let i = 0; i < copy.count; i++) output[length + i] = output[from + i]!;
      length += copy.count;
    }
  }
  if (length !== output.length) throw malformed();
  return output;
}

interface Copy {
  readonly count: number;
  readonly offset: number;
  /** The offset of the next element in the compressed input. */
  readonly at: number;
}

function copyAt(bytes: Buffer, tag: number, at: number): Copy {
  const kind = tag & 3;
  if (kind === COPY_SHORT) {
    const offset = ((tag >> 5) << 8) | bytes.readUInt8(at);
    return { count: ((tag >> 2) & 7) + 4, offset, at: at + 1 };
  }
  const count = (tag >> 2) + 1;
  return kind === COPY_MEDIUM
    ? { count, offset: bytes.readUInt16LE(at), at: at + 2 }
    : { count, offset: bytes.readUInt32LE(at), at: at + 4 };
}

function malformed(): RangeError {
  return new RangeError('a compressed block cannot be read');
}
