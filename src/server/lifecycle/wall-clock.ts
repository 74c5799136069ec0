/** Converts cluster time to dates, by what leaders have noted in the log. */
import { ByteReader, ByteWriter } from '../../base/index.ts';
import type { LogNoteKeeper } from '../../node/index.ts';
import type { ClockStep, LeaderDates } from '../../registry/index.ts';
import { ObservedDates } from './observed-dates.ts';

/** From this difference on, the leader notes its date again. */
const OUTDATED_MS = 100;

/** Fits `RegistryStateMachine`. A restore gives it other dates. */
interface DatedRegistry {
  readonly dates: LeaderDates;
}

/**
 * The registry keeps the dates that its log tells, so all replicas show the same ones, also after a
 * restart or a restore. The log tells none at the first two levels. There, dates are observed.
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

  /** An entry with this cluster time, in ms, is applied. */
  reached(time: number): void {
    if (this.#registry.dates.spans.length === 0) this.#observed.reached(time);
  }

  /** See `ClockStep`. `now` is the present cluster time, as far as the node knows it. */
  steps(now: number): readonly ClockStep[] {
    const { dates } = this.#registry;
    return dates.spans.length > 0 ? dates.steps(now) : this.#observed.steps(now);
  }

  /** The cluster time whose date is the present, by the last step. */
  present(now: number): number {
    const last = this.steps(now).at(-1);
    return last === undefined ? now : Math.max(now, Math.floor(this.#date()) - last.origin);
  }

  write(time: number): Uint8Array {
    return new ByteWriter().varint(this.#originAt(time)).finish().slice();
  }

  isOutdated(time: number): boolean {
    const last = this.#registry.dates.spans.at(-1);
    return last === undefined || Math.abs(this.#originAt(time) - last.origin) > OUTDATED_MS;
  }

  read(note: Uint8Array, time: number): void {
    const reader = new ByteReader(note);
    this.#registry.dates.note({ from: time, origin: reader.varint() });
    reader.end();
  }

  #originAt(time: number): number {
    return Math.max(0, Math.floor(this.#date() - time));
  }
}
