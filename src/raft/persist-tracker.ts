/**
 * Tracks which part of the log is durable. Several writes may be in flight. Each has a token, and
 * makes the log durable up to some index, unless the log was truncated since.
 */
import { invariant } from '../base/index.ts';
import { logIndex } from './entry.ts';
import type { LogIndex, Metadata, PersistToken } from './types.ts';

interface InflightWrite {
  readonly token: PersistToken;
  readonly metadata: Metadata | undefined;
  /** The last index that this write makes durable. A later truncation lowers it. */
  covers: LogIndex;
}

/** The truncation and compaction that the next write performs. */
interface LogTrim {
  readonly truncateFrom: LogIndex | undefined;
  readonly compactThrough: LogIndex | undefined;
}

export class PersistTracker {
  #lastToken = 0;
  readonly #inflight: InflightWrite[] = [];
  /** The last index included in an issued write. Invariant: at most the log's last index. */
  #issuedIndex: LogIndex;
  /** The last index known to be durable. Invariant: at most `#issuedIndex`. */
  #persistedIndex: LogIndex;
  #truncateFrom: LogIndex | undefined;
  #compactThrough: LogIndex | undefined;

  constructor(lastIndex: LogIndex) {
    this.#issuedIndex = lastIndex;
    this.#persistedIndex = lastIndex;
  }

  get issuedIndex(): LogIndex {
    return this.#issuedIndex;
  }

  get persistedIndex(): LogIndex {
    return this.#persistedIndex;
  }

  get trimPending(): boolean {
    return this.#truncateFrom !== undefined || this.#compactThrough !== undefined;
  }

  /** Whether no write is in flight. */
  get idle(): boolean {
    return this.#inflight.length === 0;
  }

  /**
   * Records a truncation from `index` on. Entries that reuse these indexes must be written again.
   */
  truncateFrom(index: LogIndex): void {
    if (index > this.#issuedIndex) return;
    this.#truncateFrom = logIndex(Math.min(this.#truncateFrom ?? index, index));
    this.#cap(logIndex(index - 1));
  }

  #cap(last: LogIndex): void {
    this.#issuedIndex = logIndex(Math.min(this.#issuedIndex, last));
    this.#persistedIndex = logIndex(Math.min(this.#persistedIndex, last));
    // Lower the index of each write in flight. Otherwise its completion would mark the new entries
    // that reuse the truncated indexes as durable (the ABA problem).
    for (const write of this.#inflight) write.covers = logIndex(Math.min(write.covers, last));
  }

  compactThrough(index: LogIndex): void {
    this.#compactThrough = logIndex(Math.max(this.#compactThrough ?? index, index));
  }

  /**
   * Records that a durable snapshot replaces the log through `index`. If `continues` is true, the
   * later entries are kept. Otherwise the whole log on disk is dropped, and the next entry follows
   * the snapshot.
   */
  coverBySnapshot(index: LogIndex, firstIndex: LogIndex, continues: boolean): void {
    this.compactThrough(index);
    if (continues) return;
    this.#truncateFrom = firstIndex;
    this.#cap(index);
    this.#issuedIndex = index;
    this.#persistedIndex = index;
  }

  /** Issues the token of the next write, which makes the log durable through `lastIndex`. */
  issue(metadata: Metadata | undefined, lastIndex: LogIndex): LogTrim & { token: PersistToken } {
    const token = ++this.#lastToken as PersistToken;
    this.#inflight.push({ token, metadata, covers: lastIndex });
    this.#issuedIndex = lastIndex;
    const trim = { token, truncateFrom: this.#truncateFrom, compactThrough: this.#compactThrough };
    this.#truncateFrom = undefined;
    this.#compactThrough = undefined;
    return trim;
  }

  /** Marks this write and all earlier ones as durable. Returns the newest metadata among them. */
  complete(token: PersistToken): Metadata | undefined {
    invariant(token <= this.#lastToken, 'completion of a write never issued', { token });
    let metadata: Metadata | undefined;
    while (this.#inflight.length > 0 && this.#inflight[0]!.token <= token) {
      const write = this.#inflight.shift()!;
      this.#persistedIndex = logIndex(Math.max(this.#persistedIndex, write.covers));
      metadata = write.metadata ?? metadata;
    }
    return metadata;
  }
}
