/**
 * The log as the core sees it: the term of every index, the newest entries, and which of them are
 * durable.
 */
import { invariant } from '../base/index.ts';
import { logIndex, NO_INDEX, NO_TERM, type EntryBatch } from './entry.ts';
import { EntryTail } from './entry-tail.ts';
import { lastInherited } from './inherited.ts';
import { PersistTracker } from './persist-tracker.ts';
import { TermRuns } from './term-runs.ts';
import type {
  Entry,
  LogIndex,
  Metadata,
  PersistRequest,
  PersistToken,
  RecoveredState,
  SnapshotMeta,
  Term,
} from './types.ts';

const NO_ENTRIES: readonly Entry[] = [];

function recoveredRuns(recovered: RecoveredState): TermRuns {
  const { snapshot, termRuns, lastIndex } = recovered;
  const start = { first: snapshot?.index ?? NO_INDEX, term: snapshot?.term ?? NO_TERM };
  const oldest = termRuns[0];
  // If the store has entries from before the snapshot, their terms are known too.
  const base = oldest !== undefined && oldest.first < start.first ? oldest : start;
  const runs = new TermRuns(base, termRuns, lastIndex);
  invariant(
    runs.termAt(start.first) === start.term,
    'the log disagrees with the snapshot',
    recovered,
  );
  return runs;
}

export class RaftLog {
  readonly #runs: TermRuns;
  readonly #tail: EntryTail;
  readonly #tracker: PersistTracker;
  #firstIndex: LogIndex;
  #inheritedIndex: LogIndex;
  #lastTime: number;

  constructor(recovered: RecoveredState) {
    this.#runs = recoveredRuns(recovered);
    this.#tail = new EntryTail(logIndex(recovered.lastIndex + 1));
    this.#tracker = new PersistTracker(recovered.lastIndex);
    this.#firstIndex = recovered.firstIndex;
    this.#inheritedIndex = lastInherited(recovered);
    this.#lastTime = recovered.lastTime;
  }

  /** First index the log still holds, in memory or in the store. */
  get firstIndex(): LogIndex {
    return this.#firstIndex;
  }

  get lastIndex(): LogIndex {
    return this.#runs.lastIndex;
  }

  /**
   * The index through which the recovered log may hold writes acknowledged before the restart: see
   * `lastInherited`. A truncation lowers it.
   */
  get inheritedIndex(): LogIndex {
    return this.#inheritedIndex;
  }

  get lastTerm(): Term {
    return this.#runs.lastTerm;
  }

  /**
   * The cluster time of the last entry. After a truncation it may still be the later time of a
   * removed entry.
   */
  get lastTime(): number {
    return this.#lastTime;
  }

  get persistedIndex(): LogIndex {
    return this.#tracker.persistedIndex;
  }

  /**
   * The first index in memory, or `lastIndex + 1` if none is. Invariant: at most `persistedIndex +
   * 1`, so every entry that is not yet durable is in memory.
   */
  get memoryFirst(): LogIndex {
    return this.#tail.first;
  }

  /** The size of the entries in memory that have not been returned in `Output.committed` yet. */
  get unappliedBytes(): number {
    return this.#tail.neededBytes;
  }

  termAt(index: LogIndex): Term | undefined {
    return this.#runs.termAt(index);
  }

  matches(index: LogIndex, term: Term): boolean {
    return this.#runs.termAt(index) === term;
  }

  lastAtMost(index: LogIndex, term: Term): LogIndex {
    return this.#runs.lastAtMost(index, term);
  }

  /**
   * Whether an append can start at `next`: that entry is not compacted, and `prevTerm` is known.
   */
  canSendFrom(next: LogIndex): boolean {
    return next >= this.#firstIndex && this.#runs.termAt(logIndex(next - 1)) !== undefined;
  }

