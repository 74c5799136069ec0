/** Certificates that are renewed one after the other, and disks that are lost meanwhile. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

export function drawCertificateFaults(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  let atMs = someMs(2, 20);
  for (const node of dice.shuffled(nodes)) {
    faults.push({ type: 'certificate', atMs, forMs: 0, node });
    atMs += someMs(1, 20);
  }
  // An empty node has to accept the leader's certificate before it knows its cluster.
  for (; atMs < faultsMs; atMs += someMs(10, 60)) {
    faults.push({ type: 'wipe', atMs, forMs: someMs(0.1, 4), node: dice.pick(nodes) });
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}
