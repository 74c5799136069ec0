/** Marks a free slot; ids are positive integers. */
const FREE = 0;
const FIRST_CAPACITY = 16;
/** The most slots that an empty table keeps. A larger table shrinks once its last slot is freed. */
const IDLE_CAPACITY = 1024;

/**
 * Stores values by id. Ids are positive integers that are issued in order and soon released. The
 * lowest bits of an id select its slot. If a long-lived id occupies that slot while the table is
 * less than half full, the new id goes into an overflow map.
 *
 * A `Map` is slower here. With constant additions and deletions it builds a new table every few
 * calls, and each old table points to the next. Once an old table has survived a few garbage
 * collections, it keeps all later ones alive with everything in them, and collecting costs ten
 * times as much.
 */
export class IdTable<T> {
  /** Invariant: the number of slots is a power of two. */
  #ids: number[] = filled(FIRST_CAPACITY, FREE);
  #values: (T | undefined)[] = filled(FIRST_CAPACITY, undefined);
  /** The number of slots in use. */
  #taken = 0;
  readonly #overflow = new Map<number, T>();

  get size(): number {
    return this.#taken + this.#overflow.size;
  }

  get(id: number): T | undefined {
    const slot = id & (this.#ids.length - 1);
    if (this.#ids[slot] === id) return this.#values[slot];
    return this.#overflow.size === 0 ? undefined : this.#overflow.get(id);
  }

  has(id: number): boolean {
    return this.#ids[id & (this.#ids.length - 1)] === id || this.#overflow.has(id);
  }

  /** Adds a value, or replaces the one with this id. */
  set(id: number, value: T): void {
    const slot = id & (this.#ids.length - 1);
    const there = this.#ids[slot];
    if (there === id) {
      this.#values[slot] = value;
    } else if (this.#overflow.has(id)) {
      this.#overflow.set(id, value);
    } else if (there === FREE) {
      this.#ids[slot] = id;
      this.#values[slot] = value;
      this.#taken++;
    } else if (this.#taken * 2 < this.#ids.length) {
      this.#overflow.set(id, value);
    } else {
      this.#grow();
      this.set(id, value);
    }
  }

  /** Returns whether the id had a value. */
  delete(id: number): boolean {
    const slot = id & (this.#ids.length - 1);
    if (this.#ids[slot] !== id) return this.#overflow.size > 0 && this.#overflow.delete(id);
    this.#ids[slot] = FREE;
    this.#values[slot] = undefined;
    this.#taken--;
    if (this.#taken === 0 && this.#ids.length > IDLE_CAPACITY) this.#renew();
    return true;
  }

  /** Returns a copy of the entries, in the order of their ids. */
  entries(): [id: number, value: T][] {
    const entries: [number, T][] = [...this.#overflow];
    for (let slot = 0; slot < this.#ids.length; slot++) {
      const id = this.#ids[slot]!;
      if (id !== FREE) entries.push([id, this.#values[slot] as T]);
    }
    return entries.toSorted(([a], [b]) => a - b);
  }

  clear(): void {
    this.#renew();
    this.#overflow.clear();
  }

  #renew(): void {
    this.#ids = filled(FIRST_CAPACITY, FREE);
    this.#values = filled(FIRST_CAPACITY, undefined);
    this.#taken = 0;
  }

  /** Doubles the table. Ids in different slots stay in different slots, so none collide. */
  #grow(): void {
    const ids = this.#ids;
    const values = this.#values;
    const mask = ids.length * 2 - 1;
    this.#ids = filled(ids.length * 2, FREE);
    this.#values = filled(ids.length * 2, undefined);
    for (let slot = 0; slot < ids.length; slot++) {
      const id = ids[slot]!;
      if (id === FREE) continue;
      this.#ids[id & mask] = id;
      this.#values[id & mask] = values[slot];
    }
  }
}

function filled<T>(count: number, value: T): T[] {
  return Array.from({ length: count }, () => value);
}
