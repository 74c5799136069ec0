/** Processes that freeze until another one has taken over their store, and then resume. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import { LEADER, type Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

export function drawFrozenOwners(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(0.5, 5); atMs < faultsMs; atMs += someMs(3, 20)) {
    const node = dice.chance(0.5) ? LEADER : dice.pick(nodes);
    faults.push({ type: 'frozenOwner', atMs, forMs: someMs(0.01, 2), node });
  }
  return faults;
}
