/** Faults that make processes dial again: of name servers, and of the links of single nodes. */
import type { RandomSource } from '../simulation/random.ts';
import type { Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';
import { bothDirections, linksOf } from './partition-links.ts';

/** DNS is slow or dead. Open connections would hide that, so some of them break meanwhile. */
export function drawDnsFaults(dice: RandomSource, targets: FaultTargets): Fault[] {
  return drawPeriods(dice, targets).flatMap((period): Fault[] => {
    const during = (): number => period.atMs + dice.below(period.forMs / 2);
    const delayMs = Math.round(dice.magnitude(50, 6_000));
    const crash = { type: 'crash', whilePending: false, power: false } as const;
    const client = dice.below(targets.clients);
    return [
      { type: 'dns', ...period, delayMs, fails: dice.chance(0.5) },
      { type: 'clientCut', atMs: during(), forMs: 0, client, how: 'reset' },
      { ...crash, atMs: during(), forMs: dice.below(500), node: dice.pick(targets.nodes) },
    ];
  });
}

/** A node loses its links to all other nodes, or to all but one. */
export function drawCutOffNodes(dice: RandomSource, targets: FaultTargets): Fault[] {
  if (targets.nodes.length < 3) return [];
  return drawPeriods(dice, targets).map((period) => {
    const nodes = dice.shuffled(targets.nodes);
    const partition = { type: 'partition', ...period, flapMs: 0 } as const;
    if (dice.chance(0.2)) return { ...partition, shape: 'one', links: linksOf('one', nodes) };
    const links = bothDirections(nodes.slice(0, 1), nodes.slice(2));
    return { ...partition, shape: 'bridge', links };
  });
}

/** The periods last seconds, since the timers of clients do not follow the election timeout. */
function drawPeriods(
  dice: RandomSource,
  { electionTimeoutMs, faultsMs }: FaultTargets,
): Pick<Fault, 'atMs' | 'forMs'>[] {
  const periods = [];
  for (let atMs = dice.below(1_000); atMs < faultsMs;) {
    const forMs = Math.round(2 * electionTimeoutMs + dice.between(1_500, 6_000));
    periods.push({ atMs, forMs });
    atMs += forMs + Math.round(dice.magnitude(100, 3_000));
  }
  return periods;
}
