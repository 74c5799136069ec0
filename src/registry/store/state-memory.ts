/**
 * How much memory the state takes. The figures were measured on Node.js 20 and rounded up, for the
 * costlier of two cases: a state that grew by commands, and the same one restored from a snapshot.
 */
import type { KeyVersion } from './key-version.ts';

/** The heap bytes of a key's entry, including its slots in the lookup tables. */
const ENTRY_BYTES = 130;
/** The heap bytes of one version of a key, without its key and value. */
const VERSION_BYTES = 230;
/**
 * The longest value that is counted as heap. Values of tables and locks up to this size lie there.
 */
const MAX_HEAP_VALUE = 256;
/** The heap overhead of a longer value, whose bytes lie outside the heap. */
const LONG_VALUE_BYTES = 180;
const SESSION_BYTES = 900;
/** The heap bytes of a lock queue entry, without its key. */
const QUEUE_ENTRY_BYTES = 700;

type Sized = Pick<KeyVersion, 'key' | 'valueLength'>;

class Usage {
  /** Bytes in the JavaScript heap. */
  heapBytes = 0;
  /** Bytes of values, in the heap or not. */
  valueBytes = 0;

  /** Adds a version to the counts, or subtracts it if `by` is -1. */
  version({ key, valueLength }: Sized, by: 1 | -1): void {
    const value = valueLength <= MAX_HEAP_VALUE ? valueLength : LONG_VALUE_BYTES;
    this.heapBytes += by * (VERSION_BYTES + key.length + value);
    this.valueBytes += by * valueLength;
  }

  entry(by: 1 | -1): void {
    this.heapBytes += by * ENTRY_BYTES;
  }

  place(by: 1 | -1): void {
    this.heapBytes += by * QUEUE_ENTRY_BYTES;
  }
}

/**
 * Counts the memory that the state holds now, including history that awaits cleanup. Each replica
 * cleans up at its own pace, but `live`, `history` and `resultBytes` are the same on all, and
 * `apply` depends on them. So changing the figures in this file needs a new level.
 */
export class StateMemory extends Usage {
  /** The memory of the live keys and the open sessions. */
  readonly live: Usage = new Usage();
  /**
   * The memory of replaced and deleted versions that are not compacted yet, and of their
   * tombstones.
   */
  readonly history: Usage = new Usage();
  /** The heap of the results that sessions cache for retries. */
  resultBytes = 0;

  /** Accounts for a new latest `version`, which replaces the live version `before`, if any. */
  replaced(before: KeyVersion | undefined, version: KeyVersion): void {
    this.version(version, 1);
    if (before !== undefined) this.live.version(before, -1);
    if (!version.deleted) this.live.version(version, 1);
    this.#inHistory(before, version, 1);
  }

  /** Subtracts a change from `history`, once the change that made `version` is compacted. */
  compacted(version: KeyVersion): void {
    const { previous } = version;
    this.#inHistory(previous?.deleted === false ? previous : undefined, version, -1);
  }

  #inHistory(before: KeyVersion | undefined, version: KeyVersion, by: 1 | -1): void {
    if (before !== undefined) this.history.version(before, by);
    if (!version.deleted) return;
    this.history.version(version, by);
    this.history.entry(by);
  }

  session(ownBytes: number, by: 1 | -1): void {
    this.heapBytes += by * (SESSION_BYTES + ownBytes);
    this.live.heapBytes += by * (SESSION_BYTES + ownBytes);
  }

  /** Adds `heapBytes`, which may be negative, to the heap of cached results. */
  results(heapBytes: number): void {
    this.heapBytes += heapBytes;
    this.resultBytes += heapBytes;
  }
}
