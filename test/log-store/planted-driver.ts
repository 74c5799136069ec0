/**
 * A correct driver on SQLite, as a user would write it, into which `driver-bugs.test.ts` plants
 * bugs by replacing its compiled text.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { HoldfastError } from '../../src/base/index.ts';
import { BackedLogStore, BlockBackend, syncDirectory } from '../../src/log-store/index.ts';
import type { BlockChange, BlockMedium, RecordName } from '../../src/log-store/index.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS record (name TEXT PRIMARY KEY, bytes BLOB);
  CREATE TABLE IF NOT EXISTS block (first INTEGER PRIMARY KEY, bytes BLOB);
  CREATE TABLE IF NOT EXISTS chunk (id INTEGER, at INTEGER, bytes BLOB, PRIMARY KEY (id, at));`;

function mapped<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Database.SqliteError)) throw error;
    if (error.code === 'SQLITE_BUSY') throw new HoldfastError('data-in-use', error.message);
    if (error.code === 'SQLITE_FULL') throw new HoldfastError('disk-full', error.message);
    throw new HoldfastError('disk-failed', error.message);
  }
}

class Driver implements BlockMedium {
  readonly kind = 'planted';
  readonly #directory: string;
  #records = new Map<string, Uint8Array>();
  #db: Database.Database | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  #run(sql: string, ...values: unknown[]): void {
    mapped(() => this.#db!.prepare(sql).run(...values));
  }

  #rows<Row extends unknown[]>(sql: string, ...values: unknown[]): Row[] {
    return mapped(
      () =>
        this.#db!.prepare(sql)
          .raw()
          .all(...values) as Row[],
    );
  }

  #connect(): void {
    const db = new Database(join(this.#directory, 'log.db'), { timeout: 0 });
    this.#db = db;
    mapped(() => db.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL'));
    mapped(() => db.exec(`PRAGMA synchronous = FULL; BEGIN EXCLUSIVE; ${SCHEMA} COMMIT`));
  }

  open(identity: Uint8Array): readonly string[] {
    this.#connect();
    this.#run('INSERT OR IGNORE INTO record VALUES (?, ?)', 'identity', identity);
    syncDirectory(this.#directory);
    this.#records = new Map(this.#rows<[string, Uint8Array]>('SELECT name, bytes FROM record'));
    return [];
  }

  commit({ records, removed, added }: BlockChange): void {
    const write = (): void => {
      for (const { name, bytes } of records) {
        this.#run('REPLACE INTO record VALUES (?, ?)', name, bytes);
      }
      for (const { from, through } of removed) {
        this.#run('DELETE FROM block WHERE first >= ? AND first <= ?', from, through);
      }
      for (const { first, bytes } of added) {
        this.#run('REPLACE INTO block (first, bytes) VALUES (?, ?)', first, bytes);
      }
    };
    mapped(this.#db!.transaction(write));
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#records.get(name);
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#rows<[Uint8Array]>('SELECT bytes FROM block WHERE first = ?', first)[0]?.[0];
  }

  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void {
    const rows = this.#rows<[number, Uint8Array]>('SELECT first, bytes FROM block ORDER BY first');
    for (const [first, bytes] of rows) visit(first, bytes);
  }

  putChunk(id: number, position: number, bytes: Uint8Array): void {
    this.#run('REPLACE INTO chunk VALUES (?, ?, ?)', id, position, bytes);
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    const sql = 'SELECT bytes FROM chunk WHERE id = ? AND at = ?';
    return this.#rows<[Uint8Array]>(sql, id, position)[0]?.[0];
  }

  snapshotIds(): readonly number[] {
    return this.#rows<[number]>('SELECT DISTINCT id FROM chunk').map(([id]) => id);
  }

  deleteChunks(id: number): void {
    this.#run('DELETE FROM chunk WHERE id = ?', id);
  }

  close(): void {
    this.#db?.close();
    this.#db = undefined;
  }

  destroy(): void {
    if (!existsSync(this.#directory)) return;
    try {
      this.#connect();
    } finally {
      this.close();
    }
    const own = readdirSync(this.#directory).filter((name) => name.startsWith('log.db'));
    for (const name of own) rmSync(join(this.#directory, name), { recursive: true });
  }
}

export function createStore(directory: string): BackedLogStore {
  return new BackedLogStore(new BlockBackend(new Driver(directory)));
}
