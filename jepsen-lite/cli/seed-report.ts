/** Runs one seed and reports its result. */
import type { RunOverrides } from '../simulation/configuration.ts';
import { rerun } from '../simulation/rerun.ts';
import { runSimulation, type SimulationResult } from '../simulation/run.ts';
import { outcomeLine, runJson } from '../simulation/run-text.ts';
import { countsOf, type RunCounts } from '../simulation/tally.ts';

/** How to run each seed. Plain data, since it is sent to other threads. */
export interface SeedOrder {
  readonly wishes: RunOverrides;
  /** The share of seeds that are run twice and compared, from 0 to 1. */
  readonly twice: number;
  /** Whether every report includes the whole run, even if it passed. */
  readonly whole: boolean;
}

/** Plain data, since it comes from other threads. A run that passed reports only a summary. */
export interface SeedReport {
  readonly seed: number;
  readonly counts: RunCounts;
  /** Whether the run was repeated and compared. */
  readonly isTwice: boolean;
  /** The run in one line. */
  readonly line: string;
  /** The run as `-w json` prints it. */
  readonly json: Readonly<Record<string, unknown>>;
  /** The whole run, if it has a violation or all whole runs are wanted. */
  readonly result: SimulationResult | undefined;
}

export async function reportOfSeed(seed: number, order: SeedOrder): Promise<SeedReport> {
  const first = await runSimulation({ seed, wishes: order.wishes });
  const isTwice = isSampled(seed, order.twice);
  const result = isTwice ? await rerun(first, order.wishes) : first;
  const { record } = result;
  const counts = countsOf(record);
  const isWanted = order.whole || counts.outcome === 'violation';
  return {
    seed,
    counts,
    isTwice,
    line: outcomeLine(record),
    json: runJson(record),
    result: isWanted ? result : undefined,
  };
}

/** Chooses the same seeds each time, evenly spread. */
function isSampled(seed: number, share: number): boolean {
  return Math.floor((seed + 1) * share) > Math.floor(seed * share);
}
