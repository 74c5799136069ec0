/** Watches and leases as the workload `etcd-watch` records them. */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import type { Checker } from './verdict.ts';

/** A change as a write or a watch has returned it. */
export interface SeenChange {
  readonly revision: number;
  readonly key: string;
  /** The value that was put, which ends with `@` and the put's lease id; null for a delete. */
  readonly value: string | null;
  readonly lease: number;
}

interface SeenWatch {
  readonly operation: Operation;
  readonly prefix: string;
  readonly from: number;
  readonly changes: readonly SeenChange[];
  /** The revision of the progress notification that ended the watch; null if it was cancelled. */
  readonly progress: number | null;
}

interface View {
  readonly watches: readonly SeenWatch[];
  /** Each change, with the first operation that has shown it. */
  readonly known: readonly (readonly [SeenChange, Operation])[];
  /** Queries for leases that were revoked or never granted. */
  readonly absent: readonly Operation[];
}

function textOf({ revision, key, value, lease }: SeenChange): string {
  const change = value === null ? 'the delete' : `the put ${value} with lease ${lease}`;
  return `${change} of ${key} at ${revision}`;
}

function viewOf(history: readonly Operation[]): View {
  const done = history.filter(({ type }) => type === 'ok');
  const watches: SeenWatch[] = [];
  const known = new Map<string, [SeenChange, Operation]>();
  for (const operation of done) {
    const { f, key = '', value, output } = operation;
    let changes = f === 'change' ? (output as readonly SeenChange[]) : [];
    if (f === 'watch') {
      const seen = output as Pick<SeenWatch, 'changes' | 'progress'>;
      watches.push({ ...seen, operation, prefix: key, from: value as number });
      ({ changes } = seen);
    }
    for (const one of changes)
      if (!known.has(textOf(one))) known.set(textOf(one), [one, operation]);
  }
  return { watches, known: [...known.values()], absent: done.filter(({ f }) => f === 'no-lease') };
}

const rightLease: Rule<View> = ({ known }) => {
  const wrong = known.find(([{ value, lease }]) => value?.endsWith(`@${lease}`) === false);
  return wrong && { message: `${textOf(wrong[0])} names the wrong lease`, operations: [wrong[1]] };
};

const staysEnded: Rule<View> = ({ absent }) => {
  const alive = absent.find(({ output }) => output !== -1);
  return alive && { message: `${describeOperation(alive)} finds a lease`, operations: [alive] };
};

/** Events and progress advance from the start revision, and no event is delivered twice. */
const forward: Rule<View> = ({ watches }) => {
  for (const { operation, from, changes, progress } of watches) {
    const revisions = [from, ...changes.map(({ revision }) => revision)];
    const position = changes.at(-1)?.revision ?? from - 1;
    const isOrdered = revisions.every((revision, i) => revision >= (revisions[i - 1] ?? 0));
    const isOnce = new Set(changes.map(textOf)).size === changes.length;
    if (isOrdered && isOnce && (progress ?? position) >= position) continue;
    return { message: `a watch from ${from} goes back`, operations: [operation] };
  }
  return undefined;
};

/** A watch has received every change that any client has seen, up to the watch's last revision. */
const complete: Rule<View> = ({ watches, known }) => {
  for (const { operation, prefix, from, changes, progress } of watches) {
    const position = progress ?? changes.at(-1)?.revision ?? 0;
    const seen = new Set(changes.map(textOf));
    for (const [change, witness] of known) {
      const { revision, key } = change;
      if (revision < from || revision > position || !key.startsWith(prefix)) continue;
      if (seen.has(textOf(change))) continue;
      const message = `a watch from ${from} to ${position} misses ${textOf(change)}`;
      return { message, operations: [witness, operation] };
    }
  }
  return undefined;
};

export const etcdWatch: Checker = ruleChecker({
  name: 'etcd-watch',
  promise: "watches of etcd's clients resume without a gap or a repeat, and keys show their leases",
  view: viewOf,
  takes: 'a watch that has received an event',
  couldFail: ({ watches }) => watches.some(({ changes }) => changes.length > 0),
  rules: [rightLease, staysEnded, forward, complete],
  counts: ({ watches, known, absent }) => {
    return { watches: watches.length, changes: known.length, endedLeases: absent.length };
  },
});
