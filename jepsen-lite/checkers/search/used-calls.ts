/**
 * The calls of unknown outcome that an order contains, as linked lists that share their prefixes.
 * This lets the search keep one list for each visited position.
 */

/** The list without any call. */
const EMPTY = 0;

export class UsedCalls {
  /**
   * For each list: the kind of its last call, the list without that call, and whether it is a
   * prefix of `current`.
   */
  readonly #kinds: number[] = [-1];
  readonly #before: number[] = [EMPTY];
  readonly #isPlaced: boolean[] = [true];
  readonly #missing = new Map<number, number>();
  /** The list of the order that the search is building. */
  current: number = EMPTY;
  /**
   * The highest list that `keep` has returned. Lists up to it must not be freed on backtracking.
   */
  #kept: number = EMPTY;

  add(kind: number): void {
    this.#kinds.push(kind);
    this.#before.push(this.current);
    this.#isPlaced.push(true);
    this.current = this.#kinds.length - 1;
  }

  removeLast(): void {
    const last = this.current;
    this.current = this.#before[last]!;
    this.#isPlaced[last] = false;
    if (last !== this.#kinds.length - 1 || last <= this.#kept) return;
    this.#kinds.pop();
    this.#before.pop();
    this.#isPlaced.pop();
  }

  /** Pins the current list, and returns its id for later calls of `contains`. */
  keep(): number {
    if (this.current > this.#kept) this.#kept = this.current;
    return this.current;
  }

  /** Whether the current list has all calls of the kept one, counted by kind. */
  contains(kept: number): boolean {
    let shared = kept;
    const missing = this.#missing;
    missing.clear();
    for (; !this.#isPlaced[shared]!; shared = this.#before[shared]!) {
      const kind = this.#kinds[shared]!;
      missing.set(kind, (missing.get(kind) ?? 0) + 1);
    }
    for (let at = this.current; at !== shared && missing.size > 0; at = this.#before[at]!) {
      const kind = this.#kinds[at]!;
      const count = missing.get(kind);
      if (count === undefined) continue;
      if (count === 1) missing.delete(kind);
      else missing.set(kind, count - 1);
    }
    return missing.size === 0;
  }
}
