/** A thread that runs a user's code. */
import type { TimerSource } from '../../../src/system/index.ts';
import { HASTE, LONG_TIMER_MS } from '../../workloads/holds/programs.ts';
import type { Phase } from '../busy-loop.ts';
import { SimulatedProcess } from '../process-clock.ts';
import type { World } from '../world.ts';

/**
 * A thread with an exact clock. It can be paused and ended by itself, and it also waits whenever
 * the process that it follows does. All promise callbacks run after each of its events, so none
 * runs in the middle of a later pause.
 */
export class ProgramThread extends SimulatedProcess {
  readonly world: World;
  readonly timers: TimerSource = {
    setTimer: (delayMs, callback) => this.setTimer(delayMs, callback),
    setDeadline: (delayMs, callback) => this.setTimer(delayMs, callback),
    defer: (callback) => this.defer(callback),
  };
  /** See `ProgramSetup.isHasty`. */
  isHasty = false;
  readonly #follows: () => SimulatedProcess | undefined;

  /** @param follows returns the process whose pauses this thread shares now, if any */
  constructor(
    world: World,
    name: string,
    random: () => number,
    follows: () => SimulatedProcess | undefined,
  ) {
    super(world, name, { random });
    this.world = world;
    this.#follows = follows;
  }

  override setTimer(delayMs: number, callback: () => void): () => void {
    const isShortened = this.isHasty && delayMs >= LONG_TIMER_MS;
    return super.setTimer(isShortened ? delayMs / HASTE : delayMs, callback);
  }

  override defer(callback: () => void): void {
    if (this.#follows()?.isBusy === true) this.run(callback, 'check');
    else super.defer(callback);
  }

  override run(callback: () => void, phase?: Phase): void {
    const runHere = (): void =>
      super.run(() => {
        this.world.wakeFully();
        callback();
      }, phase);
    const followed = this.#follows();
    if (followed === undefined) runHere();
    else followed.run(runHere, phase);
  }
}
