/// <reference types="node" preserve="true" />
/** `SqliteLogStore`: a log store in a SQLite database. Needs the package `better-sqlite3`. */
import Database from 'better-sqlite3';
import { HoldfastError, optionNames, checkKnownOptions } from '../../src/base/index.ts';
import { BackedLogStore, BlockBackend, setLocation, storePath } from '../../src/log-store/index.ts';
import { SqliteMedium } from './sqlite-medium.ts';

export interface SqliteLogStoreOptions {
  /**
   * The database file. It is created when missing, and so are the directories above it. Other files
   * of the store have names that begin with this path: SQLite's journals, and the snapshots.
   * For a symbolic link, they are beside its target.
   */
  readonly path: string;
  /**
   * Like SQLite's pragma. `full` (default): one fsync for each write, on another thread. With a
   * write-ahead log `extra` adds nothing to it.
   */
  readonly synchronous?: 'full' | 'extra';
}

const NAMES = optionNames<SqliteLogStoreOptions>({ path: true, synchronous: true });

/**
 * Keeps a node's log in a SQLite database: one transaction and one fsync per write, entries in
 * blocks of up to 256 KiB. The file is locked as long as it is open.
 *
 * @example
 * const store = new SqliteLogStore({ path: 'data/a.db' });
 */
export class SqliteLogStore extends BackedLogStore {
  constructor(options: SqliteLogStoreOptions) {
    checkKnownOptions('SqliteLogStore', options, NAMES);
    const path = storePath(options.path, 'sqlite');
    const synchronous = checkSynchronous(options.synchronous);
    super(new BlockBackend(new SqliteMedium({ Database, path, synchronous })));
    setLocation(this, 'sqlite', path);
  }
}

/** Accepts the pragma's two durable values as SQLite does: in any case, or as their numbers. */
function checkSynchronous(given: unknown = 'full'): 'full' | 'extra' {
  const value = String(given).toLowerCase();
  if (value === 'full' || value === '2') return 'full';
  if (value === 'extra' || value === '3') return 'extra';
  const rule = `synchronous must be full or extra, not '${String(given)}'`;
  const reason = 'without a sync for each write, a power cut loses acknowledged writes';
  throw new HoldfastError('invalid-argument', `SqliteLogStore: ${rule}: ${reason}`);
}
