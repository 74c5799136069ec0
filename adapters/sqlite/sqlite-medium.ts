/**
 * Keeps a log's blocks and records in rows of a SQLite database, and its snapshots in files beside
 * it.
 */
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type Database from 'better-sqlite3';
import { HoldfastError } from '../../src/base/index.ts';
import {
  corruptDataError,
  lockPath,
  checkStoreKind,
  makeDirectory,
  noStoreError,
  readCopy,
  ScanPauses,
  SnapshotFiles,
  releaseDiskThreads,
  retainDiskThreads,
  dataDirectoryError,
  realPathOf,
  writeFailure,
} from '../../src/log-store/index.ts';
import type {
  BlockChange,
  BlockMedium,
  MediumReader,
  PathLock,
  RecordName,
} from '../../src/log-store/index.ts';
import {
  APPLICATION_ID,
  asHoldfastError,
  checkHeader,
  checkNotLost,
  checkWal,
  LAYOUT_VERSION,
  type BlockRow,
} from './file-checks.ts';
import { KeptWal } from './kept-wal.ts';
import { hasFrames, settleWal } from './wal-check.ts';
import { WalSync } from './wal-sync.ts';

/** The page size of new databases: twice SQLite's default, which saves a fifth of the work. */
const PAGE_BYTES = 8192;
const CHECKPOINT_BYTES = 4 * 1024 * 1024;
const MAX_IDLE_WAL_BYTES = 16 * 1024 * 1024;

/**
 * The record that detects a missing write-ahead log (WAL). Without its WAL, a database file looks
 * complete, but lacks the newest writes. The record is set to `needed` just before a checkpoint,
 * and to `moved` in the first write after it, which goes to the WAL. So the database file alone
 * reads `needed`. Database and WAL together read `moved`, as does the database after a clean close,
 * which checkpoints everything.
 */
const JOURNAL_RECORD = 'journal';
const NEEDED = Buffer.from('needed');
const MOVED = Buffer.from('moved');

/**
 * This is one call of the driver, since a Worker can be terminated between two calls. Only a failed
 * checkpoint then depends on `KeptWal`, which needs a file system with hard links.
 */
const CHECKPOINT = `
  REPLACE INTO record VALUES ('${JOURNAL_RECORD}', x'${NEEDED.toString('hex')}');
  PRAGMA wal_checkpoint(PASSIVE);
  REPLACE INTO record VALUES ('${JOURNAL_RECORD}', x'${MOVED.toString('hex')}');
`;

/** The store's files besides its snapshots, in the order in which `destroy` deletes them. */
const SUFFIXES =
  '-acknowledged,,-wal-kept,-wal,-shm,-journal,-owner,-owner.held,-probe,-holder.json'.split(',');

/** The files that hold the database's content. */
const CONTENT_SUFFIXES = ['', '-wal', '-wal-kept', '-journal'];

const SCHEMA = `
  CREATE TABLE record (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) WITHOUT ROWID;
  CREATE TABLE block (first INTEGER PRIMARY KEY, bytes BLOB NOT NULL);
`;

export interface SqliteMediumOptions {
  /** The driver is passed in, so that a program without it can bundle this module. */
  readonly Database: typeof Database;
  readonly path: string;
  /**
   * Like SQLite's pragma. With `full` and `extra` a commit is durable. SQLite itself is then set to
   * `normal`, and the sync at the end of each transaction is done on another thread.
   */
  readonly synchronous: 'off' | 'normal' | 'full' | 'extra';
  /**
   * The write-ahead log is checkpointed after about this many bytes, which takes some milliseconds.
   * 4 MiB by default.
   */
  readonly checkpointBytes?: number;
}

interface Statements {
  readonly begin: Database.Statement<[]>;
  readonly end: Database.Statement<[]>;
  readonly rollback: Database.Statement<[]>;
  readonly getRecord: Database.Statement<[string], Uint8Array>;
  readonly putRecord: Database.Statement<[string, Uint8Array]>;
  readonly allBlocks: Database.Statement<[], BlockRow>;
  readonly getBlock: Database.Statement<[number], Uint8Array>;
  readonly putBlock: Database.Statement<[number, Uint8Array]>;
  readonly removeBlocks: Database.Statement<[number, number]>;
}

