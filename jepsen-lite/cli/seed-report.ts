/** Runs one seed and reports its result. */
import type { RunOverrides } from '../simulation/configuration.ts';
import { rerun } from '../simulation/rerun.ts';
import { runSimulation, type SimulationResult } from '../simulation/run.ts';
import { outcomeLine, runJson } from '../simulation/run-text.ts';
import { countsOf, type RunCounts } from '../simulation/tally.ts';

/** How to run each seed. Plain data, since it is sent to other threads. */
export interface SeedOrder {
  readonly overrides: RunOverrides;
  /** The share of seeds that are run twice and compared, from 0 to 1. */
  readonly twice: number;
  /** Whether every report includes the whole run, even if it passed. */
  readonly whole: boolean;
}

/** The result of one seed. Plain data, since it comes from another thread. */
export interface SeedReport {
  readonly seed: number;
  readonly counts: RunCounts;
  /** Whether the run was repeated and compared. */
  readonly isTwice: boolean;
  /** A one-line summary of the run. */
  readonly line: string;
  /** The run as `-w json` prints it. */
  readonly json: Readonly<Record<string, unknown>>;
  /** The full result; set only if the run has a violation, or `SeedOrder.whole` is true. */
  readonly result: SimulationResult | undefined;
}

export async function reportOfSeed(seed: number, order: SeedOrder): Promise<SeedReport> {
  const first = await runSimulation({ seed, overrides: order.overrides });
  const isTwice = isSampled(seed, order.twice);
  const result = isTwice ? await rerun(first, order.overrides) : first;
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

/** Whether the seed belongs to an evenly spread, deterministic sample of the given share. */
function isSampled(seed: number, share: number): boolean {
  return Math.floor((seed + 1) * share) > Math.floor(seed * share);
}
