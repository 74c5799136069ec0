/**
 * The binary form of an entry, used both on disk and on the wire.
 *
 * | at | bytes | field                                                        |
 * |----|-------|--------------------------------------------------------------|
 * | 0  | 4     | CRC-32 of everything after it                                |
 * | 4  | 4     | length of the whole record                                   |
 * | 8  | 1     | version of this layout                                       |
 * | 9  | 1     | type                                                         |
 * | 10 | 8     | index                                                        |
 * | 18 | 8     | term                                                         |
 * | 26 | 8     | time                                                         |
 * | 34 | n     | data                                                         |
 *
 * Little-endian; numbers of eight bytes are doubles, which hold every possible index and term. The
 * checksum covers the length, so a damaged length is detected like any other damaged byte.
 */
import {
  crc32,
  MalformedBytesError,
  NewerFormatError,
  plainBytes,
  unreachable,
} from '../base/index.ts';
import { makeEntry, type Entry, type EntryType, type LogIndex, type Term } from '../raft/index.ts';

const VERSION = 1;
const CHECKSUM_BYTES = 4;
/** The size of a record without its entry's data. */
export const RECORD_OVERHEAD_BYTES = 34;

const TYPE_OF_CODE: readonly EntryType[] = ['command', 'noop', 'membership'];

