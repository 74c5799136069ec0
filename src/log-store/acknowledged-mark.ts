/**
 * The acknowledged mark: a small file beside a store that records the last index, term and vote
 * that the store has acknowledged.
 *
 * A journal that lost its tail looks like a journal whose last writes never finished, so the store
 * alone cannot detect that acknowledged entries are missing. The mark is updated after each write
 * without a sync, so after a power cut it may claim less than was acknowledged. An update that
 * lowers the mark is synced; otherwise the mark could claim more than the store holds.
 */
import {
  closeSync,
  existsSync,
  fdatasyncSync,
  openSync,
  readFileSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { syncDirectory } from './directory.ts';

const CHECKED_BYTES = 29;
const BYTES = CHECKED_BYTES + 4;

/** The state that a store is known to hold durably. */
export interface Acknowledged {
  /** The last index of the log. `lastTerm` is the term of that entry, or 0 if it is unknown. */
  readonly last: number;
  readonly lastTerm: number;
  /** The term on disk, and whether this node has voted in it. */
  readonly term: number;
  readonly hasVoted: boolean;
}

const NOTHING: Acknowledged = { last: -1, lastTerm: -1, term: -1, hasVoted: false };

/**
 * Reads the mark file. Returns undefined if it is missing or damaged, or belongs to another store.
 */
export function readAcknowledged(path: string, storeId: string): Acknowledged | undefined {
  if (!existsSync(path)) return undefined;
  const bytes = readFileSync(path);
  if (bytes.length !== BYTES) return undefined;
  if (bytes.readUInt32LE(CHECKED_BYTES) !== crc32(bytes.subarray(0, CHECKED_BYTES))) {
    return undefined;
  }
  if (bytes.readUInt32LE(16) !== crc32(storeId)) return undefined;
  return {
    last: bytes.readDoubleLE(0),
    term: bytes.readDoubleLE(8),
    lastTerm: bytes.readDoubleLE(20),
    hasVoted: bytes[28] === 1,
  };
}

/** Keeps the mark file up to date while the store is open. */
export class AcknowledgedMark {
  readonly #path: string;
  readonly #bytes = Buffer.alloc(BYTES);
  #file: number | undefined;
  #written: Acknowledged = NOTHING;
  #isNameSynced = false;

  constructor(path: string, storeId: string) {
    this.#path = path;
    this.#bytes.writeUInt32LE(crc32(storeId), 16);
    // Replace the file. A paused process that owned the store before may resume, and write to the
    // file that it still has open.
    rmSync(path, { force: true });
    this.#file = openSync(path, 'w', 0o600);
  }

  /**
   * Lowers the mark durably, if `next` has a lower index or term, or lacks the vote. Must be called
   * before each write to the store. `truncates` means that the write removes or replaces entries,
   * so the term of the last entry is unknown until the write is durable.
   */
  lower(next: Acknowledged, truncates: boolean): void {
    const known = this.#written;
    const losesVote = known.hasVoted && !next.hasVoted && next.term === known.term;
    const isLess = truncates || next.last < known.last || next.term < known.term;
    if (this.#file === undefined || !(isLess || losesVote)) return;
    const isWritten = this.write({
      last: Math.min(next.last, known.last),
      lastTerm: truncates ? 0 : known.lastTerm,
      term: Math.min(next.term, known.term),
      hasVoted: known.hasVoted && next.hasVoted,
    });
    if (isWritten && this.#sync(this.#file)) return;
    // The mark could not be lowered, so delete it. Without a mark, a later loss goes undetected,
    // but a mark that is too high would make the next `open` fail.
    this.close();
    rmSync(this.#path, { force: true });
    syncDirectory(dirname(this.#path));
  }

  #sync(file: number): boolean {
    try {
      fdatasyncSync(file);
      // Sync the directory once, or a power cut could bring back the previous mark file.
      if (!this.#isNameSynced) syncDirectory(dirname(this.#path));
      this.#isNameSynced = true;
      return true;
    } catch {
      return false;
    }
  }

  /** Writes the mark without a sync. Returns false if the write failed. */
  write(next: Acknowledged): boolean {
    const known = this.#written;
    const isSame =
      next.last === known.last &&
      next.lastTerm === known.lastTerm &&
      next.term === known.term &&
      next.hasVoted === known.hasVoted;
    if (this.#file === undefined || isSame) return true;
    this.#written = next;
    this.#bytes.writeDoubleLE(next.last, 0);
    this.#bytes.writeDoubleLE(next.term, 8);
    this.#bytes.writeDoubleLE(next.lastTerm, 20);
    this.#bytes[28] = next.hasVoted ? 1 : 0;
    this.#bytes.writeUInt32LE(crc32(this.#bytes.subarray(0, CHECKED_BYTES)), CHECKED_BYTES);
    try {
      return writeSync(this.#file, this.#bytes, 0, BYTES, 0) === BYTES;
    } catch {
      // Not fatal: the store's data do not depend on the mark. `lower` then deletes the mark file.
      return false;
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }
}
