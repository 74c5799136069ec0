import type { ByteString } from '../schema/basics.ts';

/**
 * The most items in a chunk. It is small because an insert moves half of them. A much smaller value
 * would give too many chunks.
 */
const MAX_CHUNK = 128;
/** Neighbouring chunks with at most this many items together are merged. */
const MERGE_BELOW = MAX_CHUNK / 2;

/** Lets an index hold numbers as placeholders for items that are created lazily. */
export interface PackedItems<T> {
  keyAt(packed: number): ByteString;
  /**
   * Whether the item is still only a placeholder. False once it was created, even if the index
   * still holds its number. `count` always includes packed items.
   */
  isPacked(packed: number): boolean;
  itemAt(packed: number): T;
}

const NONE_PACKED: PackedItems<never> = {
  keyAt: unexpected,
  isPacked: unexpected,
  itemAt: unexpected,
};

function unexpected(): never {
  throw new Error('this index has no packed items');
}

interface Keyed {
  readonly key: ByteString;
}

/**
 * Items in the order of their keys, as a sorted list of sorted chunks. Finding an item takes two
 * binary searches. Inserting and removing move the items of one chunk at most; the list of chunks
 * changes only when a chunk is split, merged or emptied. So the cost hardly depends on the number
 * of items.
 */
export class OrderedIndex<T extends Keyed> {
  /** The items or their placeholders, in sorted chunks. No chunk is empty. */
  readonly #chunks: (T | number)[][] = [];
  /** For each chunk a key that is at most its first, and above the last key of the chunk before. */
  readonly #lows: ByteString[] = [];
  /** For each chunk the number of its items that `counted` accepts. */
  readonly #counts: number[] = [];
  readonly #counted: (item: T) => boolean;
  readonly #packed: PackedItems<T>;

  /** `counted` says which items `count` includes. When that changes for an item, call `recount`. */
  constructor(counted: (item: T) => boolean = () => true, packed: PackedItems<T> = NONE_PACKED) {
    this.#counted = counted;
    this.#packed = packed;
  }

  /** Adds an item whose key must not be in the index. */
  insert(item: T): void {
    const { key } = item;
    const at = Math.max(this.#chunkOf(key), 0);
    const chunk = this.#chunks[at];
    if (chunk === undefined) {
      this.#chunks.push([item]);
      this.#lows.push(key);
      this.#counts.push(this.#countOf(item));
      return;
    }
    if (chunk.length >= MAX_CHUNK) {
      this.#split(at, key);
      this.insert(item);
      return;
    }
    const position = this.#lowerBound(chunk, key);
    if (position === chunk.length) chunk.push(item);
    else insertAt(chunk, position, item);
    if (position === 0) this.#lows[at] = key;
    this.#counts[at]! += this.#countOf(item);
  }

  /** Adds a packed item whose key is above all others. */
  appendPacked(key: ByteString, packed: number): void {
    const last = this.#chunks.length - 1;
    const chunk = this.#chunks[last];
    if (chunk === undefined || chunk.length >= MAX_CHUNK) {
      this.#chunks.push([packed]);
      this.#lows.push(key);
      this.#counts.push(1);
    } else {
      chunk.push(packed);
      this.#counts[last]! += 1;
    }
  }

  /** Replaces an item's placeholder number with the item. */
  unpacked(item: T): void {
    const chunk = this.#chunks[this.#chunkOf(item.key)];
    const position = chunk === undefined ? 0 : this.#lowerBound(chunk, item.key);
    if (typeof chunk?.[position] === 'number') chunk[position] = item;
  }

  #keyOf(item: T | number): ByteString {
    return typeof item === 'number' ? this.#packed.keyAt(item) : item.key;
  }

