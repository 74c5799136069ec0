/**
 * A binary heap: a priority queue whose first item is the one that sorts before all others.
 *
 * The order of equal items is not that of their insertion, but it is deterministic: the same calls
 * always give the same order.
 */
export class Heap<Item> {
  /** No item sorts before its parent. The children of index `i` are at `2i + 1` and `2i + 2`. */
  #items: Item[] = [];
  readonly #isBefore: (a: Item, b: Item) => boolean;
  readonly #onMove: ((item: Item, index: number) => void) | undefined;

  /**
   * @param isBefore returns whether `a` sorts strictly before `b`
   * @param onMove gets the new index of each item that is added or moved, for use with `updateAt`
   *   and `removeAt`
   */
  constructor(
    isBefore: (a: Item, b: Item) => boolean,
    onMove?: (item: Item, index: number) => void,
  ) {
    this.#isBefore = isBefore;
    this.#onMove = onMove;
  }

  get size(): number {
    return this.#items.length;
  }

  get first(): Item | undefined {
    return this.#items[0];
  }

  push(item: Item): void {
    this.#put(item, this.#siftUp(item, this.#items.length));
  }

  /** Removes and returns the first item. */
  pop(): Item | undefined {
    const { first } = this;
    if (first !== undefined) this.removeAt(0);
    return first;
  }

  /** Removes the item at an index, which must exist. */
  removeAt(index: number): void {
    const last = this.#items.pop()!;
    if (index < this.#items.length) this.updateAt(index, last);
  }

  /** Replaces the item at an index, by another one or by itself after its priority has changed. */
  updateAt(index: number, item: Item): void {
    this.#put(item, this.#siftDown(item, this.#siftUp(item, index)));
  }

  clear(): void {
    this.#items = [];
  }

  /**
   * Returns the items that match, unsorted; undefined if there are more than `limit`. If an item
   * matches, all that sort before it must match too. The time depends only on the number found.
   */
  firstWhile(matches: (item: Item) => boolean, limit: number): Item[] | undefined {
    const items = this.#items;
    const found: Item[] = [];
    const candidates = [0];
    for (const index of candidates) {
      if (index >= items.length || !matches(items[index]!)) continue;
      if (found.push(items[index]!) > limit) return undefined;
      candidates.push(2 * index + 1, 2 * index + 2);
    }
    return found;
  }

  /** Returns all items, unsorted. */
  toArray(): Item[] {
    return this.#items.slice();
  }

  /** Moves parents down while `item` sorts before them, and returns the index that is left free. */
  #siftUp(item: Item, from: number): number {
    const items = this.#items;
    let index = from;
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      if (!this.#isBefore(item, items[parent]!)) break;
      this.#put(items[parent]!, index);
      index = parent;
    }
    return index;
  }

  /** Moves children up while they sort before `item`, and returns the index that is left free. */
  #siftDown(item: Item, from: number): number {
    const items = this.#items;
    let index = from;
    for (let child = 2 * index + 1; child < items.length; child = 2 * index + 1) {
      if (child + 1 < items.length && this.#isBefore(items[child + 1]!, items[child]!)) child++;
      if (!this.#isBefore(items[child]!, item)) break;
      this.#put(items[child]!, index);
      index = child;
    }
    return index;
  }

  #put(item: Item, index: number): void {
    this.#items[index] = item;
    this.#onMove?.(item, index);
  }
}
