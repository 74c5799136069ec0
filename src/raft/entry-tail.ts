/** The in-memory suffix of the log: the newest entries, without gaps up to the last index. */
import { invariant } from '../base/index.ts';
import { logIndex, type EntryBatch } from './entry.ts';
import type { Entry, LogIndex } from './types.ts';

/** The minimum number of cleared slots at the start of `#entries` before the array is trimmed. */
const TRIM_AT = 1024;

export class EntryTail {
  #entries: (Entry | undefined)[] = [];
  /**
   * The position of the oldest entry in `#entries`. Invariant: only slots before it are cleared.
   */
  #head = 0;
  #first: LogIndex;
  /** The last index that may be evicted from memory. Invariant: at least `#first - 1`. */
  #evictableThrough: LogIndex;
  #evictableBytes = 0;
  /** The total size of the data of all entries in memory. */
  #bytes = 0;

  /** Starts empty; the next entry has index `first`. */
  constructor(first: LogIndex) {
    this.#first = first;
    this.#evictableThrough = logIndex(first - 1);
  }

  /** The oldest index in memory; equals `end` when empty. */
  get first(): LogIndex {
    return this.#first;
  }

  /** One past the newest index. */
  get end(): LogIndex {
    return logIndex(this.#first + this.#entries.length - this.#head);
  }

  /** The size of the data of the entries that may not be evicted. */
  get neededBytes(): number {
    return this.#bytes - this.#evictableBytes;
  }

  push(entry: Entry): void {
    this.#entries.push(entry);
    this.#bytes += entry.data.length;
  }

  at(index: LogIndex): Entry | undefined {
    return index < this.#first ? undefined : this.#entries[this.#head + index - this.#first];
  }

  /** Returns entries `from` to `through`, up to `maxBytes` of data, but at least one entry. */
  slice(from: LogIndex, through: LogIndex, maxBytes: number): EntryBatch {
    invariant(from >= this.#first && through < this.end, 'not in memory', { from, through });
    const start = this.#head + from - this.#first;
    const limit = this.#head + through - this.#first;
    let bytes = 0;
    let end = start;
    while (end <= limit) {
      const grown = bytes + this.#entries[end]!.data.length;
      if (grown > maxBytes && end > start) break;
      bytes = grown;
      end++;
    }
    // The cast is safe: only slots before `#head` are undefined.
    return { entries: this.#entries.slice(start, end) as Entry[], bytes };
  }

  truncateFrom(index: LogIndex): void {
    if (index <= this.#first) {
      this.reset(index);
      return;
    }
    invariant(index > this.#evictableThrough, 'truncation of applied entries', { index });
    if (index >= this.end) return;
    const removed = this.#entries.splice(this.#head + index - this.#first);
    for (const entry of removed) this.#bytes -= entry!.data.length;
  }

  reset(first: LogIndex): void {
    this.#entries = [];
    this.#head = 0;
    this.#first = first;
    this.#evictableThrough = logIndex(first - 1);
    this.#evictableBytes = 0;
    this.#bytes = 0;
  }

  #dropOldest(): void {
    const entry = this.#entries[this.#head]!;
    this.#entries[this.#head++] = undefined;
    this.#bytes -= entry.data.length;
    if (this.#first <= this.#evictableThrough) this.#evictableBytes -= entry.data.length;
    else this.#evictableThrough = this.#first;
    this.#first = logIndex(this.#first + 1);
    if (this.#head >= TRIM_AT && this.#head * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }

  dropThrough(index: LogIndex): void {
    while (this.#first <= index && this.#first < this.end) this.#dropOldest();
    if (this.#first <= index) this.reset(logIndex(index + 1));
  }

  /**
   * Marks entries through `index` as evictable, then drops the oldest until at most `maxBytes` of
   * evictable entries remain. Those serve as a cache for lagging followers.
   */
  evict(index: LogIndex, maxBytes: number): void {
    for (let i = this.#evictableThrough + 1; i <= index; i++) {
      this.#evictableBytes += this.#entries[this.#head + i - this.#first]!.data.length;
    }
    if (index > this.#evictableThrough) this.#evictableThrough = index;
    while (this.#evictableBytes > maxBytes) this.#dropOldest();
  }
}
