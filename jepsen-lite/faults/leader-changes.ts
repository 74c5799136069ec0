/** Short faults that change what an old message or call meets when it arrives again. */
import type { Dice } from '../simulation/random.ts';
import { drawFault } from './draw-faults.ts';
import type { FaultTargets } from './fault-targets.ts';
import type { Fault } from './fault.ts';

/** Transfers and crashes, which begin new terms and leave followers in need of a snapshot. */
export function drawLeaderChanges(dice: Dice, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs, nodes } = targets;
  const someMs = (from: number, to: number): number =>
    Math.round(electionTimeoutMs * dice.magnitude(from, to));
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 8); atMs < faultsMs; atMs += someMs(2, 10)) {
    const kind = nodes.length > 1 && dice.chance(0.5) ? 'transfer' : 'crash';
    faults.push(drawFault(kind, { dice, targets, atMs, forMs: someMs(0.1, 4) }));
  }
  return faults;
}
