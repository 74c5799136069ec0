/** The results of measurements: figures by name, and rows of several runs. */
import { median, type Percentiles } from './statistics.ts';

/**
 * Numbers under names that contain the unit: `perSecond`, `p50Ms`, `serverMicros` (CPU time of all
 * servers for one operation), `clientMicros`.
 */
export type Figures = Readonly<Record<string, number>>;

/** One contestant at one point, measured several times. */
export interface Row {
  /** The name of the family of rows, which is the table that it belongs to. */
  readonly family: string;
  /** The load in words: `100 in flight`. */
  readonly point: string;
  /** The same as a number, if the family is drawn against it. */
  readonly x: number | undefined;
  /** The measured system: `sqlite`, `etcd`, `limit sqlite`. */
  readonly contestant: string;
  /** The version of the contestant, if that is etcd. */
  readonly version?: string;
  readonly runs: readonly Figures[];
}

/** Returns the name of the contestant, with its version if the row has one. */
export function nameOf({ contestant, version }: Row): string {
  return version === undefined ? contestant : `${contestant} ${version}`;
}

/** Rates are better if they are higher. All other figures are times or sizes. */
export function isRate(figure: string): boolean {
  return /perSecond$/i.test(figure);
}

/** The median of each figure, over the runs that have it. */
export function medians(runs: readonly Figures[]): Figures {
  return combined(runs, median);
}

/** The mean of each figure, over the runs that have it. */
export function means(runs: readonly Figures[]): Figures {
  return combined(runs, (values) => values.reduce((sum, value) => sum + value) / values.length);
}

function combined(runs: readonly Figures[], combine: (values: number[]) => number): Figures {
  const names = new Set(runs.flatMap((run) => Object.keys(run)));
  const result: Record<string, number> = {};
  for (const name of names) {
    const values = runs.map((run) => run[name]).filter((value) => value !== undefined);
    result[name] = combine(values);
  }
  return result;
}

/**
 * The factor between two rows for `figure`. It compares runs of the same round, so that changes on
 * the machine cancel out, and returns the median.
 */
export function ratio(row: Row, other: Row, figure: string): number | undefined {
  const ratios: number[] = [];
  row.runs.forEach((run, i) => {
    const [mine, theirs] = [run[figure], other.runs[i]?.[figure]];
    if (mine !== undefined && theirs !== undefined && theirs > 0) ratios.push(mine / theirs);
  });
  return ratios.length === 0 ? undefined : median(ratios);
}

export function latencyFigures(latency: Percentiles): Figures {
  return {
    p50Ms: latency.p50,
    p90Ms: latency.p90,
    p99Ms: latency.p99,
    p999Ms: latency.p999,
    maxMs: latency.max,
  };
}
