import type { SnapshotReader } from './contract.ts';

const CHUNK_BYTES = 256 * 1024;

/**
 * Yields a snapshot's bytes in chunks, as `saveSnapshot` takes them, and then closes the reader.
 */
export async function* contentOf(reader: SnapshotReader): AsyncGenerator<Uint8Array> {
  try {
    for (let offset = 0; offset < reader.size;) {
      const chunk = await reader.read(offset, CHUNK_BYTES);
      offset += chunk.length;
      yield chunk;
    }
  } finally {
    await reader.close();
  }
}
