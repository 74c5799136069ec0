/** Weighs the log, in bytes, against the snapshot that would replace it. */
import { KIB } from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';
import type { LogBudget } from '../runtime/settings.ts';
import { bytesOf } from './snapshot-schedule.ts';

/** The log is measured in segments of about this size. One segment is quick to replay. */
const SEGMENT_BYTES = 64 * KIB;

export class LogRetention {
  readonly #budget: LogBudget;
  /** The last index of each segment, and the bytes applied up to it. */
  #ends: { readonly index: number; readonly bytes: number }[] = [];
  #bytes = 0;
  #snapshotAt = 0;

  constructor(budget: LogBudget) {
    this.#budget = budget;
  }

  applied(entry: Entry): void {
    this.#bytes += bytesOf(entry);
    if (this.#bytes - (this.#ends.at(-1)?.bytes ?? 0) < SEGMENT_BYTES) return;
    this.#ends.push({ index: entry.index, bytes: this.#bytes });
  }

  /** Whether saving and sending the state costs less than the log since the last snapshot. */
  outweighs(stateBytes: number): boolean {
    return this.#bytes - this.#snapshotAt > SEGMENT_BYTES + 2 * stateBytes;
  }

  /**
   * Records a snapshot, and returns the index through which the log can go: a follower that lags
   * further gets the snapshot at less cost. `atLeast` is that index by `trailingEntries`.
   */
  saved(index: number, stateBytes: number, atLeast: number): number {
    const { minTrailingBytes, maxBytes } = this.#budget;
    this.#snapshotAt = this.#ends.find((end) => end.index >= index)?.bytes ?? this.#bytes;
    const from = this.#snapshotAt - Math.max(minTrailingBytes, Math.min(stateBytes, maxBytes));
    const through = Math.max(atLeast, this.#ends.findLast((end) => end.bytes <= from)?.index ?? 0);
    this.#ends = this.#ends.filter((end) => end.index >= through);
    return through;
  }

  restored(): void {
    [this.#ends, this.#bytes, this.#snapshotAt] = [[], 0, 0];
  }
}
