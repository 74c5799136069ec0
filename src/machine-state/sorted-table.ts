import { countEntry, isNet } from './digest.ts';
import { ENTRY_BYTES, HeapMeter } from './heap-meter.ts';
import type { Change, Journal } from './undo-journal.ts';
import { LONG_ENTRY_BYTES, peekValue, readValue, storedValue } from './off-heap.ts';
import type { CapturedPage } from './table.ts';
import { compareKeys, givenKey, type Bound, type SortedKey } from './sorted-key.ts';

/** Maximum number of entries in a page. A change after a `capture` copies one page. */
const PAGE = 128;
/** A page with fewer entries than this is merged with a neighbour that has space. */
const SPARSE = PAGE / 4;
const MERGED = (PAGE * 3) / 4;

/** One entry of the table. It is immutable: setting a new value creates a new entry. */
interface SortedEntry {
  readonly key: SortedKey;
  /** The value as it is stored, possibly an `OffHeapValue`. Read it with `valueOf`. */
  readonly value: unknown;
  /** The size of key and value in a snapshot. */
  readonly size: number;
}

/** A run of sorted entries. It has at least one, except in the middle of a change. */
interface Page {
  /**
   * The page's lower bound, for binary search. It is greater than every key of the previous page,
   * and at most this page's first key. Unused in the first page.
   */
  from: SortedKey;
  entries: SortedEntry[];
  /**
   * The table's `#captures` when `entries` was created. If the count has grown since, a capture
   * shares the array, so it must be copied before a change.
   */
  captures: number;
}

/** A key and its value, as the user's program gets them. */
type Pair = [SortedKey, unknown];

interface Contents {
  readonly pages: Page[];
  readonly size: number;
  readonly bytes: number;
  readonly heap: HeapMeter;
}

/**
 * Entries sorted by their keys, in pages: the storage of a `SortedMap`.
 *
 * Pages are copy-on-write: `capture` copies only the list of pages, and each page is copied when it
 * next changes. Page boundaries differ between replicas, so nothing that `apply` sees depends on
 * them.
 */
export class SortedTable {
  #pages: Page[] = [];
  #size = 0;
  #bytes = 0;
  #heap = new HeapMeter();
  #captures = 0;
  /** Incremented whenever entries may have changed position, so that iterators can reposition. */
  #moves = 0;
  /**
   * The undo journal. Undefined for a map outside of a state machine, as in a unit test of `apply`.
   */
  #journal: Journal | undefined = undefined;
  #name: number | undefined = undefined;

  /** See `Table.bind`. */
  bind(journal: Journal, name: number): void {
    this.#journal = journal;
    this.#name = name;
  }

  get size(): number {
    return this.#size;
  }

  /** The approximate size of the entries in a snapshot. */
  get bytes(): number {
    return this.#bytes;
  }

  /** An upper estimate of heap usage, including values that this process stores off-heap. */
  get heapBytes(): number {
    return this.#heap.bytes + ENTRY_BYTES * this.#size;
  }

  get(key: SortedKey): SortedEntry | undefined {
    const entries = this.#pages[this.#pageOf(key)]?.entries;
    if (entries === undefined) return undefined;
    const entry = entries[positionOf(entries, key)];
    return entry !== undefined && compareKeys(entry.key, key) === 0 ? entry : undefined;
  }

  /** The entry with the lowest key. */
  first(): SortedEntry | undefined {
    return this.#pages[0]?.entries[0];
  }

  /** The entry with the highest key. */
  last(): SortedEntry | undefined {
    const entries = this.#pages[this.#pages.length - 1]?.entries;
    return entries?.[entries.length - 1];
  }

  /**
   * Sets an entry, and records the change in the journal. `key` is stored without a copy. `size` is
   * the size of key and value in a snapshot.
   */
  set(key: SortedKey, value: unknown, size: number): void {
    this.#journal?.assertOpen();
    const before = this.put({ key, value: storedValue(value, size, this), size });
    this.#journal?.add(new EntryChange(this, key, before));
  }

  delete(key: SortedKey): boolean {
    this.#journal?.assertOpen();
    const before = this.remove(key);
    if (before === undefined) return false;
    this.#journal?.add(new EntryChange(this, before.key, before));
    return true;
  }

