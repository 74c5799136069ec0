/** The newest entries, in memory and without gaps up to the end of the log. */
import { invariant } from '../base/index.ts';
import type { EntryBatch } from './entry.ts';
import { logIndex } from './entry.ts';
import type { Entry, LogIndex } from './types.ts';

/** Dropped entries are removed from the array once this many have gathered. */
const TRIM_AT = 1024;

export class EntryTail {
  #entries: (Entry | undefined)[] = [];
  /** The position in `#entries` of the oldest entry that is held. */
  #head = 0;
  #first: LogIndex;
  /** Entries through here may be dropped to save memory. */
  #evictableThrough: LogIndex;
  #evictableBytes = 0;
  /** Data of all entries that are held. */
  #bytes = 0;

  /** Begins empty; the next entry is `first`. */
  constructor(first: LogIndex) {
    this.#first = first;
    this.#evictableThrough = logIndex(first - 1);
  }

  /** Oldest index held; one past the end when empty. */
  get first(): LogIndex {
    return this.#first;
  }

  /** One past the newest. */
  get end(): LogIndex {
    return logIndex(this.#first + this.#entries.length - this.#head);
  }

  /** Data of the entries that may not be dropped. */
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

  /** Entries `from` to `through`. Ends when their data exceed `maxBytes`, but has at least one. */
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
    // Only entries before the head have been cleared.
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

  /** Only followers need the entries through `index`: keeps at most `maxBytes` of them. */
  evict(index: LogIndex, maxBytes: number): void {
    for (let i = this.#evictableThrough + 1; i <= index; i++) {
      this.#evictableBytes += this.#entries[this.#head + i - this.#first]!.data.length;
    }
    if (index > this.#evictableThrough) this.#evictableThrough = index;
    while (this.#evictableBytes > maxBytes) this.#dropOldest();
  }
}
