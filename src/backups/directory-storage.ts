/** Backups in a directory, such as a mounted network volume. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { link, mkdir, open, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { lacksDirectorySync } from '../base/index.ts';
import { dateNow } from '../system/index.ts';
import { rename } from '../system/rename.ts';
import type { BackupStorage, StoredFile } from './storage.ts';

const PART = /^holdfast-[\da-f-]{36}\.part$/;
/** An unfinished file that has not grown for this long belongs to a process that was killed. */
const ABANDONED_MS = 3_600_000;

/** Returns a handler that turns the error with this code into undefined. */
const ignoring =
  (code: string) =>
  (error: NodeJS.ErrnoException): undefined => {
    if (error.code !== code) throw error;
  };

export class DirectoryStorage implements BackupStorage {
  readonly address: string;
  /** A process that only reads deletes no abandoned files. */
  #isWriter = false;

  constructor(path: string) {
    this.address = resolve(path);
  }

  async list(): Promise<StoredFile[]> {
    const files: StoredFile[] = [];
    for (const name of await readdir(this.address)) {
      const found = await stat(join(this.address, name)).catch(ignoring('ENOENT'));
      if (found?.isFile() !== true) continue;
      if (!PART.test(name)) files.push({ name, bytes: found.size });
      else if (this.#isWriter && dateNow() - found.mtimeMs > ABANDONED_MS)
        await this.delete(name).catch(() => {});
    }
    return files;
  }

  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
    return createReadStream(join(this.address, name), { signal });
  }

  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    return this.#publish(name, chunks, signal, rename);
  }

  async create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    // Not its parents: without them, a volume is missing or the path is wrong.
    await mkdir(this.address, 0o700).catch(ignoring('EEXIST'));
    const created = this.#publish(name, bytes, signal, link).then(() => true, ignoring('EEXIST'));
    return (await created) === true;
  }

  delete(name: string): Promise<void> {
    return rm(join(this.address, name), { force: true });
  }

  async #publish(
    name: string,
    content: Uint8Array | AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    move: (from: string, to: string) => Promise<void>,
  ): Promise<void> {
    this.#isWriter = true;
    const part = join(this.address, `holdfast-${randomUUID()}.part`);
    try {
      await writeFile(part, content, { signal, flush: true, mode: 0o640 });
      signal.throwIfAborted();
      await move(part, join(this.address, name));
    } finally {
      await rm(part, { force: true });
    }
    const directory = await open(this.address, 'r');
    try {
      await directory.sync();
    } catch (error) {
      if (!lacksDirectorySync(error)) throw error;
    } finally {
      await directory.close();
    }
  }
}
