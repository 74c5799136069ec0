/** A log made of blocks, over any `BlockMedium`: encodes, verifies and splits the blocks. */
import { isPromise, unlessThrows } from '../base/index.ts';
import type { Entry, Metadata } from '../raft/index.ts';
import { AcknowledgedMark, readAcknowledged, type Acknowledged } from './acknowledged-mark.ts';
import type { AwaitedMedium, MediumReader } from './awaited-medium.ts';
import { resultOf, runAwaiting, type Awaiting } from './awaiting.ts';
import type { LogBackend, LogChange, StoredState } from './backend.ts';
import { BlockLog, nextEntry, type LogBounds, type SplitBlocks } from './block-log.ts';
import type { BlockChange, BlockMedium, RecordName, StoredRecord } from './block-medium.ts';
import { REPORTED_AS } from './block-verify.ts';
import { RECORD_OVERHEAD_BYTES, RecordReader } from './entry-codec.ts';
import { dataDirectoryError } from './directory.ts';
import { DRIVER_SETTERS, READ_ONLY_OPENERS } from './driver-access.ts';
import { corruptDataError, readingRecord, recordFailure, writeFailure } from './errors.ts';
import {
  CHUNK_BYTES,
  decodeChunk,
  decodeHead,
  decodeIdentity,
  decodeMetadata,
  decodeStoredSnapshot,
  encodeChunk,
  encodeHead,
  encodeIdentity,
  encodeMetadata,
  encodeStoredSnapshot,
  STORED_CHUNK_BYTES,
} from './record-codec.ts';
import type { StoredSnapshot, StoreHead } from './record-codec.ts';
import { ScanPauses } from './scan-pauses.ts';
import { chunkCount } from './snapshot-catalog.ts';

/**
 * How many snapshot ids are skipped on opening. A paused process that owned the store before may
 * resume, and start up to two snapshots with the next ids.
 */
const IDS_LEFT_OUT = 2;

const NO_BLOCKS: SplitBlocks = new Map();

/** What an opened storage holds. */
interface Loaded extends Pick<StoredState, 'storeId' | 'metadata' | 'snapshot'> {
  readonly head: StoreHead | undefined;
}

function presentBlock(first: number, bytes: Uint8Array | undefined): Uint8Array {
  if (bytes === undefined) throw corruptDataError('entry', 'it is missing', first);
  return bytes;
}

/** A `LogBackend` on top of a `BlockMedium`. It encodes entries in blocks, with checksums. */
export class BlockBackend implements LogBackend {
  readonly kind: string;
  #medium: AwaitedMedium;
  /** Takes the place of the medium while the storage is open read-only. */
  #reader: MediumReader | undefined;
  #log: BlockLog;
  #metadata: Metadata | undefined;
  #hasSnapshot = false;
  /** Whether the stored `head` record, which states where the log ends, lags behind the log. */
  #isHeadStale = false;
  #mark: AcknowledgedMark | undefined = undefined;
  /** The term of the last entry; 0 if it is not known. */
  #lastTerm = 0;
  /** A reusable buffer for full snapshot chunks; undefined while a write uses it. */
  #chunkMemory: Uint8Array | undefined;

  constructor(medium: BlockMedium) {
    this.kind = medium.kind;
    this.#medium = medium;
    this.#log = new BlockLog(medium.mostCleared);
    DRIVER_SETTERS.set(this, (replacement) => {
      this.#medium = replacement(this.#medium as BlockMedium);
    });
    if (this.#medium.openReader === undefined) return;
    READ_ONLY_OPENERS.set(this, (visit) => this.#openReadOnly(visit));
  }

  get #source(): MediumReader {
    return this.#reader ?? this.#medium;
  }

  async open(
    newStoreId: string,
    visit: (entry: Entry) => void,
    newMetadata?: Metadata,
  ): Promise<StoredState> {
    const repaired = await this.#medium.open(encodeIdentity(newStoreId, newMetadata));
    const { storeId, metadata, snapshot, head } = await this.#load(visit);
    this.#mark = this.#openMark(storeId);
    this.#mark?.write(this.#held(this.#log.bounds.last));
    const nextSnapshotId = await this.#removeStaged(snapshot?.id);
    await this.#settle(head);
    return { storeId, metadata, snapshot, nextSnapshotId, repaired };
  }

  async #openReadOnly(visit: (entry: Entry) => void): Promise<StoredState> {
    this.#reader = await this.#medium.openReader?.();
    const { storeId, metadata, snapshot } = await this.#load(visit);
    return { storeId, metadata, snapshot, nextSnapshotId: Infinity, repaired: [] };
  }

