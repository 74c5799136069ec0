/**
 * Follows one round through the model. Its calls are made in turn, so the only freedom is where a
 * call falls among the expiries that were observed with it.
 */
import { canonicalText } from '../../history/json.ts';
import type { Operation } from '../../history/operation.ts';
import type { Call, Change, Observation, Revision, Step, WatchReport } from './calls.ts';
import { MISTAKES } from './calls.ts';
import { keyResult, readBy } from './keys.ts';
import { lockResult, withoutSessions } from './locks.ts';
import { changesBetween, EMPTY, exceeds, holdersOf, recordOf } from './state.ts';
import type { State, Trial } from './state.ts';

/** These calls need not be made in the session of their step. */
const SESSIONLESS: ReadonlySet<Call['type']> = new Set([
  'get',
  'list',
  'count',
  'lockQueue',
  'breakLock',
  'unlock',
  'openSession',
  'invalid',
]);

interface Moment extends Revision {
  /** The state after the revision. */
  readonly state: State;
}

interface Seen extends Observation {
  /** The time of the round's first revision after these; undefined if none was observed. */
  readonly nextTime: number | undefined;
}

/** The states after each of some revisions, or what contradicts them. */
type Outcome = State[] | string;

export class RoundModel {
  readonly #moments: Moment[] = [];
  #state: State = EMPTY;

