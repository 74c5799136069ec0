/** Disks that are replaced by an older copy, while one node lacks what was written since. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { bothDirections } from './partition-links.ts';

/**
 * Draws several disk rollbacks in sequence, since the simulation skips one that is not allowed at
 * its time.
 */
export function drawOlderCopies(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  if (nodes.length < 3) return [];
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 8); atMs < faultsMs; atMs += someMs(8, 30)) {
    const [node, behind, ...others] = dice.shuffled(nodes);
    const forMs = someMs(1, 8);
    faults.push({ type: 'oldDisk', atMs, forMs, node: node! });
    // Cut off `behind`, which could then form a majority with the rolled-back node, without the
    // latest writes.
    const links = bothDirections([behind!], [node!, ...others]);
    const cut = { type: 'partition', shape: 'one', flapMs: 0, links } as const;
    faults.push({ ...cut, atMs: atMs + Math.round(forMs / 2), forMs: forMs + someMs(0.5, 4) });
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}
