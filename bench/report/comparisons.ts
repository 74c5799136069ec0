/** The comparisons with etcd in `docs/reference/performance.md`. */
import { isRate, medians, ratio, type Row } from '../measure/figures.ts';
import { number } from './number.ts';

export interface Bounds {
  /** What a release must reach. It is set only once a release has reached it. */
  readonly must?: number;
  readonly goal: number;
}

export interface Comparison {
  readonly text: string;
  readonly family: string;
  /** The label of the point. It names the size, so a quick run cannot pass for a full one. */
  readonly point: string;
  readonly figure: string;
  readonly store: string;
  /** The bounds of the ratio to etcd. */
  readonly bounds: Bounds | undefined;
}

/** The result of a comparison. If the row of etcd has failed, it has no figure and no ratio. */
export interface Compared {
  readonly text: string;
  readonly figure: string;
  readonly holdfast: number | undefined;
  readonly etcd: number | undefined;
  readonly etcdVersion: string;
  readonly ratio: number | undefined;
}

function compare(
  text: string,
  [family, point, figure]: readonly [family: string, point: string, figure: string],
  bounds?: Bounds,
): Comparison {
  return { text, family, point, figure, store: 'file', bounds };
}

function rate(what: string, family: string, point: string, bounds?: Bounds): Comparison {
  return compare(`${what} a second, ${point}`, [family, point, 'perSecond'], bounds);
}

const LOADS = ['1 in flight', '100 in flight', '1,000 in flight'];

function putsOn(store: string, title: string): Comparison[] {
  return LOADS.map((point) => ({ ...rate(`puts on ${title}`, `put-${store}`, point), store }));
}

function restart(signal: string, bounds: Bounds): Comparison[] {
  const point = `restart with 1,000 MB after ${signal}`;
  const text = `restart with 1 GB after ${signal}`;
  return [
    compare(`${text}, processor time in s`, ['large', point, 'cpuSeconds'], bounds),
    compare(`${text}, time until it serves in s`, ['large', point, 'wallSeconds']),
  ];
}

export const COMPARISONS: readonly Comparison[] = [
  rate('durable puts', 'put', '1 in flight', { goal: 2 }),
  rate('durable puts', 'put', '100 in flight', { goal: 5 }),
  rate('durable puts', 'put', '1,000 in flight', { must: 2.9, goal: 5 }),
  ...putsOn('sqlite', 'SQLite'),
  ...putsOn('level', 'LevelDB'),
  rate('linearizable gets', 'get', '1 in flight'),
  rate('linearizable gets', 'get', '100 in flight', { goal: 8 }),
  rate('linearizable gets', 'get', '1,000 in flight', { must: 3, goal: 8 }),
  ...LOADS.flatMap((point) => [
    rate('durable puts of an embedded follower', 'embedded-put', point),
    rate('linearizable gets of an embedded follower', 'embedded-get', point),
  ]),
  compare('first 500 puts, processor time in ms', ['cold', 'first 500 puts', 'cpuMs'], { goal: 1 }),
  compare('idle node, % of a core', ['idle', 'idle', 'percent'], { goal: 0.5 }),
  compare(
    'idle node after 10 minutes, % of a core',
    ['idle-aged', 'idle for 10 minutes', 'percent'],
    { goal: 0.5 },
  ),
  compare(
    "loading 1 GB of 4 kB values through etcd's API, processor time in s",
    ['large', 'load 1,000 MB', 'cpuSeconds'],
    { must: 1.3, goal: 0.7 },
  ),
  ...restart('SIGTERM', { must: 1.5, goal: 1 }),
  ...restart('SIGKILL', { must: 2, goal: 1 }),
  compare(
    'Kubernetes with 2,000 Pods, processor time in s',
    ['kubernetes', '2,000 Pods', 'cpuSeconds'],
    { goal: 0.7 },
  ),
  rate("puts through etcd's API", 'etcd-put', '100 in flight, h2load', { goal: 5 }),
  rate("puts through etcd's API", 'etcd-put', '1,000 in flight, h2load', { must: 1.9, goal: 5 }),
  rate("ranges through etcd's API", 'etcd-get', '100 in flight, h2load', { must: 1.3, goal: 8 }),
  rate("ranges through etcd's API", 'etcd-get', '1,000 in flight, h2load', { must: 1.3, goal: 8 }),
  rate('locks', 'locks', 'uncontended, 1 client'),
  rate('locks', 'locks', 'uncontended, 100 clients'),
  rate('locks', 'locks', 'contended by 100'),
  compare('time without a leader after its SIGKILL, in ms', ['failover', '30 kills', 'p50Ms']),
];

export function rowsOf(
  { family, point, store }: Comparison,
  rows: readonly Row[],
): { readonly ours: Row | undefined; readonly theirs: Row | undefined } {
  const here = rows.filter((row) => row.family === family && row.point === point);
  const of = (name: string): Row | undefined => here.find(({ contestant }) => contestant === name);
  return { ours: of(store), theirs: of('etcd') };
}

/** Returns the comparisons for which Holdfast was measured. */
export function comparisonsOf(rows: readonly Row[], etcdVersion: string): Compared[] {
  return COMPARISONS.flatMap((comparison): Compared[] => {
    const { text, figure } = comparison;
    const { ours, theirs } = rowsOf(comparison, rows);
    if (ours === undefined) return [];
    const [holdfast, etcd] = [medians(ours.runs)[figure], theirs && medians(theirs.runs)[figure]];
    return [
      { text, figure, holdfast, etcd, etcdVersion, ratio: theirs && ratio(ours, theirs, figure) },
    ];
  });
}

/** Returns a table in Markdown, or nothing if there is no comparison. */
export function comparisonTable(comparisons: readonly Compared[]): string {
  if (comparisons[0] === undefined) return '';
  const titles = `| | Holdfast | etcd ${comparisons[0].etcdVersion} | ratio | ahead |`;
  const lines = comparisons.map((one) => `| ${cellsOf(one).join(' | ')} |`);
  return `${[titles, '|---|--:|--:|--:|---|', ...lines].join('\n')}\n`;
}

function cellsOf({ text, figure, holdfast, etcd, ratio: factor }: Compared): string[] {
  if (factor === undefined) return [text, rounded(holdfast), 'failed', '-', '-'];
  const isAhead = isRate(figure) ? factor > 1 : factor < 1;
  const ahead = Math.abs(factor - 1) < 0.05 ? 'neither' : isAhead ? 'Holdfast' : 'etcd';
  return [text, rounded(holdfast), rounded(etcd), `${number(factor, factor < 1 ? 2 : 1)}x`, ahead];
}

function rounded(value = Number.NaN): string {
  return number(value, value >= 100 ? 0 : value >= 10 ? 1 : 2);
}
