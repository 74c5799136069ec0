/**
 * Finds the key ranges that contain a key. Almost all watches are for one key, or for keys with a
 * common prefix, such as a map and its entries. Both are found by hash: a lookup takes one step for
 * the key and one for each distinct prefix length, however many ranges there are. Other ranges,
 * like `a` to `m`, are rare, and are searched linearly.
 */
import { prefixEnd } from '../../base/index.ts';
import type { KeyRange } from '../../registry/index.ts';

type Shape = 'key' | 'alike' | 'other';

export class RangeIndex<T extends KeyRange> {
  readonly #keys = new Map<string, T>();
  /** Ranges whose start is a prefix of all their keys, indexed by that start. */
  readonly #alike = new Map<string, T[]>();
  readonly #others = new Map<string, T>();
  /** The number of ranges in `#alike`, by the length of their start. */
  readonly #lengths = new Map<number, number>();

  /** The entry of exactly this range. */
  get(range: KeyRange): T | undefined {
    const shape = shapeOf(range);
    if (shape === 'key') return this.#keys.get(range.start);
    if (shape === 'other') return this.#others.get(nameOf(range));
    return this.#alike.get(range.start)?.find(({ end }) => end === range.end);
  }

  /** Adds an entry. The index must not have one for the same range yet. */
  addRange(entry: T): void {
    const { start } = entry;
    const shape = shapeOf(entry);
    if (shape === 'key') this.#keys.set(start, entry);
    else if (shape === 'other') this.#others.set(nameOf(entry), entry);
    else {
      const others = this.#alike.get(start);
      if (others === undefined) this.#alike.set(start, [entry]);
      else others.push(entry);
      this.#count(start.length, 1);
    }
  }

  removeRange(entry: T): void {
    const { start } = entry;
    const shape = shapeOf(entry);
    if (shape === 'key') this.#keys.delete(start);
    else if (shape === 'other') this.#others.delete(nameOf(entry));
    else {
      const before = this.#alike.get(start) ?? [];
      const left = before.filter(({ end }) => end !== entry.end);
      if (left.length === 0) this.#alike.delete(start);
      else this.#alike.set(start, left);
      this.#count(start.length, left.length - before.length);
    }
  }

  get size(): number {
    let size = this.#keys.size + this.#others.size;
    for (const count of this.#lengths.values()) size += count;
    return size;
  }

  /** Calls `visit` once for every entry whose range contains `key`. */
  visit(key: string, visit: (entry: T) => void): void {
    const exact = this.#keys.get(key);
    if (exact !== undefined) visit(exact);
    for (const length of this.#lengths.keys()) {
      if (length > key.length) continue;
      const entries = this.#alike.get(key.slice(0, length));
      if (entries === undefined) continue;
      for (const entry of entries) if (endsAfter(entry, key)) visit(entry);
    }
    for (const entry of this.#others.values()) {
      if (key >= entry.start && endsAfter(entry, key)) visit(entry);
    }
  }

  *[Symbol.iterator](): IterableIterator<T> {
    yield* this.#keys.values();
    for (const entries of this.#alike.values()) yield* entries;
    yield* this.#others.values();
  }

  #count(length: number, change: number): void {
    const count = (this.#lengths.get(length) ?? 0) + change;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}

function endsAfter({ end }: KeyRange, key: string): boolean {
  return end === undefined || key < end;
}

function shapeOf({ start, end }: KeyRange): Shape {
  if (end === `${start}\0`) return 'key';
  const last = prefixEnd(start);
  return last === undefined || (end !== undefined && end <= last) ? 'alike' : 'other';
}

function nameOf({ start, end }: KeyRange): string {
  return `${start.length}:${start}${end === undefined ? '-' : `+${end}`}`;
}
