/** Draws faults in which a valid command fails to apply on one replica only. */
import type { RandomSource } from '../simulation/random.ts';
import { LEADER, type Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

export function drawApplyFaults(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const gapMs = electionTimeoutMs * dice.magnitude(3, 40);
  const faults: Fault[] = [];
  for (let atMs = gapMs * dice.random(); atMs < faultsMs; atMs += gapMs * dice.between(0.3, 2)) {
    const node = dice.chance(0.4) ? LEADER : dice.pick(nodes);
    faults.push({ type: 'apply', atMs: Math.round(atMs), forMs: 0, node });
  }
  return faults;
}
