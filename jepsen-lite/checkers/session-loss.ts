/**
 * Why clients declare their sessions lost. The note `session-lost` (`value: { session }`) records
 * the moment at which the signal of a session is aborted.
 */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { endOf, numberOf } from './values.ts';
import type { Checker } from './verdict.ts';

const NS_PER_MS = 1e6;

/** For each session, all operations about it. */
type Sessions = readonly (readonly Operation[])[];

function sessionsIn(history: readonly Operation[]): Sessions {
  const sessions = new Map<unknown, Operation[]>();
  for (const operation of history) {
    const { f, type, output, value } = operation;
    if (f === 'open-session' && type === 'ok') sessions.set(output, [operation]);
    else sessions.get(numberOf(value, 'session'))?.push(operation);
  }
  return [...sessions.values()];
}

/**
 * A client must not declare a session lost within its TTL from the call of the last renewal. Drift
 * counts twice: the client subtracts an allowance for it, and its own clock may drift as well.
 */
const hasReason: Rule<Sessions> = (sessions, { driftShare }) => {
  for (const operations of sessions) {
    const lost = operations.find(({ f }) => f === 'session-lost');
    if (lost === undefined) continue;
    if (operations.some(({ f, call }) => f === 'close-session' && call <= lost.call)) continue;
    const opened = operations[0]!;
    const isRenewal = (one: Operation): boolean =>
      one.f === 'keep-alive' && one.type === 'ok' && endOf(one) <= lost.call;
    const renewed = operations.findLast(isRenewal) ?? opened;
    const ttlNs = (numberOf(opened.value, 'ttlMs') ?? 0) * NS_PER_MS;
    if (lost.call >= renewed.call + ttlNs * (1 - 2 * driftShare)) continue;
    const message =
      `${describeOperation(lost)} gives up a session that no call had closed, ` +
      `within its TTL after ${describeOperation(renewed)}`;
    return { message, operations: [renewed, lost] };
  }
  return undefined;
};

function lossesIn(sessions: Sessions): number {
  return sessions.filter((one) => one.some(({ f }) => f === 'session-lost')).length;
}

export const sessionLoss: Checker = ruleChecker({
  name: 'session-loss',
  promise: 'a client declares its session lost only if it has ended, or its deadline has passed',
  view: sessionsIn,
  takes: 'a session that its client declared lost',
  couldFail: (sessions) => lossesIn(sessions) > 0,
  rules: [hasReason],
  counts: (sessions) => ({ sessions: sessions.length, losses: lossesIn(sessions) }),
});
