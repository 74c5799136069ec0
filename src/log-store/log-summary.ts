/** Summarises an opened log, and compares it with its snapshot. */
import type { Entry, SnapshotMeta, Term, TermRun } from '../raft/index.ts';
import { corruptDataError } from './errors.ts';

/** Accumulates the bounds, term runs and membership entries that recovery reports. */
export class LogSummary {
  first: number | undefined;
  last = 0;
  lastTime = 0;
  readonly termRuns: TermRun[] = [];
  readonly membershipEntries: Entry[] = [];
  #lastTerm = -1;

  /** Throws `corrupt-data` when `entry` does not follow the one before. */
  add(entry: Entry): void {
    if (this.first === undefined) {
      this.first = entry.index;
    } else if (entry.index !== this.last + 1) {
      throw corruptDataError('entry', `found ${entry.index} after ${this.last}`, this.last + 1);
    }
    this.last = entry.index;
    this.lastTime = entry.time;
    if (entry.term !== this.#lastTerm) {
      this.termRuns.push({ first: entry.index, term: entry.term });
      this.#lastTerm = entry.term;
    }
    // Copy the data, since the store may reuse its buffer. `slice` would not copy a `Buffer`.
    if (entry.type === 'membership') {
      const data = new Uint8Array(entry.data);
      this.membershipEntries.push({ ...entry, data, recorded: undefined });
    }
  }

  /** The term of an entry in the log. */
  termAt(index: number): Term | undefined {
    if (this.first === undefined || index < this.first || index > this.last) return undefined;
    return this.termRuns.findLast((run) => run.first <= index)?.term;
  }
}

/**
 * Returns why the log must be discarded in favour of the snapshot, or undefined if they agree.
 *
 * They agree if the log holds the snapshot's index with the snapshot's term, or begins right after
 * it. Otherwise the snapshot came from a leader with another log, and the node crashed between
 * saving it and truncating the log (paper section 7). Throws `corrupt-data` if there is a gap
 * between the snapshot and the log.
 */
export function conflictWithSnapshot(
  log: LogSummary,
  snapshot: SnapshotMeta | undefined,
): string | undefined {
  if (log.first === undefined) return undefined;
  const covered = snapshot?.index ?? 0;
  if (log.first > covered + 1) {
    throw corruptDataError(
      'entry',
      `the log begins at ${log.first}, but the snapshot covers ${covered}`,
      covered + 1,
    );
  }
  if (snapshot === undefined || log.first === covered + 1) return undefined;
  const range = `log ${log.first} to ${log.last} discarded`;
  if (log.last < covered) return `${range}: it ends before the snapshot at ${covered}`;
  const term = log.termAt(covered);
  if (term === snapshot.term) return undefined;
  return `${range}: entry ${covered} has term ${term}, the snapshot there ${snapshot.term}`;
}
