/** The commands of producers and operators, and the dispatch of all commands. */
import { JOB_LIMITS, LAST_DATE, type JobQuery, type JobRequest } from '../registry/index.ts';
import { oneOf, optionalText, queueName, rejected, text, whole } from './input.ts';
import type { Fields } from './input.ts';
import { Queues } from './queues.ts';
import { addRun } from './schedules.ts';
import { declarers, idOf, jobsIn, Lane, type Job } from './state.ts';
import { sync } from './sync.ts';
import { sweep } from './workers.ts';

type CommandType = Exclude<JobRequest, JobQuery>['type'];

const COMMANDS: Record<CommandType, (queues: Queues, command: Fields) => unknown> = {
  add,
  sync,
  sweep,
  retry: (queues, { id }) => retry(queues, idleJob(queues, text(id, 'id'))),
  discard: (queues, { id }) => discard(queues, text(id, 'id')),
  runNow: (queues, { queue }) => runNow(queues, queueName(queue)),
};
const TYPES = Object.keys(COMMANDS) as CommandType[];

export function execute(queues: Queues, command: Fields): unknown {
  return COMMANDS[oneOf(command['type'], 'type', TYPES)](queues, command);
}

function add(queues: Queues, command: Fields): { id: string; added: boolean } {
  const queue = queueName(command['queue']);
  queues.authorize('write', queue);
  const data = text(command['data'], 'data', JOB_LIMITS.dataChars);
  const key = optionalText(command['key'], 'key');
  const traceparent = optionalText(command['traceparent'], 'traceparent');
  const delayMs = whole(command['delayMs'] ?? 0, 'delay', 0, LAST_DATE);
  // A date that has passed means now, so that it does not overtake the jobs that wait.
  const at = whole(command['at'] ?? 0, 'date', 0, LAST_DATE);
  const due = Math.max(at, queues.date + delayMs);
  const holder = queues.holderOf(queue, key);
  if (holder !== undefined) return { id: holder, added: false };
  if (!queues.hasRoom(queue, Queues.bytesOf(data, queue, key, traceparent))) {
    const { waiting = 0, dead = 0 } = queues.get(queue) ?? {};
    const why = `the memory for jobs is used up, with ${waiting} waiting and ${dead} dead here`;
    const remedy = 'Run more workers, discard jobs, or give the nodes more memory';
    throw rejected('state-full', `queue ${queue} is full: ${why}. ${remedy}`);
  }
  queues.open(queue);
  const job = queues.insert({ queue, number: queues.nextNumber(), due, key, traceparent }, data);
  return { id: idOf(job), added: true };
}

/** Returns a job that an operator may change: one that waits or is dead. */
function idleJob(queues: Queues, id: string): Job | undefined {
  queues.authorize('write', queueName(id.split(':', 1)[0]));
  const job = queues.state.jobs.get(id);
  return job?.lane === Lane.running ? undefined : job;
}

function retry(queues: Queues, job: Job | undefined): boolean {
  if (job === undefined) return false;
  if ((queues.holderOf(job.queue, job.key) ?? idOf(job)) !== idOf(job)) return false;
  // An operator who asks for a run takes the risk that it ends a process.
  queues.clearSuspicion(job.queue);
  queues.enqueue(job, queues.date, { attempt: 0, lost: 0, token: 0 });
  return true;
}

/** Discards a job by its id, or a dormant schedule by its name, with its runs. */
function discard(queues: Queues, id: string): boolean {
  const { state } = queues;
  const job = idleJob(queues, id);
  if (job !== undefined) queues.remove(job);
  else if (!state.schedules.has(id) || declarers(state, id).length > 0) return false;
  else {
    state.schedules.delete(id);
    const lanes = [Lane.lost, Lane.waiting, Lane.dead];
    const left = lanes.flatMap((lane) => [...jobsIn(state, id, lane)]);
    for (const run of left) if (run.isScheduled) queues.remove(run);
  }
  queues.closeIfUnused(job?.queue ?? id);
  return true;
}

function runNow(queues: Queues, name: string): { id: string; added: boolean } | null {
  queues.authorize('write', name);
  if (!queues.state.schedules.has(name)) return null;
  queues.clearSuspicion(name);
  return addRun(queues, name, queues.nextNumber(), queues.date);
}
