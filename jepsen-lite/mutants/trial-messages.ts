/** The messages between the runner and the child process that runs a planted bug. */
import type { PlantedSources } from './planting.ts';
import type { PlannedRun } from './search-plan.ts';

export interface SimulationTrial {
  readonly type: 'simulate';
  readonly sources: PlantedSources;
}

/** Messages to the child process: first `simulate`, then any number of tasks. */
export type ToTrial =
  | SimulationTrial
  | ({ readonly type: 'run' } & PlannedRun)
  /** Shrink the last run, which had a violation. */
  | { readonly type: 'shrink'; readonly forMs: number };

/** The report of a run. */
export interface RunReport {
  readonly type: 'ran';
  readonly seed: number;
  readonly workload: string;
  readonly nodes: number;
  readonly faults: number;
  readonly operations: number;
  readonly simulatedMs: number;
  /** CPU time that the run took. */
  readonly cpuMs: number;
  readonly sometimes: Readonly<Record<string, number>>;
  readonly violation: { readonly check: string; readonly message: string } | undefined;
}

export interface ShrinkReport {
  readonly type: 'shrunk';
  readonly faults: number;
  readonly operations: number;
  readonly nodes: number;
  readonly message: string;
}

/** Messages from the child process. */
export type FromTrial = { readonly type: 'ready' } | RunReport | ShrinkReport;
