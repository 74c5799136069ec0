/** Whether a run without a violation tested anything. */
import type { Operation } from '../history/operation.ts';
import type { RunRecord } from './run-record.ts';

/**
 * What a run lacked for a meaningful test: a successful write, a fault that took effect, or
 * anything to check. `-w json` prints these names.
 */
export type Lack = 'writes' | 'faults' | 'checks';

const LACK_TEXTS: Readonly<Record<Lack, string>> = {
  writes: 'no write succeeded',
  faults: 'no fault acted',
  checks: 'nothing was checked',
};

/**
 * A run counts as having tested nothing if it has at least this many faults, and none took effect.
 * Fewer may miss by chance.
 */
const SEVERAL_FAULTS = 3;
/** Matches the first word of a read operation's name. Every other call may be a write. */
const READ = /^(get|read|query|list|range|scan|watch)$/i;
/**
 * Matches a later word of an operation's name that makes it a write, as in `getAndSet` or
 * `list-push`.
 */
const WRITE = /^(and|or|write|set|put|add|append|insert|push|pop|update|delete|remove)$/i;
/** The output `false` of these calls means that they changed nothing. */
const CONDITIONAL: ReadonlySet<string> = new Set(['cas', 'add', 'transfer']);

/**
 * Returns what the run lacked for a meaningful test. Empty if it tested something, or found a
 * violation.
 */
export function lacksOf(record: RunRecord): readonly Lack[] {
  const { harness, violation, results, faults } = record;
  const isIllegal = results.some(({ verdict }) => verdict.type === 'illegal');
  if (harness === 'recorded' || violation !== undefined || isIllegal) return [];
  const lacks: Lack[] = [];
  // The grant of a lock is a write, whatever the call that took it is named.
  const grants = record.holds?.length ?? 0;
  if ((record.writes ?? grants + record.history.filter(isWrite).length) === 0) lacks.push('writes');
  if (faults.every(({ targets }) => targets.length === 0)) lacks.push('faults');
  const isBlind = results.every(({ verdict }) => {
    return verdict.type === 'unknown' && verdict.provesNothing === true;
  });
  if (results.length > 0 && isBlind) lacks.push('checks');
  return lacks;
}

/**
 * Whether the run tested nothing, and so must not count as passed. A short run whose few faults all
 * missed still counts.
 */
export function isVacuous(record: RunRecord): boolean {
  return lacksOf(record).some((lack) => {
    return lack !== 'faults' || record.faults.length >= SEVERAL_FAULTS;
  });
}

/** For example `no write succeeded, no fault acted`. */
export function lacksText(lacks: readonly Lack[]): string {
  return lacks.map((lack) => LACK_TEXTS[lack]).join(', ');
}

/** The names of the calls that were made, and never succeeded. */
export function failingCalls(history: readonly Operation[]): readonly string[] {
  const succeeded = new Set(history.filter(({ type }) => type === 'ok').map(({ f }) => f));
  return [...new Set(history.map(({ f }) => f))].filter((f) => !succeeded.has(f));
}

/**
 * Whether the operation is a successful write. Entries without a duration are recorded events, not
 * calls.
 */
function isWrite({ type, f, value, output, call, return: end }: Operation): boolean {
  if (type !== 'ok' || end === call || (output === false && CONDITIONAL.has(f))) return false;
  if (f === 'txn' && Array.isArray(value)) return value.some((step) => Object(step)[0] !== 'r');
  const [first = '', ...others] = f.split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/);
  return !READ.test(first) || others.some((word) => WRITE.test(word));
}
