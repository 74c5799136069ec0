/**
 * Keeps a log's blocks and records under keys of a LevelDB, and its snapshots in files beside
 * LevelDB's own.
 */
import { readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import {
  ACKNOWLEDGED,
  beginCreation,
  corruptDataError,
  destroyContent,
  directoryState,
  endCreation,
  lockPath,
  makeDirectory,
  noStoreError,
  OWNER,
  readCopy,
  SnapshotFiles,
  dataDirectoryError,
  writeFailure,
} from '../../src/log-store/index.ts';
import type {
  BlockChange,
  BlockMedium,
  KeyRange,
  MediumReader,
  PathLock,
  RecordName,
  StoreLayout,
} from '../../src/log-store/index.ts';
import { ALL_BLOCKS, CLOSING_KEY, blockKey, blockOfKey, recordKey } from './keys.ts';
import { findLogDamage } from './log-check.ts';
import { NewFiles } from './new-files.ts';
import { findTableDamage } from './table-check.ts';

const LAYOUT: StoreLayout = { kind: 'level', version: 3 };
/** The size of LevelDB's memtable: the bytes that it buffers before it writes a table. */
const WRITE_BUFFER_BYTES = 16 * 1024 * 1024;
const TABLE_BYTES = 16 * 1024 * 1024;
const CACHE_BYTES = 4 * 1024 * 1024;
const COMPACT_AFTER_BYTES = 256 * 1024 * 1024;

/**
 * Matches LevelDB's error message for a full disk, which comes without an error code. Anchored at
 * the end, since the path before the system's text may contain the same words. On Windows that text
 * is localized.
 */
const FULL_DISK = /: [\w ]*(?:no space left|quota exceeded|not enough space)[\w ]*\.?\s*$/i;

/** The names of the store's marker, and of the files that hold the database's content. */
const CONTENT = /^(?:HOLDFAST|CURRENT|MANIFEST-\d+|\d+\.(?:log|ldb|sst))$/;

type Batch =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

export interface LevelMediumOptions {
  /** The driver is passed in, so that a program without it can bundle this module. */
  readonly ClassicLevel: typeof ClassicLevel;
  readonly path: string;
  /** Whether a write waits for its fsync. Passed to LevelDB's option of the same name. */
  readonly sync: boolean;
  /**
   * After this many written bytes, LevelDB is asked to compact the range of removed blocks. 256 MiB
   * by default.
   */
  readonly compactAfterBytes?: number;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function codeOf(error: unknown): unknown {
  return Object(error).code;
}

function asHoldfastError(error: unknown, path: string): HoldfastError {
  if (error instanceof HoldfastError) return error;
  // When opening fails, the error itself is generic, and its cause has the reason.
  const cause: unknown = codeOf(Object(error).cause) === undefined ? error : Object(error).cause;
  const code = codeOf(cause);
  const message = messageOf(cause);
  if (code === 'LEVEL_LOCKED') {
    return new HoldfastError('data-in-use', `another process has ${path} open; stop it first`, {
      cause,
    });
  }
  if (code === 'LEVEL_CORRUPTION') return corruptDataError('entry', `${path}: ${message}`);
  const isFull = FULL_DISK.test(message);
  return new HoldfastError(isFull ? 'disk-full' : 'disk-failed', `${path}: ${message}`, {
    cause,
    outcome: 'unknown',
  });
}

export class LevelMedium implements BlockMedium {
  readonly kind = 'level';
  readonly copiesChunks = true;
  readonly syncsAtOpen = true;
  /**
   * LevelDB's files have checksums, which are verified before it opens, so appends need not update
   * the `head` record. Updating it would also put its key into every table: all tables would
   * overlap, and LevelDB would merge each with the next.
   */
  readonly detectsLostTail = true;
  /**
   * The number of compacted blocks that one commit may remove. Few, large batches are cheaper: each
   * table with tombstones overlaps all tables written since those blocks, and LevelDB has to merge
   * them.
   */
  readonly mostCleared = 1024;
  readonly #options: LevelMediumOptions;
  readonly #snapshots: SnapshotFiles;
  #db: ClassicLevel<Buffer, Buffer> | undefined;
  /** Bytes written since the last `compactRange`. */
  #writtenBytes = 0;
  /** The key range of the blocks removed since the last `compactRange`. */
  #removed: Pick<KeyRange, 'from' | 'through'> | undefined;
  /** The running `compactRange`; `close` waits for it. */
  #compacting: Promise<void> | undefined;
  /** The error of the first failed write. All later writes reject with it. */
  #failure: HoldfastError | undefined;
  #lock: PathLock | undefined;
  #newFiles: NewFiles | undefined;

  constructor(options: LevelMediumOptions) {
    this.#options = { ...options, path: resolve(options.path) };
    this.#snapshots = new SnapshotFiles(join(this.#options.path, 'snapshot-'));
  }

  get markPath(): string {
    return join(this.#options.path, ACKNOWLEDGED);
  }

  async #takeLock(): Promise<void> {
    const { path } = this.#options;
    this.#lock = await lockPath(path, join(path, OWNER));
  }

  get #open(): ClassicLevel<Buffer, Buffer> {
    if (this.#db === undefined) throw new HoldfastError('closed', 'the database is closed');
    return this.#db;
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    const { path } = this.#options;
    const found = directoryState(path, LAYOUT);
    if (found === 'absent') makeDirectory(path);
    await this.#takeLock();
    // Check the directory again: another process may have created a store in it before this process
    // got the lock.
    const state = directoryState(path, LAYOUT);
    if (state === 'store') await this.#checkFiles();
    if (state === 'absent') beginCreation(path, LAYOUT);
    // Discard the files of an interrupted creation. Fails if another process is still creating the
    // store.
    if (state === 'unfinished') await this.#destroyFiles();
    this.#failure = undefined;
    this.#writtenBytes = 0;
    this.#removed = undefined;
    this.#db = await this.#openFiles();
    this.#newFiles = new NewFiles(path);
    try {
      // On opening, LevelDB has flushed its log to a new table, but has not synced the directory.
      await this.#newFiles.settle();
    } catch (error) {
      throw writeFailure(this.kind, error);
    }
    if (state === 'store') return [];
    await this.#write([this.#put(recordKey('identity'), identity)]);
    endCreation(path, LAYOUT);
    return state === 'absent'
      ? []
      : ['an interrupted creation of the store was started again: no action is needed'];
  }

  openReader(): Promise<MediumReader> {
    const { path } = this.#options;
    if (directoryState(path, LAYOUT) !== 'store') throw noStoreError(path);
    return readCopy({
      path,
      ownerFile: join(path, OWNER),
      files: () =>
        readdirSync(path)
          .filter((name) => CONTENT.test(name))
          .map((name) => join(path, name)),
      snapshots: this.#snapshots,
      mediumIn: (directory) => new LevelMedium({ ...this.#options, path: directory }),
    });
  }

  /**
   * Throws if LevelDB's log or tables are damaged. Must run before LevelDB opens, because LevelDB
   * may ignore the damage or remove the evidence.
   */
  async #checkFiles(): Promise<void> {
    const { path } = this.#options;
    let damage: HoldfastError | undefined;
    try {
      damage = findLogDamage(path) ?? (await findTableDamage(path));
    } catch (error) {
      throw dataDirectoryError(path, error);
    }
    if (damage !== undefined) throw damage;
  }

  async #openFiles(): Promise<ClassicLevel<Buffer, Buffer>> {
    const { path } = this.#options;
    const db = new this.#options.ClassicLevel<Buffer, Buffer>(path, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      compression: false,
      writeBufferSize: WRITE_BUFFER_BYTES,
      maxFileSize: TABLE_BYTES,
      cacheSize: CACHE_BYTES,
    });
    try {
      await db.open();
      return db;
    } catch (error) {
      const mapped = asHoldfastError(error, path);
      throw mapped.code === 'disk-failed' ? dataDirectoryError(path, error) : mapped;
    }
  }

  #put(key: Buffer, bytes: Uint8Array): Batch {
    return { type: 'put', key, value: asBuffer(bytes) };
  }

  /**
   * Writes a batch. After one failure, all writes reject until the store is reopened: LevelDB's log
   * may end in the middle of a record, and later records could not be read back.
   */
  #write(batch: Batch[]): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const { sync } = this.#options;
    const written = this.#open.batch(batch, { sync });
    const durable = sync ? written.then(() => this.#newFiles?.settle()) : written;
    return durable.catch((error: unknown) => {
      this.#failure ??= asHoldfastError(error, this.#options.path);
      throw this.#failure;
    });
  }

  #get(key: Buffer): Buffer | undefined {
    try {
      return this.#open.getSync(key);
    } catch (error) {
      throw asHoldfastError(error, this.#options.path);
    }
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#get(recordKey(name));
  }

  async scanBlocks(visit: (first: number, bytes: Uint8Array) => void): Promise<void> {
    try {
      for await (const [key, bytes] of this.#open.iterator(ALL_BLOCKS)) {
        visit(blockOfKey(key), bytes);
      }
    } catch (error) {
      throw asHoldfastError(error, this.#options.path);
    }
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#get(blockKey(first));
  }

  ownershipLost(): Error | undefined {
    return this.#lock?.lost();
  }

  commit(change: BlockChange): Promise<void> {
    const batch: Batch[] = [];
    for (const { name, bytes } of change.records) batch.push(this.#put(recordKey(name), bytes));
    for (const { from, through, keys } of change.removed) {
      for (const first of keys) batch.push({ type: 'del', key: blockKey(first) });
      this.#removed = {
        from: Math.min(from, this.#removed?.from ?? from),
        through: Math.max(through, this.#removed?.through ?? through),
      };
    }
    for (const { first, bytes } of change.added) {
      batch.push(this.#put(blockKey(first), bytes));
      this.#writtenBytes += bytes.length;
    }
    const written = this.#write(batch);
    const isBelowThreshold =
      this.#writtenBytes < (this.#options.compactAfterBytes ?? COMPACT_AFTER_BYTES);
    return isBelowThreshold ? written : written.then(() => this.#compactIfDue());
  }

  /**
   * Starts a LevelDB compaction of the removed blocks in the background, to free their space.
   * Deleting only writes tombstones, and LevelDB by itself may not merge the tables until some GiB
   * later. A failure surfaces in the next write.
   */
  #compactIfDue(): void {
    const removed = this.#removed;
    if (removed === undefined || this.#compacting !== undefined || this.#db === undefined) return;
    this.#removed = undefined;
    this.#writtenBytes = 0;
    const over = (): void => {
      this.#compacting = undefined;
    };
    const { from, through } = removed;
    this.#compacting = this.#db
      .compactRange(blockKey(from), blockKey(through + 1))
      .then(over, over);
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
    const db = this.#db;
    this.#db = undefined;
    await this.#compacting;
    if (db !== undefined) {
      if (this.#failure === undefined && this.ownershipLost() === undefined) {
        const { sync } = this.#options;
        // Ignore a failure: without `CLOSING_KEY` no data are lost, but damage to the last write
        // may go undetected.
        await db.put(CLOSING_KEY, Buffer.alloc(0), { sync }).catch(() => undefined);
      }
      await db.close();
    }
    this.#newFiles?.close();
    this.#newFiles = undefined;
    const lock = this.#lock;
    this.#lock = undefined;
    await lock?.release();
  }

  async #destroyFiles(): Promise<void> {
    try {
      rmSync(this.markPath, { force: true });
      await this.#options.ClassicLevel.destroy(this.#options.path);
    } catch (error) {
      throw asHoldfastError(error, this.#options.path);
    }
  }

  /**
   * Throws `data-in-use` if another process has the database open. Works on a damaged database too:
   * LevelDB takes its lock, then fails on `errorIfExists` before it reads any data.
   */
  async #assertUnused(): Promise<void> {
    const { path } = this.#options;
    const db = new this.#options.ClassicLevel(path, {
      createIfMissing: false,
      errorIfExists: true,
    });
    try {
      await db.open();
    } catch (error) {
      const mapped = asHoldfastError(error, path);
      if (mapped.code === 'data-in-use') throw mapped;
    } finally {
      await db.close();
    }
  }

  async destroy(): Promise<void> {
    const { path } = this.#options;
    if (directoryState(path, LAYOUT) === 'absent') return;
    await this.#takeLock();
    try {
      await this.#assertUnused();
      await destroyContent(path, LAYOUT, async () => {
        await this.#destroyFiles();
        this.#snapshots.destroy();
      });
    } finally {
      await this.#lock?.release();
      this.#lock = undefined;
    }
  }
}
