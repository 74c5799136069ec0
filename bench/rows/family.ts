/** A family of rows: one table with one kind of figures. */
import type { EarlierBuild } from '../earlier-build.ts';
import { means, type Figures, type Row } from '../measure/figures.ts';
import { inRounds, type Contestant, type Point } from '../measure/rounds.ts';
import type { BenchOptions, DurableStore } from '../options.ts';
import type { EtcdProgram } from '../peers/etcd.ts';

/** A figure that the table shows. */
export interface Column {
  readonly figure: string;
  readonly title: string;
  readonly digits: number;
}

export interface Family {
  readonly name: string;
  /** A description in one line, for `--list` and above the table. */
  readonly about: string;
  readonly columns: readonly Column[];
  /** The figure that is compared with those of peer and limit. */
  readonly headline: string;
  /** How the page draws its rows, if it does: the meaning of `x`. */
  readonly drawn?: 'load' | 'size';
  readonly peerOf?: (contestant: string) => string | undefined;
  readonly limitOf?: (contestant: string) => string | undefined;
  run(bench: Bench): Promise<void>;
}

/** The environment in which families run. */
export interface Bench {
  readonly options: BenchOptions;
  /** It is undefined if the run does not compare with etcd. */
  readonly etcd: EtcdProgram | undefined;
  /** It is undefined if the run does not compare with an earlier build. */
  readonly earlier: EarlierBuild | undefined;
  readonly onRow: (row: Row) => void;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** Starts a contestant. */
export type Entrant<P extends Point> = () => Promise<Contestant<P>>;

/** Returns no entrant unless the run compares with etcd. */
export function ifEtcd<P extends Point>(
  { etcd }: Bench,
  start: (program: EtcdProgram) => Promise<Contestant<P>>,
): Entrant<P>[] {
  return etcd === undefined ? [] : [() => start(etcd)];
}

/** Holdfast with one store, from this checkout or from an earlier build. */
export interface Variant {
  readonly name: string;
  readonly store: DurableStore;
  readonly build?: EarlierBuild;
}

export function nameOfEarlier(store: string, version: string): string {
  return `${store} ${version}`;
}

/** Returns each chosen store, followed by the same store of the earlier build. */
export function variantsOf({ options, earlier: build }: Bench): Variant[] {
  return options.stores.flatMap((store) => [
    { name: store, store },
    ...(build === undefined ? [] : [{ name: nameOfEarlier(store, build.version), store, build }]),
  ]);
}

export interface ContestOptions<P extends Point> {
  /** The number of runs; by default the one from the command line. */
  readonly runs?: number;
  /**
   * A point that every contestant runs before the measurement, without a result, so that hot code
   * is compiled.
   */
  readonly rehearsal?: P;
}

const REHEARSAL_MS = 15_000;
const SHORT_REHEARSAL_MS = 3_000;

/**
 * Repeats loads in turns, for about 15 seconds each. A Holdfast node gets faster all that time: hot
 * code is compiled, and new memory costs more than memory that is reused. A cluster that idled
 * during the whole rehearsal of another was a third slower afterwards.
 */
export async function rehearse(bench: Bench, ...loads: (() => Promise<unknown>)[]): Promise<void> {
  const eachMs = bench.options.quick ? SHORT_REHEARSAL_MS : REHEARSAL_MS;
  const until = performance.now() + loads.length * eachMs;
  do for (const load of loads) await load();
  while (performance.now() < until);
}

/**
 * Measures contestants in rounds. Beside an earlier build, each run starts new processes, in
 * alternating order: two starts of one build can differ by a fifth, for as long as they run. Such
 * a run is the mean of several short turns.
 */
export async function contest<P extends Point>(
  bench: Bench,
  family: string,
  points: readonly P[],
  entrants: readonly Entrant<P>[],
  { runs = bench.options.runs, rehearsal }: ContestOptions<P> = {},
): Promise<void> {
  if (bench.earlier === undefined)
    return startAndMeasure(bench, family, points, entrants, runs, rehearsal);
  const { turns } = bench.options;
  const rows = new Map<string, Row>();
  const onRow = (row: Row): void => {
    const key = JSON.stringify([row.point, row.contestant]);
    rows.set(key, { ...row, runs: [...(rows.get(key)?.runs ?? []), means(row.runs)] });
  };
  for (let run = 0; run < runs; run++) {
    const ordered = run % 2 === 0 ? entrants : entrants.toReversed();
    await startAndMeasure({ ...bench, onRow }, family, points, ordered, turns, rehearsal);
  }
  for (const row of rows.values()) if (row.runs.length === runs) bench.onRow(row);
}

/** Starts all contestants, measures them, and stops them. One that cannot start is left out. */
async function startAndMeasure<P extends Point>(
  bench: Bench,
  family: string,
  points: readonly P[],
  entrants: readonly Entrant<P>[],
  runs: number,
  rehearsal: P | undefined,
): Promise<void> {
  const contestants: Contestant<P>[] = [];
  try {
    for (const entrant of entrants) {
      try {
        contestants.push(await entrant());
      } catch (error) {
        bench.onFailure(`${family}, at its start`, error);
      }
    }
    const { onRow, onFailure } = bench;
    if (rehearsal !== undefined) {
      const loads = contestants.map((contestant) => () => contestant.measure(rehearsal, 0));
      await rehearse(bench, ...loads).catch((error) => onFailure(`${family}, at its start`, error));
    }
    await inRounds({ family, points, contestants, runs, onRow, onFailure });
  } finally {
    await Promise.all(contestants.map((contestant) => contestant.stop()));
  }
}

/** A contestant that keeps no processes or data between two measurements. */
export function stateless<P extends Point>(
  name: string,
  measure: (point: P, run: number) => Promise<Figures>,
): Entrant<P> {
  return async () => ({ name, measure, stop: async () => undefined });
}

export const LOAD_COLUMNS: readonly Column[] = [
  { figure: 'perSecond', title: 'per s', digits: 0 },
  { figure: 'p50Ms', title: 'p50 ms', digits: 2 },
  { figure: 'p99Ms', title: 'p99 ms', digits: 2 },
  { figure: 'serverMicros', title: 'servers us', digits: 1 },
  { figure: 'clientMicros', title: 'client us', digits: 1 },
];
