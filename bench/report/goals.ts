/** Required and desired speeds, as comparisons between rows of the same run. */
import { isRate, medians, ratio, type Row } from '../measure/figures.ts';
import { COMPARISONS, rowsOf, type Bounds, type Comparison } from './comparisons.ts';

export interface Goal extends Bounds {
  readonly text: string;
  /** Which way is better. */
  readonly better: 'more' | 'less';
  readonly unit: 'x' | '/s' | 'ms' | ' MB' | '';
  /** Undefined if the rows that it needs were not measured. */
  readonly measured: (rows: readonly Row[]) => number | undefined;
  /** Returns the row of etcd, if the goal is a ratio to that. */
  readonly peer?: (rows: readonly Row[]) => Row | undefined;
}

export type Verdict = 'goal' | 'must' | 'missed' | 'not yet' | 'not measured';

interface RowRef {
  readonly family: string;
  readonly x?: number;
  readonly point?: string;
  /** If there are several, the first that was measured. */
  readonly contestant: string | readonly string[];
}

function find(rows: readonly Row[], ref: RowRef): Row | undefined {
  return rows.find(
    (row) =>
      row.family === ref.family &&
      [ref.contestant].flat().includes(row.contestant) &&
      (ref.point === undefined || row.point === ref.point) &&
      (ref.x === undefined || row.x === ref.x),
  );
}

function ratioOf(one: RowRef, other: RowRef, figure: string): Goal['measured'] {
  return (rows) => {
    const [mine, theirs] = [find(rows, one), find(rows, other)];
    return mine === undefined || theirs === undefined ? undefined : ratio(mine, theirs, figure);
  };
}

function figureOf(ref: RowRef, figure: string): Goal['measured'] {
  return (rows) => {
    const row = find(rows, ref);
    return row === undefined ? undefined : medians(row.runs)[figure];
  };
}

function atMost(
  text: string,
  bounds: Bounds,
  unit: Goal['unit'],
  measured: Goal['measured'],
): Goal {
  return { text, ...bounds, better: 'less', unit, measured };
}

const MILLION = 1_000_000;
/** For goals that hold whatever the store is. */
const STORES = ['sqlite', 'file'] as const;

function againstEtcd(comparison: Comparison): Goal[] {
  const { text, figure, bounds } = comparison;
  if (bounds === undefined) return [];
  const measured: Goal['measured'] = (rows) => {
    const { ours, theirs } = rowsOf(comparison, rows);
    return ours && theirs && ratio(ours, theirs, figure);
  };
  const peer = (rows: readonly Row[]): Row | undefined => rowsOf(comparison, rows).theirs;
  return [{ text, ...bounds, better: isRate(figure) ? 'more' : 'less', unit: 'x', measured, peer }];
}

function againstRedis(contestant: string, point: string, bounds: Bounds): Goal {
  const ours = { family: 'service', point, contestant };
  const measured = ratioOf(ours, { ...ours, contestant: 'redis' }, 'perSecond');
  const text = `${point}, ${contestant}, against Redis`;
  return { text, ...bounds, better: 'more', unit: 'x', measured };
}

function inProcess(contestant: string, must: number, goal: number): Goal {
  const measured = figureOf({ family: 'in-process', contestant, x: 1024 }, 'perSecond');
  const text = `in process, memory, ${contestant}, 1,024 clients, one core`;
  return { text, must, goal, better: 'more', unit: '/s', measured };
}

function growth(where: string, goal: number, measured: Goal['measured']): Goal {
  return atMost(`cost of a put ${where}, 10^6 keys against 10^3`, { goal }, 'x', measured);
}

function footprintGoals(): Goal[] {
  const ours = { family: 'footprint', contestant: 'holdfast' };
  const against = (contestant: string, figure: string): Goal['measured'] =>
    ratioOf(ours, { ...ours, contestant }, figure);
  return [
    atMost('files of the package', { must: 600, goal: 300 }, '', figureOf(ours, 'files')),
    atMost('size of the package', { must: 10, goal: 6 }, ' MB', figureOf(ours, 'packageMb')),
    atMost(
      'files that tsc loads for the import',
      { must: 150, goal: 20 },
      '',
      figureOf(ours, 'typeFiles'),
    ),
    atMost(
      'processor time of the import, against BullMQ',
      { must: 1, goal: 0.5 },
      'x',
      against('bullmq', 'importMs'),
    ),
    atMost(
      'processor time until ready, against 0.5.0',
      { must: 0.9, goal: 0.5 },
      'x',
      against('holdfast 0.5.0', 'readyMs'),
    ),
    atMost('memory of an idle replica', { must: 32, goal: 20 }, ' MB', figureOf(ours, 'idleMb')),
  ];
}

export const GOALS: readonly Goal[] = [
  ...COMPARISONS.flatMap(againstEtcd),
  againstRedis('has the store', 'get, 1 in flight', { must: 5, goal: 30 }),
  againstRedis('has the store', 'get, 100 in flight', { must: 1.5, goal: 5 }),
  againstRedis('follower', 'local get, 1 in flight', { must: 5, goal: 30 }),
  againstRedis('leader', 'get, 1 in flight', { must: 0.3, goal: 0.7 }),
  againstRedis('follower', 'get, 1 in flight', { must: 0.3, goal: 0.7 }),
  againstRedis('has the store', 'put, 1 in flight', { must: 0.6, goal: 1 }),
  againstRedis('has the store', 'withLock, 100 in flight', { goal: 0.7 }),
  ...footprintGoals(),
  inProcess('counter', 200_000, 600_000),
  inProcess('registry', 120_000, 250_000),
  growth(
    'in a cluster',
    1.1,
    ratioOf(
      { family: 'keys', contestant: 'sqlite', x: MILLION },
      { family: 'keys', contestant: 'sqlite, 1,000 keys', x: MILLION },
      'serverMicros',
    ),
  ),
  growth(
    'in the state machine',
    1.15,
    ratioOf(
      { family: 'apply', contestant: 'overwrite, random', x: MILLION },
      { family: 'apply', contestant: 'overwrite, random', x: 1000 },
      'putMicros',
    ),
  ),
  atMost(
    'start of a replica after 40,000 jobs, against a young cluster',
    { must: 1.3, goal: 1 },
    'x',
    figureOf({ family: 'joining', contestant: 'memory' }, 'cpuRatio'),
  ),
  atMost(
    'no leader after SIGKILL, default settings, p50',
    { must: 450, goal: 300 },
    'ms',
    figureOf({ family: 'failover', contestant: STORES }, 'p50Ms'),
  ),
];

export function verdictOf(goal: Goal, measured: number | undefined): Verdict {
  if (measured === undefined || Number.isNaN(measured)) return 'not measured';
  const reaches = (bound: number): boolean =>
    goal.better === 'more' ? measured >= bound : measured <= bound;
  if (reaches(goal.goal)) return 'goal';
  if (goal.must === undefined) return 'not yet';
  return reaches(goal.must) ? 'must' : 'missed';
}
