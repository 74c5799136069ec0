/** The rules for runs: which may overlap, and when a job is repeated. */
import { first, msText } from '../callers/rules.ts';
import type { Contradiction, Rule } from '../rules.ts';
import { POLICY, type Inherited } from './records.ts';
import { groupBy, hasCrashed, mayBeDrained, nameOf, NS_PER_MS, repeatsIn } from './view.ts';
import type { JobsView, Run } from './view.ts';

/** The cluster's date may be off by 100 ms before the leader corrects it, and clocks drift. */
export const DATE_ERROR_MS = 120;

export function about(message: string, ...runs: readonly Run[]): Contradiction {
  return { message, operations: runs.map(({ begin }) => begin) };
}

/** A pause is no excuse: the first look after it must show that the signal has aborted. */
export const oneRunAtATime: Rule<JobsView> = ({ eras }) =>
  first(eras, ({ runs, jobs }) =>
    first(runs, (run) => {
      const look = run.looks.at(-1);
      if (look === undefined) return undefined;
      const next = jobs.get(run.id)!.find((one) => {
        return one.token > run.token && one.begin.call < look.call;
      });
      if (next === undefined) return undefined;
      const late = `had not aborted ${msText(look.call - next.begin.call)} after ${nameOf(next)}`;
      const message = `two runs of one job: the signal of ${nameOf(run)} ${late} began`;
      return { message, operations: [run.begin, next.begin, look] };
    }),
  );

/** Returns more than `most` runs whose signals were unaborted at one moment, if there are any. */
function crowdIn(runs: readonly Run[], most: number): Run[] | undefined {
  const live = runs.filter(({ looks }) => looks.length > 0);
  let together: Run[] = [];
  for (const run of live.toSorted((a, b) => a.begin.call - b.begin.call)) {
    together = [...together.filter(({ looks }) => looks.at(-1)!.call > run.begin.call), run];
    if (together.length > most) return together;
  }
  return undefined;
}

function bounded(option: string, groupOf: (run: Run) => string, mostOf: (run: Run) => number) {
  return ({ runs }: JobsView): Contradiction | undefined =>
    first([...groupBy(runs, groupOf)], ([group, ofGroup]) => {
      const crowd = crowdIn(ofGroup, mostOf(ofGroup[0]!));
      if (crowd === undefined) return undefined;
      return about(`${group} had ${crowd.length} runs at once, despite its ${option}`, ...crowd);
    });
}

export const boundsAreKept: readonly Rule<JobsView>[] = [
  bounded(
    'limit',
    ({ queue }) => queue,
    ({ declared }) => declared.limit ?? Infinity,
  ),
  bounded(
    'concurrency',
    ({ queue, program, handler }) => `handler ${handler} of ${queue} in ${program}`,
    ({ declared }) => declared.concurrency,
  ),
  bounded(
    'overlap',
    ({ queue }) => queue,
    ({ declared }) => ((declared.overlap ?? 'allow') === 'allow' ? Infinity : 1),
  ),
  bounded(
    'key',
    ({ queue, key }) => `${key ?? 'no key'} of ${queue}`,
    ({ key }) => (key === undefined ? Infinity : 1),
  ),
];

/**
 * A job that has lost two processes runs beside no other repeat, until another one is lost alone.
 * Only a drill shows every loss: under faults, a claim may be lost before its run begins.
 */
export const suspectsRunAlone: Rule<JobsView> = ({ eras }) => {
  const pairs = eras.flatMap(repeatsIn).filter(([run]) => run.declared.isDrill && hasCrashed(run));
  const repeats = pairs.map(([, next]) => next);
  const lostTwice = pairs.filter(([run]) => repeats.includes(run));
  return first(lostTwice, ([lost, suspect]) => {
    const isExplained = lostTwice.some(([, one]) => {
      const isBetween = lost.token < one.token && one.token < suspect.token;
      return isBetween && hasCrashed(one) && ![lost.program, suspect.program].includes(one.program);
    });
    if (isExplained) return undefined;
    const other = repeats.find((one) => {
      return one !== suspect && one.program === suspect.program && crowdIn([one, suspect], 1);
    });
    const fact = `${nameOf(suspect)} had lost two processes`;
    return other && about(`${fact}, but ran beside ${nameOf(other)}`, suspect, other);
  });
};

/** The jobs of a crashed process return together, and outlast further crashes that they share. */
export const lostJobsReturn: Rule<JobsView> = ({ eras: [era] }) =>
  first(era!.named('inherited'), (inherited) => {
    const { program, ids } = inherited.value as Inherited;
    const id = ids.find((one) => !era!.jobs.get(one)?.some((run) => run.program === program));
    if (id === undefined) return undefined;
    const message = `${id} was lost with others, and did not return although ${program} was free`;
    return { message, operations: [inherited] };
  });

export const tracesAreApart: Rule<JobsView> = ({ eras: [era] }) => {
  const traced = era!.runs.filter(({ traceparent }) => traceparent !== undefined);
  return first(traced, (run) => {
    const twin = traced.find((one) => one.traceparent === run.traceparent && one.id !== run.id);
    return twin && about(`${nameOf(twin)} had the trace of ${nameOf(run)}`, run, twin);
  });
};

