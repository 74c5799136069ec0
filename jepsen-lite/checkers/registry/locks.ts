/** The model of locks, and of the end of sessions. */
import type { LockCall, LockTerms } from './calls.ts';
import { holdersOf, modeOf, permitsOf, type QueueEntry, type State, type Trial } from './state.ts';

export function lockResult(trial: Trial, call: LockCall): unknown {
  const { state, session, errors } = trial;
  const { key } = call;
  if (call.type === 'lock') return lock(trial, key, call.options);
  if (call.type === 'lockQueue') {
    const { revision } = call.options;
    return queueOf(revision === undefined ? state : trial.stateAt(revision), key);
  }
  const isOwn = (one: QueueEntry): boolean => one.key === key && one.session === session;
  const removed =
    call.type === 'breakLock'
      ? holdersOf(state, key).find(({ token }) => token === call.token)
      : state.entries.find((one) => isOwn(one) && (call.token ?? one.token) === one.token);
  const isDelayed = call.type === 'unlock' && removed?.expiresAt !== undefined;
  if (removed !== undefined && !isDelayed) {
    state.entries = state.entries.filter((one) => one !== removed);
  } else if (call.token !== undefined) errors.push('not-held');
  // The end of a hold that was lost need not report that.
  else trial.excuses.push('not-held');
  return undefined;
}

export function lock(
  { state, session, revision, errors }: Trial,
  key: string,
  terms: LockTerms,
): void {
  const own = state.entries.find((one) => one.key === key && one.session === session);
  const entry = own ?? { key, session, token: revision, terms };
  if (own === undefined) {
    state.entries = [...state.entries, entry];
    state.holds = [...state.holds, entry];
  } else if (conflicts(own.terms, terms)) errors.push('lock-conflict');
  if (terms.try === true && !holdersOf(state, key).includes(entry)) errors.push('locked');
}

function conflicts(own: LockTerms, asked: LockTerms): boolean {
  if (modeOf(own) !== modeOf(asked) || permitsOf(own) !== permitsOf(asked)) return true;
  return own.limit !== asked.limit || (own.lockDelay ?? 0) < (asked.lockDelay ?? 0);
}

function queueOf(state: State, key: string): unknown[] {
  const holders = holdersOf(state, key);
  const entries = state.entries.filter((one) => one.key === key);
  return entries.map((entry) => ({
    session: entry.session,
    token: entry.token,
    mode: modeOf(entry.terms),
    permits: permitsOf(entry.terms),
    metadata: entry.terms.metadata ?? '',
    held: holders.includes(entry),
    delayed: entry.expiresAt !== undefined,
  }));
}

/** The holds of the calling session whose locks are lost. */
export function fencesOf({ before, session }: Trial): QueueEntry[] {
  return before.holds.filter((one) => one.session === session && !before.entries.includes(one));
}

export function checkWrite(trial: Trial, key: string): void {
  const fence = fencesOf(trial).find((one) => one.key === key);
  // A waiter may have lost the lock before its client learned of the grant.
  if (fence !== undefined) (fence.terms.try ? trial.errors : trial.excuses).push('not-held');
  const holders = holdersOf(trial.before, key);
  const own = holders.find(({ session }) => session === trial.session);
  const mayWrite = own === undefined ? holders.length === 0 : modeOf(own.terms) !== 'shared';
  if (!mayWrite) trial.errors.push('locked');
}

/** @param expiredAt absent if the sessions were closed, which skips their lock-delays */
export function withoutSessions(state: State, ended: readonly number[], expiredAt?: number): State {
  const afterEnd = (entry: QueueEntry): QueueEntry[] => {
    const { lockDelay } = entry.terms;
    if (!ended.includes(entry.session)) return [entry];
    if (expiredAt === undefined || lockDelay === undefined) return [];
    if (!holdersOf(state, entry.key).includes(entry)) return [];
    return [{ ...entry, expiresAt: expiredAt + lockDelay }];
  };
  return {
    records: state.records.filter(({ session = 0 }) => !ended.includes(session)),
    entries: state.entries.flatMap(afterEnd),
    holds: state.holds,
    sessions: state.sessions.filter((one) => !ended.includes(one)),
  };
}