  /** Returns what contradicts the model, if anything does. */
  step(operation: Operation, seen: Seen): string | undefined {
    const { revisions } = seen;
    const places = Array.from({ length: revisions.length + 1 }, (_, place) => place);
    const outcomes = places.map((place) => this.#withCallAt(place, operation, seen));
    const states = outcomes.find((one) => typeof one !== 'string');
    if (states === undefined) return [...new Set(outcomes as string[])].join('; or else ');
    for (const [i, one] of revisions.entries()) this.#moments.push({ ...one, state: states[i]! });
    this.#state = afterUnlock(states.at(-1) ?? this.#state, operation.value as Step);
    const unfounded = seen.grants.find(({ key, session, token }) => {
      const holders = this.#moments.flatMap(({ state }) => holdersOf(state, key));
      return !holders.some((one) => one.session === session && one.token === token);
    });
    return unfounded && `a call has resolved with ${textOf(unfounded)}, which was never granted`;
  }

  /** Returns what is wrong with the events up to the last observed revision. */
  watched({ events, isComplete }: WatchReport): string | undefined {
    const lastObserved = this.#moments.at(-1)?.revision ?? 0;
    const left = events.filter(({ revision }) => revision <= lastObserved);
    for (const { revision, changes } of this.#moments) {
      const due = changes.filter(({ type }) => type === 'put' || type === 'delete');
      if (left.length < due.length && !isComplete) return undefined;
      const got = left.splice(0, due.length);
      const before = this.#stateAt(revision - 1);
      // The history may no longer have the previous record.
      const fitting = got
        .filter((one) => one.revision === revision)
        .filter(({ change, previous }) => {
          return (
            previous === undefined || textOf(previous) === textOf(recordOf(before, change.key))
          );
        });
      if (sortedText(fitting.map(({ change }) => change)) === sortedText(due)) continue;
      return `the watch got ${textOf(got)}, but revision ${revision} has ${textOf(due)}`;
    }
    return left.length === 0 ? undefined : `the watch got too many events: ${textOf(left)}`;
  }

  readonly #stateAt = (revision: number): State =>
    this.#moments.findLast((one) => one.revision <= revision)?.state ?? EMPTY;

  #withCallAt(place: number, operation: Operation, seen: Seen): Outcome {
    const { revisions, doubted } = seen;
    const earlier = withoutCall(this.#state, revisions.slice(0, place), doubted);
    if (typeof earlier === 'string') return earlier;
    const before = earlier.at(-1) ?? this.#state;
    const own = this.#call(before, operation, revisions[place], seen);
    if (typeof own === 'string') return own;
    const later = withoutCall(own[0] ?? before, revisions.slice(place + own.length), doubted);
    return typeof later === 'string' ? later : [...earlier, ...own, ...later];
  }

  #call(
    before: State,
    { value, error, output }: Operation,
    next: Revision | undefined,
    { doubted, nextTime = Infinity }: Seen,
  ): Outcome {
    const { session, call, quota } = value as Step;
    const { revision = 0, time = 0, changes = [] } = next ?? {};
    const states = { before, state: { ...before }, stateAt: this.#stateAt };
    const trial: Trial = { ...states, session, revision, time, errors: [], excuses: [] };
    const { state, errors, excuses } = trial;
    const hasEnded = session !== 0 && !before.sessions.includes(session);
    if (hasEnded && !SESSIONLESS.has(call.type)) errors.push('session-expired');
    if (hasEnded || doubted.includes(session)) excuses.push('session-expired');
    const result = resultOf(trial, call);
    if (quota !== undefined && exceeds(state, quota)) errors.push('state-full');
    if (error !== undefined && [...errors, ...excuses].includes(error)) return [];
    if (errors.length > 0) return `it must fail with ${[...new Set(errors)].join(' or ')}`;
    if (error !== undefined) return `it must not fail with ${error}`;
    const due = changesBetween(before, state, causeOf(call));
    if (due.length > 0 && sortedText(due) !== sortedText(changes)) {
      return `it must change ${sortedText(due)}`;
    }
    const results = [result, ...this.#readsWithoutDue(trial, call, next?.time ?? nextTime)];
    if (!results.map(textOf).includes(textOf(output))) {
      return `it must return ${textOf(result)}, not ${textOf(output)}`;
    }
    // The time of a call without a revision is unknown.
    if (due.length === 0) return [];
    // Only the end of a session may find keys that are due.
    if (call.type === 'closeSession') return [state];
    const used = [...due, ...(call.type === 'txn' ? readBy(before, call) : [])];
    const overdue = used.find(({ key }) => isDue(recordOf(before, key), time));
    return overdue === undefined ? [state] : `${overdue.key} must have expired before it`;
  }

  /** A read omits due keys even before they are deleted. Its time is `latest` at most. */
  #readsWithoutDue(trial: Trial, call: Call, latest: number): unknown[] {
    if (call.type !== 'get' && call.type !== 'list' && call.type !== 'count') return [];
    const { revision = Infinity } = call.options;
    const read = revision === Infinity ? trial.before : this.#stateAt(revision);
    const until = this.#moments.find((one) => one.revision > revision)?.time ?? latest;
    return read.records
      .filter((one) => isDue(one, until))
      .map(({ expiresAt }) => {
        const state = { ...read, records: read.records.filter((one) => !isDue(one, expiresAt!)) };
        return keyResult({ ...trial, state, stateAt: () => state }, call);
      });
  }
}

function resultOf(trial: Trial, call: Call): unknown {
  const { state, session } = trial;
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- the rest are calls on keys
  switch (call.type) {
    case 'openSession':
      state.sessions = [...state.sessions, session];
      return keyResult(trial, { ...call, type: 'put', value: '', options: { ephemeral: true } });
    case 'closeSession':
      Object.assign(state, withoutSessions(state, [session]));
      return undefined;
    case 'invalid':
      return MISTAKES[call.mistake];
    case 'lock':
    case 'unlock':
    case 'breakLock':
    case 'lockQueue':
      return lockResult(trial, call);
    default:
      return keyResult(trial, call);
  }
}

function causeOf({ type }: Call): string {
  if (type === 'closeSession') return 'sessionEnded';
  return type === 'breakLock' ? 'broken' : 'request';
}

/** An unlock ends its hold even if it fails. */
function afterUnlock(state: State, { session, call }: Step): State {
  if (call.type !== 'unlock' || call.token !== undefined) return state;
  const holds = state.holds.filter((one) => one.session !== session || one.key !== call.key);
  return { ...state, holds };
}

function isDue(
  one: { readonly expiresAt?: number | undefined } | undefined,
  time: number,
): boolean {
  return one?.expiresAt !== undefined && one.expiresAt <= time;
}

/** Applies revisions that no call has made. */
function withoutCall(
  first: State,
  revisions: readonly Revision[],
  doubted: readonly number[],
): Outcome {
  const states: State[] = [];
  for (const next of revisions) {
    const before = states.at(-1) ?? first;
    const cause = next.changes.find((one) => 'cause' in one)?.cause ?? '';
    const after = endedBy(cause, before, next, doubted);
    const text = sortedText(next.changes);
    if (sortedText(changesBetween(before, after, cause)) !== text) {
      return `nothing explains revision ${next.revision} at ${next.time} ms with ${text}`;
    }
    states.push(after);
  }
  return states;
}

/** Removes what a revision has removed, as far as its cause allows that. */
function endedBy(
  cause: string,
  state: State,
  { time, changes }: Revision,
  doubted: readonly number[],
): State {
  const deleted = state.records.filter(({ key }) => {
    return changes.some((one) => one.type === 'delete' && one.key === key);
  });
  const left = state.entries.filter(({ token }) => {
    return changes.some((one) => one.type === 'left' && one.token === token);
  });
  if (cause === 'sessionEnded') {
    return withoutSessions(
      state,
      deleted.flatMap(({ session }) => session ?? []),
      time,
    );
  }
  // A client withdraws the entries of a session that it has given up.
  const ended: readonly object[] =
    cause === 'expired'
      ? [...deleted, ...left].filter((one) => isDue(one, time))
      : left.filter(({ session }) => doubted.includes(session));
  const stays = (one: object): boolean => !ended.includes(one);
  return { ...state, records: state.records.filter(stays), entries: state.entries.filter(stays) };
}

function textOf(value: unknown): string {
  return canonicalText(value ?? null);
}

function sortedText(changes: readonly Change[]): string {
  return changes.map(textOf).toSorted().join(', ');
}
