/**
 * A frame is what one commit writes to the log: records, the keys of removed blocks, and new
 * blocks.
 *
 * | at | bytes | field                                                                    |
 * |----|-------|--------------------------------------------------------------------------|
 * | 0  | 4     | CRC-32 of the rest of the header                                         |
 * | 4  | 4     | `HFLG`                                                                   |
 * | 8  | 8     | number of the segment, which differs each time that a file is used       |
 * | 16 | 8     | number of the frame, one more than that of the frame before              |
 * | 24 | 8     | number of the oldest segment that is needed                              |
 * | 32 | 4     | length of the header                                                     |
 * | 36 | 4     | length of the body                                                       |
 * | 40 | 4     | CRC-32 of the body                                                       |
 * | 44 | 12    | how many records, removed blocks and new blocks follow, 4 bytes each     |
 * | 56 | n     | each record: its kind (4), length (4); each removed block: its key (8);  |
 * |    |       | each new block: its key (8), length (4)                                  |
 *
 * The header is followed by the body, the values of the records and new blocks in this order, and
 * by zeros up to a multiple of 8. Little-endian; numbers of eight bytes are doubles.
 */
import { crc32 } from '../../base/index.ts';
import type { BlockChange, RecordName } from '../block-medium.ts';

const MAGIC = 0x474c4648;
const FIXED_BYTES = 56;
const RECORD_BYTES = 8;
const KEY_BYTES = 8;
const BLOCK_BYTES = 12;
const ALIGNMENT = 8;
/** The largest encoding buffer, in bytes, that is kept for the next frame. */
const KEPT_BYTES = 2 * 1024 * 1024;

/** A frame stores a record's name as its position in this list, so never reorder the list. */
const RECORD_NAMES: readonly RecordName[] = ['identity', 'metadata', 'head', 'snapshot'];

/** The position of a frame in the log. */
export interface FrameLocation {
  readonly segment: number;
  readonly number: number;
  readonly oldestSegment: number;
}

/** A value in the body of a frame; `at` is its position in the file. */
interface Value {
  readonly at: number;
  readonly length: number;
}

/** A frame as its header describes it. */
export interface Frame extends FrameLocation {
  readonly at: number;
  readonly end: number;
  readonly body: Value;
  readonly bodyChecksum: number;
  readonly records: readonly (Value & { readonly name: RecordName })[];
  readonly removed: readonly number[];
  readonly added: readonly (Value & { readonly first: number })[];
}

function aligned(length: number): number {
  return Math.ceil(length / ALIGNMENT) * ALIGNMENT;
}

/** The size of the frame for a change. */
export function frameBytes({ records, removed, added }: BlockChange): number {
  let bytes = FIXED_BYTES + records.length * RECORD_BYTES + added.length * BLOCK_BYTES;
  for (const { keys } of removed) bytes += keys.length * KEY_BYTES;
  for (const record of records) bytes += record.bytes.length;
  for (const block of added) bytes += block.bytes.length;
  return aligned(bytes);
}

/** Encodes frames into a reused buffer. */
export class FrameWriter {
  #buffer = Buffer.alloc(64 * 1024);

  /** @param length what `frameBytes` returns for the change */
  encode(location: FrameLocation, change: BlockChange, length: number): Buffer {
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(2 * length);
    const bytes = this.#buffer;
    if (bytes.length > KEPT_BYTES) this.#buffer = Buffer.alloc(64 * 1024);
    const headerEnd = this.#describe(change, bytes);
    let at = headerEnd;
    for (const { bytes: value } of change.records) {
      bytes.set(value, at);
      at += value.length;
    }
    for (const { bytes: value } of change.added) {
      bytes.set(value, at);
      at += value.length;
    }
    bytes.fill(0, at, length);
    bytes.writeUInt32LE(MAGIC, 4);
    bytes.writeDoubleLE(location.segment, 8);
    bytes.writeDoubleLE(location.number, 16);
    bytes.writeDoubleLE(location.oldestSegment, 24);
    bytes.writeUInt32LE(headerEnd, 32);
    bytes.writeUInt32LE(at - headerEnd, 36);
    bytes.writeUInt32LE(crc32(bytes.subarray(headerEnd, at)), 40);
    bytes.writeUInt32LE(crc32(bytes.subarray(4, headerEnd)), 0);
    return bytes.subarray(0, length);
  }

