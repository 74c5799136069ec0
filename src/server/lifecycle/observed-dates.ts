import type { ClockStep } from '../../registry/index.ts';

/**
 * How many ms the offset from cluster time to wall-clock time may grow, through delays or clock
 * drift, before a new offset (`ClockStep`) is recorded.
 */
const TOLERANCE_MS = 50;
/**
 * The most clock offsets (`ClockStep`) to keep. When the oldest is dropped, its cluster times are
 * converted with the next offset.
 */
const MAX_STEPS = 64;

/**
 * Records the dates at which entries were applied, to convert cluster time to dates. An entry is
 * applied some time after the leader stamped it, or much later when a node replays its log. So a
 * date can be too late, and a later entry that was applied with less delay corrects the earlier
 * ones.
 */
export class ObservedDates {
  readonly #date: () => number;
  /** The recorded steps, in order of increasing `origin` (date minus cluster time). */
  readonly #steps: ClockStep[] = [];

  /** `date` returns ms since 1970. */
  constructor(date: () => number) {
    this.#date = date;
  }

  /** Records that an entry with this cluster time, in ms, is being applied now. */
  reached(time: number): void {
    this.#learn(this.#steps, time);
    if (this.#steps.length > MAX_STEPS) this.#steps.shift();
  }

  /**
   * Returns the recorded clock offsets, extended to `now`, the node's estimate of the current
   * cluster time. `now` is not recorded: a leader's clock runs ahead of its last entry, and the
   * next leader continues from that entry, so the same cluster times recur at later dates.
   */
  steps(now: number): readonly ClockStep[] {
    const steps = [...this.#steps];
    this.#learn(steps, now);
    return steps;
  }

  #learn(steps: ClockStep[], time: number): void {
    const origin = Math.max(0, Math.floor(this.#date() - time));
    let last = steps.at(-1);
    if (last !== undefined && time <= last.until && origin >= last.origin) return;
    while (last !== undefined && last.origin >= origin) {
      steps.pop();
      last = steps.at(-1);
    }
    const isSame = last !== undefined && origin - last.origin <= TOLERANCE_MS;
    if (isSame) steps.pop();
    const until = Math.max(time, last?.until ?? 0);
    steps.push({ until, origin: isSame ? last!.origin : origin });
  }
}
