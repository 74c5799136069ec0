/** The wall-clock dates that leaders have recorded in the log. They are part of the state. */
import type { ClockStep } from '../schema/clock-steps.ts';

/**
 * A leader's clock offset that differs from the last one by at most this many ms is not recorded.
 */
const TOLERANCE_MS = 50;
/** If the clock is set back, earlier spans that were more than this far ahead are discarded. */
const FAR_AHEAD_MS = 24 * 3_600_000;
/**
 * The most `DatedSpan`s that are kept. Beyond that the oldest is discarded, and its cluster times
 * are converted to dates with the next span's offset.
 */
const MAX_SPANS = 64;

/**
 * From the cluster time `from` on, a leader's clock was `origin` ms above cluster time. So one such
 * record in the log dates all changes until the clock is set, or another node leads:
 *
 *     cluster time   0 ms ──── put at 4,000 ms ──── restart, an hour later ──── put at 4,100 ms
 *     spans          from 0 ms                      from 4,001 ms
 */
export interface DatedSpan {
  readonly from: number;
  readonly origin: number;
}

export class LeaderDates {
  #spans: readonly DatedSpan[];

  constructor(spans: readonly DatedSpan[] = []) {
    this.#spans = spans;
  }

  /** The recorded clock offsets, oldest first. The array is immutable: `note` replaces it. */
  get spans(): readonly DatedSpan[] {
    return this.#spans;
  }

  /** The offset in ms of the latest recorded leader clock from cluster time. */
  get origin(): number {
    return this.#spans.at(-1)?.origin ?? 0;
  }

  /** The cluster time of a date, if no outage has stopped it since; 0 if no clock is recorded. */
  timeAt(date: number): number {
    return this.#spans.length === 0 ? 0 : Math.floor(date) - this.origin;
  }

  /** Records a leader's clock offset. Every replica must call this at the same log position. */
  note({ from, origin }: DatedSpan): void {
    const right = this.#spans.findLastIndex((span) => span.origin <= origin + FAR_AHEAD_MS);
    const kept = right === -1 ? this.#spans : this.#spans.slice(0, right + 1);
    const last = kept.at(-1);
    const isSame = last !== undefined && Math.abs(origin - last.origin) <= TOLERANCE_MS;
    this.#spans = isSame ? kept : [...kept, { from, origin }].slice(-MAX_SPANS);
  }

  /**
   * Returns the offsets as `ClockStep`s. `now` is the cluster time, as far as the node knows it.
   */
  steps(now: number): readonly ClockStep[] {
    return this.#spans.map(({ from, origin }, i) => {
      return { until: (this.#spans[i + 1]?.from ?? Math.max(now, from) + 1) - 1, origin };
    });
  }
}
