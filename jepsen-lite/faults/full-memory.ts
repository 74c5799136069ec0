/** Periods in which the memory budget for the state is exhausted. */
import type { RandomSource } from '../simulation/random.ts';
import type { FullMemoryFault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** Long enough to fill the memory, and to write to a full state for a while. */
const FULL_MS = [2_000, 6_000] as const;
const BETWEEN_MS = [500, 5_000] as const;

export function drawFullMemory(dice: RandomSource, { faultsMs }: FaultTargets): FullMemoryFault[] {
  const faults: FullMemoryFault[] = [];
  let atMs = Math.round(dice.between(0, BETWEEN_MS[0]));
  while (atMs < faultsMs) {
    const forMs = Math.round(dice.between(...FULL_MS));
    faults.push({ type: 'fullMemory', atMs, forMs });
    atMs += forMs + Math.round(dice.between(...BETWEEN_MS));
  }
  return faults;
}

/** Like `drawFullMemory`, but in some periods it is the heap of one node that is full. */
export function drawFullMemoryOrHeap(dice: RandomSource, targets: FaultTargets): FullMemoryFault[] {
  return drawFullMemory(dice, targets).map((fault) =>
    dice.chance(1 / 3) ? Object.assign(fault, { heapOf: dice.pick(targets.nodes) }) : fault,
  );
}