  /** Reads and verifies everything that is stored, and writes nothing. */
  async #load(visit: (entry: Entry) => void): Promise<Loaded> {
    const identity = await this.#decoded('identity', decodeIdentity);
    if (identity === undefined) throw corruptDataError('identity', 'it is missing');
    const { storeId } = identity;
    const metadata = await this.#decoded('metadata', decodeMetadata);
    const snapshot = await this.#decoded('snapshot', decodeStoredSnapshot);
    this.#log = new BlockLog(this.#medium.mostCleared);
    this.#isHeadStale = false;
    this.#lastTerm = 0;
    const head = await this.#decoded('head', decodeHead);
    const mark = this.#readMark(storeId);
    let termAtMark: number | undefined;
    const visitAll = (entry: Entry): void => {
      this.#lastTerm = entry.term;
      if (entry.index === mark?.last) termAtMark = entry.term;
      visit(entry);
    };
    await this.#source.scanBlocks((first, bytes) => {
      if (first < (head?.first ?? 0)) this.#log.addCompacted(first, bytes);
      else this.#recoverBlock(first, bytes, visitAll);
    });
    this.#metadata = metadata;
    this.#hasSnapshot = snapshot !== undefined;
    this.#checkHead(head);
    if (mark !== undefined) this.#checkMark(mark, termAtMark, snapshot?.meta.index ?? 0);
    if (snapshot !== undefined) await this.#verifySnapshot(snapshot);
    return { storeId, metadata: metadata ?? identity.metadata, snapshot, head };
  }

  /**
   * Ensures on opening that the recovered data are durable and that the `head` record is current. A
   * killed process may have left its last commit unsynced.
   */
  async #settle(head: StoreHead | undefined): Promise<void> {
    const isBehind = this.#log.bounds.last > (head?.last ?? 0);
    if (this.#medium.syncsAtOpen === true) {
      // Update `head` now: closing moves the entries out of the driver's journal, and nothing else
      // would then record where the log ends.
      if (isBehind) await this.#tryToWriteHead();
    } else if (isBehind || head !== undefined) {
      // The last commit may be in the page cache only, and writing `head` flushes it to the disk.
      // Tolerate a full disk: the data must stay readable, for instance for a backup.
      await this.#writeHead().catch((error: unknown) => {
        const failure = writeFailure(this.kind, error);
        if (failure.code !== 'disk-full') throw failure;
      });
    }
  }

  async #decoded<T>(name: RecordName, decode: (bytes: Uint8Array) => T): Promise<T | undefined> {
    try {
      const bytes = await this.#source.getRecord(name);
      return bytes === undefined ? undefined : decode(bytes);
    } catch (error) {
      throw recordFailure(REPORTED_AS[name], error);
    }
  }

  #recoverBlock(first: number, bytes: Uint8Array, visit: (entry: Entry) => void): void {
    const expected = this.#log.last === undefined ? first : this.#log.last + 1;
    if (first !== expected) {
      throw corruptDataError('entry', `the block after it begins at ${first}`, expected);
    }
    const reader = new RecordReader(bytes);
    let index = first;
    while (!reader.done) {
      visit(nextEntry(reader, index));
      index++;
    }
    if (index === first) throw corruptDataError('entry', 'its block is empty', first);
    this.#log.add({ first, last: index - 1, bytes });
  }

  /** Checks that the storage holds everything that the `head` record lists. */
  #checkHead(head: StoreHead | undefined): void {
    const { first, last } = this.#log.bounds;
    const known = head ?? { first: 1, last: 0, hasMetadata: false, hasSnapshot: false };
    if (known.hasMetadata !== (this.#metadata !== undefined))
      throw corruptDataError('metadata', "it does not match the store's head record");
    if (known.hasSnapshot !== this.#hasSnapshot)
      throw corruptDataError('snapshot', "it does not match the store's head record");
    if (known.first === first && known.last <= last) return;
    const isEmpty = last < first;
    let missing = Math.min(first, known.first);
    if (isEmpty) missing = known.first;
    else if (known.first === first) missing = Math.min(last, known.last) + 1;
    const expected = `${known.first} to ${known.last}`;
    const found = `the log holds ${first} to ${last} where ${expected} should be`;
    throw corruptDataError('entry', found, missing);
  }

  #readMark(storeId: string): Acknowledged | undefined {
    const path = this.#medium.markPath;
    if (path === undefined) return undefined;
    try {
      return readAcknowledged(path, storeId);
    } catch (error) {
      throw dataDirectoryError(path, error);
    }
  }

  /**
   * Checks that the store holds everything it had acknowledged, as recorded in `mark` (see
   * `acknowledged-mark.ts`). `termAtMark` is the term of the entry at `mark.last`, if the log holds
   * it.
   */
  #checkMark(mark: Acknowledged, termAtMark: number | undefined, snapshotIndex: number): void {
    const { term, hasVoted, last } = this.#held(this.#log.bounds.last);
    if (mark.term > term) {
      const found = `it has term ${term}, but one with term ${mark.term} was acknowledged`;
      throw corruptDataError('metadata', found);
    }
    // Skip the remaining checks if the mark is from an earlier term: the log may have been
    // legitimately truncated since.
    if (mark.term < term) return;
    if (mark.last > Math.max(last, snapshotIndex)) {
      const found = `the log ends there, but entries up to ${mark.last} were acknowledged`;
      throw corruptDataError('entry', found, last + 1);
    }
    if (termAtMark !== undefined && termAtMark < mark.lastTerm) {
      const found = `it has term ${termAtMark}, but one with term ${mark.lastTerm} had replaced it`;
      throw corruptDataError('entry', found, mark.last);
    }
    // In term 0, `votedFor` holds the bootstrap agreement instead of a vote, and may be cleared.
    if (mark.hasVoted && !hasVoted && mark.term > 0) {
      throw corruptDataError('metadata', `the vote cast in term ${mark.term} is missing`);
    }
  }

  /**
   * Creates the file that records acknowledged writes. Returns undefined if that fails: the store
   * must open even on a full disk, so that space can be freed.
   */
  #openMark(storeId: string): AcknowledgedMark | undefined {
    const path = this.#medium.markPath;
    return path === undefined ? undefined : unlessThrows(() => new AcknowledgedMark(path, storeId));
  }

  #held(last: number): Acknowledged {
    const metadata = this.#metadata;
    return {
      last,
      lastTerm: this.#lastTerm,
      term: metadata?.term ?? 0,
      hasVoted: metadata?.votedFor !== undefined,
    };
  }

  async #verifySnapshot(snapshot: StoredSnapshot): Promise<void> {
    const pauses = new ScanPauses();
    let size = 0;
    for (let position = 0; position < chunkCount(snapshot.size); position++) {
      const length = await this.#chunkLength(snapshot.id, position);
      size += length;
      const rest = pauses.after(length);
      if (rest !== undefined) await rest;
    }
    if (size !== snapshot.size) {
      throw corruptDataError('snapshot', `only ${size} of ${snapshot.size} bytes are present`);
    }
  }

  async #chunkLength(id: number, position: number): Promise<number> {
    try {
      return (await this.readChunk(id, position)).length;
    } catch (error) {
      throw recordFailure('snapshot', error);
    }
  }

  /**
   * Removes the unfinished snapshots that a crash has left, and returns the next snapshot id to
   * use: see `IDS_LEFT_OUT`.
   */
  async #removeStaged(current: number | undefined): Promise<number> {
    let next = (current ?? 0) + 1;
    for (const id of await this.#medium.snapshotIds()) {
      next = Math.max(next, id + 1);
      if (id === current) continue;
      try {
        await this.#medium.deleteChunks(id);
      } catch {
        // Ignore the failure: the snapshot's id is not reused, and the next start retries.
      }
    }
    return next === 1 ? next : next + IDS_LEFT_OUT;
  }

  commit(change: LogChange): void | Promise<void> {
    const removes = change.truncateFrom !== undefined || change.compactThrough !== undefined;
    return removes ? runAwaiting(this.#commitRemoval(change)) : this.#commit(change, NO_BLOCKS);
  }

  /** Reads the blocks of which a part stays, and then commits. */
  *#commitRemoval(change: LogChange): Awaiting<void> {
    const split = new Map<number, Uint8Array>();
    for (const first of this.#log.keysSplitBy(change)) {
      split.set(first, presentBlock(first, yield* resultOf(this.#source.readBlock(first))));
    }
    yield* resultOf(this.#commit(change, split));
  }

  #commit(change: LogChange, split: SplitBlocks): void | Promise<void> {
    const plan = this.#log.plan(change, split);
    const records: StoredRecord[] = [];
    if (change.metadata !== undefined) {
      records.push({ name: 'metadata', bytes: encodeMetadata(change.metadata) });
      this.#metadata = change.metadata;
    }
    if (change.truncateFrom !== undefined) this.#lastTerm = 0;
    this.#lastTerm = change.entries.at(-1)?.term ?? this.#lastTerm;
    const { removed, added, bounds } = plan;
    const onlyAppends =
      change.metadata === undefined &&
      change.truncateFrom === undefined &&
      change.compactThrough === undefined &&
      bounds.first === this.#log.bounds.first;
    const defersHead = onlyAppends && this.#medium.detectsLostTail === true;
    if (!defersHead) records.push(this.#head(bounds));
    // Clear the flag until the commit succeeds. After a failure the stored `head` record is
    // unknown, and `close` must not overwrite it.
    this.#isHeadStale = false;
    const held = this.#held(bounds.last);
    this.#mark?.lower(held, change.truncateFrom !== undefined);
    const over = (): void => {
      this.#isHeadStale = defersHead;
      this.#log.settle(plan);
      this.#mark?.write(held);
    };
    const pending = this.#write({ records, removed, added });
    return pending === undefined ? over() : pending.then(over);
  }

  ownershipLost(): Error | undefined {
    return this.#medium.ownershipLost?.();
  }

  #checkNotLost(): void {
    const loss = this.ownershipLost();
    if (loss !== undefined) throw loss;
  }

  /**
   * Commits a change, and checks before and after that this process still owns the storage. A
   * paused process may have been presumed dead, and may resume at any step. A new owner takes the
   * storage over before reading it. So if the second check passes, every later owner sees the
   * write.
   */
  #write(change: BlockChange): void | Promise<void> {
    this.#checkNotLost();
    const pending = this.#medium.commit(change);
    return pending === undefined ? this.#checkNotLost() : pending.then(() => this.#checkNotLost());
  }

  #head({ first, last }: LogBounds): StoredRecord {
    // Avoid an object spread here: it is slow, and this code runs in every write.
    const hasMetadata = this.#metadata !== undefined;
    const hasSnapshot = this.#hasSnapshot;
    return { name: 'head', bytes: encodeHead({ first, last, hasMetadata, hasSnapshot }) };
  }

  read(
    from: number,
    through: number,
    maxBytes: number,
  ): readonly Entry[] | Promise<readonly Entry[]> {
    return runAwaiting(this.#readEntries(from, through, maxBytes));
  }

  *#readEntries(from: number, through: number, maxBytes: number): Awaiting<readonly Entry[]> {
    const entries: Entry[] = [];
    let left = maxBytes;
    for (const block of this.#log.blocks(from, through)) {
      const found = this.#source.readBlock(block.first);
      // `resultOf` for every block would slow the reading of small ones by a fifth.
      const bytes = isPromise(found) ? yield* resultOf(found) : found;
      const reader = new RecordReader(presentBlock(block.first, bytes));
      for (let index = block.first; index <= Math.min(block.last, through); index++) {
        if (index < from) {
          readingRecord('entry', () => reader.skip(), index);
          continue;
        }
        const length = readingRecord('entry', () => reader.nextLength, index);
        left -= length - RECORD_OVERHEAD_BYTES;
        if (left < 0 && entries.length > 0) return entries;
        entries.push(nextEntry(reader, index));
      }
    }
    return entries;
  }

  putChunk(id: number, position: number, data: Uint8Array): void | Promise<void> {
    this.#checkNotLost();
    if (this.#medium.copiesChunks !== true || data.length < CHUNK_BYTES) {
      return this.#medium.putChunk(id, position, encodeChunk(id, position, data));
    }
    // Take the reusable buffer, or allocate one if a concurrent snapshot write is using it.
    const memory = this.#chunkMemory ?? new Uint8Array(STORED_CHUNK_BYTES);
    this.#chunkMemory = undefined;
    const bytes = encodeChunk(id, position, data, memory);
    const free = (): void => {
      this.#chunkMemory = memory;
    };
    const pending = this.#medium.putChunk(id, position, bytes);
    return pending === undefined ? free() : pending.finally(free);
  }

  commitSnapshot(snapshot: StoredSnapshot): void | Promise<void> {
    this.#hasSnapshot = true;
    this.#isHeadStale = false;
    const record: StoredRecord = { name: 'snapshot', bytes: encodeStoredSnapshot(snapshot) };
    const records = [record, this.#head(this.#log.bounds)];
    return this.#write({ records, removed: [], added: [] });
  }

  readChunk(id: number, position: number): Uint8Array | Promise<Uint8Array> {
    return runAwaiting(this.#readChunk(id, position));
  }

  *#readChunk(id: number, position: number): Awaiting<Uint8Array> {
    const bytes = yield* resultOf(this.#source.readChunk(id, position));
    if (bytes === undefined) {
      throw corruptDataError('snapshot', `chunk ${position} is missing`);
    }
    return decodeChunk(id, position, bytes);
  }

  deleteChunks(id: number): void | Promise<void> {
    this.#checkNotLost();
    return this.#medium.deleteChunks(id);
  }

  async close(): Promise<void> {
    if (this.#isHeadStale) await this.#tryToWriteHead();
    this.#mark?.close();
    this.#mark = undefined;
    const source = this.#source;
    this.#reader = undefined;
    await source.close();
  }

  async #writeHead(): Promise<void> {
    this.#isHeadStale = false;
    await this.#write({ records: [this.#head(this.#log.bounds)], removed: [], added: [] });
  }

  /**
   * Updates the `head` record, ignoring a failure: the old record is still valid, and only covers
   * fewer entries.
   */
  #tryToWriteHead(): Promise<void> {
    return this.#writeHead().catch(() => undefined);
  }

  destroy(): void | Promise<void> {
    return this.#medium.destroy();
  }
}
