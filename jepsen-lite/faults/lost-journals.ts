/** Stores that lose their journal, and with it their newest writes. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import { LEADER, type Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/**
 * Draws several journal losses, since the simulation skips one that would leave no majority of good
 * disks.
 */
export function drawLostJournals(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(2, 10); atMs < faultsMs; atMs += someMs(6, 40)) {
    const node = dice.chance(0.3) ? LEADER : dice.pick(nodes);
    faults.push({ type: 'damage', how: 'journal', where: 0, atMs, forMs: someMs(0.05, 4), node });
  }
  return faults;
}
