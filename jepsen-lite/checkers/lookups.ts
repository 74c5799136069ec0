/** Lookups whose result the client knows beforehand: each `lookup` has that as its `value`. */
import { describeOperation } from '../history/describe.ts';
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import type { Checker } from './verdict.ts';

const asExpected: Rule<readonly Operation[]> = (all) => {
  const wrong = all.find(({ value, output }) => canonicalText(value) !== canonicalText(output));
  if (wrong === undefined) return undefined;
  const message = `${describeOperation(wrong)} contradicts what its client has written`;
  return { message, operations: [wrong] };
};

export const lookups: Checker = ruleChecker({
  name: 'lookups',
  promise: 'lookups of sessions, locks, authors and the past show what a client has written',
  view: (history) => history.filter(({ f, type }) => f === 'lookup' && type === 'ok'),
  rules: [asExpected],
  counts: (all) => ({ lookups: all.length }),
  couldFail: (all) => all.length > 0,
  takes: 'a completed lookup',
});
