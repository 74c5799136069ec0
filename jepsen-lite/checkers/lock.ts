/** Checks locks in every mode: exclusion, tokens, order of arrival, and orphaned queue entries. */
import type { Operation } from '../history/operation.ts';
import {
  grantedInOrder,
  keepsDelay,
  noOverlap,
  tokensAreUnique,
  tokensGrow,
  type Holds,
} from './exclusion.ts';
import { isAttempt, isGrant } from './holds.ts';
import {
  freedInTime,
  locksOf,
  noOrphan,
  queueInOrder,
  queueShowsHolders,
  type LockHistory,
} from './lock-queue.ts';
import { mutex } from './mutex.ts';
import { inEach, ruleChecker, type Rule } from './rules.ts';
import type { Checker } from './verdict.ts';

/** Turns a rule on holds into a rule on locks. */
function onHolds(rule: Rule<Holds>): Rule<LockHistory> {
  return ({ holds }, bounds) => rule(holds, bounds);
}

const HOLD_RULES = [noOverlap, tokensAreUnique, grantedInOrder, tokensGrow, keepsDelay].map(
  onHolds,
);
const QUEUE_RULES = [queueInOrder, queueShowsHolders, noOrphan, freedInTime];

function lockRules(name: string, promise: string): Checker {
  return ruleChecker({
    name,
    promise,
    view: (history) => ({ parts: locksOf(history) }),
    takes: 'two grants of one lock, or a read of its queue',
    couldFail: ({ parts }) =>
      [...parts.values()].some(({ holds, queues }) => holds.length > 1 || queues.length > 0),
    rules: [...HOLD_RULES, ...QUEUE_RULES].map(inEach),
    counts: ({ parts }) => {
      const all = [...parts.values()];
      const holds = all.reduce((sum, part) => sum + part.holds.length, 0);
      return { holds, queues: all.reduce((sum, part) => sum + part.queues.length, 0) };
    },
  });
}

const LOCK_PROMISE = 'one holder acts on a lock at a time, and tokens grow from grant to grant';
const withTokens = lockRules('lock', LOCK_PROMISE);

/** A history without tokens shows exclusion only, so it is checked as a mutex. */
export const lock: Checker = {
  name: 'lock',
  promise: LOCK_PROMISE,
  check: (history, options) => (isMutex(history) ? mutex : withTokens).check(history, options),
};

function isMutex(history: readonly Operation[]): boolean {
  const showsTokens = history.some((one) => isGrant(one) && typeof one.output === 'number');
  return !showsTokens && history.some(isAttempt);
}

export const readWriteLock: Checker = lockRules(
  'read-write-lock',
  'readers share the lock, a writer holds it alone, and both get it in the order of arrival',
);

export const semaphore: Checker = lockRules(
  'semaphore',
  'at most as many permits are held as there are, given in the order of arrival',
);
