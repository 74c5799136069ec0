/** Bugs in queues and schedules: in the rules of the cluster, and in the worker. */
import type { Mutant } from './mutant.ts';

const bugs: readonly Mutant[] = [
  {
    id: 'job-drained',
    breaks: 'a run that a stop has aborted counts as done',
    file: 'src/client/jobs/run.js',
    text: "[id, token, 'returned',",
    replacement: "[id, token, 'done',",
  },
  {
    id: 'job-unaborted',
    breaks: 'a run goes on when its session is lost',
    file: 'src/client/jobs/run.js',
    text: 'abort(reason, isStop = false) {',
    replacement: "abort(reason, isStop = false) { if (reason.code === 'session-expired') return;",
  },
  {
    id: 'job-stale-signal',
    breaks: 'after a pause, the signal of a run aborts only once timers have run',
    file: 'src/client/jobs/run.js',
    text: 'session.aborted && this.abort(session.reason)',
    replacement: 'false',
  },
  {
    id: 'job-limit',
    breaks: 'a queue has one run more than its limit',
    file: 'src/jobs/sync.js',
    text: '.running < limit',
    replacement: '.running <= limit',
  },
  {
    id: 'job-attempts',
    breaks: 'a job is repeated although its last attempt was lost',
    file: 'src/jobs/workers.js',
    text: 'job.attempt >= attempts || ',
    replacement: '',
  },
  {
    id: 'job-date-twice',
    breaks: 'a new rule fires the last date of the old one again',
    file: 'src/jobs/schedules.js',
    text: '...unplanned(queues, queues.date)',
    replacement: '...unplanned(queues, queues.date - 1000)',
  },
  {
    id: 'job-overtakes',
    breaks: 'a date runs while an earlier one waits for its retry, despite overlap wait',
    file: 'src/jobs/sync.js',
    text: "rule.overlap !== 'wait'",
    replacement: "rule.overlap !== ''",
  },
  {
    id: 'job-unskipped',
    breaks: 'a date waits for an unfinished run, despite overlap skip',
    file: 'src/jobs/schedules.js',
    text: "rule.overlap === 'skip'",
    replacement: "rule.overlap === ''",
  },
  {
    id: 'job-key',
    breaks: 'a job gives up its key when it begins to run',
    file: 'src/jobs/queues.js',
    text: 'job.lane !== Lane.dead',
    replacement: 'job.lane < Lane.running',
  },
  {
    id: 'job-restored-id',
    breaks: 'a date that a restore repeats gets a new id',
    file: 'src/jobs/schedules.js',
    text: 'addRun(queues, name, due, due)',
    replacement: 'addRun(queues, name, queues.nextNumber(), due)',
    also: [
      {
        file: 'src/jobs/queues.js',
        text: 'at: due, attempt: 0,',
        replacement: 'at: due, date: due, attempt: 0,',
      },
      {
        file: 'src/jobs/sync.js',
        text: 'job.isScheduled && number <= LAST_DATE ? number : due',
        replacement: 'job.isScheduled ? job.date : due',
      },
    ],
    extras: ['restores'],
  },
];

export const queueMutants: readonly Mutant[] = bugs.map((bug) => ({
  workload: 'jobs',
  // A single node is cheap, and the programs bring their own faults.
  nodes: 1,
  extras: [],
  ...bug,
}));
