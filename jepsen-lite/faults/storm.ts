/** The faults of a storm: a few kinds, each short, and so frequent that they overlap. */
import type { RandomSource } from '../simulation/random.ts';
import { drawFault } from './draw-faults.ts';
import { durationsOf } from './durations.ts';
import type { FaultTargets } from './fault-targets.ts';
import type { Fault } from './fault.ts';

/** A kind that is listed twice is in more storms. */
const OF_ANY_CLUSTER = ['crash', 'disk', 'disk', 'pause', 'clientCut', 'clientPause', 'powerLoss'];
const OF_PEERS = ['transfer', 'membership', 'membership', 'partition', 'weather', 'wipe'];

export function drawStorm(dice: RandomSource, targets: FaultTargets): Fault[] {
  const hasPeers = targets.nodes.length > 1;
  const kinds = [
    hasPeers ? 'transfer' : 'clientCut',
    ...dice.shuffled([...OF_ANY_CLUSTER, ...(hasPeers ? OF_PEERS : [])]).slice(0, 3),
  ];
  const someMs = durationsOf(dice, targets.electionTimeoutMs);
  const longestGap = dice.magnitude(2, 6);
  const faults: Fault[] = [];
  for (let atMs = someMs(0.5, 2); atMs < targets.faultsMs; atMs += someMs(0.2, longestGap)) {
    faults.push(drawFault(dice.pick(kinds), { dice, targets, atMs, forMs: someMs(0.1, 3) }));
  }
  return faults;
}
