/** Accounts for each timer, run of a schedule, effect and event; see `records.ts`. */
import { describeOperation } from '../../history/describe.ts';
import { ruleChecker, type Contradiction, type Rule } from '../rules.ts';
import type { Checker } from '../verdict.ts';
import { runName, topicOf, type Delivered } from './records.ts';
import { hasFound, jobOf, stampOf, viewOf, type JobsView } from './view.ts';

const SECOND_MS = 1_000;

/** Builds a contradiction that cites all calls about a job, or about a run and its schedule. */
function about(view: JobsView, name: string, text: string): Contradiction {
  const calls = view.accounts.get(name)?.operations ?? [];
  const operations = [view.added.get(jobNameOf(name)), ...calls, view.audited];
  return { message: `${name} ${text}`, operations: operations.filter((one) => one !== undefined) };
}

function jobNameOf(name: string): string {
  return name.split('@')[0]!;
}

const staysInternal: Rule<JobsView> = ({ history }) => {
  const forged = history.find(({ f, type }) => f === 'forge' && type === 'ok');
  if (forged === undefined) return undefined;
  const message = `${describeOperation(forged)}: a client gave an internal command`;
  return { message, operations: [forged] };
};

const wasAccepted: Rule<JobsView> = (view) => {
  const { runs, waiting, handled, dead } = view.audit;
  const names = [...[...runs, ...waiting, ...handled].map(({ name }) => name), ...dead];
  const stray = names.find((name) => !view.added.has(jobNameOf(name)));
  return stray === undefined ? undefined : about(view, stray, 'exists, and was never accepted');
};

/**
 * Each job has at most one outcome, such as ran or cancelled. An effect's success does not count as
 * one, because a later call of its handler may fail.
 */
const hasOneFate: Rule<JobsView> = (view) => {
  for (const [name, { fates }] of view.accounts) {
    if (fates.length > 1) return about(view, name, fates.join(', and '));
  }
  return undefined;
};

function isAccountedFor({ accounts }: JobsView, name: string): boolean {
  const account = accounts.get(name);
  return account !== undefined && (account.fates.length > 0 || account.mayBeRemoved);
}

const LOST = 'is lost: it did not run, does not wait, and is no dead letter';

const isNotLost: Rule<JobsView> = (view) => {
  if (view.audited === undefined) return undefined;
  const done = new Set(
    view.audit.handled.filter((one) => one.successes > 0).map((one) => one.name),
  );
  for (const [name, add] of view.added) {
    if (add.type !== 'ok' || done.has(name) || isAccountedFor(view, name)) continue;
    const mayBeLost = jobOf(add).type === 'after' && stampOf(add).number < view.strictFrom;
    if (!mayBeLost) return about(view, name, LOST);
  }
  return undefined;
};

/** A schedule with `missed: 'all'` has a run for every second up to its last known run. */
const missesNoRun: Rule<JobsView> = (view) => {
  if (view.audited === undefined) return undefined;
  const lastDues = new Map<string, number>();
  for (const name of view.accounts.keys()) {
    const [schedule = '', due = 0] = name.split('@');
    lastDues.set(schedule, Math.max(Number(due), lastDues.get(schedule) ?? 0));
  }
  for (const [name, add] of view.added) {
    if (add.type !== 'ok' || jobOf(add).missed !== 'all') continue;
    const first = (Math.floor(stampOf(add).date / SECOND_MS) + 1) * SECOND_MS;
    for (let due = first; due <= (lastDues.get(name) ?? 0); due += SECOND_MS) {
      if (!isAccountedFor(view, runName(name, due))) return about(view, runName(name, due), LOST);
    }
  }
  return undefined;
};

const isNotEarly: Rule<JobsView> = (view) => {
  for (const { name, date, lateMs } of view.audit.runs) {
    const add = view.added.get(name);
    const isDated = add?.type === 'ok' && jobOf(add).type === 'at';
    const isEarly = lateMs < 0 || (isDated && date < stampOf(add).date + jobOf(add).delayMs);
    if (isEarly) return about(view, name, 'ran too early');
  }
  return undefined;
};

const isNotStuck: Rule<JobsView> = (view) => {
  const stuck = view.audit.waiting.find(({ isOverdue }) => isOverdue);
  return stuck && about(view, stuck.name, 'still waits, though nothing is in its way');
};

const keepsItsId: Rule<JobsView> = (view) => {
  const effect = view.audit.handled.find(({ ids }) => ids.length > 1);
  return effect && about(view, effect.name, `had several ids: ${effect.ids.join(', ')}`);
};

const dateNeverGoesBack: Rule<JobsView> = ({ added, audit, audited, strictFrom }) => {
  const adds = [...added.values()].filter(({ type }) => type === 'ok');
  const stamps = [
    ...adds.map((add) => ({ ...stampOf(add), name: jobOf(add).name, source: add })),
    ...audit.runs.map((run) => ({ ...run, name: `the run of ${run.name}`, source: audited! })),
  ]
    .filter(({ number }) => number >= strictFrom)
    .toSorted((a, b) => a.number - b.number);
  const at = stamps.findIndex(({ date }, i) => i > 0 && date < stamps[i - 1]!.date);
  if (at < 0) return undefined;
  const [before, after] = [stamps[at - 1]!, stamps[at]!];
  const backMs = before.date - after.date;
  return {
    message: `the date went back by ${backMs} ms from ${before.name} to ${after.name}`,
    operations: [...new Set([before.source, after.source])],
  };
};

const deliversWhatWasEmitted: Rule<JobsView> = ({ history, audit, audited, strictFrom }) => {
  let next = 0;
  for (const operation of history.filter(({ f }) => f === 'events')) {
    const { events, hasGap } = operation.output as Delivered;
    const sorted = events.toSorted(([a], [b]) => a - b);
    const first = sorted[0]![0];
    if (hasGap) next = Math.max(next, first);
    for (const [number, topic] of first < strictFrom ? sorted : events) {
      if (number === next && topic === topicOf(next++)) continue;
      const message = `event ${number} of the topic ${topic} came out of turn`;
      return { message: `${describeOperation(operation)}: ${message}`, operations: [operation] };
    }
  }
  if (audited === undefined || next >= audit.events) return undefined;
  const message = `${audit.events} events were emitted, and only ${next} delivered`;
  return { message, operations: [audited] };
};

export const jobsChecker: Checker = ruleChecker({
  name: 'jobs',
  promise:
    'each timer, run of a schedule and effect is done, waits or is a dead letter; dates and ' +
    'events keep their order',
  view: viewOf,
  takes: 'an audit',
  couldFail: ({ audited }) => audited !== undefined,
  rules: [
    staysInternal,
    wasAccepted,
    hasOneFate,
    isNotLost,
    missesNoRun,
    isNotEarly,
    isNotStuck,
    keepsItsId,
    dateNeverGoesBack,
    deliversWhatWasEmitted,
  ],
  counts: ({ history, audit }) => {
    const found = (f: string): number =>
      history.filter((one) => one.f === f && hasFound(one)).length;
    const ofSchedules = audit.runs.filter(({ name }) => name !== jobNameOf(name)).length;
    return {
      timers: audit.runs.length - ofSchedules,
      'runs of schedules': ofSchedules,
      effects: audit.handled.length,
      'dead letters': audit.dead.length,
      retried: found('retry'),
      discarded: found('discard'),
      events: audit.events,
    };
  },
});
