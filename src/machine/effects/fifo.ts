/** A non-empty queue compacts its array only once it holds more than this many consumed items. */
const MAX_TAKEN = 1024;

/** A FIFO queue whose `shift` takes amortized constant time. */
export class Fifo<T> {
  #items: T[] = [];
  #taken = 0;

  push(item: T): void {
    this.#items.push(item);
  }

  shift(): T | undefined {
    const item = this.#items[this.#taken];
    if (item === undefined) return undefined;
    this.#taken += 1;
    if (
      this.#taken === this.#items.length ||
      this.#taken > Math.max(MAX_TAKEN, this.#items.length / 2)
    ) {
      this.#items = this.#items.slice(this.#taken);
      this.#taken = 0;
    }
    return item;
  }
}
