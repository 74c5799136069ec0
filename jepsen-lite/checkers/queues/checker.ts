/** Checks queues and schedules by what their handlers and callers saw. */
import { ruleChecker } from '../rules.ts';
import type { Checker } from '../verdict.ts';
import * as jobs from './job-rules.ts';
import * as keys from './key-rules.ts';
import * as outcomes from './outcome-rules.ts';
import { dueJobsBegin } from './progress.ts';
import * as runs from './run-rules.ts';
import * as schedules from './schedule-rules.ts';
import { lossesIn, lossesUnderFaults, viewOf } from './view.ts';

export const queuesChecker: Checker = ruleChecker({
  name: 'queues',
  promise:
    'no acknowledged job is lost, no job has two runs at once, no date fires twice, ' +
    'attempts and limits are never exceeded, and no due job waits long for a free worker',
  view: viewOf,
  rules: [
    jobs.addsTakeEffectOnce,
    schedules.datesFireOnce,
    runs.oneRunAtATime,
    ...runs.boundsAreKept,
    runs.suspectsRunAlone,
    runs.lostJobsReturn,
    runs.tracesAreApart,
    runs.overdueRunsLast,
    runs.stoppedHandlersRest,
    runs.tokensRise,
    runs.attemptsAreCounted,
    runs.repeatsHaveReasons,
    runs.drainsAreKept,
    outcomes.successesCount,
    outcomes.lastAttemptsAreKnown,
    outcomes.resultsAreKept,
    outcomes.endedJobsExpire,
    dueJobsBegin,
    jobs.nothingRunsEarly,
    jobs.keysAreUnique,
    keys.newestDataWin,
    keys.supersededJobsRest,
    keys.getFindsNewest,
    keys.repeatsFollowRules,
    keys.repeatsGoOn,
    keys.datesFollowEachOther,
    jobs.transactionsAreAtomic,
    jobs.nothingIsLost,
    jobs.queuesAreWorkedOff,
    schedules.datesFollowRules,
    schedules.datesKeepOrder,
    schedules.overlappingDatesAreSkipped,
    schedules.missedDatesRunOnce,
    schedules.noDateIsLeftOut,
    schedules.schedulesResume,
  ],
  counts: (view) => ({
    'acknowledged jobs': view.adds.filter(({ added }) => added?.added === true).length,
    runs: view.runs.length,
    'runs lost under faults': lossesUnderFaults(view).length,
    restores: view.eras.length - 1,
  }),
  couldFail: ({ eras }) => eras.flatMap(lossesIn).length > 0,
  takes: 'a run that was lost with its process or session, and repeated',
});
