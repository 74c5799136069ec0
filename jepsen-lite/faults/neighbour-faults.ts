/** Hosts that move from one cluster to another in the same network. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The share of seeds in which a member is removed after the moved host has joined. */
const REPLACING = 0.7;
const MAX_ELECTIONS = 8;

/** @param neighbours the nodes of the other cluster */
export function drawNeighbourFaults(
  dice: RandomSource,
  targets: FaultTargets,
  neighbours: readonly string[],
): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  // Force elections in the neighbouring cluster, so that its term may be above or below this
  // cluster's.
  const elections = dice.below(MAX_ELECTIONS);
  let atMs = someMs(2, 20);
  for (let i = 0; i < elections && atMs < faultsMs / 2; i++) {
    const node = dice.pick(neighbours);
    const [forMs, power] = [someMs(0.5, 4), dice.chance(0.3)];
    faults.push({ type: 'crash', atMs, forMs, node, whilePending: false, power });
    atMs += forMs + someMs(2, 8);
  }
  const node = dice.pick(neighbours);
  faults.push({ type: 'move', atMs, forMs: Math.round(faultsMs * dice.between(0.2, 1)), node });
  if (nodes.length > 2 && dice.chance(REPLACING)) {
    const replaced = { type: 'membership', node: dice.pick(nodes), how: 'remove' } as const;
    faults.push({ ...replaced, atMs: atMs + someMs(4, 20), forMs: someMs(10, 100) });
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}
