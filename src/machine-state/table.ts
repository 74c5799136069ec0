import { countEntry, isNet } from './digest.ts';
import { ENTRY_BYTES, HeapMeter } from './heap-meter.ts';
import type { Change, Journal } from './undo-journal.ts';
import { peekValue, readValue, storedValue } from './off-heap.ts';
import { compactString, noteSource } from './strings.ts';

export type StateKey = string | number;

const PAGE_BITS = 8;
/** Maximum number of entries in a page. A change after a `capture` copies one page. */
const PAGE = 1 << PAGE_BITS;
/** A page with at most this many entries is merged with a neighbour that has space. */
const SPARSE = PAGE / 4;
const MERGED = PAGE / 2;
/** The most entries for which the key index is one `Map`. Above it, the index is sharded. */
const SINGLE_MAP = 4096;
const MAPS = 256;
/** The number of trailing characters of a key that are hashed to choose its index shard. */
const HASHED = 16;

/** Entries in insertion order. A removed entry leaves a hole, whose key is undefined. */
interface Page {
  readonly id: number;
  /** The rank of the first slot. Ranks grow in insertion order, also after a `clear`. */
  readonly rank: number;
  keys: (StateKey | undefined)[];
  values: unknown[];
  /** The size of each entry in a snapshot. */
  sizes: number[];
  entries: number;
  /**
   * The table's `#captures` when these arrays were created. If the count has grown since, a capture
   * shares the arrays, so they must be copied before a change.
   */
  captures: number;
}

/** The arrays of a page at the time of a `capture`. */
export interface CapturedPage<K = StateKey> {
  /** Undefined where an entry was removed. */
  readonly keys: readonly (K | undefined)[];
  /** The values in their stored form, for `JSON.stringify` or `readValue`. */
  readonly values: readonly unknown[];
  readonly sizes: readonly number[];
}

/**
 * Keys with values, in insertion order: the storage of a `StateMap`.
 *
 * Pages are copy-on-write. `capture` takes a point-in-time view by copying only the list of pages,
 * and each page is copied when it next changes.
 *
 * Between `begin` and `commit` of the journal no entry moves, so that an iteration can continue
 * while entries are added and removed. Sparse pages are merged afterwards.
 */
export class Table {
  /**
   * The index: maps each key to its slot, which combines the page id and the offset in the page.
   */
  #slots: Map<StateKey, number>[] = [new Map()];
  /** All pages by their ids. */
  #pages: (Page | undefined)[] = [];
  #freeIds: number[] = [];
  /** All pages, in insertion order. */
  #order: Page[] = [];
  #size = 0;
  #bytes = 0;
  #heap = new HeapMeter();
  #captures = 0;
  #sparse: Page[] = [];
  /**
   * The undo journal. Undefined for a map outside of a state machine, as in a unit test of `apply`.
   */
  #journal: Journal | undefined = undefined;
  /** The hash of the map's name, while digests cover its entries. */
  #name: number | undefined = undefined;
  #nextRank = 0;
  /** The rank of the first entry that the current command has added, and those that it removed. */
  #firstAdded = Infinity;
  #removed: Map<StateKey, number> | undefined = undefined;

  /** Records changes in this journal from now on, and rejects changes outside of commands. */
  bind(journal: Journal, name?: number): void {
    this.#journal = journal;
    this.#name = name;
  }

