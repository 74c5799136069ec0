/** Members that are reinstalled, and faults in between. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/**
 * The share of reinstalls that are followed closely by a crash, which may hit before the disk is
 * emptied.
 */
const BROKEN_OFF = 0.4;

export function drawReinstalls(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 10); atMs < faultsMs; atMs += someMs(5, 50)) {
    const node = dice.pick(nodes);
    faults.push({ type: 'reinstall', atMs, forMs: 0, node });
    if (!dice.chance(BROKEN_OFF)) continue;
    const end = { type: 'crash', whilePending: dice.chance(0.5), power: dice.chance(0.5) } as const;
    faults.push({ ...end, atMs: atMs + someMs(0.01, 2), forMs: someMs(0.1, 4), node });
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}
