/** Packs backups on their way to a storage. A simulation does without, since zlib has threads. */
import { pipeline, type Transform } from 'node:stream';
import { constants, createGunzip, createGzip } from 'node:zlib';
import { HoldfastError, messageOf, MIB } from '../base/index.ts';
import type { BackupStorage } from './storage.ts';

/** Each chunk costs an iteration of the event loop here, and another in the storage. */
const chunkSize = MIB;

/** Returns a storage that packs and unpacks the files whose names end in `.gz`. */
export function withGzip(storage: BackupStorage): BackupStorage {
  return {
    address: storage.address,
    list: (signal) => storage.list(signal),
    create: (name, bytes, signal) => storage.create(name, bytes, signal),
    delete: (name, signal) => storage.delete(name, signal),
    read: (name, signal) =>
      through(name, storage.read(name, signal), () => createGunzip({ chunkSize })),
    write(name, chunks, signal) {
      const level = constants.Z_BEST_SPEED;
      const packed = through(name, joined(chunks), () => createGzip({ level, chunkSize }));
      return storage.write(name, packed, signal);
    },
  };
}

async function* joined(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    parts.push(chunk);
    bytes += chunk.length;
    if (bytes < chunkSize) continue;
    yield Buffer.concat(parts.splice(0));
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(parts);
}

async function* through(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
  zlib: () => Transform,
): AsyncGenerator<Uint8Array> {
  try {
    // The iteration gets every error, since `pipeline` destroys the stream with it.
    yield* name.endsWith('.gz') ? pipeline(chunks, zlib(), () => undefined) : chunks;
  } catch (cause) {
    if (!['Z_BUF_ERROR', 'Z_DATA_ERROR'].includes(Object(cause).code)) throw cause;
    throw new HoldfastError('corrupt-data', `invalid gzip: ${messageOf(cause)}`, { cause });
  }
}
