import type { TreeItem } from './tree-hash.ts';

/**
 * When more changes are noted than this number, and than this part of all keys, a new scan is
 * cheaper than the notes. So a tree that is no longer used stops costing anything.
 */
const MIN_NOTED = 65_536;
const NOTED_PART = 1 / 4;

/** The keys to hash again: those due at the present point, and those noted for the next one. */
export class PendingChanges {
  /** Keys due at the present point. They are taken from the end of the last list. */
  readonly #due: TreeItem[][] = [];
  /** Also due, but not counted, because they are no changes. */
  readonly #first: TreeItem[];
  #dueCount = 0;
  /** Keys that changed after the point. */
  #noted: TreeItem[] = [];
  #overflowed = false;

  /** `first`: keys that are due at the first point. */
  constructor(first: Iterable<TreeItem> = []) {
    this.#first = [...first];
  }

  /** There were more changes than are noted, so the next point needs a scan. */
  get overflowed(): boolean {
    return this.#overflowed;
  }

  get anyDue(): boolean {
    return this.#due.length > 0 || this.#first.length > 0;
  }

  /** Notes a key for the next point. `keys` is the number of all keys. */
  add(item: TreeItem, keys: number): void {
    if (this.#overflowed) return;
    this.#noted.push(item);
    const limit = Math.max(MIN_NOTED, keys * NOTED_PART);
    if (this.#noted.length + this.#dueCount <= limit) return;
    this.#noted = [];
    this.#overflowed = true;
  }

  /** Makes all noted keys due, for the next point. */
  freeze(): void {
    if (this.#noted.length > 0) this.#due.push(this.#noted);
    this.#dueCount += this.#noted.length;
    this.#noted = [];
  }

  /** Removes and returns a key that is due. */
  next(): TreeItem | undefined {
    const last = this.#due.at(-1);
    if (last === undefined) return this.#first.pop();
    if (last.length === 1) this.#due.pop();
    this.#dueCount--;
    return last.pop();
  }
}
