/** Operations that `check` skipped, since the model does not know their names. */
import { isOfOtherSubject } from '../checkers/subjects.ts';
import { skippedBy } from '../checkers/shapes.ts';
import type { Verdict } from '../checkers/verdict.ts';
import type { Operation } from '../history/operation.ts';
import { isFromJepsen, linesOf } from '../history/read.ts';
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

/**
 * Returns the verdict on the whole history: `unknown` in place of `ok` if the model has skipped
 * operations that might contradict it. Only the kit's own format mixes subjects on purpose.
 */
export function verdictOnWhole(
  model: string,
  history: readonly Operation[],
  verdict: Verdict,
): Verdict {
  if (verdict.type !== 'ok') return verdict;
  const unread = skippedLines(model, history).filter(
    ({ f }) => isFromJepsen(history) || !isOfOtherSubject(model, f),
  );
  if (unread.length === 0) return verdict;
  const remedy = 'Give them the names of the model, or delete them if they cannot affect it';
  return { type: 'unknown', why: `${skippedText(unread)}. ${remedy}` };
}

/** Says which operations were skipped, and where. */
export function skippedText(all: readonly SkippedLines[]): string {
  const sum = all.reduce((total, { count }) => total + count, 0);
  const names = all.map(({ f, count, line }) => {
    return count === 1 ? `${f} (line ${line})` : `${f} (${count}, first in line ${line})`;
  });
  const which = `${counted(sum, 'operation')} left out`;
  return `${which}, since the model has no such name: ${names.join(', ')}`;
}