  clear(): void {
    const before = { pages: this.#pages, size: this.#size, bytes: this.#bytes, heap: this.#heap };
    this.#journal?.add({ undo: () => this.#replace(before) });
    for (const { entries } of isNet && this.#name !== undefined ? this.#pages : []) {
      for (const { key, value } of entries) countEntry(this.#name!, key, peekValue(value), -1);
    }
    this.#replace({ pages: [], size: 0, bytes: 0, heap: new HeapMeter() });
  }

  #replace({ pages, size, bytes, heap }: Contents): void {
    this.#pages = pages;
    this.#size = size;
    this.#bytes = bytes;
    this.#heap = heap;
    this.#moves += 1;
  }

  /** Changes the table, but not the undo journal. Returns the key's previous entry, if any. */
  put(entry: SortedEntry): SortedEntry | undefined {
    this.#count(entry, 1);
    const pageAt = this.#pageOf(entry.key);
    const page = this.#pages[pageAt];
    if (page === undefined) {
      this.#add(0, [entry]);
      this.#size += 1;
      return undefined;
    }
    const at = positionOf(page.entries, entry.key);
    const present = page.entries[at];
    if (present !== undefined && compareKeys(present.key, entry.key) === 0) {
      this.#own(page)[at] = entry;
      this.#count(present, -1);
      return present;
    }
    this.#size += 1;
    this.#insert(pageAt, at, entry);
    return undefined;
  }

  #count({ key, value, size }: SortedEntry, sign: 1 | -1): void {
    this.#bytes += sign * size;
    this.#heap.count(key, sign);
    const plain = peekValue(value);
    this.#heap.count(plain, sign);
    if (this.#name !== undefined) countEntry(this.#name, key, plain, sign);
  }

  #insert(pageAt: number, at: number, entry: SortedEntry): void {
    const page = this.#pages[pageAt]!;
    this.#moves += 1;
    if (page.entries.length < PAGE) {
      const entries = this.#own(page);
      if (at === entries.length) entries.push(entry);
      else entries.splice(at, 0, entry);
      return;
    }
    // A key after all keys of a full page starts a new page instead of splitting it. So ascending
    // inserts, as from a snapshot, leave full pages.
    if (at === PAGE) {
      this.#add(pageAt + 1, [entry]);
      return;
    }
    const half = PAGE / 2;
    this.#add(pageAt + 1, page.entries.slice(half));
    page.entries = page.entries.slice(0, half);
    page.captures = this.#captures;
    if (at <= half) page.entries.splice(at, 0, entry);
    else this.#pages[pageAt + 1]!.entries.splice(at - half, 0, entry);
  }

