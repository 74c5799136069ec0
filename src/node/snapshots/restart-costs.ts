/**
 * Estimates what a snapshot costs, and how much time it would save the next start. All times come
 * from the environment's clock, so they are deterministic in a simulation.
 */
import { MIB } from '../../base/index.ts';
import type { Entry } from '../../raft/index.ts';
import type { SaveEffort } from './snapshot-stream.ts';
import { isLarge, MAX_COMMON_BYTES } from './snapshot-schedule.ts';

/**
 * The time to read one log entry from the store, excluding the state machine's work. Each byte of
 * its data adds `READ_MS_PER_BYTE`.
 */
const READ_MS_PER_ENTRY = 0.005;
const READ_MS_PER_BYTE = 0.6 / MIB;
/** The store's CPU time to copy, checksum and write a snapshot. */
const WRITE_MS_PER_BYTE = 1.5 / MIB;
/** Restoring a state takes about this many times as much CPU time as saving it. */
const RESTORE_PER_SAVE = 2;

/** The costs of saving, in ms per byte of the state; see `SaveEffort`. */
type Rates = Pick<SaveEffort, 'workMs' | 'durationMs'>;

/** The costs of saving that are assumed until the node has measured them on a large state. */
const ASSUMED: Rates = { workMs: 1.5 / MIB, durationMs: 10 / MIB };

/** A position in the log: the time to replay the log up to it, and the size of the state there. */
interface Mark {
  readonly replayMs: number;
  readonly stateBytes: number;
}

export class RestartCosts {
  readonly #applier: { readonly workedMs: number };
  /** The estimated time to read from the store all entries that this node has applied. */
  #readMs = 0;
  #rates = ASSUMED;
  #snapshot: Mark = { replayMs: 0, stateBytes: 0 };
  /** The last snapshot that was started. It may be in progress, or have failed. */
  #attempt = this.#snapshot;

  constructor(applier: { readonly workedMs: number }) {
    this.#applier = applier;
  }

  get #replayMs(): number {
    return this.#applier.workedMs + this.#readMs;
  }

  applied(entry: Entry): void {
    this.#readMs += READ_MS_PER_ENTRY + READ_MS_PER_BYTE * entry.data.length;
  }

  /** Records that saving a snapshot of the current state has begun. */
  saving(stateBytes: number): void {
    this.#attempt = { replayMs: this.#replayMs, stateBytes };
  }

  saved(effort: SaveEffort): void {
    this.#snapshot = this.#attempt;
    const { stateBytes } = this.#snapshot;
    // A small snapshot never lowers the costs per byte below `ASSUMED`: it cannot show that a large
    // one would be quick.
    const rate = (name: keyof Rates): number =>
      Math.max(effort[name] / countedBytes(stateBytes), isLarge(stateBytes) ? 0 : ASSUMED[name]);
    this.#rates = { workMs: rate('workMs'), durationMs: rate('durationMs') };
  }

  /** Records that a snapshot has replaced the state. */
  restored(stateBytes: number): void {
    this.saving(stateBytes);
    this.#snapshot = this.#attempt;
  }

  /** The CPU time of saving a state of this size. */
  saveMs(stateBytes: number): number {
    return countedBytes(stateBytes) * this.#saveMsPerByte;
  }

  get #saveMsPerByte(): number {
    return this.#rates.workMs + WRITE_MS_PER_BYTE;
  }

  /**
   * How long saving a state of this size takes without throttling, including waits for the disk.
   */
  durationMs(stateBytes: number): number {
    return countedBytes(stateBytes) * this.#rates.durationMs;
  }

  /**
   * How much shorter a restart would be if the current state were saved. It would not replay the
   * log, but it would restore what that log has added to the state.
   */
  gainMs(stateBytes: number, since: 'snapshot' | 'attempt'): number {
    const mark = since === 'snapshot' ? this.#snapshot : this.#attempt;
    const restoreMs = RESTORE_PER_SAVE * this.#saveMsPerByte * (stateBytes - mark.stateBytes);
    return this.#replayMs - mark.replayMs - restoreMs;
  }
}

/**
 * Counts a state as at least `MAX_COMMON_BYTES`: below that, fixed costs dominate, and some
 * machines report no size.
 */
function countedBytes(stateBytes: number): number {
  return Math.max(stateBytes, MAX_COMMON_BYTES);
}