function prepare(db: Database.Database): Statements {
  return {
    begin: db.prepare('BEGIN IMMEDIATE'),
    end: db.prepare('COMMIT'),
    rollback: db.prepare('ROLLBACK'),
    getRecord: db.prepare<[string], Uint8Array>('SELECT bytes FROM record WHERE name = ?').pluck(),
    putRecord: db.prepare('REPLACE INTO record VALUES (?, ?)'),
    allBlocks: db.prepare('SELECT first, bytes FROM block ORDER BY first'),
    getBlock: db.prepare<[number], Uint8Array>('SELECT bytes FROM block WHERE first = ?').pluck(),
    putBlock: db.prepare('INSERT INTO block VALUES (?, ?)'),
    removeBlocks: db.prepare('DELETE FROM block WHERE first BETWEEN ? AND ?'),
  };
}

export class SqliteMedium implements BlockMedium {
  readonly kind = 'sqlite';
  readonly copiesChunks = true;
  readonly syncsAtOpen = true;
  readonly #options: SqliteMediumOptions;
  readonly #snapshots: SnapshotFiles;
  readonly #keptWal: KeptWal;
  #db: Database.Database | undefined;
  #statements: Statements | undefined;
  #wal: WalSync | undefined;
  #lock: PathLock | undefined;
  /** Whether the `journal` record is `needed`, and must still be set back to `moved`. */
  #isMarkedNeeded = false;
  /** The WAL's growth since the last checkpoint, estimated with one extra page per value. */
  #loggedBytes = 0;

  constructor(options: SqliteMediumOptions) {
    // Resolve the path now, since the working directory may change. Follow symbolic links, since
    // SQLite keeps its write-ahead log beside their target.
    const path = realPathOf(options.path);
    // The driver would trim trailing white space.
    if (path !== path.trimEnd()) {
      const text = `path is '${options.path}': a database file's name cannot end with white space`;
      throw new HoldfastError('invalid-argument', text);
    }
    this.#options = { ...options, path };
    this.#snapshots = new SnapshotFiles(`${path}-snapshot-`);
    this.#keptWal = new KeptWal(`${path}-wal`);
  }

  get markPath(): string {
    return `${this.#options.path}-acknowledged`;
  }

