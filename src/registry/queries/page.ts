import { MAX_PAGE_BYTES } from './key-limits.ts';

/** One response page. It ends before the item that would exceed a limit, but has at least one. */
export class Page<Item> {
  readonly items: Item[] = [];
  /** Whether an item did not fit. */
  more = false;
  readonly #limit: number;
  #bytesLeft = MAX_PAGE_BYTES;

  /** `limit` is the maximum number of items; 0 for no limit. */
  constructor(limit: number) {
    this.#limit = limit === 0 ? Infinity : limit;
  }

  /** Whether the page has reached its item limit. */
  get isFull(): boolean {
    return this.items.length >= this.#limit;
  }

  /** Adds an item if it fits, and returns whether it did. */
  add(item: Item, bytes: number): boolean {
    this.#bytesLeft -= bytes;
    this.more = this.isFull || (this.#bytesLeft < 0 && this.items.length > 0);
    if (!this.more) this.items.push(item);
    return !this.more;
  }
}
