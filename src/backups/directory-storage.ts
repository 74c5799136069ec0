/** Backups in a directory, such as a mounted network volume. */
import { randomUUID } from 'node:crypto';
import { chown, link, mkdir, open, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { HoldfastError } from '../base/index.ts';
import { dateNow, machineClock } from '../system/index.ts';
import { rename } from '../system/rename.ts';
import { syncNames } from '../system/sync-names.ts';
import type { BackupStorage, StoredFile } from './storage.ts';

const PART = /^holdfast-[\da-f-]{36}\.part$/;
/** An unfinished file that has not grown for this long belongs to a process that was killed. */
const ABANDONED_MS = 3_600_000;

const SERIAL_MS = 500;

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
  readonly #pending = new Set<{ readonly signal: AbortSignal | undefined }>();

  constructor(path: string) {
    this.address = resolve(path);
  }

  /** A mistake in an earlier part of the path makes every call fail. */
  async lookalikes(isAlike: (one: string, other: string) => boolean): Promise<BackupStorage[]> {
    const parent = dirname(this.address);
    const own = basename(this.address);
    const names = (await readdir(parent)).filter((name) => isAlike(name, own));
    return names.map((name) => new DirectoryStorage(join(parent, name)));
  }

  list(signal?: AbortSignal): Promise<StoredFile[]> {
    return this.#guarded(signal, () => this.#list());
  }

  async #list(): Promise<StoredFile[]> {
    const sinceMs = machineClock.now();
    const files: Promise<StoredFile[]>[] = [];
    const names = await readdir(this.address);
    // One at a time, a volume that is away blocks only one thread. But in a busy process each call
    // takes a long iteration, so once the volume has responded, the rest may run together.
    let isSlow = false;
    for (const name of names) {
      files.push(this.#describe(name));
      isSlow ||= machineClock.now() - sinceMs > SERIAL_MS && files.length > 1;
      if (!isSlow) await files.at(-1);
    }
    return (await Promise.all(files)).flat();
  }

  /** Resolves to the file, or to nothing if it is gone or unfinished. */
  async #describe(name: string): Promise<StoredFile[]> {
    const found = await stat(join(this.address, name)).catch(ignoring('ENOENT'));
    if (found?.isFile() !== true) return [];
    if (!PART.test(name)) return [{ name, bytes: found.size }];
    if (this.#isWriter && dateNow() - found.mtimeMs > ABANDONED_MS)
      await this.delete(name).catch(() => {});
    return [];
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const file = await this.#guarded(signal, () => open(join(this.address, name)));
    yield* file.createReadStream();
  }

  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    return this.#guarded(signal, () => this.#publish(name, chunks, signal, rename));
  }

  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    return this.#guarded(signal, async () => {
      // Not its parents: without them, a volume is missing or the path is wrong.
      await mkdir(this.address, 0o700).catch(ignoring('EEXIST'));
      const created = this.#publish(name, bytes, signal, link);
      return (await created.then(() => true, ignoring('EEXIST'))) === true;
    });
  }

  delete(name: string, signal?: AbortSignal): Promise<void> {
    return this.#guarded(signal, () => rm(join(this.address, name), { force: true }));
  }

  /**
   * Begins nothing while a call that has timed out is pending. On a network volume that is away,
   * each would block one of the four threads that the program has for all files and DNS.
   */
  async #guarded<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    const isStuck = [...this.#pending].some((one) => one.signal?.reason?.code === 'timeout');
    if (isStuck) throw new HoldfastError('timeout', 'its file system does not respond');
    const call = { signal };
    this.#pending.add(call);
    return await work().finally(() => this.#pending.delete(call));
  }

  /** The service could not read what root writes, as with `sudo holdfast snapshot revert`. */
  async #giveToOwner(path: string): Promise<void> {
    if (process.getuid?.() !== 0) return;
    const { uid, gid } = await stat(this.address);
    // Some network volumes have no owners.
    await chown(path, uid, gid).catch(() => undefined);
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
      await writeFile(part, content, { signal, flush: true, mode: 0o600 });
      await this.#giveToOwner(part);
      signal.throwIfAborted();
      await move(part, join(this.address, name));
    } catch (error) {
      await rm(part, { force: true });
      throw error;
    }
    await Promise.all([rm(part, { force: true }), syncNames(this.address)]);
  }
}
