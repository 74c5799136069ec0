/** The commands that change a single job or schedule, and the dispatch of all commands. */
import type { JobQuery, JobRequest } from '../registry/index.ts';
import { add } from './add.ts';
import { oneOf, queueName, text, type Fields } from './input.ts';
import { withoutSharedLoss } from './losses.ts';
import type { Queues } from './queues.ts';
import { addRun } from './schedules.ts';
import { declarers, jobsIn, KEYED, Lane, withKey, type Job } from './state.ts';
import { isSupersededLetter, supersede, supersedeByDiscard } from './superseded.ts';
import { clearSuspicion } from './suspicion.ts';
import { sync } from './sync.ts';
import { sweep } from './workers.ts';

type CommandType = Exclude<JobRequest, JobQuery>['type'];

const COMMANDS: Record<CommandType, (queues: Queues, command: Fields) => unknown> = {
  add,
  addKeyed: add,
  sync,
  sweep,
  retry: (queues, { id }) => retry(queues, idleJob(queues, text(id, 'id'))),
  discard: (queues, { id }) => discard(queues, text(id, 'id')),
  discardKeyed: (queues, { queue, key }) =>
    discardKeyed(queues, queueName(queue), text(key, 'key')),
  runNow: (queues, { queue }) => runNow(queues, queueName(queue)),
};
const TYPES = Object.keys(COMMANDS) as CommandType[];

export function execute(queues: Queues, command: Fields): unknown {
  return COMMANDS[oneOf(command['type'], 'type', TYPES)](queues, command);
}

/** Returns a job that an operator may change: one that does not run. */
function idleJob(queues: Queues, id: string): Job | undefined {
  queues.authorize('write', queueName(id.split(':', 1)[0]));
  const job = queues.state.jobs.get(id);
  return job?.lane === Lane.running ? undefined : job;
}

function retry(queues: Queues, job: Job | undefined): boolean {
  if (job === undefined || job.lane === Lane.done || isSupersededLetter(job)) return false;
  if (job.rule !== undefined) return (queues.move(job, Lane.planned, queues.date), true);
  if ((withKey(queues.state, 'keys', job) ?? job).number !== job.number) return false;
  // An operator who asks for a run takes the risk that it ends a process.
  clearSuspicion(queues, job.queue);
  const past = { detail: undefined, failingSince: undefined, isSuspect: undefined };
  queues.enqueue(withoutSharedLoss(job), queues.date, { attempt: 0, lost: 0, token: 0, ...past });
  return true;
}

/** Discards a job by its id, or a dormant schedule by its name, with its runs. */
function discard(queues: Queues, id: string): boolean {
  const { state } = queues;
  const job = idleJob(queues, id);
  if (job !== undefined) {
    supersedeByDiscard(queues, job);
    queues.remove(job);
  } else if (!state.schedules.has(id) || declarers(state, id).length > 0) return false;
  else {
    state.schedules.delete(id);
    const lanes = [Lane.lost, Lane.waiting, Lane.dead, Lane.done];
    const left = lanes.flatMap((lane) => [...jobsIn(state, id, lane)]);
    for (const run of left) if (run.isScheduled) queues.remove(run);
  }
  queues.closeIfUnused(job?.queue ?? id);
  return true;
}

/** Discards the rule and the waiting jobs of a key. A running one goes on, but is not retried. */
function discardKeyed(queues: Queues, queue: string, key: string): boolean {
  queues.authorize('write', queue);
  supersede(queues, { queue, key });
  const found = KEYED.flatMap((index) => withKey(queues.state, index, { queue, key }) ?? []);
  for (const job of found) {
    if (job.lane === Lane.running) queues.change(job, { isDiscarded: true });
    else queues.remove(job);
  }
  queues.closeIfUnused(queue);
  return found.some(({ lane }) => lane !== Lane.running);
}

function runNow(queues: Queues, name: string): { id: string; added: boolean } | null {
  queues.authorize('write', name);
  if (!queues.state.schedules.has(name)) return null;
  clearSuspicion(queues, name);
  return addRun(queues, name, queues.nextNumber(), queues.date);
}
