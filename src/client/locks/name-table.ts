import type { ByteString } from '../../registry/schema/index.ts';

const MIN_DELETIONS = 256;

/**
 * A map by lock name, for entries that come and go quickly. It replaces its `Map` from time to
 * time, since an old one keeps all deleted entries alive: see `IdTable`. That saves a client a
 * tenth of its processor time for a lock.
 */
export class NameTable<T> {
  #values = new Map<ByteString, T>();
  #deletions = 0;

  get size(): number {
    return this.#values.size;
  }

  get(name: ByteString): T | undefined {
    return this.#values.get(name);
  }

  set(name: ByteString, value: T): void {
    this.#values.set(name, value);
  }

  delete(name: ByteString): void {
    this.#values.delete(name);
    if (++this.#deletions < MIN_DELETIONS + 8 * this.#values.size) return;
    this.#values = new Map(this.#values);
    this.#deletions = 0;
  }

  [Symbol.iterator](): Iterator<T> {
    return this.#values.values();
  }
}
