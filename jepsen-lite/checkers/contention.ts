/** The notes of the workload `contention`, which compare what callers believe with the cluster. */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import type { Checker } from './verdict.ts';

type Notes = ReadonlyMap<string, readonly Operation[]>;

/** A rule that each note of one kind must keep. */
function each(f: string, isKept: (note: Operation) => boolean, otherwise: string): Rule<Notes> {
  return (notes) => {
    const note = notes.get(f)?.find((one) => !isKept(one));
    return note && { message: `${describeOperation(note)}: ${otherwise}`, operations: [note] };
  };
}

const ownTokens: Rule<Notes> = (notes) => {
  const byToken = Map.groupBy(notes.get('turn') ?? [], ({ value }) => value);
  const operations = byToken.values().find(({ length }) => length > 1);
  const message = `two callers without a session got the token ${Number(operations?.[0]?.value)}`;
  return operations && { message, operations };
};

export const contention: Checker = ruleChecker<Notes>({
  name: 'contention',
  promise: 'the cluster has each grant that a caller relies on, and none that no caller wants',
  view: (history) => Map.groupBy(history, ({ f }) => f),
  rules: [
    each(
      'holding',
      ({ value, output }) => (output as readonly unknown[]).includes(value),
      'the caller relies on a token that the cluster does not list as held',
    ),
    ownTokens,
    each('displaced', () => false, 'the session has lost its place without a cause'),
    each('written-after-break', ({ output }) => output === false, 'the write met no fence'),
    each(
      'signal',
      ({ value, output }) => output === (value === 'lost'),
      'a signal must abort if what it stands for is lost, and only then',
    ),
    each(
      'left',
      ({ output }) => (output as readonly unknown[]).length === 0,
      'no caller wants these locks, yet they have a queue',
    ),
  ],
  counts: (notes) => ({ holds: notes.get('holding')?.length ?? 0 }),
  couldFail: (notes) => notes.has('holding'),
  takes: 'a hold',
});
