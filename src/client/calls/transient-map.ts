const MIN_DELETIONS = 256;

/**
 * A map for entries that come and go quickly. It replaces its `Map` from time to
 * time, since an old one keeps all deleted entries alive: see `IdTable`. That saves a client a
 * tenth of its processor time for a lock.
 */
export class TransientMap<Key, T> {
  #values = new Map<Key, T>();
  #deletions = 0;

  get size(): number {
    return this.#values.size;
  }

  get(key: Key): T | undefined {
    return this.#values.get(key);
  }

  set(key: Key, value: T): void {
    this.#values.set(key, value);
  }

  delete(key: Key): void {
    this.#values.delete(key);
    if (++this.#deletions < MIN_DELETIONS + 8 * this.#values.size) return;
    this.#values = new Map(this.#values);
    this.#deletions = 0;
  }

  keys(): Iterable<Key> {
    return this.#values.keys();
  }

  [Symbol.iterator](): Iterator<T> {
    return this.#values.values();
  }
}
