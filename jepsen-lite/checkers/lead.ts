/** The functions of `Election.lead`, which note `leading` with their token while they may act. */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { byCall } from './values.ts';
import type { Checker } from './verdict.ts';

const oneAtATime: Rule<readonly Operation[]> = (notes) => {
  for (const [i, note] of notes.entries()) {
    const before = notes[i - 1];
    if (before === undefined || Number(before.value) <= Number(note.value)) continue;
    const message = `${describeOperation(note)} follows ${describeOperation(before)}, a successor`;
    return { message, operations: [before, note] };
  }
  return undefined;
};

export const lead: Checker = ruleChecker({
  name: 'lead',
  promise: "a leader's signal aborts before the function of its successor begins",
  view: (history) => byCall(history.filter(({ f }) => f === 'leading')),
  rules: [oneAtATime],
  counts: (notes) => ({ notes: notes.length }),
  couldFail: (notes) => new Set(notes.map(({ value }) => value)).size > 1,
  takes: 'two leaders',
});
