/** Reads queues, schedules and jobs. */
import { MIB, supports } from '../base/index.ts';
import { JOB_LIMITS, RejectedCall } from '../registry/index.ts';
import type { QueueDetails, QueuePermission, StoredJob } from '../registry/index.ts';
import { malformed, oneOf, queueName, text, whole, type Fields } from './input.ts';
import {
  declarers,
  firstIn,
  idOf,
  isOverdue,
  KEYED,
  Lane,
  STATE_OF_LANE,
  withKey,
} from './state.ts';
import type { Job, JobsState, Queue } from './state.ts';
import { isSupersededLetter } from './superseded.ts';
import { isQueueSuspect } from './suspicion.ts';
import { hasWithheldJob } from './turns.ts';

/** A page of jobs ends once it has this much data. */
const PAGE_CHARS = MIB;

type Position = [queue: string, lane: Lane, at: number, number: number];

/** Lists leave out the queues that the caller may not read. */
export function query(
  state: JobsState,
  request: Fields,
  denial: QueuePermission,
  level: number,
): unknown {
  const mayRead = (name: string): boolean => denial('read', name) === undefined;
  const authorize = (name?: string): void => {
    const error = denial('read', name);
    if (error !== undefined) throw new RejectedCall(error);
  };
  const readable = (name: unknown): string => (authorize(queueName(name)), name as string);
  switch (request['type']) {
    case 'queues':
      // Released producers may ask without the permission to read.
      if (denial('write') !== undefined) authorize();
      return queueDetails(state, level).filter(({ name }) => mayRead(name));
    case 'list': {
      if (request['queue'] !== undefined)
        return listJobs(state, [readable(request['queue'])], request);
      // Producers ask for no job to learn the cluster's level.
      if (request['limit'] !== 0) authorize();
      return listJobs(state, Array.from(state.queues, ([name]) => name).filter(mayRead), request);
    }
    case 'get': {
      const id = text(request['id'], 'id');
      readable(id.split(':', 1)[0]);
      const job = state.jobs.get(id);
      return job === undefined ? null : jobDetails(state, job);
    }
    case 'getKeyed': {
      const name = { queue: readable(request['queue']), key: text(request['key'], 'key') };
      const job = [...KEYED, 'endedKeys' as const]
        .map((index) => withKey(state, index, name))
        .find(Boolean);
      return job === undefined ? null : jobDetails(state, job);
    }
    default:
      throw malformed('type');
  }
}

function listJobs(
  state: JobsState,
  names: readonly string[],
  request: Fields,
): { jobs: StoredJob[]; hasMore: boolean } {
  const limit = whole(request['limit'], 'limit', 0, JOB_LIMITS.batch);
  const wanted = oneOf(request['state'], 'state', [...STATE_OF_LANE, undefined]);
  const lanes = Object.values(Lane).filter((lane) =>
    wanted ? STATE_OF_LANE[lane] === wanted : lane !== Lane.done,
  );
  const from = request['after'] === undefined ? undefined : positionAfter(request['after']);
  const jobs: StoredJob[] = [];
  let chars = 0;
  for (const prefix of names.flatMap((name) => lanes.map((lane) => [name, lane] as const))) {
    for (const [[queue, , , number]] of state.index.range({ prefix, from })) {
      if (jobs.length === limit || chars >= PAGE_CHARS) return { jobs, hasMore: true };
      const job = jobDetails(state, state.jobs.get(idOf({ queue, number }))!);
      chars += job.data.length + ((job.result ?? job.stack)?.length ?? 0);
      jobs.push(job);
    }
  }
  return { jobs, hasMore: false };
}

function positionAfter(cursor: unknown): Position {
  const [name, ...rest] = text(cursor, 'cursor').split(':');
  const [lane, at, number] = [0, 1, 2].map((i) => whole(Number(rest[i]), 'cursor'));
  return [queueName(name), lane as Lane, at!, number! + 1];
}

function jobDetails(state: JobsState, job: Job): StoredJob {
  const { queue, lane, at, number, key, attempt, due, error, detail, rule } = job;
  const id = idOf(job);
  const worker = lane === Lane.running ? state.workers.get(at)!.label : undefined;
  const [data, cursor] = [state.data.get(id)!, [queue, lane, at, number].join(':')];
  // oxfmt-ignore
  return {
    id, queue, state: STATE_OF_LANE[lane], data, key, attempt, due, worker, error, cursor, rule,
    [lane === Lane.done ? 'result' : 'stack']: detail,
    isOverdue: isOverdue(job) || undefined,
    isSuperseded: isSupersededLetter(job) || undefined,
    isUnplanned: lane === Lane.unplanned || undefined,
  };
}

export function queueDetails(state: JobsState, level: number): QueueDetails[] {
  // A queue whose last worker has just left exists until the next sweep.
  return Array.from(state.queues, ([name, queue]) => detailsOf(state, name, queue, level)).filter(
    ({ waiting, running, dead, done, workers, schedule }) =>
      waiting + running + dead + done + workers > 0 || schedule,
  );
}

function detailsOf(state: JobsState, name: string, queue: Queue, level: number): QueueDetails {
  const { waiting, running, dead, succeeded, failed, lastSuccess } = queue;
  const { done = 0, overdue = 0, expired = 0 } = queue;
  const counts = { waiting, running, dead, done, overdue, expired, succeeded, failed, lastSuccess };
  const workers = declarers(state, name).map(([worker]) => worker);
  // Busy workers leave the rules of keys alone until a run ends.
  const lanes = [Lane.lost, Lane.waiting, ...(running > 0 ? [] : [Lane.unplanned, Lane.planned])];
  const dates = lanes.flatMap((lane) => firstIn(state, name, lane)?.due ?? []);
  const firstDue = dates.length === 0 ? undefined : Math.min(...dates);
  const { needed, missing } = state.voters;
  const isWithheld =
    (supports(level, 'isolatedRepeats') ? hasWithheldJob : isQueueSuspect)(state, name) &&
    workers.some(({ node }) => needed.includes(node)) &&
    workers.every(({ node }) => [...needed, ...missing].includes(node));
  const details = { name, ...counts, firstDue, workers: workers.length, isWithheld };
  const schedule = state.schedules.get(name);
  if (schedule === undefined) return details;
  const { rule, next, last, unmetSince, skipped, isRetired = false } = schedule;
  const status = { next, last, unmetSince, skipped, isDormant: workers.length === 0, isRetired };
  return { ...details, schedule: { name, ...rule, ...status } };
}
