/** Counts, in this process, the callers whose counters a full state or quota rejects. */

interface Counter {
  hits: number;
  /** The end of the window, as `Date.now()` counts. */
  readonly resetAt: number;
}

/** About 4 MB of the heap. */
const MAX_COUNTERS = 20_000;

export class LocalCounters {
  #counters = new Map<string, Counter>();

  get(key: string): Counter | undefined {
    const counter = this.#counters.get(key);
    return counter !== undefined && counter.resetAt > Date.now() ? counter : undefined;
  }

  increment(key: string, by: number, windowMs: number): Counter {
    let counter = this.get(key);
    if (counter === undefined) {
      if (this.#counters.size >= MAX_COUNTERS) this.#keepBusiestHalf();
      counter = { hits: 0, resetAt: Date.now() + windowMs };
      // The copy keeps no long header alive, of which the key may be a slice.
      this.#counters.set(Buffer.from(key).toString(), counter);
    }
    counter.hits += by;
    return counter;
  }

  delete(key: string): void {
    this.#counters.delete(key);
  }

  clear(): void {
    this.#counters.clear();
  }

  /** If the oldest counters went, a blocked caller could free itself with a flood of new ids. */
  #keepBusiestHalf(): void {
    const now = Date.now();
    const open = [...this.#counters].filter(([, { resetAt }]) => resetAt > now);
    open.sort(([, a], [, b]) => b.hits - a.hits);
    this.#counters = new Map(open.slice(0, MAX_COUNTERS / 2));
  }
}
