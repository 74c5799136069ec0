/**
 * Checks that users can do what their permissions allow, in revision order. Each call of a user
 * names the permissions that it requires.
 */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { type Allowed, RightsOverTime } from './rights-over-time.ts';
import { ruleChecker, type Rule } from './rules.ts';
import { endOf, fieldOf, textFieldOf } from './values.ts';
import type { Checker } from './verdict.ts';

/** Calls whose revision is that of the state which authorized them. */
const AT_REVISION: ReadonlySet<string> = new Set(['put', 'txn', 'list', 'local-list']);

/** The user name recorded for calls that a node's own program makes, which may do everything. */
const NODE = 'a node';

/** A call of a user, or an event that a user received. */
interface Asked {
  readonly user: string;
  readonly needs: readonly string[];
  readonly operation: Operation;
}

interface RightsHistory {
  readonly rights: RightsOverTime;
  readonly accepted: readonly Asked[];
  readonly rejected: readonly Asked[];
}

function viewOf(history: readonly Operation[]): RightsHistory {
  const asked = history.flatMap((operation): Asked | [] => {
    const user = textFieldOf(operation.value, 'user');
    const needs = fieldOf(operation.value, 'needs');
    return user === undefined || !Array.isArray(needs) ? [] : { user, needs, operation };
  });
  return {
    rights: new RightsOverTime(history),
    // A watch may have been cancelled before it began, so only its events count.
    accepted: asked.filter(({ operation: { type, f } }) => type === 'ok' && f !== 'watch'),
    rejected: asked.filter(isRejected),
  };
}

/**
 * Whether the call was denied. For a node's own program, `not-logged-in` counts too, since it must
 * never be treated as anonymous.
 */
function isRejected({ user, operation: { error } }: Asked): boolean {
  return error === 'denied' || (error === 'not-logged-in' && user === NODE);
}

function missing({ rights }: Allowed, needs: readonly string[]): string | undefined {
  return needs.find((permission) => !rights.has(permission));
}

/**
 * Returns the permissions that may have been active when the operation was accepted. A watch event
 * may be sent after its revision and arrive much later, so any permissions in between count.
 */
function whenAccepted(rights: RightsOverTime, { user, operation }: Asked): readonly Allowed[] {
  const { f, revision = 0 } = operation;
  if (revision > 0 && AT_REVISION.has(f)) return rights.at(user, revision);
  const from = f === 'event' ? revision : Math.max(revision, rights.before(operation));
  return rights.during(user, from, endOf(operation));
}

const noneWithout: Rule<RightsHistory> = ({ rights, accepted }) => {
  for (const asked of accepted) {
    const { user, needs, operation } = asked;
    const allowed = whenAccepted(rights, asked);
    const [first] = allowed;
    const lack = first && missing(first, needs);
    if (lack === undefined || allowed.some((one) => missing(one, needs) === undefined)) continue;
    const { source } = first!;
    const message =
      `${describeOperation(operation)}, at revision ${operation.revision ?? 'unknown'}, ` +
      `needs the right "${lack}", which ${user} did not have since ` +
      `revision ${source.revision}: ${describeOperation(source)}`;
    return { message, operations: [source, operation] };
  }
  return undefined;
};

const noneRejectedWith: Rule<RightsHistory> = ({ rights, rejected }) => {
  for (const { user, needs, operation } of rejected) {
    // A node that lags enforces older permissions, and its rejection names no revision.
    if (operation.f === 'local-list') continue;
    const allowed = rights.during(user, rights.before(operation), endOf(operation));
    const [first] = allowed;
    if (first === undefined || allowed.some((one) => missing(one, needs) !== undefined)) continue;
    const message =
      `${describeOperation(operation)} was rejected, though ${user} had all permissions: ` +
      describeOperation(first.source);
    return { message, operations: [first.source, operation] };
  }
  return undefined;
};

export const rights: Checker = ruleChecker({
  name: 'rights',
  promise: 'nothing is accepted without permission, and nothing rejected with it',
  view: viewOf,
  takes: 'a call of a user behind a change of rights',
  couldFail: ({ rights: { known }, accepted, rejected }) =>
    known.length > 0 && accepted.length + rejected.length > 0,
  rules: [noneWithout, noneRejectedWith],
  counts: ({ rights: { known }, accepted, rejected }) => ({
    changes: known.length,
    accepted: accepted.length,
    refused: rejected.length,
  }),
});
