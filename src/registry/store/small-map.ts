/**
 * A map that mostly holds one entry or none, such as the holders of a lock. It creates a `Map` only
 * for further entries, because V8 keeps allocating new tables for a `Map` that is repeatedly
 * emptied; see `IdTable`.
 */
export class SmallMap<K, V> {
  /** The key of the entry that was added to the empty map; undefined once that entry is deleted. */
  #key: K | undefined = undefined;
  #value: V | undefined = undefined;
  /** The entries that were added while the map was not empty. */
  #more: Map<K, V> | undefined = undefined;

  get size(): number {
    return (this.#key === undefined ? 0 : 1) + (this.#more?.size ?? 0);
  }

  /** The value that was added first. */
  get oldest(): V | undefined {
    return this.#key === undefined ? this.#more?.values().next().value : this.#value;
  }

  get(key: K): V | undefined {
    return this.#key === key ? this.#value : this.#more?.get(key);
  }

  has(key: K): boolean {
    return this.#key === key || this.#more?.has(key) === true;
  }

  set(key: K, value: V): void {
    if (this.#key === key) {
      this.#value = value;
    } else if (this.size === 0) {
      this.#key = key;
      this.#value = value;
    } else {
      this.#more ??= new Map();
      this.#more.set(key, value);
    }
  }

  /** Returns whether there was such an entry. */
  delete(key: K): boolean {
    if (this.#key !== key) return this.#more?.delete(key) === true;
    this.#key = undefined;
    this.#value = undefined;
    return true;
  }

  clear(): void {
    this.#key = undefined;
    this.#value = undefined;
    this.#more = undefined;
  }

  /** The values in insertion order. The map must not get new entries during iteration. */
  *values(): Generator<V> {
    if (this.#key !== undefined) yield this.#value as V;
    if (this.#more !== undefined) yield* this.#more.values();
  }
}
