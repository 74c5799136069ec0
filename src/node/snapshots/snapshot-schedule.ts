/** Decides at which log indexes snapshots are taken. */
import type { Entry, LogIndex } from '../../raft/index.ts';

/** Counted for each entry in addition to its data, so that many empty entries count, too. */
const ENTRY_OVERHEAD_BYTES = 32;
/** A state up to this size is written so quickly that snapshots need no extra distance. */
const SMALL_STATE_BYTES = 1024 * 1024;
/** The log between two snapshots has this many times the size of the state ... */
const LOG_PER_STATE = 8;
/** ... but at most this many times `everyBytes`, as long as that is more than the state. */
const MAX_INTERVALS = 8;
/**
 * Up to this size of the state, all members save at the same points. Saving a larger one keeps a
 * node busy for so long that they take turns.
 */
export const MAX_COMMON_BYTES: number = 8 * 1024 * 1024;
/**
 * The period of the turns is rounded down to one of so many lengths for each power of two. So it is
 * the same for members that counted slightly different numbers of entries.
 */
const PERIODS_PER_DOUBLING = 4;
/** It is worth saving a large state once this part of the log up to the next point is written. */
const EARLY_PART = 0.25;
/** Then it is saved early if hardly more than this part of the log comes within `QUIET_MS`. */
const QUIET_PART = 1 / 64;
/** Up to twice as long, so that members do not save together. */
const QUIET_MS = 2 * 60 * 1000;

interface PointHooks {
  /** Returns the fraction of members whose ids come before this node's, at a log index. */
  readonly shareOf: (index: LogIndex) => number;
  /** Returns what saving a large state would gain a restart; at 1 that is worth its cost. */
  readonly payback: (stateBytes: number) => number;
}

/**
 * Counts entries and bytes since the last snapshot point.
 *
 * Points follow from the log and the state. All replicas with equal settings have the same points,
 * even after a restart or a received snapshot, and even if a snapshot was skipped at one of them.
 * Only a state that is or was above `MAX_COMMON_BYTES` gives each member points of its own, since
 * they take turns.
 *
 * Snapshots are taken at points, except that a large state may be saved earlier (`isDueEarly`) or
 * later (after a start), and that callers can ask for one.
 *
 * A large state moves the points apart, since writing it often would cost as much as everything
 * else. Its next point comes when a snapshot frees enough of the disk, or when it shortens a
 * restart enough, whichever is first.
 */
export class SnapshotSchedule {
  readonly #everyEntries: number;
  readonly #everyBytes: number;
  readonly #hooks: PointHooks;
  #entries = 0;
  #commands = 0;
  #bytes = 0;
  /** The log index of this member's next turn; undefined until half of the way is in the log. */
  #slot: number | undefined;
  /** The first size of a large state since the last point. */
  #firstBytes: number | undefined;
  /** Since when hardly any log has come, and how much there was then; undefined before. */
  #quiet: { readonly since: number; readonly bytes: number } | undefined;
  /** A snapshot that was due is missing. */
  #isOwed = false;

  constructor(everyEntries: number, everyBytes: number, hooks: PointHooks) {
    this.#everyEntries = everyEntries;
    this.#everyBytes = everyBytes;
    this.#hooks = hooks;
  }

  /**
   * Counts an entry with so many commands, after which the state has `stateBytes`. Returns true
   * when it is a point.
   */
  passed(entry: Entry, stateBytes: number, commands = 1): boolean {
    this.#entries += 1;
    this.#commands += commands;
    this.#bytes += entry.data.length + ENTRY_OVERHEAD_BYTES;
    if (isLarge(stateBytes)) this.#firstBytes ??= stateBytes;
    const isPoint = this.#hasCome(1, stateBytes) || this.#isOwnSlot(entry.index, stateBytes);
    if (isPoint) this.restart();
    return isPoint;
  }

  /**
   * To be called with each tick. Returns true when a large state is to be saved before its next
   * point, because that may be far away in time.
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

  /** Whether a restart would take much longer to apply the log than if the state were saved now. */
  isWorthSaving(stateBytes: number): boolean {
    return isLarge(stateBytes) && (this.#isOwed || this.#hasCome(EARLY_PART, stateBytes));
  }

  /** A snapshot was due and is missing: it failed, or another one was being saved. */
  missed(): void {
    this.#isOwed = true;
  }

  /** A snapshot is taken of the last entry, though it may be no point. */
  taken(stateBytes: number): void {
    if (isLarge(stateBytes)) this.restart();
  }

  /** Whether this part of the way from the last point to the next one is in the log. */
  #hasCome(part: number, stateBytes: number): boolean {
    const isFar =
      this.#commands >= part * this.#everyEntries || this.#bytes >= part * this.#everyBytes;
    if (!isFar || stateBytes <= SMALL_STATE_BYTES) return isFar;
    // A snapshot frees no space for log that has only added to the state, as an import does.
    const grownBytes = Math.max(0, stateBytes - (this.#firstBytes ?? stateBytes));
    if (this.#bytes - grownBytes >= part * this.#logFor(stateBytes)) return true;
    return isLarge(stateBytes) && this.#hooks.payback(stateBytes) >= part;
  }

  #isOwnSlot(index: LogIndex, stateBytes: number): boolean {
    if (!isLarge(stateBytes) || !this.#hasCome(0.5, stateBytes)) return false;
    this.#slot ??= this.#lastSlot(index);
    return index >= this.#slot;
  }

  /**
   * To be called when half of the way is in the log. Returns this member's last turn on the whole
   * way, which may be before `index`: then the snapshot is due now. Turns follow from the log
   * index, so that members keep them apart whatever happens to one of them.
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
    const most = Math.max(stateBytes, MAX_INTERVALS * this.#everyBytes);
    return Math.min(LOG_PER_STATE * stateBytes, most);
  }

  /** Counts from nothing: after a point, a saved large state or a restored snapshot. */
  restart(): void {
    this.#entries = 0;
    this.#commands = 0;
    this.#bytes = 0;
    this.#slot = undefined;
    this.#firstBytes = undefined;
    this.#quiet = undefined;
    this.#isOwed = false;
  }
}

/** Whether members save a state of this size each at points of their own. */
export function isLarge(stateBytes: number): boolean {
  return stateBytes > MAX_COMMON_BYTES;
}
