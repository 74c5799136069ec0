/** The data of a store as streams, and their digest, by which two stores are compared. */
import { createHash, type Hash } from 'node:crypto';
import type { Entry, LogIndex, LogStore, RecoveredLog, SnapshotMeta } from '../contract.ts';
import { corruptDataError } from '../errors.ts';
import { encodeSnapshotMeta } from '../record-codec.ts';
import { contentOf } from '../snapshot-content.ts';

const BATCH_BYTES = 1024 * 1024;

/** A snapshot, and the entries after it in batches. Each stream can be read once. */
export interface StoreContent {
  readonly snapshot: SnapshotMeta | undefined;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly batches?: AsyncIterable<readonly Entry[]>;
}

/** Returns the content of an open store, for which `open` has returned `found`. */
export function contentIn(store: LogStore, found: RecoveredLog): StoreContent {
  return { snapshot: found.snapshot, chunks: chunksIn(store), batches: batchesIn(store, found) };
}

async function* chunksIn(store: LogStore): AsyncGenerator<Uint8Array> {
  const reader = await store.openSnapshot();
  if (reader !== undefined) yield* contentOf(reader);
}

async function* batchesIn(store: LogStore, found: RecoveredLog): AsyncGenerator<readonly Entry[]> {
  let next = (found.snapshot?.index ?? 0) + 1;
  while (next <= found.lastIndex) {
    const entries = await store.slice(next as LogIndex, found.lastIndex, BATCH_BYTES);
    if (entries.length === 0) throw corruptDataError('entry', 'it is missing', next);
    yield entries;
    next += entries.length;
  }
}

/**
 * Reads the whole content, and returns its SHA-256. If `target` is given, it also writes the
 * content there; the log of that store must be empty.
 */
export async function readContent(content: StoreContent, target?: LogStore): Promise<string> {
  const hash = createHash('sha256');
  const { snapshot, chunks, batches = [] } = content;
  if (snapshot !== undefined) {
    hash.update(encodeSnapshotMeta(snapshot));
    if (target === undefined) for await (const chunk of chunks) hash.update(chunk);
    else await target.saveSnapshot(snapshot, hashed(chunks, hash));
  }
  for await (const entries of batches) {
    for (const { index, term, time, type, data } of entries) {
      hash.update(`${index} ${term} ${time} ${type} ${data.length}\n`).update(data);
    }
    await target?.write({ entries });
  }
  return hash.digest('hex');
}

async function* hashed(chunks: AsyncIterable<Uint8Array>, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
}