  #itemAt(chunk: (T | number)[], position: number): T {
    const item = chunk[position]!;
    if (typeof item !== 'number') return item;
    const unpacked = this.#packed.itemAt(item);
    chunk[position] = unpacked;
    return unpacked;
  }

  remove(key: ByteString): void {
    const at = this.#chunkOf(key);
    const chunk = this.#chunks[at];
    if (chunk === undefined) return;
    const position = this.#lowerBound(chunk, key);
    if (position === chunk.length || this.#keyOf(chunk[position]!) !== key) return;
    this.#counts[at]! -= this.#countOf(this.#itemAt(chunk, position));
    chunk.splice(position, 1);
    if (chunk.length === 0) this.#dropChunk(at);
    else if (chunk.length < MERGE_BELOW / 2) this.#mergeAround(at);
  }

  /**
   * Passes items to `visit` in order, beginning with the first key that is not below `start`, until
   * it returns false. The index must not change meanwhile.
   */
  scan(start: ByteString, visit: (item: T) => boolean): void {
    let at = Math.max(this.#chunkOf(start), 0);
    let chunk = this.#chunks[at];
    let position = chunk === undefined ? 0 : this.#lowerBound(chunk, start);
    while (chunk !== undefined) {
      for (; position < chunk.length; position++) if (!visit(this.#itemAt(chunk, position))) return;
      position = 0;
      chunk = this.#chunks[++at];
    }
  }

  /**
   * The next items in order, beginning with the first key that is not below `start`; none after the
   * last. Packed items stay packed.
   */
  chunkFrom(start: ByteString): (T | number)[] {
    for (let at = Math.max(this.#chunkOf(start), 0); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      const items: (T | number)[] = [];
      for (let position = this.#lowerBound(chunk, start); position < chunk.length; position++) {
        const item = chunk[position]!;
        items.push(this.#isPacked(item) ? item : this.#itemAt(chunk, position));
      }
      if (items.length > 0) return items;
    }
    return [];
  }

  /**
   * Like `scan`, for items before `end` (undefined: to the last). It skips chunks without counted
   * items, but passes on uncounted items of other chunks.
   */
  scanCounted(start: ByteString, end: ByteString | undefined, visit: (item: T) => boolean): void {
    for (let at = Math.max(this.#chunkOf(start), 0); at < this.#chunks.length; at++) {
      if (end !== undefined && this.#lows[at]! >= end) return;
      if (this.#counts[at] === 0) continue;
      const chunk = this.#chunks[at]!;
      for (let position = this.#lowerBound(chunk, start); position < chunk.length; position++) {
        const item = this.#itemAt(chunk, position);
        if ((end !== undefined && item.key >= end) || !visit(item)) return;
      }
    }
  }

  /**
   * Passes the items of a range to `visit` from the last to the first, until it returns false. With
   * `skips` it leaves out chunks without counted items.
   */
  scanBackwards(
    start: ByteString,
    end: ByteString | undefined,
    skips: boolean,
    visit: (item: T) => boolean,
  ): void {
    const first = Math.max(this.#chunkOf(start), 0);
    for (let at = this.#lastChunkOf(end); at >= first; at--) {
      if (skips && this.#counts[at] === 0) continue;
      const chunk = this.#chunks[at]!;
      let position = end === undefined ? chunk.length : this.#lowerBound(chunk, end);
      while (--position >= 0) {
        const item = this.#itemAt(chunk, position);
        if (item.key < start || !visit(item)) return;
      }
    }
  }

  /** Updates the counts after `counted` has become true (1) or false (-1) for an item. */
  recount(key: ByteString, by: 1 | -1): void {
    this.#counts[this.#chunkOf(key)]! += by;
  }

  /**
   * The number of counted items with keys from `start` (included) to `end` (excluded; undefined: to
   * the last).
   */
  count(start: ByteString, end: ByteString | undefined): number {
    const first = Math.max(this.#chunkOf(start), 0);
    const last = this.#lastChunkOf(end);
    if (last < first) return 0;
    let count = this.#countWithin(this.#chunks[first]!, start, end);
    for (let at = first + 1; at < last; at++) count += this.#counts[at]!;
    return last === first ? count : count + this.#countWithin(this.#chunks[last]!, start, end);
  }

  #countWithin(chunk: (T | number)[], start: ByteString, end: ByteString | undefined): number {
    const stop = end === undefined ? chunk.length : this.#lowerBound(chunk, end);
    let count = 0;
    for (let position = this.#lowerBound(chunk, start); position < stop; position++) {
      count += this.#isPacked(chunk[position]!) ? 1 : this.#countOf(this.#itemAt(chunk, position));
    }
    return count;
  }

  /** The index of the last chunk that may have keys before `end`; -1 when there is none. */
  #lastChunkOf(end: ByteString | undefined): number {
    return end === undefined ? this.#chunks.length - 1 : this.#chunkOf(end);
  }

  #isPacked(item: T | number): boolean {
    return typeof item === 'number' && this.#packed.isPacked(item);
  }

  #countOf(item: T): number {
    return this.#counted(item) ? 1 : 0;
  }

  /**
   * The index of the last chunk whose bound in `#lows` is not above `key`; -1 when there is none.
   */
  #chunkOf(key: ByteString): number {
    const lows = this.#lows;
    let from = 0;
    let to = lows.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (lows[middle]! <= key) from = middle + 1;
      else to = middle;
    }
    return from - 1;
  }

  /**
   * Splits a full chunk before `key` is inserted. With ascending keys, the old chunk stays full.
   */
  #split(at: number, key: ByteString): void {
    const chunk = this.#chunks[at]!;
    const growing = at === this.#chunks.length - 1 && this.#keyOf(chunk.at(-1)!) < key;
    const upper = chunk.splice(growing ? chunk.length - 1 : chunk.length >>> 1);
    this.#chunks.splice(at + 1, 0, upper);
    const low = this.#keyOf(upper[0]!);
    this.#lows.splice(at + 1, 0, low);
    const moved = this.#countWithin(upper, low, undefined);
    this.#counts[at]! -= moved;
    this.#counts.splice(at + 1, 0, moved);
  }

  #mergeAround(at: number): void {
    const left = this.#fits(at - 1) ? at - 1 : at;
    if (!this.#fits(left)) return;
    const merged = this.#chunks[left]!;
    for (const item of this.#chunks[left + 1]!) merged.push(item);
    this.#counts[left]! += this.#counts[left + 1]!;
    this.#dropChunk(left + 1);
  }

  #fits(at: number): boolean {
    const one = this.#chunks[at];
    const next = this.#chunks[at + 1];
    return one !== undefined && next !== undefined && one.length + next.length <= MERGE_BELOW;
  }

  #dropChunk(at: number): void {
    this.#chunks.splice(at, 1);
    this.#lows.splice(at, 1);
    this.#counts.splice(at, 1);
  }

  /** The index of the first item whose key is not below `key`. */
  #lowerBound(chunk: readonly (T | number)[], key: ByteString): number {
    let from = 0;
    let to = chunk.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (this.#keyOf(chunk[middle]!) < key) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}

function insertAt<T>(chunk: T[], position: number, item: T): void {
  let at = chunk.length;
  chunk.push(item);
  for (; at > position; at--) chunk[at] = chunk[at - 1]!;
  chunk[position] = item;
}
