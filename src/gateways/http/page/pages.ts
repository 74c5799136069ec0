/**
 * A long list that the server returns in pages. Only the pages that the user scrolls to are loaded.
 */

export interface ListPage<T> {
  readonly items: readonly T[];
  /** The cursor of the following page, sent as `after`; undefined on the last page. */
  readonly next: string | undefined;
  /** The number of items in all pages, if known. */
  readonly count?: number | undefined;
}

interface Loaded<T> extends ListPage<T> {
  readonly after: string | undefined;
}

export class Pages<T> {
  readonly #ask: (after: string | undefined) => Promise<ListPage<T>>;
  #pages: readonly Loaded<T>[] = [];
  #items: readonly T[] = [];

  constructor(ask: (after: string | undefined) => Promise<ListPage<T>>) {
    this.#ask = ask;
  }

  get items(): readonly T[] {
    return this.#items;
  }

  /** Whether the list ends with the last loaded item. */
  get isWhole(): boolean {
    return this.#pages.length > 0 && this.#pages.at(-1)!.next === undefined;
  }

  /** Whether a page was loaded, and another one follows it. */
  get hasMore(): boolean {
    return this.#pages.length > 0 && !this.isWhole;
  }

  /** The length of the whole list; undefined while unknown. */
  get count(): number | undefined {
    return this.isWhole ? this.#items.length : this.#pages[0]?.count;
  }

  /** Loads the next page, if there is one. */
  async more(): Promise<void> {
    if (!this.isWhole) await this.#load(this.#pages.length);
  }

  /**
   * Reloads the pages that hold the items from `from` to `to`. If a reloaded page ends with a
   * different item than before, the pages after it are dropped, since they would miss or repeat
   * items.
   */
  async refresh(from: number, to: number): Promise<void> {
    let start = 0;
    for (let i = 0; i < Math.max(1, this.#pages.length); i++) {
      const end = start + (this.#pages[i]?.items.length ?? 0);
      if (i === 0 ? from <= end : start < to && from < end) await this.#load(i);
      start = end;
    }
  }

  /** Replaces each loaded item by what `change` returns for it, which may be nothing. */
  update(change: (item: T) => readonly T[]): void {
    this.#pages = this.#pages.map((page) => ({ ...page, items: page.items.flatMap(change) }));
    this.#items = this.#pages.flatMap(({ items }) => items);
  }

  async #load(i: number): Promise<void> {
    const after = i === 0 ? undefined : this.#pages[i - 1]!.next;
    const page = { ...(await this.#ask(after)), after };
    const later = this.#pages.slice(i + 1);
    const isContiguous = later.length > 0 && later[0]!.after === page.next;
    this.#pages = [...this.#pages.slice(0, i), page, ...(isContiguous ? later : [])];
    this.#items = this.#pages.flatMap(({ items }) => items);
  }
}

/** Returns the index range of the items between two pixel offsets, plus `spare` on each side. */
export function itemsIn(
  top: number,
  bottom: number,
  itemHeight: number,
  count: number,
  spare: number,
): { readonly from: number; readonly to: number } {
  const from = Math.min(count, Math.max(0, Math.floor(top / itemHeight) - spare));
  const to = Math.min(count, Math.ceil(Math.max(0, bottom) / itemHeight) + spare);
  return { from, to: Math.max(from, to) };
}
