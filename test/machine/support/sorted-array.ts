import type { SortedKey, SortedRange } from '../../../src/machine/index.ts';

type Pair = [SortedKey, number];
type Rank = readonly (string | number)[];

interface Entry {
  readonly rank: Rank;
  readonly pair: Pair;
}

/** A `SortedMap` as a plain array, which is searched from its start each time. */
export class SortedArray {
  #entries: readonly Entry[] = [];

  copy(): SortedArray {
    const copy = new SortedArray();
    copy.#entries = this.#entries;
    return copy;
  }

  get pairs(): readonly Pair[] {
    return this.#entries.map(({ pair }) => pair);
  }

  get size(): number {
    return this.#entries.length;
  }

  set(key: SortedKey, value: number): void {
    const rank = rankOf(key);
    const at = this.#entries.findIndex((one) => order(one.rank, rank) >= 0);
    const position = at === -1 ? this.size : at;
    const removed = at !== -1 && order(this.#entries[at]!.rank, rank) === 0 ? 1 : 0;
    this.#entries = this.#entries.toSpliced(position, removed, { rank, pair: [key, value] });
  }

  get(key: SortedKey): number | undefined {
    const rank = rankOf(key);
    return this.#entries.find((one) => order(one.rank, rank) === 0)?.pair[1];
  }

  delete(key: SortedKey): boolean {
    const rank = rankOf(key);
    const at = this.#entries.findIndex((one) => order(one.rank, rank) === 0);
    if (at !== -1) this.#entries = this.#entries.toSpliced(at, 1);
    return at !== -1;
  }

  clear(): void {
    this.#entries = [];
  }

  first(): Pair | undefined {
    return this.#entries[0]?.pair;
  }

  last(): Pair | undefined {
    return this.#entries.at(-1)?.pair;
  }

  /** Looks for the next entry anew after each one, since the array may have changed. */
  *range(range: SortedRange<SortedKey>): Generator<Pair, undefined> {
    const sign = range.reverse === true ? -1 : 1;
    let last: Rank | undefined;
    for (;;) {
      const isNext = ({ rank, pair: [key] }: Entry): boolean => {
        return (last === undefined || order(rank, last) * sign > 0) && isIn(key, rank, range);
      };
      const next = sign === 1 ? this.#entries.find(isNext) : this.#entries.findLast(isNext);
      if (next === undefined) return;
      yield next.pair;
      last = next.rank;
    }
  }
}

function isIn(key: SortedKey, rank: Rank, { from, to, prefix }: SortedRange<SortedKey>): boolean {
  if (from !== undefined && order(rank, rankOf(from)) < 0) return false;
  if (to !== undefined && order(rank, rankOf(to)) >= 0) return false;
  if (prefix === undefined) return true;
  if (typeof prefix === 'string') return typeof key === 'string' && key.startsWith(prefix);
  return typeof key === 'object' && prefix.every((part, i) => key[i] === part);
}

/** The kind of the key, and then of each part, stands before it. */
function rankOf(key: SortedKey): (string | number)[] {
  if (typeof key !== 'object') return [typeof key === 'number' ? 0 : 1, key];
  return [2, ...key.flatMap((part) => rankOf(part))];
}

function order(a: Rank, b: Rank): number {
  for (const [i, part] of a.entries()) {
    const other = b[i];
    if (other === undefined || part > other) return 1;
    if (part < other) return -1;
  }
  return a.length - b.length;
}
