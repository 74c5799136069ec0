import type { ClockStep } from '../../registry/index.ts';

/** Delays and clock drift up to this many ms do not create a new step. */
const TOLERANCE_MS = 50;
/** The maximum number of steps. The times of a dropped step are converted with the next one. */
const MAX_STEPS = 64;

/**
 * Records the dates at which entries were applied, to convert cluster time to dates. An entry is
 * applied some time after the leader stamped it, or much later when a node replays its log. So a
 * date can be too late, and a later entry that was applied with less delay corrects the earlier
 * ones.
 */
export class ObservedDates {
  readonly #date: () => number;
  /** Each has a greater origin than the one before. */
  readonly #steps: ClockStep[] = [];

  /** `date` returns ms since 1970. */
  constructor(date: () => number) {
    this.#date = date;
  }

  /** An entry with this cluster time, in ms, is applied. */
  reached(time: number): void {
    this.#learn(this.#steps, time);
    if (this.#steps.length > MAX_STEPS) this.#steps.shift();
  }

  /**
   * The steps so far. `now` is the node's estimate of the current cluster time. It is not recorded:
   * a leader's clock runs ahead of its last entry, and the next leader continues from that entry,
   * so the same cluster times recur at later dates.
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
