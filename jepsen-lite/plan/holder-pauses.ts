/**
 * The fault `pause-holder`: pauses a process while it holds a lock, until the lock has passed on.
 * Its moments follow from what the program does, so it is not part of the drawn schedule.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from '../faults/fault.ts';
import type { RandomSource } from '../simulation/random.ts';
import type { InjectedFault } from '../simulation/run-record.ts';
import { nameOf, type Hold, type Holders } from './holders.ts';

const POLL_MS = 20;
const LONG_HOLD_MS = 1_000;
/** How long other holders may work, and how long the end of their last hold is then awaited. */
const OVERTAKEN_MS = 300;
/** The time for a lock service to notice an expiry, and to elect a leader if it has to. */
const MARGIN_MS = 5_000;

export interface HolderPausesParts {
  readonly holders: Holders;
  readonly dice: RandomSource;
  readonly ttlMs: number;
  /** The longest time between the end of a pause and the wait for the next holder. */
  readonly everyMs: number;
  readonly now: () => number;
  readonly isOver: () => boolean;
}

export class HolderPauses {
  readonly records: InjectedFault[] = [];
  readonly #parts: HolderPausesParts;

  constructor(parts: HolderPausesParts) {
    this.#parts = parts;
  }

  /** The longest pause. A new leader may start the TTL again, so it counts twice. */
  get longestMs(): number {
    return 2 * this.#parts.ttlMs + MARGIN_MS;
  }

  /** Begins pauses, one at a time, for `forMs`. The last one is not cut short. */
  async run(forMs: number): Promise<void> {
    const { dice, everyMs, now, isOver } = this.#parts;
    const beginMs = now();
    const isLate = (): boolean => isOver() || now() >= beginMs + forMs;
    while (!isLate()) {
      const atMs = now() + everyMs * dice.between(0.1, 1);
      await until(() => now() >= atMs || isLate());
      let isDone = false;
      while (!isDone && !isLate()) {
        const hold = await this.#choose(isLate);
        isDone = hold !== undefined && (await this.#pause(hold, beginMs));
      }
    }
  }

  /** Chooses a hold that has lasted for long, such as a leader's, or else waits for a new one. */
  async #choose(isLate: () => boolean): Promise<Hold | undefined> {
    const { holders, dice, now } = this.#parts;
    const long = holders.heldSince(now() - LONG_HOLD_MS);
    if (long.length > 0 && dice.chance(0.5)) return dice.pick(long);
    const againMs = now() + LONG_HOLD_MS;
    const isOver = (): boolean => isLate() || now() >= againMs;
    return await this.#next(({ end }) => end === undefined, isOver);
  }

  /** Resolves as soon as such a hold begins or ends. Polling would miss short holds. */
  async #next(isWanted: (hold: Hold) => boolean, isLate: () => boolean): Promise<Hold | undefined> {
    const changed = new Promise<Hold>((resolve) => {
      this.#parts.holders.onChange = (one) => {
        if (isWanted(one)) resolve(one);
      };
    });
    let hold: Hold | undefined;
    const late = until(() => hold !== undefined || isLate()).then(() => undefined);
    hold = await Promise.race([changed, late]);
    return hold;
  }

  /** Returns false if the pause missed, since the hold had ended. */
  async #pause(hold: Hold, beginMs: number): Promise<boolean> {
    const { holders, dice, ttlMs, now, isOver } = this.#parts;
    const { holder, lock } = hold;
    // A random moment of the hold: a pause before the holder's first read would do no harm.
    await sleep(Math.min(ttlMs, holders.usualMs(lock)) * dice.between(0.1, 0.8));
    const hasEnded = (): boolean => hold.end !== undefined;
    if (hasEnded() || !holder.pause()) return false;
    const fromMs = now();
    const endMs = (): number => {
      const overtakenMs = Math.max(fromMs + ttlMs, hold.next?.fromMs ?? Infinity) + OVERTAKEN_MS;
      return Math.min(overtakenMs, fromMs + this.longestMs - OVERTAKEN_MS);
    };
    const isPast = (ms: number): boolean => hasEnded() || isOver() || now() >= ms;
    await until(() => isPast(endMs()));
    // Resume between two holds. A holder that has read already would overwrite a stale write.
    const isRelease = (one: Hold): boolean => one.lock === lock && one.end !== undefined;
    await this.#next(isRelease, () => isPast(endMs() + OVERTAKEN_MS));
    holder.resume();
    // The holder had printed its release before it stopped.
    if (hold.end?.type === 'released') return false;
    const toMs = now();
    const fault = faultOf(holder.id, Math.round(fromMs - beginMs), Math.round(toMs - fromMs));
    const effect =
      hold.next === undefined
        ? { targets: [], note: 'no effect: no other process acquired the lock of a paused holder' }
        : { targets: [nameOf(holder)], note: `pause-holder: it held the lock ${lock}` };
    this.records.push({ fault, ...effect, fromMs, toMs });
    return true;
  }
}

function faultOf(id: string | number, atMs: number, forMs: number): Fault {
  return typeof id === 'string'
    ? { type: 'pause', node: id, asleep: false, atMs, forMs }
    : { type: 'clientPause', client: id, atMs, forMs };
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await sleep(POLL_MS);
}
