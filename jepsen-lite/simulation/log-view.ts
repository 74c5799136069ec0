/**
 * The contents of one node's log, as its writes show them: the terms of its entries, and its vote.
 */
import { crc32 } from 'node:zlib';
import { encodeRecord } from '../../src/log-store/index.ts';
import type { RecoveredLog, WriteBatch } from '../../src/log-store/index.ts';
import type { Entry, Metadata } from '../../src/raft/index.ts';

/** A digest that distinguishes an entry from others with the same index and term. */
export function digestOf(entry: Entry): number {
  return crc32(encodeRecord(entry));
}

export class LogView {
  readonly #terms = new Map<number, number>();
  first = 1;
  /** Last index of the log; if that is empty, of the snapshot before it. */
  last = 0;
  term = 0;
  votedFor: string | undefined = undefined;
  snapshotIndex = 0;

  /** Returns the term of the entry at `index`; undefined if the log does not hold it. */
  termAt(index: number): number | undefined {
    return this.#terms.get(index);
  }

  /** Whether the log holds this entry, or has compacted it into a snapshot. */
  holds(index: number, term: number): boolean {
    return index < this.first || this.#terms.get(index) === term;
  }

  /**
   * Whether the log extends to `index` and ends in `term` or a later one, or a snapshot covers
   * `index`.
   */
  reaches(index: number, term: number): boolean {
    if (index < this.first) return true;
    const lastTerm = this.#terms.get(this.last);
    return this.last >= index && (lastTerm === undefined || lastTerm >= term);
  }

  /** The first entry up to this index that the other log lacks. */
  firstNotIn(other: LogView, through: number): number | undefined {
    for (let index = this.first; index <= through; index++) {
      if (!other.holds(index, this.#terms.get(index)!)) return index;
    }
    return undefined;
  }

  /** Adopts the log that was recovered from the disk. */
  recover({ metadata, firstIndex, lastIndex, termRuns, snapshot }: RecoveredLog): void {
    this.#terms.clear();
    this.snapshotIndex = snapshot?.index ?? 0;
    this.first = firstIndex;
    this.last = lastIndex;
    this.#noteMetadata(metadata);
    termRuns.forEach(({ first: from, term }, i) => {
      const end = termRuns[i + 1]?.first ?? lastIndex + 1;
      for (let index: number = from; index < end; index++) this.#terms.set(index, term);
    });
  }

  #noteMetadata({ term, votedFor }: Metadata): void {
    this.term = term;
    this.votedFor = votedFor;
  }

  apply({ metadata, truncateFrom, entries, compactThrough }: WriteBatch): void {
    if (metadata !== undefined) this.#noteMetadata(metadata);
    if (truncateFrom !== undefined) this.#truncate(truncateFrom);
    for (const { index, term } of entries ?? []) this.#terms.set(index, term);
    this.last = entries?.at(-1)?.index ?? this.last;
    if (compactThrough !== undefined) this.#compact(compactThrough);
  }

  #truncate(from: number): void {
    for (let index = Math.max(from, this.first); index <= this.last; index++) {
      this.#terms.delete(index);
    }
    if (from <= this.last) this.last = Math.max(from, this.first) - 1;
    this.#settleIfEmpty();
  }

  #compact(through: number): void {
    const end = Math.min(through, this.last);
    for (let index = this.first; index <= end; index++) this.#terms.delete(index);
    this.first = Math.max(this.first, end + 1);
    this.#settleIfEmpty();
  }

  /** Records a new snapshot at `index`. An empty log continues after it. */
  snapshotAt(index: number): void {
    this.snapshotIndex = index;
    this.#settleIfEmpty();
  }

  #settleIfEmpty(): void {
    if (this.first <= this.last) return;
    this.first = this.snapshotIndex + 1;
    this.last = this.snapshotIndex;
  }
}
