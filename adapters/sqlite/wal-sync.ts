/**
 * Syncs SQLite's write-ahead log in another thread. SQLite itself would block the calling thread
 * for the whole sync, and with it reads, heartbeats and all other callers.
 */
import { closeSync, openSync } from 'node:fs';
import { LogWrites } from '../../src/log-store/index.ts';

export class WalSync {
  readonly #path: string;
  readonly #writes = new LogWrites();
  #file: number | undefined;
  #hasFailed = false;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Whether a sync has failed. Data of the WAL may then be missing on the disk, and the kernel will
   * not retry writing them.
   */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /**
   * Syncs the write-ahead log. Resolves when everything written to it before the call is on the
   * disk.
   */
  run(): Promise<void> {
    // Open the WAL lazily and keep it open: it exists from the first transaction until the database
    // is closed.
    const file = (this.#file ??= openSync(this.#path, 'r+'));
    return this.#writes.sync(file).catch((error: unknown) => {
      this.#hasFailed = true;
      throw error;
    });
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }
}
