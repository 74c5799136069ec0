/** Small plots of figures over time, as SVG. Their colours come from the styles. */
import { h, type Tree } from './tree.ts';

const WIDTH = 600;
const HEIGHT = 100;
/** Points further apart than this are not connected: nothing was measured between them. */
const GAP_MS = 5_000;

export interface Series {
  readonly className: string;
  readonly values: readonly (readonly [at: number, value: number | null])[];
  /** Fills the space below the line. */
  readonly isArea?: boolean;
}

/** Plots series between two times. `markAt` adds a vertical line at that time. */
export function plot(
  series: readonly Series[],
  fromMs: number,
  toMs: number,
  markAt?: number,
  least = 1,
): Tree {
  const all = series.flatMap(({ values }) => values.map(([, value]) => value ?? 0));
  const top = roundTop(all.reduce((max, value) => Math.max(max, value), least));
  const x = (at: number): number => ((at - fromMs) / (toMs - fromMs)) * WIDTH;
  const lines = series.map(({ className, values, isArea = false }) => {
    const path = pathOf(values, x, (value) => HEIGHT - (value / top) * (HEIGHT - 4), isArea);
    return h('path', { class: `${className}${isArea ? ' area' : ''}`, d: path });
  });
  const isMarked = markAt !== undefined && markAt >= fromMs && markAt <= toMs;
  const mark = isMarked ? x(markAt).toFixed(1) : '0';
  return h(
    'svg',
    { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    ...lines,
    ...(isMarked ? [h('line', { class: 'mark', x1: mark, x2: mark, y1: 0, y2: HEIGHT })] : []),
  );
}

function pathOf(
  values: Series['values'],
  x: (at: number) => number,
  y: (value: number) => number,
  isArea: boolean,
): string {
  let path = '';
  let last: number | undefined;
  const end = (): string =>
    isArea && last !== undefined ? `L${x(last).toFixed(1)} ${HEIGHT}Z` : '';
  for (const [at, value] of values) {
    if (value === null) continue;
    const point = `${x(at).toFixed(1)} ${y(value).toFixed(1)}`;
    if (last === undefined || at - last > GAP_MS) {
      path += `${end()}M${isArea ? `${x(at).toFixed(1)} ${HEIGHT}L` : ''}${point}`;
    } else path += `L${point}`;
    last = at;
  }
  return path + end();
}

/** Rounds the top of the y-axis up to a round number, so that the scale rarely changes. */
export function roundTop(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 1.5, 2, 3, 4, 6, 8].find((factor) => power * factor >= value) ?? 10);
}