  #add(pageAt: number, entries: SortedEntry[]): void {
    this.#moves += 1;
    this.#pages.splice(pageAt, 0, { from: entries[0]!.key, entries, captures: this.#captures });
  }

  /** Changes the table, but not the undo journal. Returns the key's previous entry, if any. */
  remove(key: SortedKey): SortedEntry | undefined {
    const pageAt = this.#pageOf(key);
    const page = this.#pages[pageAt];
    if (page === undefined) return undefined;
    const at = positionOf(page.entries, key);
    const present = page.entries[at];
    if (present === undefined || compareKeys(present.key, key) !== 0) return undefined;
    const entries = this.#own(page);
    if (at === 0) entries.shift();
    else entries.splice(at, 1);
    // `page.from` may be the removed key. Replace it, or a long key would stay in memory uncounted.
    if (present.size > LONG_ENTRY_BYTES && entries.length > 0) page.from = entries[0]!.key;
    this.#size -= 1;
    this.#count(present, -1);
    this.#moves += 1;
    if (entries.length === 0) this.#pages.splice(pageAt, 1);
    else if (entries.length < SPARSE && !this.#merge(pageAt)) this.#merge(pageAt - 1);
    return present;
  }

  /** Merges a page with the next one, if their entries fit. */
  #merge(pageAt: number): boolean {
    const [page, next] = [this.#pages[pageAt], this.#pages[pageAt + 1]];
    if (page === undefined || next === undefined) return false;
    if (page.entries.length + next.entries.length > MERGED) return false;
    page.entries = [...page.entries, ...next.entries];
    page.captures = this.#captures;
    this.#pages.splice(pageAt + 1, 1);
    return true;
  }

  /** Returns a page's entries for changing. Copies them first if a capture shares them. */
  #own(page: Page): SortedEntry[] {
    if (page.captures !== this.#captures) {
      page.entries = page.entries.slice();
      page.captures = this.#captures;
    }
    return page.entries;
  }

  /** Returns the index of the only page that can contain this key; 0 if there are no pages. */
  #pageOf(key: Bound): number {
    const pages = this.#pages;
    let low = 0;
    let high = pages.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (compareKeys(pages[middle]!.from, key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /**
   * Yields the entries from `from` (inclusive) to `to` (exclusive), in order. It sees changes to
   * the keys that it has not reached yet.
   */
  *ascending(from: Bound | undefined, to: Bound | undefined): Generator<Pair, undefined> {
    let pageAt = from === undefined ? 0 : this.#pageOf(from);
    let at = from === undefined ? 0 : positionOf(this.#pages[pageAt]?.entries ?? [], from);
    for (;;) {
      const entries = this.#pages[pageAt]?.entries;
      if (entries === undefined) return;
      const entry = entries[at];
      if (entry === undefined) {
        pageAt += 1;
        at = 0;
        continue;
      }
      if (to !== undefined && compareKeys(entry.key, to) >= 0) return;
      const moves = this.#moves;
      yield pairOf(entry)!;
      at += 1;
      if (moves === this.#moves) continue;
      pageAt = this.#pageOf(entry.key);
      const present = this.#pages[pageAt]?.entries ?? [];
      at = positionOf(present, entry.key);
      if (at < present.length && compareKeys(present[at]!.key, entry.key) === 0) at += 1;
    }
  }

  /** Like `ascending`, in reverse order. */
  *descending(from: Bound | undefined, to: Bound | undefined): Generator<Pair, undefined> {
    let pageAt = to === undefined ? this.#pages.length - 1 : this.#pageOf(to);
    let at = this.#before(pageAt, to);
    for (;;) {
      if (at < 0) {
        pageAt -= 1;
        if (pageAt < 0) return;
        at = this.#pages[pageAt]!.entries.length - 1;
      }
      const entry = this.#pages[pageAt]!.entries[at]!;
      if (from !== undefined && compareKeys(entry.key, from) < 0) return;
      const moves = this.#moves;
      yield pairOf(entry)!;
      at -= 1;
      if (moves === this.#moves) continue;
      pageAt = this.#pageOf(entry.key);
      at = this.#before(pageAt, entry.key);
    }
  }

  /** Returns the index of a page's last entry below the bound; -1 if there is none. */
  #before(pageAt: number, bound: Bound | undefined): number {
    const entries = this.#pages[pageAt]?.entries ?? [];
    return (bound === undefined ? entries.length : positionOf(entries, bound)) - 1;
  }

  /** Returns a point-in-time view of the entries, in pages. Later changes do not affect it. */
  capture(): Iterable<CapturedPage<SortedKey>> {
    this.#captures += 1;
    return capturedPages(this.#pages.map(({ entries }) => entries));
  }
}

export function pairOf(entry: SortedEntry | undefined): Pair | undefined {
  return entry === undefined ? undefined : [givenKey(entry.key), valueOf(entry)];
}

export function valueOf(entry: SortedEntry | undefined): unknown {
  return entry === undefined ? undefined : readValue(entry.value, entry.size);
}

function* capturedPages(
  pages: readonly (readonly SortedEntry[])[],
): Generator<CapturedPage<SortedKey>, undefined> {
  for (const entries of pages) {
    yield {
      keys: entries.map(({ key }) => key),
      values: entries.map(({ value }) => value),
      sizes: entries.map(({ size }) => size),
    };
  }
}

/** Returns the index of the first entry whose key is not below the bound. */
function positionOf(entries: readonly SortedEntry[], bound: Bound): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareKeys(entries[middle]!.key, bound) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The undo record for one entry that was added, replaced or removed. */
class EntryChange implements Change {
  readonly #table: SortedTable;
  readonly #key: SortedKey;
  readonly #before: SortedEntry | undefined;

  constructor(table: SortedTable, key: SortedKey, before: SortedEntry | undefined) {
    this.#table = table;
    this.#key = key;
    this.#before = before;
  }

  undo(): void {
    if (this.#before === undefined) this.#table.remove(this.#key);
    else this.#table.put(this.#before);
  }
}
