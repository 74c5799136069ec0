/**
 * The LevelDB keys of a log store: a letter, followed by a record's name or a block's big-endian
 * first index. Blocks sort after all other keys. A key after them would overlap the key range of
 * every new table, and LevelDB would have to merge the tables each time.
 */
import { verifyBlock, verifyRecord } from '../../src/log-store/index.ts';
import type { RecordName } from '../../src/log-store/index.ts';

const TWO_POW_32 = 2 ** 32;
const BLOCK_LETTER = 0x62;
const RECORD_LETTER = 0x61;
const BLOCK_KEY_BYTES = 9;

function writeU64(bytes: Buffer, value: number, at: number): void {
  bytes.writeUInt32BE(Math.floor(value / TWO_POW_32), at);
  bytes.writeUInt32BE(value % TWO_POW_32, at + 4);
}

function readU64(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * TWO_POW_32 + bytes.readUInt32BE(at + 4);
}

const RECORD_NAMES: readonly RecordName[] = ['identity', 'metadata', 'head', 'snapshot'];

/**
 * A key that is written last when the store is closed. Every real write is then followed by another
 * write, so damage to a real write cannot be mistaken for a torn last write.
 */
export const CLOSING_KEY: Buffer = Buffer.from('A');

export function recordKey(name: RecordName): Buffer {
  return Buffer.from(String.fromCharCode(RECORD_LETTER) + name, 'latin1');
}

export function blockKey(first: number): Buffer {
  const key = Buffer.allocUnsafe(BLOCK_KEY_BYTES);
  key[0] = BLOCK_LETTER;
  writeU64(key, first, 1);
  return key;
}

export function blockOfKey(key: Buffer): number {
  return readU64(key, 1);
}

export interface KeySpan {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

export const ALL_BLOCKS: KeySpan = {
  gte: Buffer.from([BLOCK_LETTER]),
  lt: Buffer.from([BLOCK_LETTER + 1]),
};

/** Throws `corrupt-data` when a stored value does not match its key. */
export function verifyStored(key: Buffer, value: Buffer): void {
  if (key[0] === BLOCK_LETTER) verifyBlock(blockOfKey(key), value);
  const name = RECORD_NAMES.find((one) => recordKey(one).equals(key));
  if (name !== undefined) verifyRecord(name, value);
}
