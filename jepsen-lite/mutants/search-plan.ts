/** The runs that search for a planted bug, in their order. */
import type { RunOverrides } from '../simulation/configuration.ts';
import type { Mutant } from './mutant.ts';
import { RUN_KINDS, type KindName } from './run-kinds.ts';

export interface PlannedRun {
  readonly seed: number;
  readonly overrides: RunOverrides;
}

type Shares = Partial<Record<KindName, number>>;

/**
 * By folder, the kinds of runs that spend most time in its code, and what is added to their shares.
 * The first folder that has the changed file counts.
 */
const FOCUS: Readonly<Record<string, Shares>> = {
  'src/raft/': { cores: 150, storm: 50 },
  'src/node/autopilot/': { replicas: 360, backups: 40 },
  'src/node/': { storm: 200 },
  'src/log-store/': { stores: 120, storm: 80 },
  'src/replica/': { replicas: 320, backups: 80 },
  'src/backups/': { backups: 400 },
  'src/registry/': { contention: 90, broad: 80, mixed: 30 },
  'src/client/': { contention: 110, broad: 90 },
};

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
  const { workload, nodes, extras, file } = mutant;
  for (let seed = firstSeed; hasHints(mutant); seed++) {
    yield { seed, overrides: { workload, nodes, extras, faultsMs } };
  }
  const [, focus = {}] = Object.entries(FOCUS).find(([folder]) => file.startsWith(folder)) ?? [];
  const kinds = Object.entries(RUN_KINDS).map(([name, kind]) => {
    const interval = kind.cost / (kind.share + (focus[name as KindName] ?? 0));
    return { kind, interval, turn: 1 };
  });
  for (;;) {
    const next = kinds.reduce((a, b) => (b.turn * b.interval < a.turn * a.interval ? b : a));
    const seed = firstSeed + next.turn - 1;
    const overrides = next.kind.overrides(seed, next.turn++, faultsMs);
    yield { seed, overrides: { ...overrides, isThorough: true } };
  }
}
