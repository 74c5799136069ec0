/**
 * A durable log store from scratch: one append-only file, which is replayed when it is opened.
 * `BlockBackend` encodes, checksums and truncates the log. It needs a `BlockMedium`: a storage
 * driver that keeps bytes under keys, and changes several of them atomically and durably.
 *
 * The file is a sequence of frames, one for each change:
 *
 * head length (4) | length of the values (4) | CRC of the head (4) | CRC of these 12 bytes (4)
 * head: JSON { remove: [key], put: [[key, length]] } | the values, one after another
 *
 * The values carry their own checksums. All values are also kept in memory.
 */
import { closeSync, existsSync, fdatasyncSync, ftruncateSync, openSync } from 'node:fs';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import {
  BackedLogStore,
  BlockBackend,
  corruptDataError,
  lockDirectory,
  makeDirectory,
  syncDirectory,
  type BlockChange,
  type BlockMedium,
  type DirectoryLock,
  type RecordName,
} from 'holdfast';

const HEADER_BYTES = 16;
/** A journal of this length is rewritten once most of it holds deleted or replaced values. */
const TIDY_BYTES = 16 * 1024 * 1024;

type Values = Map<string, Uint8Array>;
type Put = readonly [key: string, value: Uint8Array];

interface Head {
  readonly remove: readonly string[];
  readonly put: readonly (readonly [key: string, length: number])[];
}

function frameOf(remove: readonly string[], put: readonly Put[]): Buffer {
  const parts: Head = { remove, put: put.map(([key, value]) => [key, value.length]) };
  const head = Buffer.from(JSON.stringify(parts));
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(head.length, 0);
  header.writeUInt32LE(
    put.reduce((sum, [, value]) => sum + value.length, 0),
    4,
  );
  header.writeUInt32LE(crc32(head), 8);
  header.writeUInt32LE(crc32(header.subarray(0, 12)), 12);
  return Buffer.concat([header, head, ...put.map(([, value]) => value)]);
}

/**
 * Applies every complete frame and returns where the last of them ends. A killed process may have
 * left an incomplete frame at the end; anything else that does not parse is damage.
 */
function replay(journal: Buffer, values: Values): number {
  let at = 0;
  while (at + HEADER_BYTES <= journal.length) {
    const header = journal.subarray(at, at + HEADER_BYTES);
    const headEnd = at + HEADER_BYTES + header.readUInt32LE(0);
    const end = headEnd + header.readUInt32LE(4);
    const isSound = crc32(header.subarray(0, 12)) === header.readUInt32LE(12);
    if (isSound && end > journal.length) break;
    const head = journal.subarray(at + HEADER_BYTES, headEnd);
    if (!isSound || crc32(head) !== header.readUInt32LE(8)) {
      throw corruptDataError('entry', `the journal fails its checksum at byte ${at}`);
    }
    const { remove, put }: Head = JSON.parse(head.toString());
    for (const key of remove) values.delete(key);
    at = headEnd;
    for (const [key, length] of put) values.set(key, journal.subarray(at, (at += length)));
  }
  return at;
}

