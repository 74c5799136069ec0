/** Limits the rate at which the clients of one workload make calls. */
import type { World } from './world.ts';

/** The calls that may be made at full speed at the beginning. */
const BURST = 30;
const MS_PER_S = 1_000;
/** The longest delay, which is short compared with the TTLs of the workloads' sessions. */
const MAX_DELAY_MS = 400;

/** Unused calls are saved up, so the load is highest right after an outage. */
export class CallRate {
  readonly #world: World;
  readonly #gapMs: number;
  /** The time by which the calls so far are within the rate; undefined before `begin`. */
  #dueMs: number | undefined = undefined;

  constructor(world: World, callsPerSecond: number) {
    this.#world = world;
    this.#gapMs = MS_PER_S / callsPerSecond;
  }

  begin(): void {
    this.#dueMs = this.#world.now - BURST * this.#gapMs;
  }

  called(): void {
    if (this.#dueMs !== undefined) this.#dueMs += this.#gapMs;
  }

  /** How long a client should pause, at least. */
  get delayMs(): number {
    return Math.min(MAX_DELAY_MS, (this.#dueMs ?? 0) - this.#world.now);
  }
}
