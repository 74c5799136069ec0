/**
 * Short faults that change leaders and terms, so that a duplicated message or call meets a
 * different state than the original did.
 */
import type { RandomSource } from '../simulation/random.ts';
import { drawFault } from './draw-faults.ts';
import { durationsOf } from './durations.ts';
import type { FaultTargets } from './fault-targets.ts';
import type { Fault } from './fault.ts';

/** Transfers and crashes, which begin new terms and leave followers in need of a snapshot. */
export function drawLeaderChanges(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs, nodes } = targets;
  const someMs = durationsOf(dice, electionTimeoutMs);
  const faults: Fault[] = [];
  for (let atMs = someMs(1, 8); atMs < faultsMs; atMs += someMs(2, 10)) {
    const kind = nodes.length > 1 && dice.chance(0.5) ? 'transfer' : 'crash';
    faults.push(drawFault(kind, { dice, targets, atMs, forMs: someMs(0.1, 4) }));
  }
  return faults;
}

/**
 * Nodes return to a role that they had before, so an old message finds a state like the one that it
 * was meant for. A leader transfers leadership and regains it, while one follower's requests to it
 * are still in transit. Then a follower restarts twice within one term.
 */
export function drawReturns(dice: RandomSource, targets: FaultTargets): Fault[] {
  const { electionTimeoutMs, faultsMs, nodes } = targets;
  if (nodes.length < 3) return [];
  const faults: Fault[] = [];
  const ms = (timeouts: number): number => Math.round(electionTimeoutMs * timeouts);
  for (let atMs = ms(dice.between(1, 4)); atMs < faultsMs; atMs += ms(dice.between(8, 12))) {
    const [leader, follower, other] = dice.shuffled(nodes) as [string, string, string];
    const at = (timeouts: number, lasts = 0): Pick<Fault, 'atMs' | 'forMs'> => ({
      atMs: atMs + ms(timeouts),
      forMs: ms(lasts),
    });
    const restart = { type: 'crash', node: follower, whilePending: false, power: false } as const;
    faults.push(
      { type: 'transfer', ...at(0), to: leader },
      { type: 'slowLink', ...at(0.3, 1.2), from: follower, to: leader, delayMs: ms(2) },
      { type: 'transfer', ...at(1.3), to: other },
      { type: 'transfer', ...at(1.9), to: leader },
      { ...restart, ...at(4, 0.2) },
      { ...restart, ...at(5.5, 0.7) },
    );
  }
  return faults.filter(({ atMs }) => atMs < faultsMs);
}
