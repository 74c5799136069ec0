/** Leaders that respond late: they are frozen or deposed, or have a slow link to a follower. */
import type { RandomSource } from '../simulation/random.ts';
import { durationsOf } from './durations.ts';
import { LEADER, type Fault } from './fault.ts';
import type { FaultTargets } from './fault-targets.ts';

/** The leader freezes, with its connections open, until another one is elected. */
export function drawFrozenLeaders(dice: RandomSource, targets: FaultTargets): Fault[] {
  return drawPeriods(dice, targets).map((period) => ({ type: 'pause', node: LEADER, ...period }));
}

/**
 * A leader hands over, but neither it nor one follower hears of its successor. Half of the time,
 * that follower is a learner. With fewer than five nodes, the others could elect nobody.
 */
export function drawUnawareLeaders(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { nodes, electionTimeoutMs, faultsMs } = targets;
  if (nodes.length < 5) return [];
  const ms = (timeouts: number): number => Math.round(electionTimeoutMs * timeouts);
  const faults = drawPeriods(dice, targets).flatMap(({ atMs }): Fault[] => {
    const [leader, follower, ...others] = dice.shuffled(nodes) as [string, string, ...string[]];
    const links = others.flatMap((from) => [leader, follower].map((to) => [from, to] as const));
    const cutAtMs = atMs + ms(1);
    const forMs = ms(2);
    const demotion = { type: 'membership', how: 'demote', node: follower, atMs, forMs } as const;
    return [
      { type: 'transfer', atMs, forMs: 0, to: leader },
      ...(dice.chance(0.5) ? [demotion] : []),
      // Its clients' reads then begin after the election, and before a write blocks them.
      { type: 'pause', node: follower, atMs: cutAtMs - ms(0.1), forMs: ms(0.6) },
      { type: 'transfer', atMs: cutAtMs, forMs: 0, to: others[0]! },
      { type: 'partition', shape: 'oneWay', atMs: cutAtMs, forMs, links, flapMs: 0 },
    ];
  });
  return faults.filter(({ atMs }) => atMs < faultsMs);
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
  const someMs = durationsOf(dice, electionTimeoutMs);
  const periods = [];
  for (let atMs = someMs(0.5, 5); atMs < faultsMs;) {
    const forMs = someMs(2, 15);
    periods.push({ atMs, forMs });
    atMs += forMs + someMs(3, 20);
  }
  return periods;
}
