/** Checks a store's files before SQLite may change them, and translates SQLite's errors. */
import { closeSync, existsSync, openSync, readSync, rmSync, statSync } from 'node:fs';
import type Database from 'better-sqlite3';
import { HoldfastError, needsNewerRelease, NewerFormatError } from '../../src/base/index.ts';
import {
  corruptDataError,
  dataDirectoryError,
  driverFailure,
  verifyBlock,
} from '../../src/log-store/index.ts';
import { lacksSpace } from './space-probe.ts';
import { findWalDamage } from './wal-check.ts';

/** SQLite's `application_id`, `HFLS` in ASCII, which marks a database as a log store. */
export const APPLICATION_ID = 0x48464c53;
export const LAYOUT_VERSION = 2;
const HEADER_BYTES = 100;

export interface BlockRow {
  readonly first: number;
  readonly bytes: Uint8Array;
}

function isSqliteError(error: unknown): error is InstanceType<Database.SqliteError> {
  return Object(error).name === 'SqliteError';
}

export function asHoldfastError(error: unknown, path: string): unknown {
  if (!isSqliteError(error)) {
    return driverFailure('better-sqlite3', error) ?? error;
  }
  const { code } = error;
  const options = { cause: error, outcome: 'unknown' as const };
  if (code.startsWith('SQLITE_BUSY') || code.startsWith('SQLITE_LOCKED')) {
    return new HoldfastError('data-in-use', `another process has ${path} open; stop it first`, {
      cause: error,
    });
  }
  if (code === 'SQLITE_FULL' || (code === 'SQLITE_IOERR_WRITE' && lacksSpace(path))) {
    return new HoldfastError('disk-full', `no space left to write ${path}`, options);
  }
  if (code.startsWith('SQLITE_CORRUPT') || code === 'SQLITE_NOTADB') {
    return corruptDataError('entry', `${path}: ${error.message}`);
  }
  return new HoldfastError('disk-failed', `${path}: ${error.message} (${code})`, options);
}

/** Throws if the database is missing or has no bytes, although it has acknowledged writes. */
export function checkNotLost(path: string): void {
  if (!existsSync(`${path}-acknowledged`)) return;
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0) return;
  const found = `${path} is missing or empty, but the files beside it show that it had data`;
  const remedy = `put a whole copy there. To begin without those data, delete ${path}*`;
  throw new HoldfastError('data-directory', `${found}: ${remedy}`);
}

/** Checks an existing file before SQLite may change it. Returns whether the file exists. */
export function checkHeader(path: string): boolean {
  const header = Buffer.alloc(HEADER_BYTES);
  let length: number;
  try {
    if (!existsSync(path)) return false;
    const file = openSync(path, 'r');
    try {
      length = readSync(file, header, 0, HEADER_BYTES, 0);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    throw dataDirectoryError(path, error);
  }
  // An empty file: the process that created it ended before its first transaction.
  if (length === 0) return true;
  const isDatabase = header.toString('latin1', 0, 16) === 'SQLite format 3\0';
  if (!isDatabase || header.readUInt32BE(68) !== APPLICATION_ID) {
    throw new HoldfastError(
      'data-directory',
      `${path} is not a holdfast log store; choose another file, or move it away`,
    );
  }
  const version = header.readUInt32BE(60);
  if (version > LAYOUT_VERSION) {
    throw needsNewerRelease(new NewerFormatError(`${path} has layout`, version, LAYOUT_VERSION));
  }
  if (version !== LAYOUT_VERSION) {
    throw new HoldfastError(
      'data-directory',
      `${path} has layout ${version}, not ${LAYOUT_VERSION}; open it with the release that ` +
        'wrote it',
    );
  }
  return true;
}

/**
 * Throws when the write-ahead log has lost acknowledged transactions. Must run before SQLite opens
 * the log, since closing would remove the evidence.
 */
export function checkWal(path: string, Driver: typeof Database): void {
  const found = findWalDamage(`${path}-wal`);
  if (found === undefined) return;
  const hadSharedMemory = existsSync(`${path}-shm`);
  // Read-only, so that SQLite does not checkpoint the WAL. Fails if another process has locked the
  // file.
  const db = new Driver(path, { readonly: true, timeout: 0 });
  let last: number;
  try {
    const newest = db.prepare<[], BlockRow>('SELECT * FROM block ORDER BY first DESC').get();
    last = newest === undefined ? 0 : verifyBlock(newest.first, newest.bytes);
  } catch (error) {
    const mapped = asHoldfastError(error, path);
    const isLocked = mapped instanceof HoldfastError && mapped.code === 'data-in-use';
    throw isLocked ? mapped : corruptDataError('entry', `write-ahead log: ${found}`);
  } finally {
    db.close();
    if (!hadSharedMemory) rmSync(`${path}-shm`, { force: true });
  }
  throw corruptDataError('entry', `write-ahead log: ${found}`, last + 1);
}