  get #syncs(): boolean {
    const { synchronous } = this.#options;
    return synchronous === 'full' || synchronous === 'extra';
  }

  get #sql(): Statements {
    if (this.#statements === undefined) throw new HoldfastError('closed', 'the database is closed');
    return this.#statements;
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    const { path } = this.#options;
    retainDiskThreads(this);
    checkStoreKind(path, this.kind);
    checkNotLost(path);
    makeDirectory(dirname(path));
    await this.#takeLock();
    this.#keptWal.restore();
    if (checkHeader(path)) checkWal(path, this.#options.Database);
    const hadLog = hasFrames(`${path}-wal`);
    // The `journal` record is unknown until the database is open.
    if (hadLog) this.#keptWal.keep();
    this.#openDatabase(identity);
    this.#checkJournal(hadLog);
    this.#keptWal.release();
    this.#wal = new WalSync(`${path}-wal`);
    try {
      settleWal(`${path}-wal`);
    } catch (error) {
      throw writeFailure(this.kind, error);
    }
    return [];
  }

  openReader(): Promise<MediumReader> {
    const { path } = this.#options;
    checkStoreKind(path, this.kind);
    checkNotLost(path);
    if (!existsSync(path)) throw noStoreError(path);
    return readCopy({
      path,
      ownerFile: `${path}-owner`,
      files: () => CONTENT_SUFFIXES.map((suffix) => path + suffix).filter(existsSync),
      snapshots: this.#snapshots,
      mediumIn: (directory) =>
        new SqliteMedium({ ...this.#options, path: join(directory, basename(path)) }),
    });
  }

  /** Locks the database file. Creates it if necessary, since the lock is keyed on its inode. */
  async #takeLock(): Promise<void> {
    const { path } = this.#options;
    try {
      if (!existsSync(path)) closeSync(openSync(path, 'a', 0o600));
    } catch (error) {
      throw dataDirectoryError(path, error);
    }
    this.#lock = await lockPath(path, `${path}-owner`);
  }

  #openDatabase(identity: Uint8Array): void {
    const { path, synchronous } = this.#options;
    // Force a checkpoint in the first write, so that the `journal` record in the database file
    // reads `needed`: see `JOURNAL_RECORD`.
    this.#loggedBytes = Infinity;
    try {
      const db = new this.#options.Database(path, { timeout: 0 });
      this.#db = db;
      // Set before the first access, so that the lock is kept until the process ends, and no file
      // for shared memory is needed.
      db.pragma('locking_mode = EXCLUSIVE');
      // Has no effect on an existing database, which keeps its page size.
      db.pragma(`page_size = ${PAGE_BYTES}`);
      db.pragma(`synchronous = ${synchronous}`);
      // On macOS a plain fsync leaves data in the drive's cache. A power cut could then lose
      // checkpointed pages after the WAL has been overwritten.
      db.pragma('fullfsync = ON');
      db.exec('BEGIN EXCLUSIVE');
      const isNew = db.pragma('user_version', { simple: true }) === 0;
      if (isNew) this.#create(db, identity);
      db.exec('COMMIT');
      db.pragma('journal_mode = WAL');
      db.pragma('wal_autocheckpoint = 0');
      db.pragma(`journal_size_limit = ${MAX_IDLE_WAL_BYTES}`);
      if (this.#syncs) db.pragma('synchronous = NORMAL');
      this.#statements = prepare(db);
    } catch (error) {
      const mapped = asHoldfastError(error, path);
      const isUnusable = mapped instanceof HoldfastError && mapped.code === 'disk-failed';
      throw isUnusable || mapped instanceof TypeError ? dataDirectoryError(path, error) : mapped;
    }
  }

  /**
   * Throws `corrupt-data` if the database needs its WAL and the WAL is missing. `hadLog` is whether
   * a WAL with content existed before SQLite opened.
   */
  #checkJournal(hadLog: boolean): void {
    const said = this.#run((sql) => sql.getRecord.get(JOURNAL_RECORD));
    if (said === undefined || !NEEDED.equals(said)) return;
    if (hadLog) {
      // The WAL exists: the last process just ended between a checkpoint and the next write.
      this.#isMarkedNeeded = true;
      this.#run((sql) => this.#markMoved(sql));
      return;
    }
    const log = `${this.#options.path}-wal`;
    const found = `the newest writes are in ${log}, which is missing: restore both files together`;
    throw corruptDataError('entry', found);
  }

  #create(db: Database.Database, identity: Uint8Array): void {
    db.pragma(`application_id = ${APPLICATION_ID}`);
    db.pragma(`user_version = ${LAYOUT_VERSION}`);
    db.exec(SCHEMA);
    db.prepare('INSERT INTO record VALUES (?, ?)').run('identity', identity);
  }

  #run<T>(work: (sql: Statements) => T): T {
    const sql = this.#sql;
    try {
      return work(sql);
    } catch (error) {
      throw asHoldfastError(error, this.#options.path);
    }
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#run((sql) => sql.getRecord.get(name));
  }

  async scanBlocks(visit: (first: number, bytes: Uint8Array) => void): Promise<void> {
    const rests = new ScanPauses();
    try {
      for (const { first, bytes } of this.#sql.allBlocks.iterate()) {
        visit(first, bytes);
        const rest = rests.after(bytes.length);
        if (rest !== undefined) await rest;
      }
    } catch (error) {
      throw asHoldfastError(error, this.#options.path);
    }
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#run((sql) => sql.getBlock.get(first));
  }

  /**
   * False when the next commit is followed by a checkpoint. The WAL's checksums reveal lost writes,
   * but the database file has no checksums. So that commit must update the `head` record, which
   * states where the log ends.
   */
  get detectsLostTail(): boolean {
    return this.#loggedBytes < (this.#options.checkpointBytes ?? CHECKPOINT_BYTES);
  }

  ownershipLost(): Error | undefined {
    return this.#lock?.lost();
  }

  async commit(change: BlockChange): Promise<void> {
    // Reject writes after a failed sync: a later write could survive a power cut, while the earlier
    // writes that it builds on are lost.
    if (this.#wal?.hasFailed === true) {
      throw new HoldfastError('disk-failed', `an earlier sync of ${this.#options.path}-wal failed`);
    }
    const isFull = !this.detectsLostTail;
    this.#transaction((sql) => {
      if (this.#isMarkedNeeded) sql.putRecord.run(JOURNAL_RECORD, MOVED);
      for (const { name, bytes } of change.records) sql.putRecord.run(name, bytes);
      for (const { from, through } of change.removed) sql.removeBlocks.run(from, through);
      for (const { first, bytes } of change.added) sql.putBlock.run(first, bytes);
    });
    this.#noteMoved();
    this.#loggedBytes += PAGE_BYTES * change.records.length;
    for (const { bytes } of change.added) this.#loggedBytes += PAGE_BYTES + bytes.length;
    if (this.#syncs) await this.#wal?.run();
    if (!isFull || this.ownershipLost() !== undefined) return;
    this.#checkpoint();
    if (this.#syncs) await this.#wal?.run();
  }

  #checkpoint(): void {
    try {
      this.#isMarkedNeeded = true;
      this.#keptWal.keep();
      this.#db!.exec(CHECKPOINT);
      this.#noteMoved();
      this.#loggedBytes = 0;
    } catch {
      // Committed data are safe in the write-ahead log. The next commit retries the checkpoint.
    }
  }

  /**
   * Sets the `journal` record back to `moved` after a checkpoint. This may fail on a full disk; the
   * next write or `close` then retries it.
   */
  #markMoved({ putRecord }: Statements): void {
    if (!this.#isMarkedNeeded) return;
    putRecord.run(JOURNAL_RECORD, MOVED);
    this.#noteMoved();
  }

  #noteMoved(): void {
    if (this.#isMarkedNeeded) this.#keptWal.release();
    this.#isMarkedNeeded = false;
  }

  #transaction(work: (sql: Statements) => void): void {
    this.#run((sql) => {
      sql.begin.run();
      try {
        work(sql);
        sql.end.run();
      } catch (error) {
        if (this.#db?.inTransaction === true) sql.rollback.run();
        throw error;
      }
    });
  }

  snapshotIds(): readonly number[] {
    return this.#snapshots.snapshotIds();
  }

  putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    return this.#snapshots.putChunk(id, position, bytes);
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    return this.#snapshots.readChunk(id, position);
  }

  deleteChunks(id: number): Promise<void> {
    return this.#snapshots.deleteChunks(id);
  }

  async close(): Promise<void> {
    try {
      if (this.#statements !== undefined) this.#markMoved(this.#statements);
    } catch {
      // The WAL stays kept, and the next start tries again.
    }
    this.#statements = undefined;
    if (this.#wal?.hasFailed === true) this.#settle();
    this.#db?.close();
    // Without the lock, a link belongs to the store's owner.
    if (this.#lock !== undefined && this.ownershipLost() === undefined) {
      this.#keptWal.restoreAfterClose();
    }
    this.#isMarkedNeeded = false;
    this.#db = undefined;
    this.#wal?.close();
    this.#wal = undefined;
    releaseDiskThreads(this);
    const lock = this.#lock;
    this.#lock = undefined;
    await lock?.release();
  }

  /**
   * Rewrites and syncs the WAL after a failed sync. SQLite's checkpoint on closing reads it from
   * the page cache, which may hold data that never reached the disk.
   */
  #settle(): void {
    try {
      settleWal(`${this.#options.path}-wal`);
    } catch {
      // The disk still fails, and so would a checkpoint: the WAL stays for the next start.
    }
  }

  async destroy(): Promise<void> {
    const { path } = this.#options;
    if (existsSync(path)) {
      await this.#takeLock();
      try {
        checkHeader(path);
        this.#assertUnused();
        for (const suffix of SUFFIXES) rmSync(path + suffix, { force: true });
      } finally {
        await this.#lock?.release();
        this.#lock = undefined;
      }
    }
    // Delete snapshots last: after an interruption, the remaining files open as an empty store.
    this.#snapshots.destroy();
  }

  #assertUnused(): void {
    const { path } = this.#options;
    const db = new this.#options.Database(path, { timeout: 0 });
    try {
      db.pragma('locking_mode = EXCLUSIVE');
      db.exec('BEGIN EXCLUSIVE; COMMIT');
    } catch (error) {
      throw asHoldfastError(error, path);
    } finally {
      db.close();
    }
  }
}
