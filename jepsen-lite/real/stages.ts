/** The stages of a long run: a separate cluster for each workload. */
import { RandomSource, randomFor } from '../simulation/random.ts';
import { workloads } from '../workloads/index.ts';
import type { CreateWorkload } from '../workloads/workload.ts';

export interface Stage {
  readonly seed: number;
  readonly workload: CreateWorkload;
  readonly faultsMs: number;
}

/** The total fault time to divide among workloads, and the seed that orders them. */
export interface StagesOptions {
  readonly seed: number;
  readonly faultsMs: number;
  /** The length of one round, in ms. No stage is shorter, unless it is the only one. */
  readonly roundMs: number;
}

/**
 * Divides the time among all workloads that must pass, in an order that the seed decides. If the
 * time does not suffice for all, it takes the first ones.
 */
export function stagesOfAll({ seed, faultsMs, roundMs }: StagesOptions): readonly Stage[] {
  const all = Object.values(workloads).filter((create) => create().mustFail === undefined);
  const dice = new RandomSource(randomFor(seed, 'workloads'));
  const count = Math.max(1, Math.min(all.length, Math.floor(faultsMs / roundMs)));
  const chosen = dice.shuffled(all).slice(0, count);
  // Each stage gets its own seed, so that they do not repeat the same faults.
  return chosen.map((workload, i) => ({
    seed: seed + i,
    workload,
    faultsMs: Math.round(faultsMs / count),
  }));
}
