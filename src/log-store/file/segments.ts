/** The segment files of the file store's journal, each named by its segment number. */
import { close, constants, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { isFull } from '../errors.ts';
import { createEmptyFile, LogWrites, renameFile, syncFileNames } from '../log-writes.ts';
import type { ReadBuffer } from '../read-buffer.ts';
import { SYNCED_WRITES, writeAll } from '../synced-writes.ts';

const SEGMENT = /^\d{6,}\.log$/;
/**
 * How many obsolete segment files are kept for reuse. At full load in `npm run bench`, the log
 * fills 14 of them between two snapshots.
 */
const MAX_SPARES = 16;
/**
 * The smallest step by which a segment file is preallocated with zeros. A step is as large as the
 * data written so far, between this and `MAX_AHEAD_BYTES`.
 */
const MIN_AHEAD_BYTES = 64 * 1024;
const MAX_AHEAD_BYTES = 1024 * 1024;
/**
 * The longest write that triggers preallocation. For longer ones, writing the zeros would take more
 * time than it saves.
 */
const MAX_PREPARED_BYTES = 64 * 1024;
const CLOSED = -1;

/** An open segment. */
export class Segment {
  readonly number: number;
  #file: number;
  /** Undefined if the store does not sync. */
  readonly #writes: LogWrites | undefined;
  /** The length of the file. */
  #length: number;
  /** The file offset at which the next frame will be written. */
  end = 0;
  /** The number of blocks in this segment that no commit has removed yet. */
  blocks = 0;

  constructor(number: number, file: number, writes: LogWrites | undefined) {
    this.number = number;
    this.#file = file;
    this.#writes = writes;
    this.#length = fstatSync(file).size;
  }

  /** Reads `length` bytes from `at`, or fewer at the end of the file. */
  read(at: number, length: number): Buffer {
    return this.#readInto(Buffer.allocUnsafeSlow(length), at);
  }

  /**
   * Reads the first `length` bytes; by default all of the file. The result is valid until `buffer`
   * is used again.
   */
  readStart(buffer: ReadBuffer, length: number = this.#length): Buffer {
    return this.#readInto(buffer.take(length), 0);
  }

  #readInto(bytes: Buffer, at: number): Buffer {
    const { length } = bytes;
    let done = 0;
    while (done < length) {
      const count = readSync(this.#file, bytes, done, length - done, at + done);
      if (count === 0) return bytes.subarray(0, done);
      done += count;
    }
    return bytes;
  }

  /**
   * Writes the bytes at offset `at`, and resolves when they are durable. A data sync is faster when
   * the file's length does not change, so the file is preallocated in steps, up to `max` bytes.
   */
  async write(bytes: Buffer, at: number, max: number): Promise<void> {
    const end = at + bytes.length;
    const mayGrow = end > this.#length && bytes.length <= MAX_PREPARED_BYTES;
    if (mayGrow && (await this.#writeAhead(bytes, at, max))) return;
    await this.#writeAll(bytes, at);
    this.#length = Math.max(this.#length, end);
  }

  /**
   * Writes the bytes, followed by zeros. Returns false if the disk has no space for both; the bytes
   * must then be written again.
   */
  async #writeAhead(bytes: Buffer, at: number, max: number): Promise<boolean> {
    const end = at + bytes.length;
    const ahead = Math.min(Math.max(end, MIN_AHEAD_BYTES), MAX_AHEAD_BYTES);
    const longer = Buffer.alloc(Math.max(end, Math.min(end + ahead, max)) - at);
    longer.set(bytes);
    try {
      await this.#writeAll(longer, at);
    } catch (error) {
      if (isFull(error)) return false;
      throw error;
    }
    this.#length = at + longer.length;
    return true;
  }

  #writeAll(bytes: Buffer, at: number): Promise<void> {
    return this.#writes?.write(this.#file, bytes, at) ?? writeAll(this.#file, bytes, at, false);
  }

  async close(): Promise<void> {
    const file = this.#file;
    // The system may give the same number to another file.
    this.#file = CLOSED;
    if (file !== CLOSED) await promisify(close)(file);
  }
}

/** Creates, opens, reuses and removes the segment files of one store. */
export class SegmentFiles {
  readonly #directory: string;
  readonly #writes: LogWrites | undefined;
  /** Obsolete segments, whose files will be reused. */
  #spares: number[] = [];
  /** Obsolete segments whose removal is retried, since another program may have them open. */
  readonly #unwanted = new Set<number>();
  /** The files of segments up to this number are never reused: see `retireThrough`. */
  #retiredThrough = 0;
  #access = constants.O_RDWR;

  constructor(directory: string, syncs: boolean) {
    this.#directory = directory;
    this.#writes = syncs ? new LogWrites() : undefined;
  }

  #path(number: number): string {
    return join(this.#directory, `${String(number).padStart(6, '0')}.log`);
  }

  /** The numbers of all segments, in order. */
  numbers(): number[] {
    const names = readdirSync(this.#directory).filter((name) => SEGMENT.test(name));
    return names.map((name) => Number.parseInt(name, 10)).toSorted((a, b) => a - b);
  }

  /** Opens segments for reading only, until `reset`. */
  forbidWrites(): void {
    this.#access = constants.O_RDONLY;
  }

  open(number: number, creation = 0): Segment {
    const flags = this.#access | (this.#writes ? SYNCED_WRITES : 0) | creation;
    return new Segment(number, openSync(this.#path(number), flags, 0o600), this.#writes);
  }

  /**
   * Creates a segment, reusing a spare file if there is one. Such a file keeps its old frames,
   * which readers ignore because they have another segment number.
   */
  async create(number: number): Promise<Segment> {
    const spare = this.#spares.pop();
    const path = this.#path(number);
    await (spare === undefined ? createEmptyFile(path) : renameFile(this.#path(spare), path));
    // The file's name is now cached, so opening it does not wait for the disk.
    return this.#withSyncedName(this.open(number));
  }

  /** Creates an empty segment in a file that no other process has open. */
  async createExclusive(number: number): Promise<Segment> {
    await rm(this.#path(number), { force: true });
    return this.#withSyncedName(this.open(number, constants.O_CREAT | constants.O_EXCL));
  }

  /** Syncs the directory, so that the new segment's name is durable. Closes it on failure. */
  async #withSyncedName(segment: Segment): Promise<Segment> {
    try {
      await syncFileNames(this.#directory);
      return segment;
    } catch (error) {
      await segment.close();
      throw error;
    }
  }

  /**
   * Excludes the segment files up to this number from reuse. A former owner of the store may have
   * them open, and may still write to them if it is only paused.
   */
  retireThrough(number: number): void {
    this.#retiredThrough = number;
  }

  /** Keeps the file of a closed segment for reuse, or removes it. */
  async release(number: number): Promise<void> {
    const isOwn = number > this.#retiredThrough;
    if (isOwn && this.#spares.length < MAX_SPARES) this.#spares.push(number);
    else this.#unwanted.add(number);
    for (const one of this.#unwanted) {
      const removal = rm(this.#path(one), { force: true });
      await removal.then(() => this.#unwanted.delete(one)).catch(() => undefined);
    }
  }

  /** Releases all segments with a lower number. */
  async releaseBefore(oldest: number): Promise<void> {
    for (const number of this.numbers()) if (number < oldest) await this.release(number);
  }

  /** Deletes the spare files, to free disk space. */
  async removeSpares(): Promise<void> {
    for (const number of this.#spares.splice(0)) await rm(this.#path(number), { force: true });
  }

  async removeAll(): Promise<void> {
    this.#spares = [];
    for (const number of this.numbers()) await rm(this.#path(number), { force: true });
  }

  /** Forgets the spare and retired segments. The next `open` of the store finds their files. */
  reset(): void {
    this.#spares = [];
    this.#unwanted.clear();
    this.#retiredThrough = 0;
    this.#access = constants.O_RDWR;
  }
}