class JournalMedium implements BlockMedium {
  readonly kind = 'journal';
  readonly syncsAtOpen = true;
  readonly #directory: string;
  readonly #path: string;
  readonly #values: Values = new Map();
  #lock: DirectoryLock | undefined;
  #file: number | undefined;
  #size = 0;
  #isTorn = false;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, 'journal');
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    makeDirectory(this.#directory);
    this.#lock = await lockDirectory(this.#directory);
    this.#file = openSync(this.#path, 'a');
    syncDirectory(this.#directory);
    this.#values.clear();
    const journal = readFileSync(this.#path);
    this.#size = replay(journal, this.#values);
    const torn = journal.length - this.#size;
    if (torn > 0) ftruncateSync(this.#file, this.#size);
    // The last frame of a killed process may be in the system's cache only.
    fdatasyncSync(this.#file);
    if (this.getRecord('identity') === undefined) this.#append([], [['record/identity', identity]]);
    return torn > 0 ? [`${torn} bytes of an unfinished write were dropped`] : [];
  }

  /**
   * Appends a change, and syncs it unless `sync` is false: chunks of a snapshot become durable
   * together with the snapshot.
   */
  #append(remove: readonly string[], put: readonly Put[], sync = true): undefined {
    const file = this.#file;
    if (file === undefined) throw new Error('the journal is closed');
    const frame = frameOf(remove, put);
    // A failed write of a chunk may have left part of a frame, and the store continues after it.
    if (this.#isTorn) ftruncateSync(file, this.#size);
    this.#isTorn = true;
    writeFileSync(file, frame);
    if (sync) fdatasyncSync(file);
    this.#isTorn = false;
    this.#size += replay(frame, this.#values);
    if (this.#size > TIDY_BYTES && this.#size > 2 * this.#heldBytes()) this.#rewrite();
  }

  #heldBytes(): number {
    return [...this.#values.values()].reduce((sum, value) => sum + value.length, 0);
  }

  /** Replaces the journal by one that holds only the current values. */
  #rewrite(): void {
    const fresh = frameOf([], [...this.#values]);
    rmSync(`${this.#path}.new`, { force: true });
    const file = openSync(`${this.#path}.new`, 'a');
    writeFileSync(file, fresh);
    fdatasyncSync(file);
    renameSync(`${this.#path}.new`, this.#path);
    syncDirectory(this.#directory);
    closeSync(this.#file!);
    this.#file = file;
    this.#size = replay(fresh, this.#values);
  }

  commit({ records, removed, added }: BlockChange): undefined {
    this.#append(
      removed.flatMap(({ keys }) => keys.map((first) => `block/${first}`)),
      [
        ...records.map(({ name, bytes }): Put => [`record/${name}`, bytes]),
        ...added.map(({ first, bytes }): Put => [`block/${first}`, bytes]),
      ],
    );
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#values.get(`record/${name}`);
  }

  ownershipLost(): Error | undefined {
    return this.#lock?.lost();
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#values.get(`block/${first}`);
  }

  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void {
    const firsts = this.#numbers(/^block\/(\d+)$/);
    for (const first of firsts) visit(first, this.readBlock(first)!);
  }

  putChunk(id: number, position: number, bytes: Uint8Array): undefined {
    this.#append([], [[`chunk/${id}/${position}`, bytes]], false);
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    return this.#values.get(`chunk/${id}/${position}`);
  }

  snapshotIds(): readonly number[] {
    return this.#numbers(/^chunk\/(\d+)\/0$/);
  }

  deleteChunks(id: number): undefined {
    const keys = [...this.#values.keys()].filter((key) => key.startsWith(`chunk/${id}/`));
    this.#append(keys, [], false);
  }

  /** The numbers in the keys that match, ascending. */
  #numbers(pattern: RegExp): readonly number[] {
    const found = [...this.#values.keys()].flatMap((key) => pattern.exec(key)?.[1] ?? []);
    return found.map(Number).toSorted((left, right) => left - right);
  }

  async close(): Promise<void> {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
    await this.#lock?.release();
    this.#lock = undefined;
  }

  async destroy(): Promise<void> {
    if (!existsSync(this.#directory)) return;
    const lock = await lockDirectory(this.#directory);
    for (const path of [this.#path, `${this.#path}.new`]) rmSync(path, { force: true });
    await lock.release();
  }
}

/** Keeps a node's log in a directory of its own. */
export class JournalLogStore extends BackedLogStore {
  constructor(options: { readonly path: string }) {
    super(new BlockBackend(new JournalMedium(options.path)));
  }
}

/** Creates a store for the conformance suite, and for the child processes that the suite kills. */
export function createStore(directory: string): JournalLogStore {
  return new JournalLogStore({ path: directory });
}
