/** Clients are paused while they hold a lock, until they have lost it. */
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The first pause is due within this share of the faults' time, so that short runs have one. */
const FIRST_SHARE = 0.25;
/** The range of the time between two pauses. One that is due during another one waits. */
const GAP_MS = [1_000, 4_000] as const;
/** The range of the time for which the next holders can work before the paused one goes on. */
const OVERTIME_MS = [250, 2_500] as const;
/** The share of pauses that end between two steps of the next holder, as its read and its write. */
const OVERLAP_SHARE = 0.6;

export function drawHolderPauses(dice: RandomSource, { faultsMs }: FaultTargets): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.floor(dice.between(0, FIRST_SHARE * faultsMs));
  while (atMs < faultsMs) {
    const forMs = Math.round(dice.magnitude(...OVERTIME_MS));
    const overlaps = dice.chance(OVERLAP_SHARE);
    faults.push({ type: 'holderPause', atMs, forMs, atAwait: true, overlaps });
    atMs += Math.round(dice.between(...GAP_MS));
  }
  return faults;
}
