/**
 * Decompresses Snappy, LevelDB's default compression. Holdfast's stores are written without it, but
 * other programs that open one write compressed tables.
 */
import { snappyUncompress } from 'hysnappy';
import { readVarint } from './varints.ts';

/** Decompresses one Snappy block. Throws `RangeError` if the bytes are malformed. */
export function decompressSnappy(bytes: Buffer): Buffer {
  // A block begins with the length of its content.
  const length = readVarint(bytes, { at: 0 });
  try {
    return Buffer.from(snappyUncompress(bytes, length));
  } catch (cause) {
    throw new RangeError('a compressed block cannot be read', { cause });
  }
}