function codeOf(type: EntryType): number {
  switch (type) {
    case 'command':
      return 0;
    case 'noop':
      return 1;
    case 'membership':
      return 2;
    default:
      return unreachable(type);
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Computes a record's checksum in two steps, over its header and then over `data`. That is cheaper
 * than creating one view that spans both.
 */
function checksumOf(bytes: Uint8Array, at: number, data: Uint8Array): number {
  const before = crc32(bytes, at + CHECKSUM_BYTES, at + RECORD_OVERHEAD_BYTES);
  return crc32(data, 0, data.length, before);
}

/** Writes the entry's record into `bytes`, and makes the entry's data a view of it. */
function writeRecord(entry: Entry, bytes: Uint8Array, view: DataView, at: number): void {
  const end = at + RECORD_OVERHEAD_BYTES + entry.data.length;
  view.setUint32(at + 4, end - at, true);
  bytes[at + 8] = VERSION;
  bytes[at + 9] = codeOf(entry.type);
  view.setFloat64(at + 10, entry.index, true);
  view.setFloat64(at + 18, entry.term, true);
  view.setFloat64(at + 26, entry.time, true);
  const data = bytes.subarray(at + RECORD_OVERHEAD_BYTES, end);
  data.set(entry.data);
  view.setUint32(at, checksumOf(bytes, at, data), true);
  entry.data = data;
  entry.recorded = data;
}

/**
 * Returns the entry's encoded record. Only the first call encodes; later calls return a view of the
 * same bytes.
 */
export function encodeRecord(entry: Entry): Uint8Array {
  const length = recordLength(entry);
  if (!isRecorded(entry)) {
    const bytes = new Uint8Array(length);
    writeRecord(entry, bytes, viewOf(bytes), 0);
  }
  return new Uint8Array(entry.data.buffer, offsetOf(entry), length);
}

/** The length of the entry's record in bytes. */
export function recordLength(entry: Entry): number {
  return RECORD_OVERHEAD_BYTES + entry.data.length;
}

function isRecorded(entry: Entry): boolean {
  return entry.recorded === entry.data;
}

/** Returns the offset of an encoded entry's record in `entry.data.buffer`. */
function offsetOf(entry: Entry): number {
  return entry.data.byteOffset - RECORD_OVERHEAD_BYTES;
}

/**
 * Encodes every entry that has no record yet, one after another into one buffer. Returns the length
 * of all records in bytes.
 */
export function encodeRecords(entries: readonly Entry[]): number {
  let total = 0;
  let missing = 0;
  for (const entry of entries) {
    const length = recordLength(entry);
    total += length;
    if (!isRecorded(entry)) missing += length;
  }
  if (missing === 0) return total;
  // This memory is not zeroed, because the records fill all of it. It is not a `Buffer`, since
  // views of those are slower to create.
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(missing).buffer);
  const view = viewOf(bytes);
  let at = 0;
  for (const entry of entries) {
    if (isRecorded(entry)) continue;
    writeRecord(entry, bytes, view, at);
    at += recordLength(entry);
  }
  return total;
}

/**
 * The records of entries `from` to `to` (exclusive). Records that are adjacent in one buffer, as
 * after encoding or receiving them together, become a single view.
 */
export function recordRuns(
  entries: readonly Entry[],
  from = 0,
  to: number = entries.length,
): Uint8Array[] {
  const runs: Uint8Array[] = [];
  let buffer: ArrayBufferLike | undefined;
  let begin = 0;
  let end = 0;
  for (let i = from; i < to; i++) {
    const entry = entries[i]!;
    if (!isRecorded(entry)) encodeRecord(entry);
    const offset = offsetOf(entry);
    if (entry.data.buffer !== buffer || offset !== end) {
      if (buffer !== undefined) runs.push(new Uint8Array(buffer, begin, end - begin));
      buffer = entry.data.buffer;
      begin = offset;
    }
    end = offset + recordLength(entry);
  }
  if (buffer !== undefined) runs.push(new Uint8Array(buffer, begin, end - begin));
  return runs;
}

/**
 * Returns the records of entries `from` to `to` (exclusive) as one array: a view if they are
 * adjacent in memory, otherwise a copy.
 */
export function joinRecords(
  entries: readonly Entry[],
  from = 0,
  to: number = entries.length,
): Uint8Array {
  const runs = recordRuns(entries, from, to);
  if (runs.length === 1) return runs[0]!;
  let total = 0;
  for (const run of runs) total += run.length;
  const combined = new Uint8Array(total);
  let at = 0;
  for (const run of runs) {
    combined.set(run, at);
    at += run.length;
  }
  return combined;
}

function checkedLength(bytes: Uint8Array, view: DataView, offset: number): number {
  const left = bytes.length - offset;
  if (left < RECORD_OVERHEAD_BYTES) {
    throw new MalformedBytesError(`${left} bytes at ${offset} are too few for an entry record`);
  }
  const length = view.getUint32(offset + 4, true);
  if (length < RECORD_OVERHEAD_BYTES || length > left) {
    throw new MalformedBytesError(`entry record of ${length} bytes at ${offset}, ${left} left`);
  }
  return length;
}

function readRecord(bytes: Uint8Array, view: DataView, at: number): Entry {
  const end = at + checkedLength(bytes, view, at);
  const data = bytes.subarray(at + RECORD_OVERHEAD_BYTES, end);
  if (checksumOf(bytes, at, data) !== view.getUint32(at, true)) {
    throw new MalformedBytesError(`entry record at ${at} fails its checksum`);
  }
  const version = bytes[at + 8]!;
  if (version > VERSION) throw new NewerFormatError('entry record of version', version, VERSION);
  if (version !== VERSION) throw new MalformedBytesError(`entry record of version ${version}`);
  const code = bytes[at + 9]!;
  const type = TYPE_OF_CODE[code];
  if (type === undefined) {
    throw new NewerFormatError('log entry of type', code, TYPE_OF_CODE.length - 1);
  }
  const index = view.getFloat64(at + 10, true);
  const term = view.getFloat64(at + 18, true);
  if (!Number.isSafeInteger(index) || index < 1 || !Number.isSafeInteger(term) || term < 0) {
    throw new MalformedBytesError(`entry record with an invalid index ${index} or term ${term}`);
  }
  const time = view.getFloat64(at + 26, true);
  const entry = makeEntry(index as LogIndex, term as Term, time, type, data);
  entry.recorded = data;
  return entry;
}

/**
 * Decodes the entry whose record is at `offset`, and verifies its checksum. `data` is a view of
 * `bytes`; the next record begins `recordLength` further.
 *
 * @throws MalformedBytesError when the bytes are not an undamaged record.
 */
export function decodeRecord(bytes: Uint8Array, offset = 0): Entry {
  return readRecord(bytes, viewOf(bytes), offset);
}

/** Reads adjacent records one by one. */
export class RecordReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    // Entry data are views of this array, and views of a plain `Uint8Array` are faster to create.
    this.#bytes = plainBytes(bytes);
    this.#view = viewOf(bytes);
  }

  /** Where the next record begins. */
  get offset(): number {
    return this.#offset;
  }

  get done(): boolean {
    return this.#offset >= this.#bytes.length;
  }

  /** The length of the next record, taken from the record without verifying it. */
  get nextLength(): number {
    return checkedLength(this.#bytes, this.#view, this.#offset);
  }

  /** Skips a record without verifying it. */
  skip(): void {
    this.#offset += this.nextLength;
  }

  /** @throws MalformedBytesError when the next record is damaged. */
  next(): Entry {
    const entry = readRecord(this.#bytes, this.#view, this.#offset);
    this.#offset += RECORD_OVERHEAD_BYTES + entry.data.length;
    return entry;
  }
}

/**
 * Decodes and verifies all of these adjacent records.
 *
 * @throws MalformedBytesError at the first damaged one.
 */
export function decodeRecords(bytes: Uint8Array): Entry[] {
  const reader = new RecordReader(bytes);
  const entries: Entry[] = [];
  while (!reader.done) entries.push(reader.next());
  return entries;
}
