/** A session lives for the TTL that its holder was promised, and ends once. */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { edgeRules, edgesOf, type EdgeHistory } from './edges.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { sessionLifetimes } from './session-lifetimes.ts';
import type { Checker } from './verdict.ts';
import { endOf, numberOf } from './values.ts';

/** The fraction of its TTL by which a client may give a session up before the cluster does. */
const EARLY_SHARE = 1 / 32;

interface SessionHistory extends EdgeHistory {
  readonly ephemerals: readonly Operation[];
  readonly healedNs: number | undefined;
}

/**
 * A session lives for its TTL from the call of each confirmed renewal, unless a call ends it. The
 * clock of the leader measures the TTL.
 */
const noEarlyEnd: Rule<SessionHistory> = ({ lives }, { skewNs, driftShare }) => {
  for (const { id, ttlNs, renewals, endings, signs, isClosable } of lives.values()) {
    const leastNs = ttlNs * (1 - driftShare) - skewNs;
    for (const sign of isClosable ? [] : signs) {
      const seenNs = endOf(sign);
      if (endings.some((one) => one.call <= seenNs)) continue;
      const renewal = renewals.findLast(({ call }) => call <= seenNs);
      if (renewal === undefined || seenNs >= renewal.call + leastNs) continue;
      const message =
        `${describeOperation(sign)} shows that session ${id} was gone ` +
        `${((seenNs - renewal.call) / 1e6).toFixed(3)} ms after ${describeOperation(renewal)}, ` +
        `within its TTL of ${ttlNs / 1e6} ms`;
      return { message, operations: [renewal, sign] };
    }
  }
  return undefined;
};

/**
 * A holder gives its session up slightly early, since its clock and the leader's differ. It must
 * not do so much earlier, as it would if it trusted a clock that jumps.
 */
const noEarlyLoss: Rule<SessionHistory> = ({ lives }, { skewNs, driftShare }) => {
  for (const { id, ttlNs, renewals, endings, losses, isClosable } of lives.values()) {
    const leastNs = ttlNs * (1 - driftShare - EARLY_SHARE) - skewNs;
    for (const loss of isClosable ? [] : losses) {
      const seenNs = endOf(loss);
      const renewal = renewals.findLast(({ call }) => call <= loss.call);
      if (renewal === undefined || seenNs >= renewal.call + leastNs) continue;
      if (endings.some((one) => one.call <= seenNs)) continue;
      const message =
        `${describeOperation(loss)} shows that session ${id} was given up ` +
        `${((seenNs - renewal.call) / 1e6).toFixed(3)} ms after ${describeOperation(renewal)}, ` +
        `within its TTL of ${ttlNs / 1e6} ms`;
      return { message, operations: [renewal, loss] };
    }
  }
  return undefined;
};

/** A session that has ended cannot be renewed. */
const noRevival: Rule<SessionHistory> = ({ lives }) => {
  for (const { id, renewals, endings, signs } of lives.values()) {
    const ends = [
      ...signs,
      ...endings.filter(({ type, f }) => f === 'close-session' && type === 'ok'),
    ];
    for (const end of ends) {
      const renewal = renewals.find(({ call }) => call > endOf(end));
      if (renewal === undefined) continue;
      const message =
        `${describeOperation(renewal)} was confirmed, ` +
        `though session ${id} had ended before by ${describeOperation(end)}`;
      return { message, operations: [end, renewal] };
    }
  }
  return undefined;
};

/** An ephemeral key exists as long as its session, and no longer. */
const ephemeralsGo: Rule<SessionHistory> = ({ lives, ephemerals }) => {
  for (const read of ephemerals) {
    const session = numberOf(read.output, 'session');
    const lifetime = session === undefined ? undefined : lives.get(session);
    if (lifetime === undefined) continue;
    const signs = [
      ...lifetime.signs,
      ...lifetime.endings.filter(({ type, f }) => type === 'ok' && f !== 'exit'),
    ];
    const end = signs.find((one) => endOf(one) < read.call);
    if (end === undefined) continue;
    const message =
      `${describeOperation(read)} shows a key of session ${session}, ` +
      `which had ended before by ${describeOperation(end)}`;
    return { message, operations: [end, read] };
  }
  return undefined;
};

/** A session that is no longer renewed ends after its TTL and the time for an election. */
const endsInTime: Rule<SessionHistory> = ({ lives, healedNs, sessionLists }, { marginNs }) => {
  if (healedNs === undefined) return undefined;
  for (const list of sessionLists) {
    for (const { session, ttlNs, lastNs, last } of abandonedIn(list, lives)) {
      const overNs = Math.max(lastNs + ttlNs, healedNs + ttlNs) + marginNs;
      if (list.call <= overNs) continue;
      const message =
        `${describeOperation(list)} still shows session ${session}, ` +
        `which was not renewed after ${describeOperation(last)}`;
      return { message, operations: [last, list] };
    }
  }
  return undefined;
};

interface Abandoned {
  readonly session: number;
  readonly ttlNs: number;
  readonly lastNs: number;
  readonly last: Operation;
}

/** Returns the sessions in the output of `list` that were noted as `abandoned` before its call. */
function abandonedIn(list: Operation, lives: SessionHistory['lives']): Abandoned[] {
  const shown = Array.isArray(list.output) ? (list.output as unknown[]) : [];
  return shown.flatMap((id) => {
    const lifetime = typeof id === 'number' ? lives.get(id) : undefined;
    const last = lifetime?.abandoned;
    if (lifetime === undefined || last === undefined || last.call > list.call) return [];
    return [{ session: lifetime.id, ttlNs: lifetime.ttlNs, lastNs: last.call, last }];
  });
}

export const sessions: Checker = ruleChecker({
  name: 'sessions',
  promise:
    'no session ends before its TTL; its keys and entries go at its end, with one notice each',
  view: (history) => {
    const lives = sessionLifetimes(history);
    return {
      ephemerals: history.filter(({ f, type }) => f === 'ephemeral' && type === 'ok'),
      healedNs: history.find(({ f }) => f === 'healed')?.call,
      ...edgesOf(history, lives),
    };
  },
  takes: 'a later sign of an opened session, such as a keep-alive',
  couldFail: ({ lives, ephemerals, sessionLists, tableLists, notices }) =>
    ephemerals.length + sessionLists.length + tableLists.length + notices.length > 0 ||
    [...lives.values()].some(({ renewals, signs }) => renewals.length > 1 || signs.length > 0),
  rules: [noEarlyEnd, noEarlyLoss, noRevival, ephemeralsGo, endsInTime, ...edgeRules],
  counts: ({ lives, edges, notices }) => ({
    sessions: lives.size,
    edges: edges.length,
    notices: notices.length,
  }),
});
