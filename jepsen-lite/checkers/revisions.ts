/**
 * The registry has one revision over all keys: each change gets its own, and later changes get
 * greater ones. Checks of single keys cannot show that.
 */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { endOf } from './values.ts';
import type { Checker } from './verdict.ts';

/** Calls that create the revision they return, unless their output is false. */
const WRITES: ReadonlySet<string> = new Set([
  'put',
  'write',
  'cas',
  'delete',
  'increment',
  'txn',
  'add',
  'append',
  'transfer',
  'store',
  'remove',
]);
/**
 * Reads that return the store's current revision. A `get` is not one: it returns the revision of
 * its key's last change.
 */
const WHOLE_READS: ReadonlySet<string> = new Set(['read', 'list']);

/** A successful operation that has a revision. */
type Dated = Operation & { readonly revision: number };
interface RevisionHistory {
  readonly dated: readonly Dated[];
  readonly writes: readonly Dated[];
  readonly reads: readonly Dated[];
}

function viewOf(history: readonly Operation[]): RevisionHistory {
  const dated = history.filter(
    (one): one is Dated => one.type === 'ok' && one.revision !== undefined,
  );
  dated.sort((a, b) => a.call - b.call);
  const writes = dated.filter(({ f, output }) => WRITES.has(f) && output !== false);
  return { dated, writes, reads: dated.filter(({ f }) => WHOLE_READS.has(f)) };
}

const noneTwice: Rule<RevisionHistory> = ({ writes }) => {
  const made = new Map<number, Operation>();
  for (const write of writes) {
    const other = made.get(write.revision);
    if (other !== undefined) {
      const [a, b] = [describeOperation(other), describeOperation(write)];
      const message = `${a} and ${b} both made revision ${write.revision}`;
      return { message, operations: [other, write] };
    }
    made.set(write.revision, write);
  }
  return undefined;
};

/** A write gets a greater revision than every one that was returned before its call. */
const writesGoUp: Rule<RevisionHistory> = ({ dated, writes }) => {
  for (const [write, known] of withKnown(writes, dated)) {
    if (known === undefined || write.revision > known.revision) continue;
    const message =
      `${describeOperation(write)} made revision ${write.revision}, though revision ` +
      `${known.revision} was known before its call from ${describeOperation(known)}`;
    return { message, operations: [known, write] };
  }
  return undefined;
};

/** A read of all keys is at least as new as every revision that was returned before its call. */
const readsGoUp: Rule<RevisionHistory> = ({ dated, reads }) => {
  for (const [read, known] of withKnown(reads, dated)) {
    if (known === undefined || read.revision >= known.revision) continue;
    const message =
      `${describeOperation(read)} is as of revision ${read.revision}, though revision ` +
      `${known.revision} was known before its call from ${describeOperation(known)}`;
    return { message, operations: [known, read] };
  }
  return undefined;
};

/** Pairs each operation with the operation that returned the highest revision before its call. */
function* withKnown(
  operations: readonly Dated[],
  dated: readonly Dated[],
): Generator<readonly [Dated, Dated | undefined]> {
  const ended = dated.toSorted((a, b) => endOf(a) - endOf(b));
  let next = 0;
  let known: Dated | undefined;
  for (const operation of operations) {
    while (next < ended.length && endOf(ended[next]!) < operation.call) {
      const one = ended[next++]!;
      if (known === undefined || one.revision > known.revision) known = one;
    }
    yield [operation, known];
  }
}

export const revisions: Checker = ruleChecker({
  name: 'revisions',
  promise: 'every change has its own revision, and revisions grow with time over all keys',
  view: viewOf,
  takes: 'two results with a revision, one of them of a write or of a read of all keys',
  couldFail: ({ dated, writes, reads }) => dated.length > 1 && writes.length + reads.length > 0,
  rules: [noneTwice, writesGoUp, readsGoUp],
  counts: ({ writes, reads }) => ({ 'writes with a revision': writes.length, reads: reads.length }),
});
