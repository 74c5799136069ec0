import { addChange, Change, hashOfKey, isNet } from './digest.ts';
import { lastHash, lastSize, notJsonError, sealed } from './json.ts';
import { plainKeySize, Table, type StateKey } from './table.ts';

/** A value in the state, which is deeply frozen. */
export type Immutable<T> = T extends object
  ? { readonly [Name in keyof T]: Immutable<T[Name]> }
  : T;

let tableIn: (map: StateMap<StateKey, unknown>) => Table;

/** Returns the storage of a map. */
export function tableOf(map: StateMap<StateKey, unknown>): Table {
  return tableIn(map);
}

/**
 * A `Map` for the bulk of a state. It holds up to millions of entries, and is snapshotted without
 * being copied. Entries are in insertion order, on every replica.
 *
 * Keys are text or numbers, and values are JSON. `set` freezes the value, so change an entry by
 * setting a new one: `jobs.set(id, { ...job, attempts: 1 })`.
 */
export class StateMap<K extends StateKey, V> {
  readonly #table: Table = new Table();

  static {
    tableIn = (map) => map.#table;
  }

  /** The number of entries. */
  get size(): number {
    return this.#table.size;
  }

  has(key: K): boolean {
    return this.#table.has(key);
  }

  get(key: K): Immutable<V> | undefined {
    return this.#table.get(key) as Immutable<V> | undefined;
  }

  /**
   * Adds an entry at the end, or replaces the value of an existing one.
   *
   * @throws TypeError for a value that JSON cannot express
   */
  set(key: K, value: V | Immutable<V>): void {
    if (typeof key !== 'string' && !Number.isFinite(key)) {
      const given = typeof key === 'number' ? key : typeof key;
      throw new TypeError(`a key of a StateMap is text or a finite number, not ${given}`);
    }
    let kept: unknown;
    try {
      kept = sealed(value);
    } catch (cause) {
      throw notJsonError(`the value of '${key}' in a StateMap`, cause);
    }
    // Normalize -0 to 0: JSON has no -0, so a replica restored from a snapshot would have another
    // key.
    const ownKey = key === 0 ? 0 : key;
    if (!isNet) addChange(Change.set, hashOfKey(ownKey), lastHash());
    this.#table.set(ownKey, kept, lastSize() + plainKeySize(ownKey));
  }

  /** Returns whether there was such an entry. */
  delete(key: K): boolean {
    const wasThere = this.#table.delete(key);
    if (wasThere && !isNet) addChange(Change.delete, hashOfKey(key));
    return wasThere;
  }

  clear(): void {
    addChange(Change.clear, this.size);
    this.#table.clear();
  }

  entries(): IterableIterator<[K, Immutable<V>]> {
    return this.#table.entries() as IterableIterator<[K, Immutable<V>]>;
  }

  keys(): IterableIterator<K> {
    return this.#table.keys() as IterableIterator<K>;
  }

  *values(): IterableIterator<Immutable<V>> {
    for (const [, value] of this.entries()) yield value;
  }

  forEach(callback: (value: Immutable<V>, key: K, map: this) => void): void {
    for (const [key, value] of this.entries()) callback(value, key, this);
  }

  [Symbol.iterator](): IterableIterator<[K, Immutable<V>]> {
    return this.entries();
  }
}
