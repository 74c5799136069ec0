import type { TreeItem } from './tree-hash.ts';

/**
 * Changes are no longer queued once they exceed both `MIN_QUEUED` and the share `QUEUED_SHARE` of
 * all keys. A new scan is then cheaper than rehashing them, and an unused tree stops costing
 * anything.
 */
const MIN_QUEUED = 65_536;
const QUEUED_SHARE = 1 / 4;

/**
 * The keys that a hash tree must rehash: those due for its current point (the log position that it
 * reflects), and those queued for the next point.
 */
export class PendingChanges {
  /**
   * Keys to rehash for the tree's current log position. They are taken from the end of the last
   * list.
   */
  readonly #due: TreeItem[][] = [];
  /** A new tree's initial items. They are due too, but do not count towards the overflow limit. */
  readonly #first: TreeItem[];
  #dueCount = 0;
  /** Keys that changed after the tree's current log position. */
  #queued: TreeItem[] = [];
  #overflowed = false;

  /** `first`: the items that a new tree must hash initially. */
  constructor(first: Iterable<TreeItem> = []) {
    this.#first = [...first];
  }

  /** Whether there were too many changes to queue, so that the next tree needs a full scan. */
  get overflowed(): boolean {
    return this.#overflowed;
  }

  get anyDue(): boolean {
    return this.#due.length > 0 || this.#first.length > 0;
  }

  /**
   * Queues a key for rehashing after the tree's next `advance`. `keys` is the total number of keys.
   */
  add(item: TreeItem, keys: number): void {
    if (this.#overflowed) return;
    this.#queued.push(item);
    const limit = Math.max(MIN_QUEUED, keys * QUEUED_SHARE);
    if (this.#queued.length + this.#dueCount <= limit) return;
    this.#queued = [];
    this.#overflowed = true;
  }

  /**
   * Makes all queued keys due for rehashing. Called when the tree advances to a later log position.
   */
  freeze(): void {
    if (this.#queued.length > 0) this.#due.push(this.#queued);
    this.#dueCount += this.#queued.length;
    this.#queued = [];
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
