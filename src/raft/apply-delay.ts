/**
 * Measures in ticks how far a state machine lags behind the commit index.
 *
 * The applied index alone does not show whether a node is ready to lead: under load every follower
 * is some entries behind, and a restarted node may need minutes to apply as many. So this class
 * samples the commit index at one tick. Once that index is applied, the lag is at most the time
 * since that tick.
 */
import type { LogIndex } from './types.ts';

export class ApplyDelay {
  /** The last reported applied index, if any. */
  applied: LogIndex | undefined = undefined;
  /**
   * The latest tick at which the state machine is known to have been current. Invariant: every
   * entry that was committed at this tick is applied.
   */
  #currentTick: number;
  /**
   * The pending sample: a tick after `#currentTick`, and the commit index at that tick. It replaces
   * `#currentTick` once that index is applied.
   */
  #next: { readonly tick: number; readonly index: LogIndex } | undefined = undefined;

  /**
   * `currentTick` is a tick at which the state machine was up to date. By default there is none,
   * and it counts as lagging until it reports otherwise.
   */
  constructor(currentTick: number = -Infinity) {
    this.#currentTick = currentTick;
  }

  note(applied: LogIndex | undefined, committed: LogIndex, tick: number): void {
    // Ignore a stale report from a delayed message.
    if (this.applied !== undefined && applied !== undefined && applied < this.applied) return;
    this.applied = applied;
    if (applied === undefined || applied >= committed) {
      this.#currentTick = tick;
      this.#next = undefined;
    } else if (this.#next === undefined) {
      this.#next = { tick, index: committed };
    } else if (applied >= this.#next.index) {
      this.#currentTick = this.#next.tick;
      this.#next = { tick, index: committed };
    }
  }

  /** Returns an upper bound on the lag, in ticks. */
  ticks(tick: number): number {
    return tick - this.#currentTick;
  }
}
