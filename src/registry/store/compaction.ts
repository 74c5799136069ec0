import { invariant } from '../../base/index.ts';
import { CompactedDeletes } from './compacted-deletes.ts';
import { changeAt, changeCount, type Changes } from './history.ts';
import type { KeyVersion } from './key-version.ts';
import type { MvccStore } from './mvcc-store.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import type { Revision } from '../schema/basics.ts';

/**
 * Each step cleans up this many compacted changes, plus twice the number that were made since the
 * last one, so that cleanup keeps up.
 */
const EVENTS_PER_STEP = 64;
/** The most changes that one step cleans up beyond `EVENTS_PER_STEP`. Later steps do the rest. */
const MAX_EXTRA_PER_STEP = 1024;
/** The most revisions that are compacted in one step. */
const REVISIONS_PER_STEP = 256;
/** The approximate memory of a change, without its key and value. */
const CHANGE_OVERHEAD_BYTES = 256;

/** Stands for an unknown cluster time. It compares below all real times. */
const UNKNOWN = -Infinity;

/** The last compaction of a client that manages history itself. */
export interface Takeover {
  /** The oldest revision that the client keeps; 0 if there was no such compaction. */
  readonly revision: number;
  /** Until this cluster time in ms, history limits are suspended while there is spare memory. */
  readonly until: number;
}

/**
 * A reader of an old revision. While it is pinned, history from `compactRevision` on is not freed.
 */
export interface HistoryPin {
  readonly compactRevision: Revision;
}

/**
 * Decides which history can no longer be read, and frees it incrementally. The decision is part of
 * the replicated state: `compactRevision` is the oldest revision that can be read, and the changes
 * after it can be watched. The progress of the cleanup is not: no result depends on it.
 */
export class Compaction {
  readonly #store: MvccStore;
  readonly #pins: Set<HistoryPin> = new Set();
  /**
   * Whether the newest revision is kept whatever its age, so that a watch can begin at the revision
   * of a read that was just served. True from level 2 on.
   */
  keepsNewest = false;
  /** Whether compacted deletes are recorded in `deletes`. True from level 4 on. */
  notesDeletes = false;
  /**
   * The summary of deletes in compacted history. Part of the replicated state, as is `takeover`.
   */
  deletes: CompactedDeletes;
  takeover: Takeover = { revision: 0, until: 0 };
  #compactRevision: Revision;
  #compactTime = UNKNOWN;
  /** Bytes of keys and values in the changes after `compactRevision`. */
  #bytes = 0;
  #changedBytes = 0;
  /** The bytes that compacting up to revision `#heldThrough` would free; see `holdsMoreThan`. */
  #heldBytes = 0;
  #heldThrough = 0;
  /** All revisions up to this one have been removed from history for cleanup. */
  #taken: number;
  /** The changes of revision `#taken`, while its cleanup is unfinished. */
  #cleaning: Changes | undefined;
  /** The number of changes in `#cleaning` that are already cleaned up. */
  #cleanedCount = 0;
  /** The backlog of changes to clean up in addition to `EVENTS_PER_STEP`. */
  #backlog = 0;

  constructor(store: MvccStore) {
    this.#store = store;
    this.#compactRevision = store.revision;
    this.#taken = store.revision;
    this.deletes = new CompactedDeletes(store.revision);
  }

  get compactRevision(): Revision {
    return this.#compactRevision;
  }

  /**
   * Cluster time in ms at which `compactRevision` was made. Defined only if this replica compacted
   * it because of its age, in which case it may have been the latest revision for a long time.
   */
  get compactTime(): number | undefined {
    return this.#compactTime === UNKNOWN ? undefined : this.#compactTime;
  }

  /**
   * Bytes of keys and values in the changes after `compactRevision`. It depends on the state alone.
   */
  get historyBytes(): number {
    return this.#bytes;
  }

  /** The approximate memory that all changes so far have taken. It only grows. */
  get changedBytes(): number {
    return this.#changedBytes;
  }

  /** Whether so many changes were made since the last `clean` that another one is due. */
  get hasBacklog(): boolean {
    return this.#backlog > EVENTS_PER_STEP;
  }

  /**
   * Whether compacting all history would free more than `bytes`. The leader calls this often while
   * memory is short, so only the changes since the last call are counted.
   */
  holdsMoreThan(bytes: number): boolean {
    const { history } = this.#store;
    this.#heldThrough = Math.max(this.#heldThrough, this.#compactRevision);
    while (this.#heldBytes <= bytes && this.#heldThrough < history.last) {
      this.#heldThrough += 1;
      this.#heldBytes += heldBytesOf(history.at(this.#heldThrough)!);
    }
    return this.#heldBytes > bytes;
  }

  /** Accounts for a new revision's changes. Call it for every revision, in order. */
  added(changes: Changes): void {
    const bytes = bytesOf(changes);
    const count = changeCount(changes);
    this.#bytes += bytes;
    this.#changedBytes += bytes + CHANGE_OVERHEAD_BYTES * count;
    this.#backlog += 2 * count;
  }

