/** Counts the results, losses and repeats that runs of the workload `jobs` should reach. */
import type { Operation } from '../../history/operation.ts';
import { PROGRAM_KINDS } from '../callers/records.ts';
import { each, KIND_TEXTS } from '../callers/situations.ts';
import { POLICY, type Found, type Listed, type Served } from './records.ts';
import { lossesUnderFaults, NS_PER_MS, repeatsIn, viewOf } from './view.ts';
import type { Add, JobsView, Run } from './view.ts';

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
const calls =
  (name: string, test: (call: Operation) => boolean): Find =>
  ({ eras }) =>
    eras.flatMap((era) => era.named(name)).filter(test);
/** The successes that came after `onError`, and that no run followed. */
const lateSuccesses: Find = ({ eras: [era] }) =>
  [...era!.jobs.values()]
    .map((all) => all.at(-1)!)
    .filter(({ result, failure }) => result === 'returned' && failure);
/** The successes of handlers that were paused for longer than their session lasts. */
const blockedSuccesses: Find = ({ eras: [era] }) =>
  era!.runs.filter((run) => {
    const { id, isBlind, result, begin, end = begin, program } = run;
    const pause = era!.named('fault').find(({ value, output, call }) => {
      return value === program && output === 'pause' && begin.call <= call && call < end.call;
    });
    const isLong = pause !== undefined && end.call - pause.call > POLICY.lostDelay * NS_PER_MS;
    return isBlind && result === 'returned' && isLong && era!.jobs.get(id)!.at(-1) === run;
  });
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
  lateSuccess: ['a late success cancelled a repeat or a dead letter', lateSuccesses],
  blockedSuccess: ['a handler blocked beyond its session, and its job was done', blockedSuccesses],
  runOverdue: [
    'a handler outlasted the default timeout under faults',
    runs(({ declared: { timeout, abortsAfterMs }, begin, end = begin, isCalm }) => {
      return !isCalm && !timeout && end.call - begin.call > abortsAfterMs * NS_PER_MS;
    }),
  ],
  handleStopped: [
    'a handle was stopped during a run',
    runs(({ stop, end }) => stop?.f === 'unwork' && stop.call < (end?.call ?? 0)),
  ],
  jobBlocked: [
    'a job replaced one that ran',
    (view) =>
      view.adds.filter(({ replace, key, add, added }) => {
        const isDuring = (run: Run): boolean =>
          run.key === key && run.begin.call < add.call && add.return! < (run.end?.call ?? 0);
        return replace && added && view.runs.some(isDuring);
      }),
  ],
  keyDiscarded: ['a key was discarded', calls('discard', ({ output }) => output === true)],
  supersededRetry: ['a program tried to retry a superseded dead letter', calls('retry', Boolean)],
  lostTogether: ['a program repeated the jobs of a crashed one', calls('inherited', Boolean)],
  resultRead: [
    'a program read the result of a job',
    calls('get', ({ output }) => (output as Found | null)?.state === 'done'),
  ],
  retriedForLong: [
    'retryFor allowed more than the usual attempts',
    runs(({ attempt }) => attempt > POLICY.attempts),
  ],
  voterAway: [
    'a voter ended during a run, and stayed away',
    calls('served', ({ value }) => (value as Served).away.length > 0),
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
