/** Decides at which log indexes snapshots are taken: the snapshot points. */
import type { Entry, LogIndex } from '../../raft/index.ts';
import type { LogBudget } from '../runtime/settings.ts';

/**
 * The bytes counted for each entry in addition to its data, so that many empty entries count, too.
 */
const ENTRY_OVERHEAD_BYTES = 32;
/** A state up to this size is written so quickly that snapshots need no extra spacing. */
const SMALL_STATE_BYTES = 1024 * 1024;
/**
 * Between two snapshots, the log may grow to this many times the size of the state, up to the cap
 * of `MAX_INTERVALS`.
 */
const LOG_PER_STATE = 8;
/**
 * Caps the log between two snapshots at this many times `everyBytes`, or at the state's size if
 * that is larger.
 */
const MAX_INTERVALS = 8;
/**
 * Up to this state size, all members take snapshots at the same log indexes. Saving a larger state
 * keeps a node busy for so long that each member gets its own indexes ("slots").
 */
export const MAX_COMMON_BYTES: number = 8 * 1024 * 1024;
/**
 * With a large state, each member saves at regularly spaced log indexes of its own ("slots"). Their
 * spacing is rounded down to one of this many lengths per power of two, so that it is the same on
 * members that counted slightly different numbers of entries.
 */
const PERIODS_PER_DOUBLING = 4;
/**
 * A large state may be saved early once the log has covered this fraction of the distance to the
 * next scheduled snapshot.
 */
const EARLY_PART = 0.25;
/**
 * A large state is saved early when the log is quiet: within `QUIET_MS`, it grows by at most this
 * fraction of its usual growth between two snapshots.
 */
const QUIET_PART = 1 / 64;
/**
 * How long the log must hardly grow before an early snapshot. Members wait up to twice this long,
 * depending on the order of their ids, so that they do not save together.
 */
const QUIET_MS = 2 * 60 * 1000;

interface ScheduleHooks {
  readonly logBudget?: LogBudget | undefined;
  /** Returns the fraction of members whose ids come before this node's, at a log index. */
  readonly shareOf: (index: LogIndex) => number;
  /**
   * Returns the restart time gained by saving a large state, relative to its cost: 1 breaks even.
   */
  readonly payback: (stateBytes: number) => number;
}

/**
 * Counts entries and bytes since the last snapshot point.
 *
 * Points follow from the log and the state. All replicas with equal settings have the same points,
 * even after a restart or a received snapshot, and even if one of them skipped a snapshot. Only a
 * state that is or was above `MAX_COMMON_BYTES` gives each member points of its own, since the
 * members then save in staggered slots.
 *
 * Snapshots are taken at points, except that a large state may be saved earlier (`isDueEarly`) or
 * later (after a start), and that callers can request one.
 *
 * A large state moves the points apart, since writing it often would cost as much as all other
 * work. Its next point comes when a snapshot frees enough disk space, or when it shortens a restart
 * enough, whichever is first.
 */
export class SnapshotSchedule {
  readonly #everyEntries: number;
  readonly #everyBytes: number;
  readonly #hooks: ScheduleHooks;
  #entries = 0;
  #commands = 0;
  #bytes = 0;
  /**
   * The log index at which this member next saves a large state; undefined until the log is halfway
   * to the next scheduled snapshot.
   */
  #slot: number | undefined;
  /** The state's size when it was first seen to be large since the last snapshot point. */
  #firstBytes: number | undefined;
  /** Since when the log has hardly grown, and its size then; undefined before the first check. */
  #quiet: { readonly since: number; readonly bytes: number } | undefined;
  /** Whether a snapshot that was due has not been saved. */
  #isOverdue = false;

  constructor(everyEntries: number, everyBytes: number, hooks: ScheduleHooks) {
    this.#everyEntries = everyEntries;
    this.#everyBytes = everyBytes;
    this.#hooks = hooks;
  }

  /**
   * Counts an entry with `commands` commands, after which the state has `stateBytes`. Returns true
   * if the entry is a snapshot point.
   */
  passed(entry: Entry, stateBytes: number, commands = 1): boolean {
    this.#entries += 1;
    this.#commands += commands;
    this.#bytes += bytesOf(entry);
    if (isLarge(stateBytes)) this.#firstBytes ??= stateBytes;
    const isPoint = this.#hasCovered(1, stateBytes) || this.#isOwnSlot(entry.index, stateBytes);
    if (isPoint) this.restart();
    return isPoint;
  }

