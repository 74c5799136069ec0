/** A list that never changes. Longer ones share its array, so appending copies nothing. */
export class GrowingList<T> {
  readonly #shared: T[];
  readonly #length: number;

  constructor(shared: T[] = []) {
    this.#shared = shared;
    this.#length = shared.length;
  }

  /** Returns a copy. */
  toArray(): T[] {
    return this.#shared.slice(0, this.#length);
  }

  concat(more: readonly T[]): GrowingList<T> {
    const isLongest = this.#shared.length === this.#length;
    const shared = isLongest ? this.#shared : this.toArray();
    for (const item of more) shared.push(item);
    return new GrowingList(shared);
  }
}
