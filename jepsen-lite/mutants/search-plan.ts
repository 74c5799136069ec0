/** The runs that search for a planted bug, in their order. */
import { SIMULATED_GROUPS } from '../faults/simulated-groups.ts';
import type { RunOverrides } from '../simulation/configuration.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { turnOf } from '../simulation/rotation.ts';
import { simulatedWorkloads } from '../workloads/index.ts';
import { BACKUPS, ONE_MACHINE, REPLICAS, type Mutant } from './mutant.ts';

export interface PlannedRun {
  readonly seed: number;
  readonly overrides: RunOverrides;
}

const MIXED = 'mixed';
const SHORT = 'short';

/**
 * The kinds of runs, which repeat in this order. A mixed run costs about as much as the five that
 * follow it.
 */
const ROUND = [REPLICAS, BACKUPS, REPLICAS, ONE_MACHINE].flatMap((service) => [
  MIXED,
  SHORT,
  SHORT,
  SHORT,
  SHORT,
  service,
]);

/** These check the most promises, so they have more turns. */
const BROAD = ['registry', 'holds', 'write-paths', 'sessions'];
const BROAD_TURNS = 3;
/** Their runs are long, whatever the time of their faults. */
const LONG = ['overload', 'extremes'];

/** Whether the bug says where to search, or is a fault that must be missed in every run. */
export function hasHints({ workload, nodes, extras, noticedBy }: Mutant): boolean {
  return (workload ?? nodes ?? extras ?? noticedBy) !== undefined;
}

/** Each kind of run takes the seeds from `firstSeed` on. */
export function* plannedRuns(
  mutant: Mutant,
  firstSeed: number,
  faultsMs: number,
): Generator<PlannedRun, never> {
  const { workload, nodes, extras } = mutant;
  const kinds = hasHints(mutant) ? [MIXED] : ROUND;
  const nextSeeds = new Map<string, number>();
  for (;;) {
    for (const kind of kinds) {
      const seed = nextSeeds.get(kind) ?? firstSeed;
      nextSeeds.set(kind, seed + 1);
      if (kind === MIXED) yield { seed, overrides: { workload, nodes, extras, faultsMs } };
      else if (kind === SHORT) yield { seed, overrides: shortRun(seed, faultsMs / 2) };
      else yield { seed, overrides: { workload: kind } };
    }
  }
}

/** One workload, with all ordinary faults, with a few groups of them, or with extras. */
function shortRun(seed: number, faultsMs: number): RunOverrides {
  const names = shortWorkloads();
  const workload = names[turnOf(seed, 'short workloads', names.length)]!;
  const dice = new RandomSource(randomFor(seed, 'short run'));
  // With fewer groups, their faults overlap more often.
  const others = SIMULATED_GROUPS.filter((group) => group !== 'pause-holder');
  const faults = dice.shuffled(others).slice(0, 2 + dice.below(2));
  const choices: readonly RunOverrides[] = [
    { extras: [] },
    { faults },
    { faults: ['member', 'partition'] },
    {},
  ];
  return { workload, faultsMs, ...choices[turnOf(seed, 'short faults', choices.length)] };
}

function shortWorkloads(): readonly string[] {
  return Object.entries(simulatedWorkloads).flatMap(([name, create]) => {
    if (create().mustFail !== undefined || LONG.includes(name)) return [];
    return Array.from({ length: BROAD.includes(name) ? BROAD_TURNS : 1 }, () => name);
  });
}
