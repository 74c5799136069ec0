/** Changes of the membership whose leader is lost before they are committed. */
import type { RandomSource } from '../simulation/random.ts';
import { drawFault } from './draw-faults.ts';
import { durationsOf } from './durations.ts';
import type { FaultTargets } from './fault-targets.ts';
import type { Fault } from './fault.ts';

/** The leader is cut off just before a change, or in the middle of its two steps. */
export function drawInterruptedChanges(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs, nodes } = targets;
  if (nodes.length < 3) return [];
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 3); atMs < faultsMs; atMs += someMs(3, 8)) {
    const cutAtMs = atMs + dice.pick([-1, 1, 1]) * someMs(0.005, 0.15);
    faults.push(drawFault('membership', { dice, targets, atMs, forMs: someMs(0.3, 2) }), {
      type: 'partition',
      atMs: cutAtMs,
      forMs: someMs(1.5, 5),
      shape: 'leader',
      links: [],
      flapMs: 0,
    });
  }
  return faults.filter(({ atMs }) => atMs < faultsMs);
}
