/** Rows as text, with one table for each family, and the table of goals. */
import { medians, nameOf, ratio, type Row } from '../measure/figures.ts';
import type { Family } from '../rows/family.ts';
import type { Change } from './against-earlier.ts';
import { GOALS, verdictOf, type Goal } from './goals.ts';
import { NOTHING, number } from './number.ts';

const MIN_WIDTH = 8;

/** Compares a row with that of another contestant at the same point; undefined if there is none. */
export function against(
  family: Family,
  rows: readonly Row[],
  row: Row,
  other: string | undefined,
): number | undefined {
  const found = rows.find(
    (one) => one.family === family.name && one.point === row.point && one.contestant === other,
  );
  return found === undefined ? undefined : ratio(row, found, family.headline);
}

/** Title and cells, which the page uses too. */
export function cellsOf(family: Family, rows: readonly Row[], row: Row): string[] {
  const figures = medians(row.runs);
  const peer = against(family, rows, row, family.peerOf?.(row.contestant));
  const limit = against(family, rows, row, family.limitOf?.(row.contestant));
  return [
    row.point,
    nameOf(row),
    ...family.columns.map(({ figure, digits }) => number(figures[figure], digits)),
    number(peer, 2),
    number(limit, 2),
  ];
}

/** The last two columns have the headline figure relative to that of the peer and of the limit. */
export function titlesOf(family: Family, rows: readonly Row[]): string[] {
  const versioned = rows.find((row) => row.family === family.name && row.version !== undefined);
  const peer = versioned === undefined ? 'peer' : nameOf(versioned);
  return ['', '', ...family.columns.map(({ title }) => title), `x ${peer}`, 'x limit'];
}

export function familyTable(family: Family, rows: readonly Row[]): string {
  const own = rows.filter((row) => row.family === family.name);
  const lines = [titlesOf(family, rows), ...own.map((row) => cellsOf(family, rows, row))];
  return `${family.name}: ${family.about}\n${aligned(lines, 2)}`;
}

export function goalCells(goal: Goal, rows: readonly Row[]): string[] {
  const measured = goal.measured(rows);
  const digits = goal.unit === 'x' ? 2 : 0;
  const unit = goal.unit === 'ms' ? ' ms' : goal.unit;
  const show = (value: number | undefined): string =>
    value === undefined ? NOTHING : `${number(value, digits)}${unit}`;
  const peer = goal.peer?.(rows);
  const text = peer === undefined ? goal.text : `${goal.text}, against ${nameOf(peer)}`;
  return [text, show(measured), show(goal.must), show(goal.goal), verdictOf(goal, measured)];
}

/** Lists what a release must reach, and then the other goals. Both only if they were measured. */
export function goalTable(rows: readonly Row[]): string {
  const known = GOALS.filter((goal) => goal.measured(rows) !== undefined);
  const section = (title: string, goals: readonly Goal[]): string[] => {
    if (goals.length === 0) return [];
    const lines = goals.map((goal) => goalCells(goal, rows));
    return [aligned([[title, 'measured', 'must', 'goal', 'reached'], ...lines], 1)];
  };
  const required = known.filter(({ must }) => must !== undefined);
  const others = known.filter(({ must }) => must === undefined);
  return [...section('required of a release', required), ...section('goals', others)].join('\n');
}

export function changeTable(version: string, changes: readonly Change[]): string {
  const lines = changes.map(({ row, store, speed, processorTime }) => {
    return [row, store, number(speed, 2), number(processorTime, 2)];
  });
  return aligned([[`against ${version}`, '', 'x speed', 'x processor time'], ...lines], 2);
}

/** Makes columns as wide as their widest cell. The first `left` columns are aligned to the left. */
function aligned(lines: readonly (readonly string[])[], left: number): string {
  const columns = Math.max(...lines.map((line) => line.length));
  const widths = Array.from({ length: columns }, (_, i) =>
    Math.max(i < left ? 0 : MIN_WIDTH, ...lines.map((line) => line[i]?.length ?? 0)),
  );
  const rendered = lines.map((line) =>
    line
      .map((cell, i) => (i < left ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!)))
      .join('  ')
      .trimEnd(),
  );
  return `${rendered.join('\n')}\n`;
}
