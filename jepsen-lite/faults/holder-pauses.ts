/** Clients are paused while they hold a lock, until they have lost it. */
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The first pause is due within this share of the faults' time, so that short runs have one. */
const FIRST_SHARE = 0.25;
/** The range of the time between two pauses. One that is due during another one is dropped. */
const GAP_MS = [1_000, 4_000] as const;
/** The range of the time for which the next holders can work before the paused one goes on. */
const OVERTIME_MS = [250, 2_500] as const;

export function drawHolderPauses(dice: RandomSource, { faultsMs }: FaultTargets): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.floor(dice.between(0, FIRST_SHARE * faultsMs));
  while (atMs < faultsMs) {
    faults.push({ type: 'holderPause', atMs, forMs: Math.round(dice.magnitude(...OVERTIME_MS)) });
    atMs += Math.round(dice.between(...GAP_MS));
  }
  return faults;
}
