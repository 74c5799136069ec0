/** The rules for the dates of schedules. */
import { first } from '../callers/rules.ts';
import type { Contradiction, Rule } from '../rules.ts';
import { matches, type Dates, type Declaration, type Deployed } from './records.ts';
import { about, DATE_ERROR_MS } from './run-rules.ts';
import { backupNsOf, groupBy, nameOf, NS_PER_MS } from './view.ts';
import type { Era, JobsView, Run } from './view.ts';

interface Schedule {
  readonly name: string;
  readonly era: Era;
  /** Those of the first cluster count in a restored one, too. */
  readonly declarations: readonly Declaration[];
  /** In the order of their tokens. */
  readonly runs: readonly Run[];
}

function inEachSchedule(
  rule: (schedule: Schedule, view: JobsView) => Contradiction | undefined,
): Rule<JobsView> {
  return (view) =>
    first(view.eras, (era) => {
      const all = [...new Set([view.eras[0]!, era])].flatMap((one) => one.named('declare'));
      return first([...groupBy(all, ({ key }) => key!)], ([name, notes]) => {
        const declarations = notes.map(({ value }) => value as Declaration);
        if (declarations[0]!.rule === undefined) return undefined;
        const runs = era.runs.filter(({ queue }) => queue === name);
        return rule({ name, era, declarations, runs }, view);
      });
    });
}

const dateText = (date: number): string => new Date(date).toISOString();

/**
 * A date has one id, even in a restored cluster. A second firing with that id would begin at the
 * first attempt again, which `attemptsAreCounted` finds.
 */
export const datesFireOnce: Rule<JobsView> = ({ runs }) => {
  const firsts = new Map<string, Run>();
  return first(
    runs.filter(({ declared }) => declared.rule !== undefined),
    (run) => {
      const date = `${dateText(run.due)} of ${run.queue}`;
      const other = firsts.get(date) ?? firsts.get(run.id) ?? run;
      firsts.set(date, other).set(run.id, other);
      if (other.id === run.id && other.due === run.due) return undefined;
      const what = other.id === run.id ? 'has the id of another date' : 'has fired twice';
      return about(`the date ${date} ${what}: ${nameOf(other)}, ${nameOf(run)}`, other, run);
    },
  );
};

/** A date matches a declared rule. After a deploy, that is the rule of the newest program. */
export const datesFollowRules: Rule<JobsView> = inEachSchedule((schedule, view) => {
  const { name, era, declarations, runs } = schedule;
  const deploys = era.named('deployed').map(({ value }) => value as Deployed);
  return first(runs, (run) => {
    const deploy = deploys.find(
      ({ from, to }) => view.hasTrueDates && from < run.due && run.due < to,
    );
    const valid = declarations.filter(({ program }) => program === (deploy?.program ?? program));
    if (valid.some(({ rule }) => matches(rule!, run.due))) return undefined;
    const whose = deploy === undefined ? 'any program' : `the newest program, ${deploy.program}`;
    return about(`${name} ran for ${dateText(run.due)}, which is no date of ${whose}`, run);
  });
});

/** Unless `overlap` allows it, a date does not run before an earlier one has finished. */
export const datesKeepOrder: Rule<JobsView> = inEachSchedule(({ declarations, runs }, view) =>
  first(declarations[0]!.overlap === 'allow' ? [] : runs.slice(1), (run) => {
    const before = runs[runs.indexOf(run) - 1]!;
    // A date that ran ahead of its time came from a wrong clock. Earlier ones follow a reset.
    const wasAhead = !view.hasTrueDates && before.due > before.date + DATE_ERROR_MS;
    if (before.due <= run.due || wasAhead) return undefined;
    return about(`${nameOf(before)} began before ${nameOf(run)}, of an earlier date`, before, run);
  }),
);

/**
 * With `overlap: 'skip'`, the dates that come during a job's runs are skipped. One of them may run
 * as a missed date, if no worker reached the cluster until the job had finished.
 */
export const overlappingDatesAreSkipped: Rule<JobsView> = inEachSchedule((schedule, view) => {
  const { name, era, declarations, runs } = schedule;
  const { overlap, missed } = declarations[0]!;
  if (!view.hasTrueDates || overlap !== 'skip' || missed === 'all') return undefined;
  return first(runs, (run) => {
    const { date, begin, looks } = era.jobs.get(run.id)!.at(-1)!;
    const to = date + ((looks.at(-1) ?? begin).call - begin.call) / NS_PER_MS - DATE_ERROR_MS;
    const during = runs.filter(({ due }) => run.date + DATE_ERROR_MS < due && due < to);
    if (during.every(({ id }) => id === during[0]!.id)) return undefined;
    return about(`${name} ran for dates at which ${run.id} was unfinished`, run, ...during);
  });
});

/** With `missed: 'once'`, one run stands for all dates at which no program ran. */
export const missedDatesRunOnce: Rule<JobsView> = inEachSchedule((schedule, { hasTrueDates }) => {
  const { name, era, declarations, runs } = schedule;
  if (!hasTrueDates || declarations[0]!.missed !== 'once') return undefined;
  return first(era.named('dormant'), ({ value }) => {
    const { from, to } = value as Dates;
    const missed = runs.filter(({ due }) => from + DATE_ERROR_MS < due && due < to - DATE_ERROR_MS);
    if (missed.every(({ id }) => id === missed[0]!.id)) return undefined;
    return about(`${name} ran for several dates that it had missed`, ...missed);
  });
});

/** With `missed: 'all'`, no date that all rules have is left out, unless `overlap` skips it. */
export const noDateIsLeftOut: Rule<JobsView> = inEachSchedule((schedule, { eras }) => {
  const { name, era, declarations, runs } = schedule;
  const { missed, overlap } = declarations[0]!;
  if (missed !== 'all' || overlap === 'skip' || era.listed === undefined) return undefined;
  const dates = new Set(runs.map(({ due }) => due));
  // A restored cluster does not repeat the dates that ran before its backup.
  const backupNs = backupNsOf(era);
  const saved = eras[0]!.runs.filter(({ queue, begin }) => queue === name && begin.call < backupNs);
  const lacking: number[] = [];
  for (let date = Math.min(...dates); date < Math.max(...dates); date += 1_000) {
    const isDue = declarations.every(({ rule }) => matches(rule!, date));
    if (isDue && !dates.has(date) && !saved.some(({ due }) => due === date)) lacking.push(date);
  }
  // The list shows no dates. A job is in it without a run if its processes were lost too early.
  const unseen = era.listed.filter(({ id, queue }) => queue === name && !era.jobs.has(id));
  if (lacking.length <= unseen.length) return undefined;
  const message = `${name} has left out dates among ${lacking.map(dateText).join(', ')}`;
  return { message, operations: era.named('list') };
});

/** In a healed or restored cluster, each schedule runs again for a new date. */
export const schedulesResume: Rule<JobsView> = inEachSchedule((schedule, { hasTrueDates }) => {
  const { name, era, declarations, runs } = schedule;
  const [dormant] = declarations[0]!.isDrill ? [] : era.named('dormant');
  if (!hasTrueDates || dormant === undefined || era.listed === undefined) return undefined;
  if (runs.some(({ due }) => due > (dormant.value as Dates).to)) return undefined;
  return { message: `all is healed, but ${name} runs for no new date`, operations: [dormant] };
});
