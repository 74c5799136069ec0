/** The data of a store as streams, and their digest, by which two stores are compared. */
import { createHash, type Hash } from 'node:crypto';
import type { Entry, LogIndex, LogStore, RecoveredLog, SnapshotMeta } from '../contract.ts';
import { RECORD_OVERHEAD_BYTES } from '../entry-codec.ts';
import { corruptDataError } from '../errors.ts';
import { encodeSnapshotMeta } from '../record-codec.ts';
import { contentOf } from '../snapshot-content.ts';

const BATCH_BYTES = 1024 * 1024;

type OnRead = (bytes: number) => void;

/** A snapshot, and the entries after it in batches. Each stream can be read once. */
export interface StoreContent {
  readonly snapshot: SnapshotMeta | undefined;
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly batches?: AsyncIterable<readonly Entry[]>;
}

/** Returns the content of an open store, for which `open` has returned `found`. */
export function contentIn(store: LogStore, found: RecoveredLog, onRead?: OnRead): StoreContent {
  const chunks = chunksIn(store, onRead);
  return { snapshot: found.snapshot, chunks, batches: batchesIn(store, found, onRead) };
}

/** Returns the bytes of that content. */
export async function sizeOf(store: LogStore, found: RecoveredLog): Promise<number> {
  const reader = await store.openSnapshot();
  let bytes = reader?.size ?? 0;
  await reader?.close();
  for await (const entries of batchesIn(store, found)) bytes += bytesOf(entries);
  return bytes;
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + RECORD_OVERHEAD_BYTES + data.length, 0);
}

async function* chunksIn(store: LogStore, onRead?: OnRead): AsyncGenerator<Uint8Array> {
  const reader = await store.openSnapshot();
  if (reader === undefined) return;
  for await (const chunk of contentOf(reader)) {
    onRead?.(chunk.length);
    yield chunk;
  }
}

async function* batchesIn(
  store: LogStore,
  found: RecoveredLog,
  onRead?: OnRead,
): AsyncGenerator<readonly Entry[]> {
  let next = (found.snapshot?.index ?? 0) + 1;
  while (next <= found.lastIndex) {
    const entries = await store.slice(next as LogIndex, found.lastIndex, BATCH_BYTES);
    if (entries.length === 0) throw corruptDataError('entry', 'it is missing', next);
    onRead?.(bytesOf(entries));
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
