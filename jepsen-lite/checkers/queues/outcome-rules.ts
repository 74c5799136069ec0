/** The rules for the ends of runs: successes, what `onError` learns, and what is kept. */
import { first, msText } from '../callers/rules.ts';
import type { Rule } from '../rules.ts';
import { POLICY, type Found } from './records.ts';
import { about, DATE_ERROR_MS } from './run-rules.ts';
import { nameOf, NS_PER_MS, repeatsIn, type Era, type JobsView, type Run } from './view.ts';

const ERROR_NS = DATE_ERROR_MS * NS_PER_MS;
/** The time that a healed cluster has for deleting a job, besides the pauses of its workers. */
const DELETE_MS = 1_000;

/**
 * Returns a run whose claim proves that the end of this one was reported. A worker sends one
 * command at a time, so the second of its later responses is to a command that had the end.
 */
function witnessOf({ program, end }: Run, era: Era): Run | undefined {
  const later = era.runs.filter((run) => run.program === program && run.begin.call > end!.call);
  return later.find(({ begin }) => begin.call > later[0]!.begin.call);
}

/** A success that is reported before the job's repeat is due cancels that, however late it is. */
export const successesCount: Rule<JobsView> = ({ eras, hasTrueDates }) =>
  first(hasTrueDates ? eras : [], (era) =>
    first(repeatsIn(era), ([run, next]) => {
      // The `due` of a schedule's run is not that of its attempt.
      if (run.result !== 'returned' || run.job === undefined) return undefined;
      const witness = witnessOf(run, era);
      const isInTime = witness !== undefined && witness.date + DATE_ERROR_MS < next.due;
      if (!isInTime || next.attempt > run.attempt + 1) return undefined;
      const message = `${nameOf(next)} began, although ${nameOf(run)} had succeeded in time`;
      return about(message, run, witness, next);
    }),
  );

/** Whether `retryFor` has passed at a failure; undefined within the error of dates. */
function isOutOfTime({ id, failure, declared }: Run, era: Era): boolean | undefined {
  const firstNs = era.jobs.get(id)![0]!.failure?.failed.call ?? NaN;
  const overNs = failure!.failed.call - firstNs - declared.retryFor! * NS_PER_MS;
  return Math.abs(overNs) > 2 * ERROR_NS ? overNs > 0 : undefined;
}

/** `onError` gets the job's data and key, and learns whether the attempt was the last. */
export const lastAttemptsAreKnown: Rule<JobsView> = ({ eras }) =>
  first(eras, (era) =>
    first(era.runs, (run) => {
      const { failure, declared, attempt, isCalm } = run;
      if (failure === undefined) return undefined;
      const wrong = (fact: string) => {
        const message = `onError of ${nameOf(run)} got ${fact}`;
        return { message, operations: [run.begin, failure.failed] };
      };
      const isOwn = failure.id === run.id && failure.job === run.job && failure.key === run.key;
      if (!isOwn) return wrong('the id, data or key of another job');
      const isUsedUp =
        declared.retryFor === undefined ? attempt >= POLICY.attempts : isOutOfTime(run, era);
      const isLast = failure.isPermanent || (isUsedUp ?? failure.isLast);
      if (isLast !== failure.isLast) return wrong(`isLast: ${failure.isLast}`);
      const isRepeated = era.jobs.get(run.id)!.at(-1) !== run;
      return isCalm && isLast && isRepeated ? wrong('isLast, but the job ran again') : undefined;
    }),
  );

/** The result of a finished job is what a handler of it has returned. */
export const resultsAreKept: Rule<JobsView> = ({ eras, runs }) =>
  first(
    eras.flatMap((era) => era.named('get')),
    (get) => {
      const found = get.output as Found | null;
      if (found?.state !== 'done') return undefined;
      const run = runs.find((one) => one.run === found.result);
      if (run?.id === found.id && run.result === 'returned') return undefined;
      const message = `${found.id} is done with ${String(found.result)}, which no success returned`;
      return { message, operations: [get] };
    },
  );

/** In a healed cluster, an ended job is there for as long as `keep` says, and then expires. */
export const endedJobsExpire: Rule<JobsView> = ({ eras, hasMemoryLimit }) =>
  first(eras, (era) =>
    first(era.named('get'), (get) => {
      const { id = '' } = get.value as { id?: string };
      const run = era.jobs.get(id)?.at(-1);
      if (get.type !== 'ok' || !run?.isCalm || run.end === undefined) return undefined;
      const state = run.result === 'returned' ? 'done' : 'dead';
      const keepMs = run.declared.keep?.[state];
      if (keepMs === undefined || (state === 'dead' && !run.failure?.isLast)) return undefined;
      const ageNs = (get.output === null ? get.return! : get.call) - run.end.call;
      const mayGiveWay = state === 'done' && hasMemoryLimit;
      const isEarly = !mayGiveWay && ageNs < keepMs * NS_PER_MS - ERROR_NS;
      // Workers pause between two deletions, for at most the time that they keep jobs.
      const isLate = ageNs > (2 * keepMs + DELETE_MS) * NS_PER_MS;
      if (get.output === null ? !isEarly : !isLate) return undefined;
      const fact = `${id} was ${get.output === null ? 'gone' : 'still there'} ${msText(ageNs)}`;
      const message = `${fact} after its end, despite a keep.${state} of ${keepMs} ms`;
      return { message, operations: [run.end, get] };
    }),
  );
