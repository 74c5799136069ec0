/** The rules for keys as handles: `replace`, `discard`, `get`, and jobs with `cron`. */
import type { Operation } from '../../history/operation.ts';
import { first } from '../callers/rules.ts';
import type { Rule } from '../rules.ts';
import { matches, PROGRESS_MS, type Dates, type Found } from './records.ts';
import { about, DATE_ERROR_MS } from './run-rules.ts';
import { addText, groupBy, nameOf, NS_PER_MS } from './view.ts';
import type { Add, Era, JobsView, Run } from './view.ts';

/** A call with an unknown outcome may take effect at any later time. */
const endOf = (call: Operation): number => call.return ?? Infinity;
const isBefore = (one: Add | undefined, other: Add | undefined): boolean =>
  one !== undefined && other !== undefined && endOf(one.add) < other.add.call;
const byJob = (adds: readonly Add[]): Map<number | undefined, Add> =>
  new Map(adds.map((one) => [one.job, one]));

/** The replacements of a job's key that may have taken effect. */
function replacementsOf({ key, add }: Add, adds: readonly Add[]): Add[] {
  return adds.filter((one) => {
    return one.replace && one.add.type !== 'fail' && one.key === key && one.add.key === add.key;
  });
}

/** The discards of a job's key. Even one that returns false cancels the retries of a run. */
function discardsOf({ key, add }: Add, era: Era): Operation[] {
  return era.named('discard').filter(({ key: queue, value, type }) => {
    return queue === add.key && value === key && type !== 'fail';
  });
}

/** The first run of each job, unless an earlier attempt was lost before its handler began. */
function firstRunsIn({ jobs }: Era): Run[] {
  return [...jobs.values()].map((runs) => runs[0]!).filter(({ attempt }) => attempt === 1);
}

/**
 * Returns the numbers and ids of the jobs that need not have run. Each chain of replacements must
 * end in a discard, or in a job that is kept.
 * @param kept the numbers of the jobs that have succeeded, or are listed
 */
export function mayBeSuperseded(era: Era, original: Era, kept: ReadonlySet<unknown>): Set<unknown> {
  const eras = [...new Set([original, era])];
  const keyed = eras.flatMap(({ adds }) => adds).filter(({ key }) => key !== undefined);
  const runs = groupBy(
    eras.flatMap((one) => one.runs),
    ({ job }) => job,
  );
  const latestNs = ({ add, job }: Add): number =>
    add.return ?? runs.get(job)?.[0]!.begin.call ?? Infinity;
  const superseded = keyed.filter((one) => {
    const newer = replacementsOf(one, keyed).filter((next) => next !== one && kept.has(next.job));
    const discards = eras.flatMap((some) => discardsOf(one, some));
    return [...newer.map(latestNs), ...discards.map(endOf)].some((ns) => ns > one.add.call);
  });
  return new Set(superseded.flatMap(({ job, added }) => [job, added?.id ?? job]));
}

/** The data of a key never run after newer ones. */
export const newestDataWin: Rule<JobsView> = ({ eras, adds }) => {
  const addOf = byJob(adds);
  return first(eras, (era) => {
    const keyed = era.runs.filter(({ key }) => key !== undefined);
    return first([...groupBy(keyed, ({ queue, key }) => `${queue} ${key}`).values()], (runs) =>
      first(runs, (run) => {
        const newer = runs.find(({ token, job }) => {
          return token < run.token && isBefore(addOf.get(run.job), addOf.get(job));
        });
        if (newer === undefined) return undefined;
        const message = `${nameOf(run)} had older data of the key ${run.key} than ${nameOf(newer)}`;
        return about(message, newer, run);
      }),
    );
  });
};

/** A job that is replaced or discarded before it is due never runs, and its rule has ended. */
export const supersededJobsRest: Rule<JobsView> = ({ eras, adds, hasTrueDates, nsOf }) => {
  const addOf = byJob(adds);
  return first(hasTrueDates ? eras : [], (era) =>
    first(firstRunsIn(era), (run) => {
      const one = addOf.get(run.job);
      if (one?.key === undefined) return undefined;
      const replacements = replacementsOf(one, era.adds).map(({ add }) => add);
      const discards = era.named('discard').filter(({ key, value, type }) => {
        return key === run.queue && value === run.key && type === 'ok';
      });
      const dueNs = nsOf(run.due) - DATE_ERROR_MS * NS_PER_MS;
      const call = [...replacements, ...discards].find((next) => {
        return endOf(one.add) < next.call && endOf(next) < dueNs;
      });
      if (call === undefined) return undefined;
      const fate = call.f === 'add' ? 'replaced' : 'discarded';
      const message = `${nameOf(run)} began, although it was ${fate} before it was due`;
      return { message, operations: [one.add, call, run.begin] };
    }),
  );
};

