/**
 * Works around three gaps in how LevelDB 1.20 handles new files.
 *
 * - It starts a new log file without syncing the directory, so a power cut may lose the file, with
 *   the acknowledged writes in it.
 * - It creates files that other users may read, if the umask allows it.
 * - On macOS it syncs with fsync, which leaves the data in the drive's cache. Node.js flushes that
 *   cache with each sync.
 */
import { chmodSync, closeSync, fsync, openSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { lacksDirectorySync } from '../../src/base/index.ts';
import { isSystemFile } from '../../src/log-store/index.ts';

/** Captured at load time, since test frameworks replace `Date` with a fake clock. */
const { now } = Date;

/**
 * The assumed resolution of mtime: changes to a directory this close together may get the same one.
 */
const TICK_MS = 20;

export class NewFiles {
  readonly #path: string;
  #directory: number | undefined;
  readonly #leavesDataInCache = process.platform === 'darwin';
  /** The directory's mtime at its last sync; undefined if a later change could share that mtime. */
  #settled: number | undefined = undefined;
  #known: ReadonlySet<string> = new Set();

  constructor(path: string) {
    this.#path = path;
    this.#directory = openSync(path, 'r');
  }

  /**
   * Makes new files private, and syncs the directory if it has changed (always on macOS). Call this
   * after each write, before acknowledging it. Returns undefined if no sync is needed.
   */
  settle(): Promise<void> | undefined {
    const { mtimeMs } = statSync(this.#path);
    if (mtimeMs === this.#settled) return this.#leavesDataInCache ? this.#sync() : undefined;
    const isOver = Math.abs(now() - mtimeMs) > TICK_MS;
    this.#restrict();
    return this.#settleChange(isOver ? mtimeMs : undefined);
  }

  async #settleChange(settled: number | undefined): Promise<void> {
    await this.#sync();
    this.#settled = settled;
  }

  #restrict(): void {
    const names = readdirSync(this.#path).filter((name) => !isSystemFile(name));
    for (const name of names) if (!this.#known.has(name)) this.#makePrivate(join(this.#path, name));
    this.#known = new Set(names);
  }

  #makePrivate(path: string): void {
    try {
      chmodSync(path, 0o600);
    } catch {
      // Ignore the error: LevelDB may have just removed the file, or the file system may keep no
      // permissions.
    }
  }

  #sync(): Promise<void> {
    const directory = this.#directory;
    if (directory === undefined) return Promise.resolve();
    return new Promise((resolve, reject) => {
      fsync(directory, (error) => {
        if (error === null || lacksDirectorySync(error)) resolve();
        else reject(error);
      });
    });
  }

  close(): void {
    if (this.#directory !== undefined) closeSync(this.#directory);
    this.#directory = undefined;
  }
}
