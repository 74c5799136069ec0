import type { KeyEntry } from './key-version.ts';

/**
 * Keys with a TTL, ordered by `expiresAt` and then by key, so that every replica removes them in
 * the same order. It is a binary heap whose items know their index, so that a key that is written
 * again moves and leaves no stale item.
 */
export class ExpiryQueue {
  readonly #heap: KeyEntry[] = [];

  get size(): number {
    return this.#heap.length;
  }

  /** When the next key expires, in cluster time; `Infinity` without any. */
  get nextAt(): number {
    return this.#heap[0]?.latest.expiresAt ?? Infinity;
  }

  /** The next key to expire, if it is due at `time`. */
  due(time: number): KeyEntry | undefined {
    const top = this.#heap[0];
    return top !== undefined && top.latest.expiresAt! <= time ? top : undefined;
  }

  /** The keys that are due at `time`, in any order; undefined if there are more than `most`. */
  allDue(time: number, most: number): KeyEntry[] | undefined {
    const first = this.due(time);
    const found = first === undefined ? [] : [first];
    for (const { expirySlot } of found) {
      if (found.length > most) return undefined;
      for (const below of this.#heap.slice(2 * expirySlot + 1, 2 * expirySlot + 3)) {
        if (below.latest.expiresAt! <= time) found.push(below);
      }
    }
    return found;
  }

  /**
   * Adds, moves or removes an entry as its TTL requires; to be called after `entry.latest` changed.
   */
  update(entry: KeyEntry): void {
    const expires = entry.latest.expiresAt !== undefined;
    if (entry.expirySlot < 0) {
      if (!expires) return;
      this.#place(entry, this.#heap.length);
      this.#rise(entry);
    } else if (expires) {
      this.#rise(entry);
      this.#sink(entry);
    } else {
      this.#remove(entry);
    }
  }

  #remove(entry: KeyEntry): void {
    const slot = entry.expirySlot;
    const last = this.#heap.pop()!;
    entry.expirySlot = -1;
    if (last === entry) return;
    this.#place(last, slot);
    this.#rise(last);
    this.#sink(last);
  }

  #place(entry: KeyEntry, slot: number): void {
    this.#heap[slot] = entry;
    entry.expirySlot = slot;
  }

  #rise(entry: KeyEntry): void {
    let slot = entry.expirySlot;
    while (slot > 0) {
      const above = (slot - 1) >>> 1;
      const parent = this.#heap[above]!;
      if (!goesBefore(entry, parent)) break;
      this.#place(parent, slot);
      slot = above;
    }
    this.#place(entry, slot);
  }

  #sink(entry: KeyEntry): void {
    const heap = this.#heap;
    let slot = entry.expirySlot;
    for (;;) {
      let below = slot * 2 + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && goesBefore(heap[below + 1]!, heap[below]!)) below++;
      const child = heap[below]!;
      if (!goesBefore(child, entry)) break;
      this.#place(child, slot);
      slot = below;
    }
    this.#place(entry, slot);
  }
}

function goesBefore(a: KeyEntry, b: KeyEntry): boolean {
  const difference = a.latest.expiresAt! - b.latest.expiresAt!;
  return difference === 0 ? a.key < b.key : difference < 0;
}
