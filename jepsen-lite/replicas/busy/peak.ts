/** What a seed draws for the fault `busy`: a service of three replicas, and a peak of its load. */
import { drawIterationMs, isBusySeed, MODERATE_ITERATION_MS } from '../../faults/busy.ts';
import { RandomSource, randomFor } from '../../simulation/random.ts';
import type { Peak, Scenario } from '../scenario.ts';

/** The default election timeout, with fewer ticks and heartbeats, which take most of a run. */
const TIMERS = { electionTimeoutMs: 400, tickMs: 400 / 6, heartbeatMs: 400 / 3 };

const KILLS: readonly Peak['event'][] = ['killDuring', 'killAfter'];
const CHANGES: readonly Peak['event'][] = ['deploy', 'scale'];

/** Returns undefined if the run lacks the fault. `given` forces it, and replaces drawn parts. */
export function peakOf(seed: number, given: Partial<Peak> | undefined): Peak | undefined {
  if (given === undefined && !isBusySeed(seed)) return undefined;
  const dice = new RandomSource(randomFor(seed, 'peak'));
  const drawn = dice.pick(dice.chance(0.7) ? KILLS : CHANGES);
  const event = given?.event ?? drawn;
  return {
    type: 'busy',
    event,
    iterationMs: drawIterationMs(dice, KILLS.includes(event) ? undefined : MODERATE_ITERATION_MS),
    on: dice.pick(['all', 'all', 'all', 'leader', 'followers', 'some']),
    forMs: Math.round(dice.magnitude(20_000, 70_000)),
    ...given,
  };
}

/** Three replicas with no other trouble. */
export function busyService(seed: number, peak: Peak): Partial<Scenario> {
  const dice = new RandomSource(randomFor(seed, 'busy service'));
  return {
    size: 3,
    voters: 3,
    isOlder: false,
    omitted: 0,
    fillMs: 0,
    neighborSize: 0,
    isInMemory: dice.chance(1 / 3),
    settings: { ...TIMERS, voteDelayMs: 15_000 },
    steps: [
      { change: { type: 'create' }, faultsMs: 0 },
      { change: peak, faultsMs: 0 },
    ],
  };
}
