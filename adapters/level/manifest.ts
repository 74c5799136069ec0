/**
 * Finds out which files belong to a LevelDB. `CURRENT` names the manifest, a log file of changes
 * (version edits). Together they give the live tables, and the oldest log file with writes that are
 * in no table yet.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing, numberInName } from './files.ts';
import { recordsOf } from './log-file.ts';
import { readSlice, readVarint, type Cursor } from './varints.ts';

/** LevelDB's tags for the fields of a version edit, which is one record of the manifest. */
const COMPARATOR = 1;
const LOG_NUMBER = 2;
const NEXT_FILE_NUMBER = 3;
const LAST_SEQUENCE = 4;
const COMPACTED_THROUGH = 5;
const REMOVED_TABLE = 6;
const ADDED_TABLE = 7;
const PREVIOUS_LOG_NUMBER = 9;

export interface TableFile {
  readonly number: number;
  readonly bytes: number;
}

/** The contents of `CURRENT` and of the manifest; undefined when a file is missing. */
export interface ManifestFiles {
  readonly current: string | undefined;
  readonly manifest: Buffer | undefined;
}

export type Manifest =
  | {
      readonly type: 'whole';
      readonly tables: readonly TableFile[];
      /** The number of the oldest log file still needed. The writes of older ones are in tables. */
      readonly oldestLog: number;
    }
  | ManifestDamage;

interface ManifestDamage {
  readonly type: 'damaged';
  readonly found: string;
}

class TableList {
  /**
   * The live tables, keyed by LevelDB level and file number: a table keeps its number when it moves
   * to the next level.
   */
  readonly #tables = new Map<string, TableFile>();
  logNumber: number | undefined = undefined;

  get tables(): TableFile[] {
    return [...this.#tables.values()];
  }

  /** Applies one version edit of the manifest. Throws `RangeError` if the bytes are malformed. */
  take(change: Buffer): void {
    const cursor: Cursor = { at: 0 };
    while (cursor.at < change.length) this.#takeField(change, cursor);
  }

  #takeField(change: Buffer, cursor: Cursor): void {
    const field = readVarint(change, cursor);
    switch (field) {
      case COMPARATOR:
        readSlice(change, cursor);
        return;
      case LOG_NUMBER:
        this.logNumber = readVarint(change, cursor);
        return;
      case NEXT_FILE_NUMBER:
      case LAST_SEQUENCE:
      case PREVIOUS_LOG_NUMBER:
        readVarint(change, cursor);
        return;
      case COMPACTED_THROUGH:
        readVarint(change, cursor);
        readSlice(change, cursor);
        return;
      case REMOVED_TABLE: {
        const level = readVarint(change, cursor);
        this.#tables.delete(`${level}/${readVarint(change, cursor)}`);
        return;
      }
      case ADDED_TABLE: {
        const level = readVarint(change, cursor);
        const number = readVarint(change, cursor);
        this.#tables.set(`${level}/${number}`, { number, bytes: readVarint(change, cursor) });
        // Skip the table's first and last key.
        readSlice(change, cursor);
        readSlice(change, cursor);
        return;
      }
      default:
        throw new RangeError(`field ${field} is unknown`);
    }
  }
}

function readIfExists(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

export function readManifestFiles(directory: string): ManifestFiles {
  const current = readIfExists(join(directory, 'CURRENT'))?.toString('latin1');
  const name = current === undefined ? undefined : /^(MANIFEST-\d+)\n$/.exec(current)?.[1];
  const manifest = name === undefined ? undefined : readIfExists(join(directory, name));
  return { current, manifest };
}

export function isSame(one: ManifestFiles, other: ManifestFiles): boolean {
  if (one.current !== other.current) return false;
  if (one.manifest === undefined || other.manifest === undefined) {
    return one.manifest === other.manifest;
  }
  return one.manifest.equals(other.manifest);
}

function damaged(found: string): ManifestDamage {
  return { type: 'damaged', found };
}

/**
 * Returns the live tables and the oldest log file needed, or the damage found. LevelDB syncs each
 * change of the manifest before it removes the files that the change replaces. So after a torn last
 * change, the files of the previous state still exist. If one is missing, the end of the manifest
 * was lost later, and LevelDB would continue without noticing.
 */
export function readManifest(directory: string, { current, manifest }: ManifestFiles): Manifest {
  if (manifest === undefined) {
    return damaged(current === undefined ? 'CURRENT is missing' : 'CURRENT names no manifest');
  }
  const { records, isDamaged } = recordsOf(manifest);
  if (isDamaged) return damaged('a bad record in the manifest, others follow it');
  const list = new TableList();
  try {
    for (const change of records) list.take(change);
  } catch (error) {
    if (error instanceof RangeError) return damaged(`the manifest: ${error.message}`);
    throw error;
  }
  const { logNumber, tables } = list;
  if (logNumber === undefined) return damaged('the end of the manifest is missing');
  // The log file that the manifest names must exist. Number 0 means a new database, without one.
  const log = `${numberInName(logNumber)}.log`;
  if (logNumber > 0 && !existsSync(join(directory, log))) {
    return damaged(`${log}, which the manifest names, is missing`);
  }
  return { type: 'whole', tables, oldestLog: logNumber };
}
