/** Periods in which the memory budget for the state is exhausted. */
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** Long enough to fill the memory, and to write to a full state for a while. */
const FULL_MS = [2_000, 6_000] as const;
const BETWEEN_MS = [500, 5_000] as const;

export function drawFullMemory(dice: RandomSource, { faultsMs }: FaultTargets): Fault[] {
  const faults: Fault[] = [];
  let atMs = Math.round(dice.between(0, BETWEEN_MS[0]));
  while (atMs < faultsMs) {
    const forMs = Math.round(dice.between(...FULL_MS));
    faults.push({ type: 'fullMemory', atMs, forMs });
    atMs += forMs + Math.round(dice.between(...BETWEEN_MS));
  }
  return faults;
}
