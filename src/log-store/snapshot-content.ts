import type { SnapshotReader } from './contract.ts';

const PIECE_BYTES = 256 * 1024;

/**
 * Yields a snapshot's bytes in chunks, as `saveSnapshot` takes them, and then closes the reader.
 */
export async function* contentOf(reader: SnapshotReader): AsyncGenerator<Uint8Array> {
  try {
    for (let offset = 0; offset < reader.size;) {
      const piece = await reader.read(offset, PIECE_BYTES);
      offset += piece.length;
      yield piece;
    }
  } finally {
    await reader.close();
  }
}
