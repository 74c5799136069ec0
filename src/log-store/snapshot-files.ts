/**
 * Keeps each snapshot in a file beside a database. Inside the database every chunk would be written
 * twice, to the journal and to the main file, and deleting a large snapshot would be slow.
 */
import { closeSync, constants, existsSync, openSync, readdirSync, readSync, rmSync } from 'node:fs';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { syncNames } from '../system/sync-names.ts';
import { readFailure, writeFailure } from './errors.ts';
import { ReadBuffer } from './read-buffer.ts';
import { STORED_CHUNK_BYTES } from './record-codec.ts';
import { SYNCED_WRITES, writeAll } from './synced-writes.ts';

/** Captured at load time, since test frameworks replace the global timers with fakes. */
const { setTimeout } = globalThis;

const NUMBER = /^\d+$/;
/** The bytes of a deleted file that are freed in one step, which takes a few ms. */
const FREED_AT_ONCE_BYTES = 8 * 1024 * 1024;
const PAUSE_MS = 20;

/** Implements the snapshot methods of `BlockMedium`. */
export class SnapshotFiles {
  readonly #prefix: string;
  readonly #buffer = new ReadBuffer();

  /** @param prefix the beginning of the files' paths; the snapshot's id follows it */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  #path(id: number): string {
    return `${this.#prefix}${id}`;
  }

  snapshotIds(): readonly number[] {
    const directory = dirname(this.#prefix);
    if (!existsSync(directory)) return [];
    const prefix = basename(this.#prefix);
    return readdirSync(directory)
      .filter((name) => name.startsWith(prefix))
      .map((name) => name.slice(prefix.length))
      .filter((rest) => NUMBER.test(rest))
      .map(Number);
  }

  /**
   * Writes a chunk durably. The file is opened and closed synchronously, since a busy event loop
   * would delay the completion of each asynchronous call.
   */
  async putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    const isNew = position === 0;
    const flags = constants.O_WRONLY | SYNCED_WRITES;
    const creation = isNew ? constants.O_CREAT | constants.O_TRUNC : 0;
    try {
      const file = openSync(this.#path(id), flags | creation, 0o600);
      try {
        await writeAll(file, bytes, position * STORED_CHUNK_BYTES, true);
      } finally {
        closeSync(file);
      }
      if (isNew) await syncNames(dirname(this.#prefix));
    } catch (error) {
      throw writeFailure('snapshot', error);
    }
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    const path = this.#path(id);
    if (!existsSync(path)) return undefined;
    const bytes = this.#buffer.take(STORED_CHUNK_BYTES);
    try {
      const file = openSync(path, 'r');
      try {
        const length = readSync(file, bytes, 0, bytes.length, position * STORED_CHUNK_BYTES);
        return length === 0 ? undefined : bytes.subarray(0, length);
      } finally {
        closeSync(file);
      }
    } catch (error) {
      throw readFailure('snapshot', error);
    }
  }

  async deleteChunks(id: number): Promise<void> {
    const path = this.#path(id);
    if (!existsSync(path)) return;
    const file = await open(path, 'r+');
    await rm(path, { force: true }).catch(async (error: unknown) => {
      await file.close();
      throw error;
    });
    // Free the file's space in the background. If the process exits first, the system frees the
    // rest.
    free(file).catch(() => undefined);
  }

  /** Removes all snapshot files. */
  destroy(): void {
    for (const id of this.snapshotIds()) rmSync(this.#path(id), { force: true });
  }
}

/**
 * Frees the space of a deleted file in steps: while a file system frees a large file, it stalls all
 * other writes.
 */
async function free(file: FileHandle): Promise<void> {
  try {
    let { size } = await file.stat();
    while (size > FREED_AT_ONCE_BYTES) {
      size -= FREED_AT_ONCE_BYTES;
      await file.truncate(size);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS).unref());
    }
  } finally {
    await file.close();
  }
}
