/** Converts cluster time to dates, using the dates that leaders have recorded in the log. */
import { ByteReader, ByteWriter } from '../../base/index.ts';
import type { DatedState, Environment, LogNoteKeeper } from '../../node/index.ts';
import type { ClockStep, LeaderDates, RegistryStateMachine } from '../../registry/index.ts';
import { ObservedDates } from './observed-dates.ts';

/**
 * The error of the recorded date, in ms, above which the leader writes its date to the log again.
 */
const OUTDATED_MS = 100;

/**
 * The part of `RegistryStateMachine` that holds the leaders' dates. Restoring a snapshot replaces
 * `dates`.
 */
interface DatedRegistry {
  readonly dates: LeaderDates;
}

/**
 * Converts cluster time to dates. The registry stores the dates that leaders write into the log, so
 * all nodes show the same ones, even after a restart or a restore. At the first two cluster levels
 * the log has no dates, and `ObservedDates` is used.
 */
export class WallClock implements LogNoteKeeper {
  readonly #date: () => number;
  readonly #registry: DatedRegistry;
  readonly #observed: ObservedDates;

  /** `date` returns ms since 1970. */
  constructor(date: () => number, registry: DatedRegistry) {
    this.#date = date;
    this.#registry = registry;
    this.#observed = new ObservedDates(date);
  }

  /** Records that an entry with this cluster time, in ms, is being applied now. */
  reached(time: number): void {
    if (this.#registry.dates.spans.length === 0) this.#observed.reached(time);
  }

  /**
   * Returns the steps that map cluster time to dates; see `ClockStep`. `now` is the node's estimate
   * of the current cluster time.
   */
  steps(now: number): readonly ClockStep[] {
    const { dates } = this.#registry;
    return dates.spans.length > 0 ? dates.steps(now) : this.#observed.steps(now);
  }

  /** Returns the cluster time that corresponds to the current date, but at least `now`. */
  present(now: number): number {
    const last = this.steps(now).at(-1);
    return last === undefined ? now : Math.max(now, Math.floor(this.#date()) - last.origin);
  }

  write(time: number, lagMs = 0): Uint8Array {
    return new ByteWriter().varint(this.#originAt(time, lagMs)).finish().slice();
  }

  isOutdated(time: number, lagMs = 0): boolean {
    const last = this.#registry.dates.spans.at(-1);
    return last === undefined || Math.abs(this.#originAt(time, lagMs) - last.origin) > OUTDATED_MS;
  }

  read(note: Uint8Array, time: number): void {
    this.#registry.dates.note({ from: time, origin: originIn(note) });
  }

  #originAt(time: number, lagMs: number): number {
    return Math.max(0, Math.floor(this.#date() + lagMs - time));
  }
}

function originIn(note: Uint8Array): number {
  const reader = new ByteReader(note);
  const origin = reader.varint();
  reader.end();
  return origin;
}

/** Returns the option `downtime` for the node of this registry. */
export function datedState(registry: RegistryStateMachine): DatedState {
  return {
    timeAt: (date, note) =>
      note === undefined ? registry.dates.timeAt(date) : Math.floor(date) - originIn(note),
    hasOverdueAt: (time) => registry.hasOverdueAt(time),
    overdueAt: (time) => ({
      keys: registry.countOverdueAt(time),
      idleMs: time - registry.view.time,
    }),
    timeReached: (time) => registry.timeReached(time),
    froze: (ms, until) => registry.leaderSide.leases.froze(ms, until),
  };
}

/** What `replayStore` needs to replay into a registry, which a recovery then begins with. */
export interface RegistryReplay {
  readonly machine: RegistryStateMachine;
  readonly notes: WallClock;
}

export function replayingInto(
  machine: RegistryStateMachine,
  environment: Environment,
): RegistryReplay {
  const notes = new WallClock(() => environment.date?.() ?? 0, machine);
  return { machine, notes };
}
