import { optionNames, checkKnownOptions } from '../base/index.ts';
import { addChange, Change, hashOfKey, isNet } from './digest.ts';
import { lastHash, lastSize, notJsonError, sealed } from './json.ts';
import {
  checkKey,
  compareKeys,
  endOfPrefix,
  keySize,
  ownKey,
  type Bound,
  type SortedKey,
} from './sorted-key.ts';
import { pairOf, SortedTable, valueOf } from './sorted-table.ts';
import type { Immutable } from './state-map.ts';
import type { StateKey } from './table.ts';

/** A key or a key prefix: any text, or the first parts of a tuple. */
export type KeyStart<K> = K extends string
  ? string
  : K extends readonly [...infer Start, unknown]
    ? Readonly<K> | KeyStart<Start>
    : Readonly<K>;

/** Which entries of a `SortedMap` to visit; all by default. Entries must meet every condition. */
export interface SortedRange<K> {
  /** The lower bound, inclusive. */
  readonly from?: KeyStart<K> | undefined;
  /** The upper bound, exclusive. */
  readonly to?: KeyStart<K> | undefined;
  /** The prefix of the keys: text, or the first parts of tuples. */
  readonly prefix?: Exclude<KeyStart<K>, number> | undefined;
  /** Whether to begin with the highest key. */
  readonly reverse?: boolean | undefined;
}

const RANGE_NAMES = optionNames<SortedRange<string>>({
  from: true,
  to: true,
  prefix: true,
  reverse: true,
});

let tableIn: (map: SortedMap<SortedKey, unknown>) => SortedTable;

/** Returns the storage of a map. */
export function sortedTableOf(map: SortedMap<SortedKey, unknown>): SortedTable {
  return tableIn(map);
}

/**
 * Like `StateMap`, but sorted by key, for looking up the first entry, the next or a range: prices,
 * deadlines, names. It is also snapshotted without being copied.
 *
 * A key is a number, text, or a tuple of both, such as `[price, id]`. Numbers sort first, then text
 * by UTF-16 code units, then tuples. Tuples are compared part by part, and a tuple sorts before the
 * longer ones that begin with it. Values are JSON and frozen, as in a `StateMap`.
 *
 * @example
 * const asks = new SortedMap<[price: number, id: number], { amount: number }>();
 * asks.set([101, 7], { amount: 5 });
 * const best = asks.first(); // [[101, 7], { amount: 5 }]
 * for (const [[price, id], ask] of asks.range({ to: [102] })) console.log(price, id, ask.amount);
 */
export class SortedMap<K extends SortedKey, V> {
  readonly #table: SortedTable = new SortedTable();

  static {
    tableIn = (map) => map.#table;
  }

  /** The number of entries. */
  get size(): number {
    return this.#table.size;
  }

  /** @throws TypeError for an invalid key, as every method that takes a key does */
  has(key: Readonly<K>): boolean {
    checkKey(key);
    return this.#table.get(key) !== undefined;
  }

  get(key: Readonly<K>): Immutable<V> | undefined {
    checkKey(key);
    return valueOf(this.#table.get(key)) as Immutable<V> | undefined;
  }

  /**
   * Adds an entry, or replaces the value of an existing one.
   *
   * @throws TypeError for a value that JSON cannot express
   */
  set(key: Readonly<K>, value: V | Immutable<V>): void {
    checkKey(key);
    const own = ownKey(key);
    let kept: unknown;
    try {
      kept = sealed(value);
    } catch (cause) {
      throw notJsonError(`the value of ${JSON.stringify(own)} in a SortedMap`, cause);
    }
    if (!isNet) addChange(Change.set, hashOfKey(own), lastHash());
    this.#table.set(own, kept, lastSize() + keySize(own));
  }

  /** Returns whether there was such an entry. */
  delete(key: Readonly<K>): boolean {
    checkKey(key);
    const wasThere = this.#table.delete(key);
    if (wasThere && !isNet) addChange(Change.delete, hashOfKey(key));
    return wasThere;
  }

  clear(): void {
    addChange(Change.clear, this.size);
    this.#table.clear();
  }

  /** The entry with the lowest key. */
  first(): [K, Immutable<V>] | undefined {
    return pairOf(this.#table.first()) as [K, Immutable<V>] | undefined;
  }

  /** The entry with the highest key. */
  last(): [K, Immutable<V>] | undefined {
    return pairOf(this.#table.last()) as [K, Immutable<V>] | undefined;
  }

  /**
   * Iterates over entries in order. The map may change meanwhile: the iteration sees changes to the
   * keys that it has not reached yet.
   */
  range(options: SortedRange<K> = {}): IterableIterator<[K, Immutable<V>]> {
    checkKnownOptions('range', options, RANGE_NAMES);
    const { prefix, reverse = false } = options;
    let from: Bound | undefined = options.from;
    let to: Bound | undefined = options.to;
    if (from !== undefined) checkKey(options.from!);
    if (to !== undefined) checkKey(options.to!);
    if (prefix !== undefined) {
      checkPrefix(prefix);
      const end = endOfPrefix(prefix);
      if (from === undefined || compareKeys(from, prefix) < 0) from = prefix;
      if (to === undefined || compareKeys(to, end) > 0) to = end;
    }
    const table = this.#table;
    const entries = reverse ? table.descending(from, to) : table.ascending(from, to);
    return entries as IterableIterator<[K, Immutable<V>]>;
  }

  [Symbol.iterator](): IterableIterator<[K, Immutable<V>]> {
    return this.range();
  }
}

/** @throws TypeError for an invalid key prefix */
function checkPrefix(prefix: SortedKey): asserts prefix is string | readonly StateKey[] {
  checkKey(prefix);
  if (typeof prefix === 'number') {
    throw new TypeError(`prefix takes text or the first parts of a tuple, not ${prefix}`);
  }
}
