/**
 * Notes are data that the leader writes to the log beside the commands. They are stored in no-op
 * entries: the first of each term, and later ones when a note is outdated.
 */
import { supports } from '../../base/index.ts';
import { levelOf, NO_BYTES, type Entry, type Raft } from '../../raft/index.ts';
import type { LogNoteKeeper } from '../runtime/contract.ts';
import { encodeNote, noteIn } from '../runtime/log-note.ts';

/** The minimum time between two notes of one term, unless the leader has stalled. */
const MIN_GAP_MS = 1_000;

export class LogNotes {
  readonly #raft: Raft;
  readonly #keeper: LogNoteKeeper | undefined;
  /** Cluster time of the last note. That note is usually in the first entry of the term. */
  #lastTime = -Infinity;
  #stalls = 0;

  constructor(raft: Raft, keeper: LogNoteKeeper | undefined) {
    this.#raft = raft;
    this.#keeper = keeper;
  }

  /**
   * Passes the note in an applied no-op entry to the `LogNoteKeeper`. Returns true if the entry has
   * a note, or is the empty no-op that begins a term.
   */
  applied(entry: Entry): boolean {
    const { type, data, time, index } = entry;
    const note = noteIn(entry);
    if (type !== 'noop' || (data.length > 0 && note === undefined)) return false;
    if (note === undefined) return true;
    this.#lastTime = time;
    this.#keeper?.read(note, time, index);
    return true;
  }

  /**
   * On the leader, appends a new note if the last one is outdated. After a stall (see
   * `ClusterClock.stalls`) it does so at once, or commands would get a date from before it.
   */
  tick(time: number, stalls: number, lagMs = 0): void {
    const mayWrite = stalls !== this.#stalls || time >= this.#lastTime + MIN_GAP_MS;
    this.#stalls = stalls;
    if (!mayWrite || this.#keeper?.isOutdated(time, lagMs) !== true) return;
    const note = noteAt(this.#keeper, this.#raft, time, lagMs);
    if (note.length > 0 && this.#raft.mark(note, time)) this.#lastTime = time;
  }
}

/**
 * Returns the data of a no-op entry with the note for this cluster time; empty while the cluster
 * lacks the feature `leaderNotes`.
 */
export function noteAt(
  keeper: LogNoteKeeper,
  { membership }: Pick<Raft, 'membership'>,
  time: number,
  lagMs = 0,
): Uint8Array {
  return supports(levelOf(membership), 'leaderNotes')
    ? encodeNote(keeper.write(time, lagMs))
    : NO_BYTES;
}
