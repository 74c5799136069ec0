/**
 * Hashes of a state's entries, by which replicas find the entries in which they differ.
 *
 * Each entry belongs to a bucket, which follows from its property and key. The hashes of a bucket
 * are added up, so an extra entry changes only one sum, whatever its position. Where the order of
 * entries matters, an entry's hash includes the key of its predecessor.
 */
import { ByteReader, ByteWriter, type EntryKey, type StateEntry } from '../../base/index.ts';

/**
 * The number of hash buckets: enough to separate a hundred differences among a few million entries.
 */
const BUCKETS = 16_384;
/** The number of hash values. With 48 bits, the sum of two hashes is exact in a double. */
const HASHES = 2 ** 48;
const WORDS = 2 ** 32;
/** The hash's multipliers: odd, so that multiplying is reversible, and with evenly spread bits. */
const LOW_FACTOR = 0x9e3779b1;
const HIGH_FACTOR = 0x85ebca77;
/** Values in an `EntryList` are truncated to this length. */
const MAX_VALUE_CHARS = 16 * 1024;

/** The parts of an entry that replicas compare. */
export interface ListedEntry {
  readonly property: string;
  readonly key?: EntryKey;
  /** The hash of the value. */
  readonly hash: number;
  /** The hash of the preceding entry's name; 0 where order does not matter. */
  readonly before: number;
  /** How many entries of the same property precede this entry. */
  readonly position: number;
  /** The beginning of the value, if requested. */
  readonly value?: string;
}

/** The totals of a bucket's entries. */
export interface BucketSum {
  readonly sum: number;
  /** The approximate length of a list of these entries. */
  readonly chars: number;
}

/** Computes the bucket, position and name hash of each entry of a state, in their order. */
class EntryWalk {
  bucket = 0;
  /** The hash of the current entry's property and key. */
  name = 0;
  before = 0;
  position = 0;
  /** The length of the current key. */
  keyChars = 0;
  #property: string | undefined;
  #propertyHash = 0;

  next({ property, key, isOrdered = false }: StateEntry): void {
    const isFirst = property !== this.#property;
    if (isFirst) this.#propertyHash = hashOf(property, 0);
    this.before = isOrdered && !isFirst ? this.name : 0;
    this.position = isFirst ? 0 : this.position + 1;
    this.#property = property;
    const text = key === undefined ? '' : JSON.stringify(key);
    this.keyChars = text.length;
    this.name = hashOf(text, this.#propertyHash);
    this.bucket = this.name % BUCKETS;
  }
}

/** The sums of all buckets. */
export class BucketSums {
  readonly #walk = new EntryWalk();
  readonly #sums = new Float64Array(BUCKETS);
  readonly #chars = new Float64Array(BUCKETS);
  readonly #hasValues: boolean;

  /**
   * @param hasValues whether a later `EntryList` will include values, which then count towards
   * `chars`
   */
  constructor(hasValues: boolean) {
    this.#hasValues = hasValues;
  }

  add(entry: StateEntry): void {
    const walk = this.#walk;
    walk.next(entry);
    const { bucket, name, before, keyChars } = walk;
    const hash = hashOf(entry.value, (name + 3 * before) % HASHES);
    this.#sums[bucket] = (this.#sums[bucket]! + hash) % HASHES;
    const value = this.#hasValues ? Math.min(entry.value.length, MAX_VALUE_CHARS) : 0;
    this.#chars[bucket]! += LISTED_CHARS + keyChars + value;
  }

  encode(): Uint8Array {
    const writer = new ByteWriter();
    let last = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      if (this.#chars[bucket] === 0) continue;
      writer
        .varint(bucket - last)
        .varint(this.#sums[bucket]!)
        .varint(this.#chars[bucket]!);
      last = bucket;
    }
    return writer.finish();
  }
}

/** An entry's overhead in a list, beyond its key and value. */
const LISTED_CHARS = 100;

/**
 * Decodes a member's bucket sums.
 * @throws MalformedBytesError
 */
export function decodeSums(bytes: Uint8Array): ReadonlyMap<number, BucketSum> {
  const reader = new ByteReader(bytes);
  const sums = new Map<number, BucketSum>();
  let bucket = 0;
  while (reader.remaining > 0) {
    bucket += reader.varint();
    sums.set(bucket, { sum: reader.varint(), chars: reader.varint() });
  }
  return sums;
}

/** Collects the state entries that belong to the given buckets. */
export class EntryList {
  readonly #walk = new EntryWalk();
  readonly #listed: ListedEntry[] = [];
  readonly #buckets: ReadonlySet<number>;
  readonly #hasValues: boolean;

  constructor(buckets: readonly number[], hasValues: boolean) {
    this.#buckets = new Set(buckets);
    this.#hasValues = hasValues;
  }

  add(entry: StateEntry): void {
    const walk = this.#walk;
    walk.next(entry);
    if (!this.#buckets.has(walk.bucket)) return;
    const { property, key, value } = entry;
    const { before, position } = walk;
    this.#listed.push({
      property,
      ...(key !== undefined && { key }),
      hash: hashOf(value, 0),
      before,
      position,
      ...(this.#hasValues && { value: value.slice(0, MAX_VALUE_CHARS) }),
    });
  }

  encode(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.#listed));
  }
}

export function decodeList(bytes: Uint8Array): readonly ListedEntry[] {
  return JSON.parse(new TextDecoder().decode(bytes)) as ListedEntry[];
}

/**
 * A non-cryptographic hash, like the registry's: see `registry/hash-tree/tree-hash.ts`. Another
 * `seed` gives another hash.
 */
function hashOf(text: string, seed: number): number {
  let low = (seed % WORDS) ^ text.length;
  let high = Math.floor(seed / WORDS) ^ text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    low = Math.imul(low ^ unit, LOW_FACTOR);
    low ^= low >>> 15;
    high = Math.imul(((high << 13) | (high >>> 19)) + unit, HIGH_FACTOR);
  }
  low = mixed(low ^ Math.imul(high, LOW_FACTOR));
  high = mixed(high + low);
  return (high >>> 16) * WORDS + (low >>> 0);
}

/** Mixes a 32-bit word, so that changing one input bit changes about half of the output bits. */
function mixed(word: number): number {
  let mix = Math.imul(word ^ (word >>> 16), HIGH_FACTOR);
  mix = Math.imul(mix ^ (mix >>> 13), LOW_FACTOR);
  return mix ^ (mix >>> 16);
}
