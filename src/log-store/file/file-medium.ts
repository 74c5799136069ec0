/**
 * Keeps a log's blocks and records in a write-ahead journal: a sequence of segment files to which
 * each commit appends one frame. Snapshots are separate files.
 */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HoldfastError } from '../../base/index.ts';
import type { MediumReader } from '../awaited-medium.ts';
import type { BlockChange, BlockMedium, RecordName } from '../block-medium.ts';
import { verifyBlock } from '../block-verify.ts';
import { syncNames } from '../../system/sync-names.ts';
import { makeDirectory, dataDirectoryError } from '../directory.ts';
import { corruptDataError, noStoreError, readFailure, writeFailure } from '../errors.ts';
import { lockForReading, lockPath, type PathLock } from '../lock/path-lock.ts';
import { releaseDiskThreads, retainDiskThreads } from '../log-writes.ts';
import { ReadBuffer } from '../read-buffer.ts';
import { ScanPauses } from '../scan-pauses.ts';
import { SnapshotFiles } from '../snapshot-files.ts';
import {
  ACKNOWLEDGED,
  beginCreation,
  destroyContent,
  directoryState,
  endCreation,
  OWNER,
  type StoreLayout,
} from '../store-directory.ts';
import { firstBlockAt, frameBytes, FrameWriter, type Frame } from './frame.ts';
import { findNewest, readSegment, type SegmentFrames } from './log-reader.ts';
import { SegmentFiles, type Segment } from './segments.ts';

const LAYOUT: StoreLayout = { kind: 'file', version: 1 };
const SEGMENT_BYTES = 16 * 1024 * 1024;

export interface FileMediumOptions {
  readonly path: string;
  /** The size of a segment, unless a single frame is larger. 16 MiB by default. */
  readonly segmentBytes?: number;
  /**
   * Whether a write is synced before it is acknowledged; true by default. False is only for tests.
   */
  readonly sync?: boolean;
}

interface BlockLocation {
  readonly segment: Segment;
  readonly at: number;
  readonly length: number;
}

export class FileMedium implements BlockMedium {
  readonly kind = 'file';
  readonly copiesChunks = true;
  readonly syncsAtOpen = true;
  /**
   * Appends need not update the `head` record: the file at `markPath` records what was
   * acknowledged.
   */
  readonly detectsLostTail = true;
  /** Limits the blocks removed in one commit, because its frame lists the key of each. */
  readonly mostCleared = 1024;
  readonly #path: string;
  readonly #segmentBytes: number;
  readonly #files: SegmentFiles;
  readonly #snapshots: SnapshotFiles;
  readonly #writer = new FrameWriter();
  /** The segments from the oldest that is needed to the newest. */
  #segments: Segment[] = [];
  /**
   * The current value of each record. The first frame of every segment repeats all of them, so that
   * older segments can be removed.
   */
  readonly #records = new Map<RecordName, Uint8Array>();
  readonly #blocks = new Map<number, BlockLocation>();
  /** The sequence number of the last frame in the journal. */
  #lastFrame = 0;
  #lock: PathLock | undefined;
  #hasFailed = false;
  /** The pending removal of segment files. */
  #removal: Promise<void> | undefined;

  constructor({ path, segmentBytes = SEGMENT_BYTES, sync = true }: FileMediumOptions) {
    // Resolve the path now, since the working directory may change.
    this.#path = resolve(path);
    this.#segmentBytes = segmentBytes;
    this.#files = new SegmentFiles(this.#path, sync);
    this.#snapshots = new SnapshotFiles(join(this.#path, 'snapshot-'));
  }

