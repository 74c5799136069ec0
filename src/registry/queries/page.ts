import { MAX_PAGE_BYTES } from './key-limits.ts';

/**
 * One page of an answer. It ends before the item that would exceed a limit, and has at least one.
 */
export class Page<Item> {
  readonly items: Item[] = [];
  /** Whether an item found no room. */
  more = false;
  readonly #limit: number;
  #bytesLeft = MAX_PAGE_BYTES;

  /** `limit`: the greatest number of items; 0 for any. */
  constructor(limit: number) {
    this.#limit = limit === 0 ? Infinity : limit;
  }

  /** Whether it has as many items as it may have. */
  get isFull(): boolean {
    return this.items.length >= this.#limit;
  }

  /** Returns whether there was room for the item. */
  add(item: Item, bytes: number): boolean {
    this.#bytesLeft -= bytes;
    this.more = this.isFull || (this.#bytesLeft < 0 && this.items.length > 0);
    if (!this.more) this.items.push(item);
    return !this.more;
  }
}
