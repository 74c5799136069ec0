/** Faults that copy a node's store, and run a second process on the copy beside the original. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { bothDirections } from './partition-links.ts';

/** The share of copies during which another node restarts, and so forgets the original process. */
const RESTARTS = 0.6;

/**
 * Draws several copies in sequence, since the simulation skips a copy that is not allowed at its
 * time.
 */
export function drawCopies(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  if (nodes.length < 3) return [];
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 8); atMs < faultsMs; atMs += someMs(4, 20)) {
    const [node, ...others] = dice.shuffled(nodes);
    const forMs = someMs(4, 40);
    faults.push({ type: 'copy', atMs, forMs, node: node! });
    if (!dice.chance(RESTARTS)) continue;
    // Cut off one node. The entries committed meanwhile exist on the original, but not on its copy.
    const [behind] = others;
    const cut = { type: 'partition', shape: 'one', flapMs: 0 } as const;
    const links = bothDirections([behind!], [node!, ...others.slice(1)]);
    const cutMs = atMs + someMs(0.3, 2);
    faults.push({ ...cut, atMs: cutMs, forMs: someMs(1, 8), links });
    const end = { type: 'crash', whilePending: false, power: dice.chance(0.5) } as const;
    faults.push({ ...end, atMs: cutMs + someMs(0.5, 8), forMs: someMs(0.2, 4), node: behind! });
  }
  return faults.filter((fault) => fault.atMs < faultsMs);
}
