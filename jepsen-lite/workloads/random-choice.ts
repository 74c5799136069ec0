/** Random choices for workloads, all from the run's own generator. */
import type { WorkloadContext } from './workload.ts';

type Chance = Pick<WorkloadContext, 'random'>;

/** One of `choices`, which is not empty. */
export function pick<T>(chance: Chance, choices: readonly T[]): T {
  return choices[below(chance, choices.length)]!;
}

/** A whole number from 0 to below `limit`. */
export function below(chance: Chance, limit: number): number {
  return Math.floor(chance.random() * limit);
}