  /**
   * Writes the header's lists of records and of removed and new blocks; returns the header's
   * length.
   */
  #describe({ records, removed, added }: BlockChange, bytes: Buffer): number {
    let at = FIXED_BYTES;
    for (const { name, bytes: value } of records) {
      bytes.writeUInt32LE(RECORD_NAMES.indexOf(name), at);
      bytes.writeUInt32LE(value.length, at + 4);
      at += RECORD_BYTES;
    }
    let keyCount = 0;
    for (const { keys } of removed) {
      for (const key of keys) {
        bytes.writeDoubleLE(key, at);
        at += KEY_BYTES;
      }
      keyCount += keys.length;
    }
    for (const { first, bytes: value } of added) {
      bytes.writeDoubleLE(first, at);
      bytes.writeUInt32LE(value.length, at + 8);
      at += BLOCK_BYTES;
    }
    bytes.writeUInt32LE(records.length, 44);
    bytes.writeUInt32LE(keyCount, 48);
    bytes.writeUInt32LE(added.length, 52);
    return at;
  }
}

/** Returns the file offset of the first new block's value, in a frame that begins at `at`. */
export function firstBlockAt(at: number, { records, removed, added }: BlockChange): number {
  let next = at + FIXED_BYTES + records.length * RECORD_BYTES + added.length * BLOCK_BYTES;
  for (const { keys } of removed) next += keys.length * KEY_BYTES;
  for (const { bytes } of records) next += bytes.length;
  return next;
}

/** The frame of this segment whose header begins at `at`; undefined if there is none. */
export function readFrame(bytes: Buffer, at: number, segment: number): Frame | undefined {
  if (at + FIXED_BYTES > bytes.length || bytes.readUInt32LE(at + 4) !== MAGIC) return undefined;
  if (bytes.readDoubleLE(at + 8) !== segment) return undefined;
  const headerBytes = bytes.readUInt32LE(at + 32);
  const bodyAt = at + headerBytes;
  if (headerBytes < FIXED_BYTES || bodyAt > bytes.length) return undefined;
  if (bytes.readUInt32LE(at) !== crc32(bytes.subarray(at + 4, bodyAt))) return undefined;
  const bodyBytes = bytes.readUInt32LE(at + 36);
  let next = at + FIXED_BYTES;
  let valueAt = bodyAt;
  const value = (length: number): Value => {
    valueAt += length;
    return { at: valueAt - length, length };
  };
  const records = Array.from({ length: bytes.readUInt32LE(at + 44) }, () => {
    const name = RECORD_NAMES[bytes.readUInt32LE(next)]!;
    next += RECORD_BYTES;
    return { name, ...value(bytes.readUInt32LE(next - 4)) };
  });
  const removed = Array.from({ length: bytes.readUInt32LE(at + 48) }, () => {
    next += KEY_BYTES;
    return bytes.readDoubleLE(next - KEY_BYTES);
  });
  const added = Array.from({ length: bytes.readUInt32LE(at + 52) }, () => {
    const first = bytes.readDoubleLE(next);
    next += BLOCK_BYTES;
    return { first, ...value(bytes.readUInt32LE(next - 4)) };
  });
  return {
    segment,
    number: bytes.readDoubleLE(at + 16),
    oldestSegment: bytes.readDoubleLE(at + 24),
    at,
    end: at + aligned(headerBytes + bodyBytes),
    body: { at: bodyAt, length: bodyBytes },
    bodyChecksum: bytes.readUInt32LE(at + 40),
    records,
    removed,
    added,
  };
}

/** Whether the frame's body is complete and matches its checksum. */
export function isWhole(bytes: Buffer, { body, bodyChecksum }: Frame): boolean {
  const end = body.at + body.length;
  return end <= bytes.length && crc32(bytes.subarray(body.at, end)) === bodyChecksum;
}

/** Returns the next frame of this segment at or after `from` whose number is at least `number`. */
export function findFrame(
  bytes: Buffer,
  from: number,
  segment: number,
  number: number,
): Frame | undefined {
  const needle = Buffer.alloc(12);
  needle.writeUInt32LE(MAGIC, 0);
  needle.writeDoubleLE(segment, 4);
  for (let at = bytes.indexOf(needle, from); at !== -1; at = bytes.indexOf(needle, at + 1)) {
    const frame = at < 4 ? undefined : readFrame(bytes, at - 4, segment);
    if (frame !== undefined && frame.number >= number) return frame;
  }
  return undefined;
}