  get markPath(): string {
    return join(this.#path, ACKNOWLEDGED);
  }

  async #takeLock(): Promise<void> {
    this.#lock = await lockPath(this.#path, join(this.#path, OWNER));
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    retainDiskThreads(this);
    if (directoryState(this.#path, LAYOUT) === 'absent') makeDirectory(this.#path);
    await this.#takeLock();
    this.#hasFailed = false;
    // Check the directory again: another process may have created a store in it before this process
    // got the lock.
    const state = directoryState(this.#path, LAYOUT);
    const repaired = state === 'store' ? await this.#recover() : await this.#create(identity);
    return state === 'unfinished'
      ? ['an interrupted creation of the store was started again: no action is needed']
      : repaired;
  }

  async openReader(): Promise<MediumReader> {
    if (directoryState(this.#path, LAYOUT) !== 'store') throw noStoreError(this.#path);
    this.#lock = await lockForReading(this.#path, join(this.#path, OWNER));
    this.#files.forbidWrites();
    await this.#load();
    return this;
  }

  async #create(identity: Uint8Array): Promise<readonly string[]> {
    beginCreation(this.#path, LAYOUT);
    await this.#removeFiles();
    const records = [{ name: 'identity', bytes: identity }] as const;
    try {
      this.#segments = [await this.#files.create(1)];
      await this.#append({ records, removed: [], added: [] });
    } catch (error) {
      throw writeFailure(this.kind, error);
    }
    endCreation(this.#path, LAYOUT);
    return [];
  }

  /** Reads the journal, and returns its newest segment. Writes nothing. */
  async #load(): Promise<SegmentFrames> {
    const buffer = new ReadBuffer();
    let newest: SegmentFrames | undefined;
    try {
      newest = await findNewest(this.#files, buffer);
      if (newest !== undefined) await this.#replay(newest, buffer);
    } catch (error) {
      throw error instanceof HoldfastError ? error : dataDirectoryError(this.#path, error);
    }
    if (newest === undefined) throw corruptDataError('identity', `${this.#path} has no log`);
    return newest;
  }

  async #recover(): Promise<readonly string[]> {
    const { segment, frames, lastBytes, isTorn } = await this.#load();
    this.#files.retireThrough(segment.number);
    await this.#files.releaseBefore(frames.at(-1)?.oldestSegment ?? segment.number);
    try {
      // Rewrite the last frame. It may exist only in the page cache, which treats it as written if
      // an earlier sync has failed.
      await segment.write(lastBytes, segment.end - lastBytes.length, this.#segmentBytes);
      // Sync the directory: the marker file that declares the creation complete may not be durable
      // yet. If a power cut lost it, the next `open` would erase the store.
      await syncNames(this.#path);
    } catch (error) {
      throw writeFailure(this.kind, error);
    }
    if (this.#lock?.mayHaveFormerOwner === true) await this.#fenceFormerOwner();
    return isTorn
      ? ['an incomplete last write was dropped: after a crash this needs no action']
      : [];
  }

  /**
   * Fences off the former owner of the store, which may only be paused. On resuming, it may finish
   * one step: write a frame to its segment, or start the next segment. So this process adds two
   * segments, and continues in the second. Both start with the frame number that the former owner
   * would use next. Recovery keeps only the last of the frames with the same number.
   */
  async #fenceFormerOwner(): Promise<void> {
    const before = this.#lastFrame;
    this.#files.retireThrough(this.#segments.at(-1)!.number + 1);
    try {
      for (let i = 0; i < 2; i++) {
        this.#lastFrame = before;
        this.#segments.push(await this.#files.createExclusive(this.#segments.at(-1)!.number + 1));
        const records = this.#allRecords({ records: [] });
        await this.#append({ records, removed: [], added: [] });
      }
    } catch (error) {
      throw writeFailure(this.kind, error);
    }
  }

  /** Replays all frames, from the oldest segment that is needed. */
  async #replay(newest: SegmentFrames, buffer: ReadBuffer): Promise<void> {
    const last = newest.segment.number;
    const oldest = newest.frames.at(-1)?.oldestSegment ?? last;
    const present = new Set(this.#files.numbers());
    const pauses = new ScanPauses();
    this.#segments = [newest.segment];
    /**
     * The last frame of the previous segment. It is replayed only if the next segment does not
     * start with the same frame number.
     */
    let held: { readonly segment: Segment; readonly frame: Frame } | undefined;
    const finish = (): void => {
      if (held !== undefined) this.#repeat(held.segment, held.frame);
      held = undefined;
    };
    for (let number = oldest; number <= last; number++) {
      if (!present.has(number)) {
        finish();
        throw this.#damaged(`segment ${number} is missing`);
      }
      const { segment, frames, isDamaged } = number === last ? newest : this.#read(number, buffer);
      await pauses.after(segment.end);
      const first = frames[0]?.number;
      // Skip an empty segment, which a former owner may have started. If frames were lost instead,
      // the next segment shows a gap in the frame numbers.
      if (first === undefined && !isDamaged) continue;
      // If this segment starts with the same frame number as `held`, the last frame of the previous
      // segment, then it replaces that frame, which may have been torn.
      if (first === this.#lastFrame + 1) held = undefined;
      finish();
      const follows = this.#lastFrame === 0 || first === this.#lastFrame + 1;
      if (follows) {
        for (const frame of frames.slice(0, -1)) this.#repeat(segment, frame);
        const frame = frames.at(-1);
        held = frame && { segment, frame };
      }
      if (follows && !isDamaged) continue;
      finish();
      throw this.#damaged(`a write after it is unreadable, at or before segment ${number}`);
    }
    finish();
  }

  #read(number: number, buffer: ReadBuffer): SegmentFrames {
    const segment = this.#files.open(number);
    this.#segments.splice(-1, 0, segment);
    return readSegment(segment, false, buffer);
  }

  #repeat(segment: Segment, { number, records, removed, added }: Frame): void {
    this.#lastFrame = number;
    for (const { name, at, length } of records) this.#records.set(name, segment.read(at, length));
    for (const first of removed) this.#forget(first);
    for (const { first, at, length } of added) this.#setLocation(first, { segment, at, length });
  }

  /** Returns a `corrupt-data` error that names the entry after the last one replayed so far. */
  #damaged(found: string): HoldfastError {
    if (this.#blocks.size === 0) return corruptDataError('entry', found);
    const first = [...this.#blocks.keys()].reduce((a, b) => Math.max(a, b));
    return corruptDataError('entry', found, verifyBlock(first, this.readBlock(first)!) + 1);
  }

  #setLocation(first: number, location: BlockLocation): void {
    this.#forget(first);
    location.segment.blocks++;
    this.#blocks.set(first, location);
  }

  #forget(first: number): void {
    const location = this.#blocks.get(first);
    if (location === undefined) return;
    location.segment.blocks--;
    this.#blocks.delete(first);
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#records.get(name);
  }

  async scanBlocks(visit: (first: number, bytes: Uint8Array) => void): Promise<void> {
    const pauses = new ScanPauses();
    const buffer = new ReadBuffer();
    let loaded: Segment | undefined;
    let bytes: Uint8Array = new Uint8Array(0);
    for (const first of [...this.#blocks.keys()].toSorted((a, b) => a - b)) {
      const { segment, at, length } = this.#blocks.get(first)!;
      if (segment !== loaded) bytes = segment.readStart(buffer, segment.end);
      loaded = segment;
      visit(first, bytes.subarray(at, at + length));
      const rest = pauses.after(length);
      if (rest !== undefined) await rest;
    }
  }

  readBlock(first: number): Uint8Array | undefined {
    const location = this.#blocks.get(first);
    if (location === undefined) return undefined;
    try {
      return location.segment.read(location.at, location.length);
    } catch (error) {
      throw readFailure('file', error);
    }
  }

  ownershipLost(): Error | undefined {
    return this.#lock?.lost();
  }

  async commit(change: BlockChange): Promise<void> {
    // Reject writes after a failure, since the journal may end in the middle of a frame.
    if (this.#hasFailed) {
      const text = `an earlier write to ${this.#path} failed: check the disk, and reopen the store`;
      throw new HoldfastError('disk-failed', text);
    }
    try {
      await this.#append(change);
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
  }

  async #append(change: BlockChange): Promise<void> {
    let segment = this.#segments.at(-1)!;
    let whole = change;
    let length = frameBytes(change);
    if (segment.end > 0 && segment.end + length > this.#segmentBytes) {
      segment = await this.#files.create(segment.number + 1);
      this.#segments.push(segment);
      whole = { ...change, records: this.#allRecords(change) };
      length = frameBytes(whole);
    }
    const at = segment.end;
    const number = this.#lastFrame + 1;
    const oldest = this.#segments.find(({ blocks }) => blocks > 0) ?? segment;
    const location = { segment: segment.number, number, oldestSegment: oldest.number };
    await segment.write(this.#writer.encode(location, whole, length), at, this.#segmentBytes);
    segment.end = at + length;
    this.#lastFrame = number;
    for (const { name, bytes } of whole.records) this.#records.set(name, bytes);
    for (const { keys } of whole.removed) for (const first of keys) this.#forget(first);
    let next = firstBlockAt(at, whole);
    for (const { first, bytes } of whole.added) {
      this.#setLocation(first, { segment, at: next, length: bytes.length });
      next += bytes.length;
    }
    // Release obsolete segments only while this process owns the store. A new owner may not have
    // seen this frame, and may still need them.
    if (this.#segments[0] !== oldest && this.ownershipLost() === undefined) this.#release(oldest);
  }

  #allRecords({ records }: Pick<BlockChange, 'records'>): BlockChange['records'] {
    const all = new Map(this.#records);
    for (const { name, bytes } of records) all.set(name, bytes);
    return [...all].map(([name, bytes]) => ({ name, bytes }));
  }

  /** Releases the segments before `oldest`, which a durable frame has declared obsolete. */
  #release(oldest: Segment): void {
    const released = this.#segments.splice(0, this.#segments.indexOf(oldest));
    const before = this.#removal;
    const remove = async (): Promise<void> => {
      await before;
      // Close all segments before removing any, so that a failed removal leaks no file handle.
      for (const segment of released) await segment.close();
      for (const segment of released) await this.#files.release(segment.number);
    };
    // A file that cannot be removed takes space, but does no harm.
    this.#removal = remove().catch(() => undefined);
  }

  snapshotIds(): readonly number[] {
    return this.#snapshots.snapshotIds();
  }

  async putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    try {
      await this.#snapshots.putChunk(id, position, bytes);
    } catch (error) {
      // Free the spare segments, so that a retry may find enough space.
      if (error instanceof HoldfastError && error.code === 'disk-full') {
        await this.#files.removeSpares().catch(() => undefined);
      }
      throw error;
    }
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    return this.#snapshots.readChunk(id, position);
  }

  deleteChunks(id: number): Promise<void> {
    return this.#snapshots.deleteChunks(id);
  }

  async close(): Promise<void> {
    await this.#removal;
    this.#removal = undefined;
    for (const segment of this.#segments) await segment.close();
    this.#segments = [];
    this.#files.reset();
    this.#records.clear();
    this.#blocks.clear();
    this.#lastFrame = 0;
    releaseDiskThreads(this);
    const lock = this.#lock;
    this.#lock = undefined;
    await lock?.release();
  }

  async #removeFiles(): Promise<void> {
    rmSync(this.markPath, { force: true });
    await this.#files.removeAll();
    this.#snapshots.destroy();
  }

  async destroy(): Promise<void> {
    if (directoryState(this.#path, LAYOUT) === 'absent') return;
    await this.#takeLock();
    try {
      await destroyContent(this.#path, LAYOUT, () => this.#removeFiles());
    } finally {
      await this.#lock?.release();
      this.#lock = undefined;
    }
  }
}
