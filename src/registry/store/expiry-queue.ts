import { Heap } from '../../base/index.ts';
import type { KeyEntry } from './key-version.ts';

/**
 * Keys with a TTL, ordered by `expiresAt` and then by key, so that every replica removes them in
 * the same order. Each entry knows its index in the heap, so a key that is written again moves
 * and leaves no stale item.
 */
export class ExpiryQueue {
  readonly #heap = new Heap(isBefore, noteIndex);

  get size(): number {
    return this.#heap.size;
  }

  /** When the next key expires, in cluster time; `Infinity` without any. */
  get nextAt(): number {
    return this.#heap.first?.latest.expiresAt ?? Infinity;
  }

  /** The next key to expire, if it is due at `time`. */
  due(time: number): KeyEntry | undefined {
    const top = this.#heap.first;
    return top !== undefined && top.latest.expiresAt! <= time ? top : undefined;
  }

  /** The keys that are due at `time`, in any order; undefined if there are more than `max`. */
  allDue(time: number, max: number): KeyEntry[] | undefined {
    return this.#heap.firstWhile(({ latest }) => latest.expiresAt! <= time, max);
  }

  /**
   * Adds, moves or removes an entry as its TTL requires; to be called after `entry.latest` changed.
   */
  update(entry: KeyEntry): void {
    const expires = entry.latest.expiresAt !== undefined;
    const index = entry.expirySlot;
    if (index < 0) {
      if (expires) this.#heap.push(entry);
    } else if (expires) {
      this.#heap.updateAt(index, entry);
    } else {
      this.#heap.removeAt(index);
      entry.expirySlot = -1;
    }
  }
}

function noteIndex(entry: KeyEntry, index: number): void {
  entry.expirySlot = index;
}

function isBefore(a: KeyEntry, b: KeyEntry): boolean {
  const difference = a.latest.expiresAt! - b.latest.expiresAt!;
  return difference === 0 ? a.key < b.key : difference < 0;
}
