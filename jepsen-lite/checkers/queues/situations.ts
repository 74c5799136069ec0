/** Counts the results, losses and repeats that runs of the workload `jobs` should reach. */
import type { Operation } from '../../history/operation.ts';
import { PROGRAM_KINDS } from '../callers/records.ts';
import { each, KIND_TEXTS } from '../callers/situations.ts';
import { POLICY, type Listed } from './records.ts';
import { lossesUnderFaults, repeatsIn, viewOf, type Add, type JobsView, type Run } from './view.ts';

/** A situation in words, and its occurrences in a history. */
type Situation = readonly [text: string, find: (view: JobsView) => readonly unknown[]];
type Find = Situation[1];

const adds =
  (test: (add: Add) => boolean): Find =>
  (view) =>
    view.adds.filter(test);
const runs =
  (test: (run: Run) => boolean): Find =>
  (view) =>
    view.runs.filter(test);
const losses =
  (test: (run: Run) => boolean): Find =>
  (view) =>
    lossesUnderFaults(view).filter(test);
const repeats =
  (test: (run: Run, next: Run) => boolean): Find =>
  ({ eras }) =>
    eras.flatMap(repeatsIn).filter(([run, next]) => test(run, next));
const deadLetters =
  (test: (job: Listed, last: Run | undefined) => boolean): Find =>
  ({ eras: [era] }) =>
    (era!.listed ?? []).filter((job) => {
      return job.state === 'dead' && test(job, era!.jobs.get(job.id)?.at(-1));
    });
const repeatedByRestore =
  (test: (run: Run) => boolean): Find =>
  ({ eras: [original, ...restored] }) =>
    restored.flatMap((era) => era.runs).filter((run) => original!.jobs.has(run.id) && test(run));

const SITUATIONS: Readonly<Record<string, Situation>> = {
  ...each('ranOn', PROGRAM_KINDS, (kind): Situation => [
    `${KIND_TEXTS[kind]} ran a job`,
    ({ eras: [era] }) => {
      const starts = era!.named('start').filter(({ output }) => output === kind);
      return era!.runs.filter(({ program }) => starts.some(({ value }) => value === program));
    },
  ]),
  ...each('overlap', ['skip', 'wait', 'allow'], (overlap): Situation => [
    `a schedule with overlap ${overlap} had a run that was unfinished a second after its date`,
    runs(({ declared, date, due }) => declared.overlap === overlap && date > due + 1_000),
  ]),
  ...each('missed', ['once', 'all', 'skip'], (missed): Situation => [
    `a schedule with missed ${missed} ran after it had been dormant`,
    runs(({ declared, isCalm }) => declared.missed === missed && isCalm),
  ]),
  jobKeyTaken: [
    'a job was not added since another had its key',
    adds((one) => one.added?.added === false),
  ],
  jobInTransaction: [
    'a transaction added a job',
    adds(({ isInTransaction, added }) => isInTransaction === true && added !== undefined),
  ],
  jobInDoubt: [
    'a program did not learn whether its job was added',
    adds(({ add }) => add.type === 'info'),
  ],
  jobRetried: ['a job was repeated after it threw', repeats(({ result }) => result === 'threw')],
  runTimedOut: [
    'a job was repeated after a timeout',
    repeats(({ lost }) => lost?.output === 'timeout'),
  ],
  signalIgnored: [
    'a job was repeated while a handler that ignored its signal still ran',
    repeats(({ end }, next) => end !== undefined && end.call > next.begin.call),
  ],
  runDrained: [
    'a run outlasted a drain, and lost no attempt',
    repeats((run, next) => run.attempt === next.attempt),
  ],
  runCrashed: [
    'a job was repeated after its process had ended',
    losses(({ lost, end }) => !lost && !end),
  ],
  runExpired: [
    'a job was repeated after its session was lost',
    losses(({ lost }) => lost !== undefined),
  ],
  pausedOverRepeat: [
    'a job was repeated while the process of its earlier run was paused',
    repeats(({ lost }, next) => lost !== undefined && lost.call > next.begin.call),
  ],
  successLost: [
    'a job was repeated since its success was not recorded',
    losses(({ result }) => result === 'returned'),
  ],
  deadByAttempts: [
    'a job used up its attempts',
    deadLetters(({ attempt }) => attempt === POLICY.attempts),
  ],
  deadByError: [
    'a PermanentError made a dead letter',
    deadLetters((_, last) => last?.result === 'permanent'),
  ],
  deadByLosses: [
    'lost runs made a dead letter',
    deadLetters(({ attempt }, last) => attempt < POLICY.attempts && last?.result !== 'permanent'),
  ],
  jobRestored: [
    'a restored cluster repeated a job',
    repeatedByRestore(({ job }) => job !== undefined),
  ],
  dateRestored: [
    'a restored cluster repeated a date',
    repeatedByRestore(({ job }) => job === undefined),
  ],
};

/** The situations in words, by their names. */
export const JOB_SITUATIONS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(SITUATIONS).map(([name, [text]]) => [name, text]),
);

export function jobSituationsIn(history: readonly Operation[]): Record<string, number> {
  const view = viewOf(history);
  const all = Object.entries(SITUATIONS);
  return Object.fromEntries(all.map(([name, [, find]]) => [name, find(view).length]));
}
