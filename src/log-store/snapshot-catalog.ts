/**
 * The snapshots of an open store: written in chunks, made current atomically, and kept while they
 * are read.
 */
import { ByteWriter, HoldfastError, invalid, messageOf } from '../base/index.ts';
import type { SnapshotMeta } from '../raft/index.ts';
import { resultOf, runAwaiting, type Awaiting } from './awaiting.ts';
import type { LogBackend } from './backend.ts';
import type { SnapshotReader } from './contract.ts';
import { closedStore, recordFailure } from './errors.ts';
import { PendingCalls } from './pending-calls.ts';
import { CHUNK_BYTES, type StoredSnapshot } from './record-codec.ts';

/**
 * Splits the bytes into chunks of `CHUNK_BYTES`. Two buffers alternate, so a chunk may be
 * overwritten when the one after the next is requested.
 */
async function* inChunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // Start with small buffers that grow on demand, since many snapshots are far smaller than a
  // chunk.
  let chunk = new ByteWriter();
  let other = new ByteWriter();
  for await (const bytes of source) {
    let used = 0;
    while (used < bytes.length) {
      const part = bytes.subarray(used, used + CHUNK_BYTES - chunk.length);
      chunk.raw(part);
      used += part.length;
      if (chunk.length < CHUNK_BYTES) continue;
      yield chunk.finish();
      [chunk, other] = [other, chunk];
      chunk.reset();
    }
  }
  if (chunk.length > 0) yield chunk.finish();
}

/** How many chunks a snapshot of `size` bytes has. */
export function chunkCount(size: number): number {
  return Math.ceil(size / CHUNK_BYTES);
}

export class SnapshotCatalog {
  readonly #backend: LogBackend;
  #current: StoredSnapshot | undefined;
  #nextId: number;
  /** The ids of replaced or abandoned snapshots, which are deleted once they have no readers. */
  readonly #superseded = new Set<number>();
  #open = true;
  /** The number of open readers of each snapshot. */
  readonly #readers = new Map<number, number>();
  /** The pending operations on the backend. */
  readonly #steps = new PendingCalls();

  constructor(backend: LogBackend, current: StoredSnapshot | undefined, nextId: number) {
    this.#backend = backend;
    this.#current = current;
    this.#nextId = nextId;
  }

  get current(): SnapshotMeta | undefined {
    return this.#current?.meta;
  }

  /** Throws when `meta` is older than the current snapshot, or the store is closing. */
  checkNotOlder(meta: SnapshotMeta): void {
    if (!this.#open) throw closedStore();
    const current = this.#current?.meta;
    if (current !== undefined && meta.index < current.index) {
      throw invalid(
        `cannot save snapshot ${meta.index}: it is older than the current one, ${current.index}`,
      );
    }
  }

  /**
   * Stores the chunks, so that `commitSnapshot` can make the snapshot current. The next chunk is
   * produced while one is written. Leaves nothing behind when it rejects.
   */
  async stage(meta: SnapshotMeta, source: AsyncIterable<Uint8Array>): Promise<StoredSnapshot> {
    this.checkNotOlder(meta);
    const id = this.#nextId++;
    let size = 0;
    let position = 0;
    let writing: void | Promise<void> = undefined;
    try {
      for await (const chunk of inChunks(source)) {
        await writing;
        if (!this.#open) throw closedStore();
        writing = this.#steps.track(this.#backend.putChunk(id, position, chunk));
        size += chunk.length;
        position++;
      }
      await writing;
    } catch (error) {
      // The source may have failed while a chunk was being written, which has to finish first.
      await writing?.catch(() => {});
      await this.drop(id);
      throw error;
    }
    return { id, size, meta };
  }

  /** Records that this snapshot is now current and durable. */
  replace(snapshot: StoredSnapshot): void {
    if (this.#current !== undefined) this.#superseded.add(this.#current.id);
    this.#current = snapshot;
  }

  /** Deletes replaced snapshots that are no longer read. */
  async dropUnused(): Promise<void> {
    // Iterate over a copy, since `drop` adds an id again if it fails.
    for (const id of Array.from(this.#superseded)) {
      if (!this.#readers.has(id) && this.#superseded.delete(id)) await this.drop(id);
    }
  }

  /** Deletes a snapshot's chunks, best effort. The next `open` deletes any that remain. */
  async drop(id: number): Promise<void> {
    if (!this.#open) return;
    try {
      await this.#steps.track(this.#backend.deleteChunks(id));
    } catch {
      // Another program may have the file open, as a virus scanner does. Retry with the next one.
      this.#superseded.add(id);
    }
  }

  openCurrent(): SnapshotReader | undefined {
    const snapshot = this.#current;
    if (snapshot === undefined) return undefined;
    const { id, size, meta } = snapshot;
    this.#pin(id);
    let reading = true;
    return {
      meta,
      size,
      read: async (offset, length) => {
        if (!reading || !this.#open) throw closedStore();
        return await this.#readPinned(snapshot, offset, length);
      },
      close: async () => {
        if (!reading) return;
        reading = false;
        await this.#unpin(id);
      },
    };
  }

  /** Starts no further operation, and resolves when the pending ones have finished. */
  async close(): Promise<void> {
    this.#open = false;
    await this.#steps.settled();
  }

  /** Reads a snapshot, which stays stored meanwhile even if its reader is closed. */
  async #readPinned(snapshot: StoredSnapshot, offset: number, length: number): Promise<Uint8Array> {
    this.#pin(snapshot.id);
    try {
      return await this.#steps.track(runAwaiting(this.#read(snapshot, offset, length)));
    } finally {
      await this.#unpin(snapshot.id);
    }
  }

  #pin(id: number): void {
    this.#readers.set(id, (this.#readers.get(id) ?? 0) + 1);
  }

  async #unpin(id: number): Promise<void> {
    const left = this.#readers.get(id)! - 1;
    if (left > 0) {
      this.#readers.set(id, left);
      return;
    }
    this.#readers.delete(id);
    await this.dropUnused();
  }

  *#read(snapshot: StoredSnapshot, offset: number, length: number): Awaiting<Uint8Array> {
    if (!Number.isSafeInteger(offset) || offset < 0 || !(length >= 0)) {
      throw invalid(
        `cannot read ${length} bytes at ${offset} of a snapshot: give whole numbers, 0 or above`,
      );
    }
    const bytes = new Uint8Array(Math.max(0, Math.min(length, snapshot.size - offset)));
    let filled = 0;
    while (filled < bytes.length) {
      const at = offset + filled;
      const position = Math.floor(at / CHUNK_BYTES);
      const chunk = yield* this.#chunkAt(snapshot.id, position, at);
      const part = chunk.subarray(at % CHUNK_BYTES).subarray(0, bytes.length - filled);
      bytes.set(part, filled);
      filled += part.length;
    }
    return bytes;
  }

  *#chunkAt(id: number, position: number, offset: number): Awaiting<Uint8Array> {
    try {
      return yield* resultOf(this.#backend.readChunk(id, position));
    } catch (error) {
      if (error instanceof HoldfastError) throw error;
      const located = new Error(`at offset ${offset}: ${messageOf(error)}`, { cause: error });
      throw recordFailure('snapshot', located);
    }
  }
}