/** `get` finds an acknowledged job or a newer one, until a run or a discard ends it. */
export const getFindsNewest: Rule<JobsView> = ({ eras, adds }) => {
  const addOf = byJob(adds);
  return first(eras, (era) =>
    first(era.named('get'), (get) => {
      const { key } = get.value as { key?: string };
      const one = era.adds.findLast(({ add, added, ...job }) => {
        return added?.added && add.key === get.key && job.key === key && endOf(add) < get.call;
      });
      if (get.type !== 'ok' || key === undefined || one === undefined) return undefined;
      const found = get.output as Found | null;
      const shown = addOf.get(found?.job);
      if (shown?.key === key && !isBefore(shown, one)) return undefined;
      const isBetween = (call: Operation | undefined): boolean =>
        call !== undefined && one.add.call < endOf(call) && call.call < endOf(get);
      const mayBeGone =
        discardsOf(one, era).some(isBetween) ||
        era.runs.some((run) => {
          const isOlder = isBefore(addOf.get(run.job), one);
          return run.key === key && !isOlder && isBetween(run.end ?? run.failure?.failed);
        });
      if (mayBeGone) return undefined;
      const message = `get found ${found?.id ?? 'no job'} for the key ${key} of ${addText(one)}`;
      return { message, operations: [one.add, get] };
    }),
  );
};

/** A job with `cron` runs only for dates of its rule, in their order, and for none twice. */
export const repeatsFollowRules: Rule<JobsView> = ({ eras, adds, hasTrueDates }) =>
  first(eras, (era) => {
    const firsts = groupBy(firstRunsIn(era), ({ job }) => job);
    return first(adds, ({ job, rule, replace, added }) => {
      const runs = rule === undefined ? [] : (firsts.get(job) ?? []);
      return first([...runs.entries()], ([i, run]) => {
        // New data go to a run that waits, as for its retry. That run gets an id of its own.
        const mayInherit = replace && i === 0 && run.id !== added?.id;
        if (!mayInherit && !matches(rule!, run.due)) {
          return about(`${nameOf(run)} was due at ${run.due}, which is no date of its rule`, run);
        }
        const before = runs[i - 1];
        if (!hasTrueDates || before === undefined || before.due < run.due) return undefined;
        return about(`${nameOf(run)} is for no later date than ${nameOf(before)}`, before, run);
      });
    });
  });

/** However its runs have ended, a rule that nothing has ended runs again in a healed cluster. */
export const repeatsGoOn: Rule<JobsView> = ({ eras, hasTrueDates }) =>
  first(eras, (era) => {
    const [dormant, served] = [era.named('dormant')[0], era.named('served').at(-1)];
    if (!hasTrueDates || !dormant || !served || era.listed === undefined) return undefined;
    return first(era.adds, (one) => {
      if (one.rule === undefined || one.added?.added !== true) return undefined;
      const plain = replacementsOf(one, era.adds).flatMap(({ add, rule }) => (rule ? [] : add));
      const mayHaveEnded = [...plain, ...discardsOf(one, era)].some((call) => {
        return one.add.call < endOf(call) && call.call < served.call;
      });
      const { to } = dormant.value as Dates;
      const hasRun = era.runs.some(({ key, date }) => key === one.key && date >= to);
      if (mayHaveEnded || hasRun) return undefined;
      const message = `all is healed, but the rule of ${addText(one)} runs no more`;
      return { message, operations: [one.add, dormant] };
    });
  });

/** In a healed cluster, the next date follows each run of a rule, until a call about its key. */
export const datesFollowEachOther: Rule<JobsView> = ({ eras, hasTrueDates }) =>
  first(hasTrueDates ? eras : [], (era) =>
    first(era.adds, (one) => {
      const last = one.rule && era.runs.findLast(({ key }) => key === one.key);
      if (last?.job !== one.job || !last.isCalm || last.end === undefined) return undefined;
      const discards = era.named('discard').filter(({ value }) => value === one.key);
      const calls = [...discards, ...replacementsOf(one, era.adds).map(({ add }) => add)];
      const later = calls.filter((call) => call !== one.add && endOf(call) > one.add.call);
      const waitedNs = Math.min(...later.map(({ call }) => call)) - last.end.call;
      if (later.length === 0 || waitedNs <= PROGRESS_MS * NS_PER_MS) return undefined;
      return about(`no date of the rule of ${addText(one)} followed ${nameOf(last)}`, last);
    }),
  );
