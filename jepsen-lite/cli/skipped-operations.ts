/** Operations that `check` skipped, since the model does not know their names. */
import { skippedBy } from '../checkers/shapes.ts';
import type { Operation } from '../history/operation.ts';
import { linesOf } from '../history/read.ts';
import { counted } from '../report/numbers.ts';

/** The skipped operations of one name, as `check -w json` prints them. */
export interface SkippedLines {
  readonly f: string;
  readonly count: number;
  /** The line of the first such operation, counted from 1. */
  readonly line: number;
}

export function skippedLines(
  model: string,
  history: readonly Operation[],
): readonly SkippedLines[] {
  const lines = linesOf(history);
  return skippedBy(model, history).map(({ f, count, first }) => {
    return { f, count, line: lines[first] ?? first + 1 };
  });
}

/** Formats the warning about skipped operations; undefined if there are none. */
export function skippedWarning(model: string, all: readonly SkippedLines[]): string | undefined {
  if (all.length === 0) return undefined;
  const sum = all.reduce((total, { count }) => total + count, 0);
  const names = all.map(({ f, count, line }) => {
    return count === 1 ? `${f} (line ${line})` : `${f} (${count}, first in line ${line})`;
  });
  const which = `${counted(sum, 'operation')} left out`;
  return `${model}: warning: ${which}, since the model has no such name: ${names.join(', ')}`;
}