  /**
   * Call at each tick. Returns true when a large state should be saved ahead of schedule, because
   * the log grows so slowly that the next scheduled snapshot may be far away.
   */
  isDueEarly(index: LogIndex, stateBytes: number, nowMs: number): boolean {
    if (!this.isWorthSaving(stateBytes)) return false;
    const { since, bytes } = this.#quiet ?? { since: nowMs, bytes: -Infinity };
    if (this.#bytes - bytes > QUIET_PART * this.#logFor(stateBytes)) {
      this.#quiet = { since: nowMs, bytes: this.#bytes };
      return false;
    }
    return nowMs - since >= (1 + this.#hooks.shareOf(index)) * QUIET_MS;
  }

  /**
   * Whether saving a large state now would shorten a restart much: a due snapshot was missed, or
   * the log has grown enough since the last one.
   */
  isWorthSaving(stateBytes: number): boolean {
    return isLarge(stateBytes) && (this.#isOverdue || this.#hasCovered(EARLY_PART, stateBytes));
  }

  /** Records that a due snapshot was not saved: it failed, or another one was being saved. */
  missed(): void {
    this.#isOverdue = true;
  }

  /** Records that a snapshot is taken at the last entry, which need not be a snapshot point. */
  taken(stateBytes: number): void {
    if (isLarge(stateBytes)) this.restart();
  }

  /** Whether the log has covered this fraction of the distance between two scheduled snapshots. */
  #hasCovered(part: number, stateBytes: number): boolean {
    const minBytes = this.#hooks.logBudget?.minBytes ?? Infinity;
    const everyBytes = Math.min(this.#everyBytes, Math.max(minBytes, this.#logFor(stateBytes)));
    const isFar = this.#commands >= part * this.#everyEntries || this.#bytes >= part * everyBytes;
    if (!isFar || stateBytes <= SMALL_STATE_BYTES) return isFar;
    // Subtract the growth of the state, as during an import: a snapshot would take as much disk
    // space as that part of the log frees.
    const grownBytes = Math.max(0, stateBytes - (this.#firstBytes ?? stateBytes));
    if (this.#bytes - grownBytes >= part * this.#logFor(stateBytes)) return true;
    return isLarge(stateBytes) && this.#hooks.payback(stateBytes) >= part;
  }

  #isOwnSlot(index: LogIndex, stateBytes: number): boolean {
    if (!isLarge(stateBytes) || !this.#hasCovered(0.5, stateBytes)) return false;
    this.#slot ??= this.#lastSlot(index);
    return index >= this.#slot;
  }

  /**
   * Call halfway to the next scheduled snapshot. Returns the last of this member's slots (its
   * staggered log indexes) before that snapshot. If the slot is before `index`, the snapshot is due
   * now. Slots follow from the log index alone, so they stay staggered whatever happens to a
   * member.
   */
  #lastSlot(index: LogIndex): number {
    const end = index + this.#entries;
    const doublings = Math.log2(2 * this.#entries);
    const period = 2 ** (Math.floor(doublings * PERIODS_PER_DOUBLING) / PERIODS_PER_DOUBLING);
    const share = this.#hooks.shareOf(index);
    return period * (Math.floor(end / period - share) + share);
  }

  /** The bytes of log after which a state of this size is worth writing. */
  #logFor(stateBytes: number): number {
    const maxBytes = this.#hooks.logBudget?.maxBytes ?? Infinity;
    const max = Math.max(stateBytes, Math.min(maxBytes, MAX_INTERVALS * this.#everyBytes));
    return Math.min(LOG_PER_STATE * stateBytes, max);
  }

  /**
   * Resets the counts of entries and bytes: after a snapshot was due, a large state was saved, or a
   * snapshot was restored.
   */
  restart(): void {
    this.#entries = 0;
    this.#commands = 0;
    this.#bytes = 0;
    this.#slot = undefined;
    this.#firstBytes = undefined;
    this.#quiet = undefined;
    this.#isOverdue = false;
  }
}

export function bytesOf(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

/** Whether a state of this size is large: each member then saves it at different log indexes. */
export function isLarge(stateBytes: number): boolean {
  return stateBytes > MAX_COMMON_BYTES;
}