/** In a healed cluster, a default timeout ends no run: its handler keeps its job and its slot. */
export const overdueRunsLast: Rule<JobsView> = ({ runs }) => {
  const calm = runs.filter(({ isCalm, declared }) => isCalm && declared.timeout === undefined);
  return first(calm, (run) => {
    const going = calm.filter(({ queue, begin, end, stop }) => {
      const untilNs = Math.min(end?.call ?? Infinity, stop?.call ?? Infinity);
      return queue === run.queue && begin.call < run.begin.call && run.begin.call < untilNs;
    });
    const beside = going.filter(({ handler }) => handler === run.handler);
    const twin = going.find(({ id }) => id === run.id);
    const other = twin ?? beside[run.declared.concurrency - 1];
    if (other === undefined) return undefined;
    const fact = `${nameOf(run)} began while the handler of ${nameOf(other)} still ran`;
    return about(`${fact}, although no timeout was set`, other, run);
  });
};

export const stoppedHandlersRest: Rule<JobsView> = ({ runs }) => {
  const late = runs.find(({ begin, stop }) => stop?.f === 'unwork' && stop.call < begin.call);
  return late && about(`${nameOf(late)} began after the stop of its handle`, late);
};

/** Tokens are unique, and exceed those of all runs that began before the job was added. */
export const tokensRise: Rule<JobsView> = ({ eras, runs, hasTrueDates }) =>
  first(eras, (era) => {
    const addedNs = new Map(era.adds.map(({ job, add }) => [job, add.call]));
    const restoredNs = era.named('restored')[0]?.call ?? 0;
    // The tokens of a restored cluster begin at its date.
    const rivals = hasTrueDates ? runs : era.runs;
    return first(era.runs, (run) => {
      const sinceNs = addedNs.get(run.job ?? NaN) ?? restoredNs;
      const other = rivals.find((one) => {
        return one.token > run.token
          ? one.begin.call < sinceNs
          : one.token === run.token && one !== run;
      });
      if (other === undefined) return undefined;
      return about(
        `the token of ${nameOf(run)} does not exceed that of ${nameOf(other)}`,
        run,
        other,
      );
    });
  });

/** Every run is an attempt, unless it outlasts a drain. In a healed cluster, that one is none. */
export const attemptsAreCounted: Rule<JobsView> = ({ eras, runs }) => {
  const extra = runs.find(({ attempt, declared }) => {
    return attempt < 1 || (attempt > POLICY.attempts && declared.retryFor === undefined);
  });
  if (extra) return about(`${nameOf(extra)} began, of ${POLICY.attempts} attempts`, extra);
  return first(eras.flatMap(repeatsIn), ([run, next]) => {
    // A last attempt is repeated if it was lost beside other repeats.
    const isLast = run.attempt === POLICY.attempts;
    // If a stopping process cannot report the end, the cluster takes the run for a killed drain.
    const wasStopping = (run.stop?.call ?? Infinity) < next.begin.call;
    const mayBeSpared = !run.isCalm && (isLast || wasStopping);
    const least = run.attempt + (mayBeSpared || mayBeDrained(run, next) ? 0 : 1);
    if (run.isCalm ? next.attempt === least : next.attempt >= least) return undefined;
    return about(`${nameOf(next)} followed ${nameOf(run)}`, run, next);
  });
};

/** A job is repeated after `retryDelay` if it failed, and otherwise only after a loss. */
export const repeatsHaveReasons: Rule<JobsView> = ({ eras, adds, hasTrueDates }) =>
  first(eras.flatMap(repeatsIn), ([run, next]) => {
    const { result, isCalm, looks, lost } = run;
    if (isCalm && (result === 'returned' || result === 'permanent')) {
      return about(`${nameOf(run)} ended its job in a healed cluster, but it ran again`, run, next);
    }
    const look = looks.at(-1);
    if (!hasTrueDates || look === undefined || mayBeDrained(run, next)) return undefined;
    // A process that outlives its session may report the aborted run as a failure.
    const option = result === 'threw' || lost !== undefined ? 'retryDelay' : 'lostDelay';
    // A skipped date brings the retry of the earlier one forward.
    const hasRule = adds.some(({ key, rule }) => rule !== undefined && key === run.key);
    if ((run.declared.overlap === 'skip' || hasRule) && option === 'retryDelay') return undefined;
    const waitedNs = next.begin.call - look.call;
    if (waitedNs >= (POLICY[option] - 2 * DATE_ERROR_MS) * NS_PER_MS) return undefined;
    const message = `${nameOf(next)} began ${msText(waitedNs)} after ${nameOf(run)}`;
    const operations = [run.begin, lost ?? look, next.begin];
    return { message: `${message}, despite a ${option} of ${POLICY[option]} ms`, operations };
  });

/** In a healed cluster a signal aborts only at its timeout, or at the end of a drain. */
export const drainsAreKept: Rule<JobsView> = ({ runs }) =>
  first(runs, (run) => {
    const { isCalm, begin, lost, stop, declared } = run;
    const timeoutNs = begin.call + (declared.abortsAfterMs - 1) * NS_PER_MS;
    const drainedNs = (stop?.call ?? Infinity) + (POLICY.drain - 1) * NS_PER_MS;
    if (!isCalm || lost === undefined || lost.call >= Math.min(drainedNs, timeoutNs))
      return undefined;
    const message = `${nameOf(run)} was aborted in a healed cluster, before the end of a drain`;
    return { message, operations: [run.begin, lost] };
  });
