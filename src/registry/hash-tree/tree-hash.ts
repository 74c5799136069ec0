/**
 * The hashes of trees: 64 bits, as two whole numbers of 32 bits, which need no allocation.
 *
 * They detect accidents, such as a flipped bit, a lost write or a bug in one replica. They need not
 * resist an adversary: one who can change a replica's memory can also make it lie about its hashes.
 * So they are neither keyed nor cryptographic, which would cost some ten times more. Two different
 * records have equal hashes once in 2^64.
 */
import { ByteWriter } from '../../base/index.ts';
import { writeRecord } from '../schema/codec/record.ts';
import { type Session, writeSessionFields } from '../store/session-table.ts';
import { writeLease } from '../schema/lease-id.ts';
import { reservedKind } from '../schema/reserved-keys.ts';
import { comparedLetter } from '../schema/timer-record.ts';
import { TREE_BUCKETS, type TreeHash } from '../schema/tree-types.ts';
import type { ByteString, KeyRecord } from '../schema/basics.ts';

/**
 * Odd numbers with evenly spread bits. Multiplying by them is reversible, and mixes towards the
 * upper bits.
 */
const FACTOR_1 = 0x9e3779b1;
const FACTOR_2 = 0x85ebca77;
const FACTOR_3 = 0xc2b2ae3d;
const LOW_SEED = 0x27d4eb2f;
const HIGH_SEED = 0x165667b1;
const DIGITS = 16;
const BUCKET_SHIFT = 32 - Math.log2(TREE_BUCKETS);

/** A key in the tree, with the hash that it currently contributes to the sums. */
export interface TreeItem {
  readonly key: ByteString;
  /** The low 32 bits of the hash. Both halves are 0 when the sums include no hash of this key. */
  hashLow: number;
  hashHigh: number;
}

export function isHashed(item: TreeItem): boolean {
  return (item.hashLow | item.hashHigh) !== 0;
}

/** Hashes records. `low` and `high` hold the last hash; both are 0 for "no record". */
export class Hasher {
  low = 0;
  high = 0;
  /** The size in bytes of the last input that was hashed. */
  bytes = 0;
  readonly #writer = new ByteWriter();

  none(): void {
    this.low = 0;
    this.high = 0;
    this.bytes = 0;
  }

  /** Hashes every field of a record, in the encoding of snapshots. */
  record(record: KeyRecord): void {
    this.#writer.reset();
    const letter = reservedKind(record.key) === 'deadLetter' && comparedLetter(record.value);
    if (letter) this.#writer.byteString(record.key).bytes(letter).varint(record.modRevision);
    else writeRecord(this.#writer, record);
    this.#hash(this.#writer.finish());
  }

  session(session: Session): void {
    this.#writer.reset();
    writeSessionFields(this.#writer, session);
    // Optional fields are hashed only if set, so that hashes from before a level rise stay valid.
    if (session.lease !== undefined) writeLease(this.#writer, session.lease);
    if (session.opener !== 0) this.#writer.varint(session.opener);
    this.#hash(this.#writer.finish());
  }

  /**
   * Hashes four bytes at a time. Each step is reversible, so two inputs that differ in exactly one
   * word always have different hashes.
   */
  #hash(bytes: Uint8Array): void {
    const { length } = bytes;
    let low = LOW_SEED ^ length;
    let high = HIGH_SEED ^ length;
    let at = 0;
    for (; at + 4 <= length; at += 4) {
      const word =
        bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
      low = Math.imul(low ^ word, FACTOR_1);
      low ^= low >>> 15;
      high = Math.imul(((high << 13) | (high >>> 19)) + word, FACTOR_2);
    }
    let rest = 0;
    for (; at < length; at++) rest = (rest << 8) | bytes[at]!;
    low = mixed(low ^ rest);
    high = mixed((high ^ (high >>> 16)) + rest);
    this.low = (low + Math.imul(high, FACTOR_3)) | 0;
    this.high = high | 0;
    if ((this.low | this.high) === 0) this.low = 1;
    this.bytes = length;
  }
}

/** Returns the bucket in which a tree node keeps the child with this name. */
export function bucketOf(name: ByteString): number {
  let hash = name.length;
  for (let at = 0; at < name.length; at++) {
    hash = Math.imul(hash ^ name.charCodeAt(at), FACTOR_1);
    hash ^= hash >>> 15;
  }
  return mixed(hash) >>> BUCKET_SHIFT;
}

export function toTreeHash(low: number, high: number): TreeHash {
  return hex(high) + hex(low);
}

/** Mixes a word, so that changing one bit changes about half of all bits. */
function mixed(word: number): number {
  let mix = Math.imul(word ^ (word >>> 16), FACTOR_2);
  mix = Math.imul(mix ^ (mix >>> 13), FACTOR_3);
  return mix ^ (mix >>> 16);
}

function hex(word: number): string {
  return (word >>> 0).toString(DIGITS).padStart(DIGITS / 2, '0');
}
