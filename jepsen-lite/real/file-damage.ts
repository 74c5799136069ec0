/**
 * Changes a store's files while its node is down, without the store's knowledge. Only files that
 * hold data are changed; files that every start recreates are left out.
 */
import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import type { DamageFault } from '../faults/fault.ts';

/** SQLite's shared-memory index, and LevelDB's text log and lock. */
const NO_DATA = /-shm$|^LOG(\.old)?$|^LOCK$|\.lock$/;
/**
 * The files that a store writes before it acknowledges: the write-ahead logs of SQLite and LevelDB.
 */
const JOURNAL = /-wal$|\.log$/;
const BLOCK_BYTES = 4_096;
/**
 * The maximum length of a simulated torn write. It does not exceed the smallest unit that a store
 * writes.
 */
const LONGEST_TAIL_BYTES = 4_096;

interface DataFile {
  readonly path: string;
  readonly bytes: number;
}

/**
 * Yields the paths of a store's data files; none if the node was killed before it created its
 * directory.
 */
function* filesBelow(directory: string): Iterable<string> {
  if (!existsSync(directory)) return;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) yield* filesBelow(path);
    else if (entry.isFile() && !NO_DATA.test(entry.name)) yield path;
  }
}

/** Lists the non-empty data files, sorted so that the order does not depend on the file system. */
function dataFiles(directory: string): DataFile[] {
  return [...filesBelow(directory)]
    .toSorted()
    .map((path) => ({ path, bytes: statSync(path).size }))
    .filter(({ bytes }) => bytes > 0);
}

/** Damages stored and acknowledged data, and returns how; undefined when nothing is stored. */
export function damage(
  directory: string,
  how: Exclude<DamageFault['how'], 'journal'>,
  where: number,
): string | undefined {
  const files = dataFiles(directory);
  let at = Math.floor(where * files.reduce((sum, { bytes }) => sum + bytes, 0));
  for (const file of files) {
    if (at < file.bytes) return how === 'bitFlip' ? flipBit(file, at) : misdirect(file, at);
    at -= file.bytes;
  }
  return undefined;
}

function nameOf(path: string): string {
  return path.split('/').at(-1) ?? path;
}

function flipBit({ path }: DataFile, at: number): string {
  const file = openSync(path, 'r+');
  try {
    const byte = Buffer.alloc(1);
    readSync(file, byte, 0, 1, at);
    byte[0]! ^= 1 << (at % 8);
    writeSync(file, byte, 0, 1, at);
  } finally {
    closeSync(file);
  }
  return `bit ${at % 8} of byte ${at} of ${nameOf(path)}`;
}

/**
 * Simulates a misdirected write: copies a block over the next one, or the last block over its
 * predecessor.
 */
function misdirect(data: DataFile, at: number): string | undefined {
  const blocks = Math.floor(data.bytes / BLOCK_BYTES);
  if (blocks < 2) return flipBit(data, at);
  const from = Math.min(Math.floor(at / BLOCK_BYTES), blocks - 1);
  const to = from + 1 < blocks ? from + 1 : from - 1;
  const file = openSync(data.path, 'r+');
  try {
    const block = Buffer.alloc(BLOCK_BYTES);
    readSync(file, block, 0, BLOCK_BYTES, from * BLOCK_BYTES);
    writeSync(file, block, 0, BLOCK_BYTES, to * BLOCK_BYTES);
  } finally {
    closeSync(file);
  }
  return `block ${from} of ${nameOf(data.path)} over block ${to}`;
}

/** Removes the journal, and returns the names of its files. */
export function removeJournal(directory: string): string[] {
  const journals = dataFiles(directory).filter(({ path }) => JOURNAL.test(path));
  for (const { path } of journals) rmSync(path);
  return journals.map(({ path }) => nameOf(path));
}

/**
 * Appends meaningless bytes to the journal, as a torn write leaves them. Returns whether there is a
 * journal.
 */
export function tearTail(directory: string, random: () => number): boolean {
  const journals = dataFiles(directory).filter(({ path }) => JOURNAL.test(path));
  const newest = journals.at(-1);
  if (newest === undefined) return false;
  const tail = Buffer.alloc(1 + Math.floor(random() * LONGEST_TAIL_BYTES));
  for (let i = 0; i < tail.length; i++) tail[i] = Math.floor(random() * 256);
  appendFileSync(newest.path, tail);
  return true;
}