  /**
   * Raises `compactRevision` towards `revision`, which must not be above the latest. Call it
   * repeatedly until it returns true.
   */
  compactTo(revision: Revision): boolean {
    this.#compactTime = UNKNOWN;
    const end = Math.min(revision, this.#compactRevision + REVISIONS_PER_STEP);
    while (this.#compactRevision < end) this.#compactNext();
    return this.#compactRevision >= revision;
  }

  /**
   * Raises `compactRevision` towards what the limits on history and on memory require. To be
   * repeated until it returns true.
   */
  enforceLimits(
    { historyRevisions, historyMs, historyBytes }: RegistryLimits,
    memory: { readonly hasExcessHistory: boolean; readonly hasSpareMemory: boolean },
  ): boolean {
    const { history, time } = this.#store;
    const end = history.last - (this.keepsNewest ? 1 : 0);
    const pauseAt = this.#compactRevision + REVISIONS_PER_STEP;
    while (this.#compactRevision < end) {
      if (time < this.takeover.until && memory.hasSpareMemory) return true;
      if (this.#compactRevision === pauseAt) return false;
      const isTooMuch =
        history.last - this.#compactRevision > historyRevisions ||
        this.#bytes > historyBytes ||
        memory.hasExcessHistory;
      const madeAt = isTooMuch ? UNKNOWN : changeAt(history.at(this.#compactRevision + 1)!, 0).time;
      if (madeAt > time - historyMs) return true;
      this.#compactNext();
      this.#compactTime = madeAt;
    }
    return true;
  }

  /** Leaves out the revisions up to `revision`. All earlier ones must be compacted. */
  skipTo(revision: Revision): void {
    this.#store.history.skipTo(revision);
    this.#compactRevision = revision;
  }

  pin(pin: HistoryPin): void {
    this.#pins.add(pin);
  }

  unpin(pin: HistoryPin): void {
    this.#pins.delete(pin);
  }

  /**
   * Frees some history that is compacted and not pinned: `atLeast` changes, plus part of the
   * backlog.
   */
  clean(atLeast: number = EVENTS_PER_STEP): void {
    const extra = Math.min(this.#backlog, MAX_EXTRA_PER_STEP);
    let budget = atLeast + extra;
    this.#backlog -= extra;
    let target: number = this.#compactRevision;
    for (const pin of this.#pins) target = Math.min(target, pin.compactRevision);
    while (budget > 0 && (this.#cleaning !== undefined || this.#store.history.first <= target)) {
      const changes = this.#cleaning ?? this.#takeNext();
      const count = changeCount(changes);
      const stop = Math.min(count, this.#cleanedCount + budget);
      budget -= stop - this.#cleanedCount;
      for (; this.#cleanedCount < stop; this.#cleanedCount++) {
        this.#cleanVersion(changeAt(changes, this.#cleanedCount));
      }
      if (stop === count) this.#cleaning = undefined;
    }
    this.#store.sessions.endedLeases.trim(this.#taken);
    // Cleanup has caught up.
    if (budget > 0) this.#backlog = 0;
  }

  /**
   * Removes the oldest revision from history and starts its cleanup. It must be removed first,
   * because cleanup discards the previous versions that its events would show.
   */
  #takeNext(): Changes {
    this.#cleaning = this.#store.history.takeFirst();
    this.#cleanedCount = 0;
    this.#taken = changeAt(this.#cleaning, 0).modRevision;
    return this.#cleaning;
  }

  /** Frees the predecessor of a compacted version, which no readable revision can see any more. */
  #cleanVersion(version: KeyVersion): void {
    const { previous, isLatest } = version;
    const { values, versions, memory, liveKeys } = this.#store;
    version.previous = undefined;
    if (previous !== undefined) {
      memory.version(previous, -1);
      values.dropped(previous);
      versions.give(previous, liveKeys);
    }
    values.passed(version);
    if (isLatest && version.deleted) this.#store.forget(this.#store.find(version.key)!);
  }

  #compactNext(): void {
    const next = (this.#compactRevision + 1) as Revision;
    const changes = this.#store.history.at(next);
    invariant(changes !== undefined, 'compaction stays within history', next);
    this.#bytes -= bytesOf(changes);
    for (let i = changeCount(changes) - 1; i >= 0; i--) {
      const change = changeAt(changes, i);
      this.#store.memory.compacted(change);
      if (change.deleted && this.notesDeletes && !isReserved(change.key)) {
        this.deletes.add(change.key, next);
      }
    }
    if (!this.notesDeletes) this.deletes.forgetUpTo(next);
    if (next <= this.#heldThrough) this.#heldBytes -= heldBytesOf(changes);
    this.#compactRevision = next;
  }
}

function bytesOf(changes: Changes): number {
  let bytes = 0;
  for (let i = changeCount(changes) - 1; i >= 0; i--) {
    const { key, valueLength } = changeAt(changes, i);
    bytes += key.length + valueLength;
  }
  return bytes;
}

/**
 * Returns the bytes of memory that compacting these changes would free. Each change retains the
 * version that it replaced or deleted, even one that is older than all history.
 */
function heldBytesOf(changes: Changes): number {
  let bytes = 0;
  for (let i = changeCount(changes) - 1; i >= 0; i--) {
    const { key, previous } = changeAt(changes, i);
    bytes += CHANGE_OVERHEAD_BYTES + key.length + (previous?.valueLength ?? 0);
  }
  return bytes;
}
