import type { KeyEntry } from './key-version.ts';
import type { PackedKey, PackedKeys } from './packed-keys.ts';
import type { ByteString } from '../schema/basics.ts';

const SHARD_BITS = 6;
const SHARDS = 1 << SHARD_BITS;
/** The number of entries in a bucket, as a power of 2. Their hashes are adjacent in memory. */
const BUCKET_BITS = 3;
const BUCKET = 1 << BUCKET_BITS;

/**
 * During a restore, keys are buffered until their shard has this many, or until it is searched.
 * Adding them in one batch takes half the time, since the shard then stays in the CPU cache.
 */
const LOAD_BATCH_SIZE = 1024;

type Item = KeyEntry | PackedKey;
type Packed = Pick<PackedKeys, 'keyAt' | 'unpack'>;

/**
 * A hash table from keys to entries. Each key belongs to one small bucket, chosen by its hash.
 * Entries that do not fit into their bucket go to a `Map`. These are few, unless a client chooses
 * keys by their hashes.
 *
 * With `Map`s alone, a snapshot of a million keys took 30% longer to restore, because every key
 * then needs a string.
 */
export class KeyTable {
  /**
   * The table is sharded so that each resize is short. Resizing one large table would delay
   * heartbeats.
   */
  readonly #shards: readonly Shard[];
  #size = 0;

  constructor(packed: Packed) {
    this.#shards = Array.from({ length: SHARDS }, () => new Shard(packed));
  }

  /** The number of keys, including deleted keys that history still holds. */
  get size(): number {
    return this.#size;
  }

  #shardOf(hash: number): Shard {
    return this.#shards[hash >>> (32 - SHARD_BITS)]!;
  }

  get(key: ByteString): KeyEntry | undefined {
    const hash = hashOf(key);
    return this.#shardOf(hash).find(hash, key);
  }

  /** Like `add`, for bulk loading; see `LOAD_BATCH_SIZE`. */
  load(key: ByteString, item: PackedKey): void {
    const hash = hashOf(key);
    this.#shardOf(hash).load(hash, item);
    this.#size++;
  }

  /** Adds an entry whose key must not be in the table. */
  add(entry: KeyEntry): void {
    const hash = hashOf(entry.key);
    this.#shardOf(hash).add(hash, entry);
    this.#size++;
  }

  delete(key: ByteString): void {
    const hash = hashOf(key);
    if (this.#shardOf(hash).delete(hash, key)) this.#size--;
  }
}

class Shard {
  /** The hash of the item in each slot of `#items`; 0 for an empty slot. */
  #hashes = new Int32Array(BUCKET);
  #items: (Item | undefined)[] = Array.from({ length: BUCKET });
  #size = 0;
  readonly #others = new Map<ByteString, Item>();
  readonly #packed: Packed;
  /** Items that `load` has buffered and that are not in the table yet, and their hashes. */
  #loaded: PackedKey[] = [];
  #loadedHashes: number[] = [];

  constructor(packed: Packed) {
    this.#packed = packed;
  }

  load(hash: number, item: PackedKey): void {
    this.#loaded.push(item);
    this.#loadedHashes.push(hash);
    if (this.#loaded.length === LOAD_BATCH_SIZE) this.#addLoaded();
  }

  #addLoaded(): void {
    const [items, hashes] = [this.#loaded, this.#loadedHashes];
    this.#loaded = [];
    this.#loadedHashes = [];
    this.#size += items.length;
    if (this.#size * 2 > this.#hashes.length) this.#grow();
    for (const [at, item] of items.entries()) {
      if (!this.#put(hashes[at]!, item)) this.#others.set(this.#packed.keyAt(item), item);
    }
  }

  find(hash: number, key: ByteString): KeyEntry | undefined {
    if (this.#loaded.length > 0) this.#addLoaded();
    const slot = this.#slotOf(hash, key);
    const item = slot < 0 ? this.#otherOf(key) : this.#items[slot];
    if (typeof item !== 'number') return item;
    const entry = this.#packed.unpack(item);
    if (slot < 0) this.#others.set(key, entry);
    else this.#items[slot] = entry;
    return entry;
  }

  #otherOf(key: ByteString): Item | undefined {
    return this.#others.size === 0 ? undefined : this.#others.get(key);
  }

  add(hash: number, entry: KeyEntry): void {
    this.#size++;
    if (this.#put(hash, entry)) return;
    if (this.#size * 2 > this.#hashes.length) this.#grow();
    if (!this.#put(hash, entry)) this.#others.set(entry.key, entry);
  }

  delete(hash: number, key: ByteString): boolean {
    if (this.#loaded.length > 0) this.#addLoaded();
    const slot = this.#slotOf(hash, key);
    if (slot < 0 && !this.#others.delete(key)) return false;
    if (slot >= 0) {
      this.#hashes[slot] = 0;
      this.#items[slot] = undefined;
    }
    this.#size--;
    return true;
  }

  /** The index at which the key's bucket begins. */
  #bucketOf(hash: number): number {
    return (hash << BUCKET_BITS) & (this.#hashes.length - 1);
  }

  /** The slot of the key's entry; -1 when the entry is not in the key's bucket. */
  #slotOf(hash: number, key: ByteString): number {
    const hashes = this.#hashes;
    let slot = this.#bucketOf(hash);
    for (const end = slot + BUCKET; slot < end; slot++) {
      if (hashes[slot] === hash && this.#hasKey(this.#items[slot]!, key)) return slot;
    }
    return -1;
  }

  #hasKey(item: Item, key: ByteString): boolean {
    return (typeof item === 'number' ? this.#packed.keyAt(item) : item.key) === key;
  }

  /** Stores an item in a free slot of its bucket. Returns false if the bucket is full. */
  #put(hash: number, item: Item): boolean {
    const hashes = this.#hashes;
    let slot = this.#bucketOf(hash);
    for (const end = slot + BUCKET; slot < end; slot++) {
      if (hashes[slot] !== 0) continue;
      hashes[slot] = hash;
      this.#items[slot] = item;
      return true;
    }
    return false;
  }

  /** Grows the table to fit all items, to at least twice its capacity. */
  #grow(): void {
    const [hashes, items, others] = [this.#hashes, this.#items, [...this.#others]];
    let length = hashes.length * 2;
    while (length < this.#size * 2) length *= 2;
    this.#hashes = new Int32Array(length);
    // oxlint-disable-next-line unicorn/no-new-array -- takes half the time of `Array.from`
    this.#items = new Array<Item | undefined>(length).fill(undefined);
    this.#others.clear();
    for (let slot = 0; slot < hashes.length; slot++) {
      // `#put` cannot fail here: a new bucket gets items from only one old bucket.
      if (hashes[slot] !== 0) this.#put(hashes[slot]!, items[slot]!);
    }
    for (const [key, item] of others) {
      if (!this.#put(hashOf(key), item)) this.#others.set(key, item);
    }
  }
}

const PRIME = 0x01000193;

/** A hash of 32 bits, never 0. */
function hashOf(key: ByteString): number {
  let hash = key.length;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), PRIME);
  return mixed(hash);
}

function mixed(sum: number): number {
  let hash = Math.imul(sum ^ (sum >>> 15), 0x2c1b3c6d);
  hash ^= hash >>> 13;
  return hash === 0 ? 1 : hash;
}
