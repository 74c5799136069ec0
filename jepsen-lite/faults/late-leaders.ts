/** Leaders that respond late: they are frozen, or have a slow link to a follower. */
import type { RandomSource } from '../simulation/random.ts';
import { LEADER, type Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The leader freezes, with its connections open, until another one is elected. */
export function drawFrozenLeaders(dice: RandomSource, targets: FaultTargets): Fault[] {
  return drawPeriods(dice, targets).map((period) => ({ type: 'pause', node: LEADER, ...period }));
}

/** All links of one node take longer than an election timeout for a round trip. */
export function drawSlowLinks(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs } = targets;
  return drawPeriods(dice, targets).flatMap((period) => {
    const [far, ...others] = dice.shuffled(nodes);
    const delayMs = Math.round(electionTimeoutMs * dice.between(0.5, 2));
    const slow = { type: 'slowLink', ...period, delayMs } as const;
    return others.flatMap((other) => [
      { ...slow, from: far!, to: other },
      { ...slow, from: other, to: far! },
    ]);
  });
}

/** Periods of several election timeouts that do not overlap. */
function drawPeriods(
  dice: RandomSource,
  { electionTimeoutMs, faultsMs }: FaultTargets,
): Pick<Fault, 'atMs' | 'forMs'>[] {
  const someMs = (from: number, to: number): number =>
    Math.round(electionTimeoutMs * dice.magnitude(from, to));
  const periods = [];
  for (let atMs = someMs(0.5, 5); atMs < faultsMs;) {
    const forMs = someMs(2, 15);
    periods.push({ atMs, forMs });
    atMs += forMs + someMs(3, 20);
  }
  return periods;
}