  append(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, 'appended entries are consecutive', {
      index: entry.index,
      lastIndex: this.lastIndex,
    });
    this.#runs.append(entry.index, entry.term);
    this.#tail.push(entry);
    if (entry.time > this.#lastTime) this.#lastTime = entry.time;
  }

  truncateFrom(index: LogIndex): void {
    this.#runs.truncateFrom(index);
    this.#tail.truncateFrom(index);
    this.#tracker.truncateFrom(index);
    this.#inheritedIndex = logIndex(Math.min(this.#inheritedIndex, index - 1));
    this.#lastTime = this.#tail.at(this.lastIndex)?.time ?? this.#lastTime;
  }

  /** Drops entries through `index`, which a durable snapshot covers. */
  compact(index: LogIndex): void {
    if (index < this.#firstIndex) return;
    this.#runs.compactTo(index);
    this.#tail.dropThrough(index);
    this.#tracker.compactThrough(index);
    this.#firstIndex = logIndex(index + 1);
  }

  /**
   * Replaces the log up to a durable snapshot. The entries after it stay only if the log holds the
   * snapshot's last entry (section 7).
   */
  install(snapshot: SnapshotMeta): void {
    const { index, term, time } = snapshot;
    const keepsSuffix = this.matches(index, term);
    // No entries are written while a snapshot is installed, so the log must be durable. If the log
    // matches the snapshot, later entries need not be: this node may have appended them while it
    // was briefly the leader.
    invariant(
      this.persistedIndex >= (keepsSuffix ? index : this.lastIndex),
      'no entries are written while a snapshot is',
      {
        index,
        persistedIndex: this.persistedIndex,
        lastIndex: this.lastIndex,
      },
    );
    this.#tracker.coverBySnapshot(index, this.#firstIndex, keepsSuffix);
    if (keepsSuffix) {
      this.#runs.compactTo(index);
      this.#tail.dropThrough(index);
    } else {
      this.#runs.reset(index, term);
      this.#tail.reset(logIndex(index + 1));
      this.#inheritedIndex = logIndex(Math.min(this.#inheritedIndex, this.#firstIndex - 1));
      this.#lastTime = time;
    }
    this.#firstIndex = logIndex(index + 1);
  }

  entryInMemory(index: LogIndex): Entry | undefined {
    return this.#tail.at(index);
  }

  /** Reads from memory only: `from` must be at least `memoryFirst`. */
  slice(from: LogIndex, through: LogIndex, maxBytes: number): EntryBatch {
    return this.#tail.slice(from, through, maxBytes);
  }

  /** Drops the entries through `index` from memory. */
  release(index: LogIndex): void {
    this.#tail.dropThrough(index);
  }

  /**
   * Evicts the oldest entries from memory until those through `index` take at most `maxBytes`.
   * These entries must be durable and applied.
   */
  evict(index: LogIndex, maxBytes: number): void {
    this.#tail.evict(index, maxBytes);
  }

  /** Whether anything besides metadata has to be written. */
  get writePending(): boolean {
    return this.#tracker.trimPending || this.#tracker.issuedIndex < this.lastIndex;
  }

  /** Whether the whole log is durable and no write is in flight. */
  get idle(): boolean {
    return this.#tracker.idle && !this.writePending;
  }

  /** Returns the next write request. Pass `metadata` if it has changed. */
  issueWrite(metadata: Metadata | undefined): PersistRequest {
    const from = logIndex(this.#tracker.issuedIndex + 1);
    const entries =
      from <= this.lastIndex
        ? this.#tail.slice(from, this.lastIndex, Infinity).entries
        : NO_ENTRIES;
    const { token, truncateFrom, compactThrough } = this.#tracker.issue(metadata, this.lastIndex);
    return { token, metadata, truncateFrom, entries, compactThrough };
  }

  /** Marks a write and all earlier ones as durable. Returns the newest term and vote among them. */
  completeWrite(token: PersistToken): Metadata | undefined {
    return this.#tracker.complete(token);
  }
}