  /** Completes a command's digest with the order of the entries that it has appended. */
  countOrder(): void {
    if (this.#firstAdded === Infinity && this.#removed === undefined) return;
    const added: StateKey[] = [];
    let rank = this.#firstAdded === Infinity ? Infinity : -1;
    for (let i = this.#order.length - 1; i >= 0 && rank < 0; i--) {
      const { keys, rank: first } = this.#order[i]!;
      for (let at = keys.length - 1; at >= 0 && rank < 0; at--) {
        if (keys[at] === undefined) continue;
        if (first + at >= this.#firstAdded) added.push(keys[at]!);
        else rank = first + at;
      }
    }
    // Entries that were removed, and put back where they were, have not moved.
    const removed = this.#removed;
    while ((removed?.get(added.at(-1)!) ?? -1) > rank) rank = removed!.get(added.pop()!)!;
    if (added.length > 0) countEntry(this.#name!, null, added, 1);
    this.#firstAdded = Infinity;
    this.#removed = undefined;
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

  has(key: StateKey): boolean {
    return this.#slotsOf(key).has(key);
  }

  get(key: StateKey): unknown {
    const slot = this.#slotsOf(key).get(key);
    return slot === undefined ? undefined : valueAt(this.#pageAt(slot), slot & (PAGE - 1));
  }

  /**
   * Sets an entry, and returns the value in its stored form, which may be off-heap. `size` is the
   * size of key and value in a snapshot.
   */
  set(key: StateKey, given: unknown, size: number): unknown {
    const value = storedValue(given, size, this);
    const slot = this.#slotsOf(key).get(key);
    if (slot === undefined) {
      const { id, keys } = this.#lastPage();
      const own = typeof key === 'string' ? compactString(key) : key;
      this.#change(id * PAGE + keys.length, own, value, size);
    } else {
      this.#change(slot, this.#pageAt(slot).keys[slot & (PAGE - 1)], value, size);
    }
    return value;
  }

  delete(key: StateKey): boolean {
    const slot = this.#slotsOf(key).get(key);
    if (slot !== undefined) this.#change(slot, undefined, undefined, 0);
    return slot !== undefined;
  }

  clear(): void {
    const before = this.#contents();
    this.#journal?.add({ undo: () => this.#replace(before) });
    for (const { keys, values, rank } of isNet ? this.#order : []) {
      keys.forEach((key, at) => key === undefined || this.#countGone(key, values[at], rank + at));
    }
    this.#replace(new Table().#contents());
  }

  #change(slot: number, key: StateKey | undefined, value: unknown, size: number): void {
    const { keys, values, sizes, rank } = this.#pageAt(slot);
    const at = slot & (PAGE - 1);
    const before = keys[at];
    this.#journal?.add(new EntryChange(this, slot, before, values[at], sizes[at] ?? 0));
    if (isNet && this.#name !== undefined) {
      if (key !== undefined) countEntry(this.#name, key, peekValue(value), 1);
      if (before === undefined) this.#firstAdded = Math.min(this.#firstAdded, rank + at);
      else this.#countGone(before, values[at], key === undefined ? rank + at : Infinity);
    }
    this.put(slot, key, value, size);
  }

  /** Counts a value that leaves. `rank` is that of a removed entry, or Infinity if it stays. */
  #countGone(key: StateKey, value: unknown, rank: number): void {
    if (this.#name !== undefined) countEntry(this.#name, key, peekValue(value), -1);
    if (rank < this.#firstAdded) (this.#removed ??= new Map()).set(key, rank);
  }

  /** Yields the entries in order, including those added during the iteration, as a `Map` does. */
  entries(): Generator<[StateKey, unknown], undefined> {
    return this.#each(entryAt);
  }

  /** Like `entries`, without reading the values. */
  keys(): Generator<StateKey, undefined> {
    return this.#each(keyAt);
  }

  /** Like `entries`, starting after a key. Returns undefined if the table lacks the key. */
  entriesAfter(key: StateKey): Generator<[StateKey, unknown], undefined> | undefined {
    const slot = this.#slotsOf(key).get(key);
    if (slot === undefined) return undefined;
    return this.#each(entryAt, this.#order.indexOf(this.#pageAt(slot)), (slot & (PAGE - 1)) + 1);
  }

  *#each<T>(
    read: (page: Page, at: number) => T,
    firstPage = 0,
    firstSlot = 0,
  ): Generator<T, undefined> {
    let order = this.#order;
    for (let i = firstPage, from = firstSlot; i < order.length; i++, from = 0) {
      const page = order[i]!;
      for (let at = from; at < page.keys.length; at++) {
        if (page.keys[at] !== undefined) yield read(page, at);
        if (order !== this.#order) break;
      }
      if (order === this.#order) continue;
      // The table was cleared: restart with the entries that were added since.
      order = this.#order;
      i = -1;
    }
  }

  /** Returns a point-in-time view of the entries. Later changes do not affect it. */
  capture(): readonly CapturedPage[] {
    this.#captures += 1;
    return this.#order.map(({ keys, values, sizes }) => ({ keys, values, sizes }));
  }

  /** Writes an entry to a slot, or a hole if `key` is undefined. It bypasses the journal. */
  put(slot: number, key: StateKey | undefined, value: unknown, size: number): void {
    const page = this.#pageAt(slot);
    if (page.captures !== this.#captures) this.#copy(page);
    const at = slot & (PAGE - 1);
    const before = page.keys[at];
    if (key !== undefined) this.#heap.count(peekValue(value), 1);
    if (before !== undefined) this.#heap.count(peekValue(page.values[at]), -1);
    if (before !== key) {
      if (before !== undefined) {
        this.#heap.count(before, -1);
        this.#slotsOf(before).delete(before);
        this.#size -= 1;
        page.entries -= 1;
      }
      if (key !== undefined) {
        this.#heap.count(key, 1);
        this.#slotsOf(key).set(key, slot);
        this.#size += 1;
        page.entries += 1;
        if (this.#size > SINGLE_MAP && this.#slots.length === 1) this.#spread();
      } else if (page.entries <= SPARSE && (page.entries & (page.entries - 1)) === 0) {
        this.#compactLater(page);
      }
    }
    this.#bytes += size - (page.sizes[at] ?? 0);
    page.keys[at] = key;
    page.values[at] = value;
    page.sizes[at] = size;
  }

  /** Copy-on-write: gives the page its own arrays, so that existing captures stay unchanged. */
  #copy(page: Page): void {
    page.keys = page.keys.slice();
    page.values = page.values.slice();
    page.sizes = page.sizes.slice();
    page.captures = this.#captures;
  }

  #pageAt(slot: number): Page {
    return this.#pages[slot >>> PAGE_BITS]!;
  }

  /** Returns the page for the next new entry, adding one if the last page is full. */
  #lastPage(): Page {
    const last = this.#order[this.#order.length - 1];
    if (last !== undefined && last.keys.length < PAGE) return last;
    const id = this.#freeIds.pop() ?? this.#pages.length;
    const [rank, captures] = [(this.#nextRank += PAGE), this.#captures];
    const page = { id, rank, keys: [], values: [], sizes: [], entries: 0, captures };
    this.#pages[id] = page;
    this.#order.push(page);
    return page;
  }

  /**
   * Returns the index shard of a key. The index is sharded because resizing a single `Map` of a
   * million keys blocks for hundreds of milliseconds, while small shards resize one at a time.
   */
  #slotsOf(key: StateKey): Map<StateKey, number> {
    const slots = this.#slots;
    return slots.length === 1 ? slots[0]! : slots[hashOf(key)]!;
  }

  #spread(): void {
    const [all] = this.#slots;
    this.#slots = Array.from({ length: MAPS }, () => new Map<StateKey, number>());
    for (const [key, slot] of all!) this.#slotsOf(key).set(key, slot);
  }

  #compactLater(page: Page): void {
    if (this.#journal === undefined) return;
    if (this.#sparse.length === 0) this.#journal.compactLater(this);
    this.#sparse.push(page);
  }

  /** Drops empty pages and merges sparse ones. */
  compact(): void {
    for (const page of this.#sparse) {
      const at = this.#order.indexOf(page);
      // Since it was added to `#sparse`, the page may have been merged, cleared or refilled.
      if (at === -1 || page.entries > SPARSE) continue;
      if (page.entries === 0) this.#drop(at);
      else if (this.#fits(at)) this.#merge(at);
      else if (this.#fits(at - 1)) this.#merge(at - 1);
    }
    this.#sparse = [];
  }

  #fits(at: number): boolean {
    const [one, next] = [this.#order[at], this.#order[at + 1]];
    return one !== undefined && next !== undefined && one.entries + next.entries <= MERGED;
  }

  /** Merges a page with the next one. */
  #merge(at: number): void {
    const page = this.#order[at]!;
    const parts = [page, this.#order[at + 1]!].map(({ keys, values, sizes }) => {
      return { keys, values, sizes };
    });
    page.keys = [];
    page.values = [];
    page.sizes = [];
    page.captures = this.#captures;
    for (const { keys, values, sizes } of parts) {
      for (let i = 0; i < keys.length; i++) {
        const key = keys[i];
        if (key === undefined) continue;
        this.#slotsOf(key).set(key, page.id * PAGE + page.keys.length);
        page.keys.push(key);
        page.values.push(values[i]);
        page.sizes.push(sizes[i]!);
      }
    }
    page.entries = page.keys.length;
    this.#drop(at + 1);
  }

  #drop(at: number): void {
    const [{ id }] = this.#order.splice(at, 1) as [Page];
    this.#pages[id] = undefined;
    this.#freeIds.push(id);
  }

  #contents(): Contents {
    return {
      slots: this.#slots,
      pages: this.#pages,
      freeIds: this.#freeIds,
      order: this.#order,
      size: this.#size,
      bytes: this.#bytes,
      heap: this.#heap,
    };
  }

  #replace({ slots, pages, freeIds, order, size, bytes, heap }: Contents): void {
    this.#slots = slots;
    this.#pages = pages;
    this.#freeIds = freeIds;
    this.#order = order;
    this.#size = size;
    this.#bytes = bytes;
    this.#heap = heap;
  }
}

function keyAt({ keys }: Page, at: number): StateKey {
  const key = keys[at]!;
  if (typeof key === 'string') noteSource(key.length);
  return key;
}

function valueAt({ values, sizes }: Page, at: number): unknown {
  return readValue(values[at], sizes[at]!);
}

function entryAt(page: Page, at: number): [StateKey, unknown] {
  return [page.keys[at]!, valueAt(page, at)];
}

interface Contents {
  readonly slots: Map<StateKey, number>[];
  readonly pages: (Page | undefined)[];
  readonly freeIds: number[];
  readonly order: Page[];
  readonly size: number;
  readonly bytes: number;
  readonly heap: HeapMeter;
}

/** The undo record for one entry that was added, replaced or removed. */
class EntryChange implements Change {
  readonly #table: Table;
  readonly #slot: number;
  readonly #key: StateKey | undefined;
  readonly #value: unknown;
  readonly #size: number;

  /** `key`, `value` and `size` are the slot's contents before the change, which `undo` restores. */
  constructor(table: Table, slot: number, key: StateKey | undefined, value: unknown, size: number) {
    this.#table = table;
    this.#slot = slot;
    this.#key = key;
    this.#value = value;
    this.#size = size;
  }

  undo(): void {
    this.#table.put(this.#slot, this.#key, this.#value, this.#size);
  }
}

/** The approximate size of a `StateMap` key in JSON. */
export function plainKeySize(key: StateKey): number {
  return String(key).length;
}

/**
 * Returns the index shard number of a key. Only the last characters are hashed, since they usually
 * differ most. A key of an invalid type must not throw here: replicas whose index is not sharded
 * would just find nothing, and all replicas must agree.
 */
function hashOf(key: unknown): number {
  if (typeof key === 'number') return key & (MAPS - 1);
  if (typeof key !== 'string') return 0;
  let hash = key.length;
  for (let i = Math.max(0, key.length - HASHED); i < key.length; i++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0;
  }
  return (hash ^ (hash >>> 8)) & (MAPS - 1);
}
