/** Backups that are taken while a cluster works, and restored after the run. */
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

const MAX_FAULTS = 4;

export function drawBackups(dice: RandomSource, { nodes, faultsMs }: FaultTargets): Fault[] {
  return Array.from({ length: 1 + dice.below(MAX_FAULTS) }, (): Fault => {
    const atMs = Math.round(faultsMs * dice.random());
    return { type: 'backup', atMs, forMs: 0, node: dice.pick(nodes) };
  });
}
