/** Lists queues, schedules and jobs. */
import { MIB } from '../base/index.ts';
import { JOB_LIMITS, RejectedCall } from '../registry/index.ts';
import type { JobDetails, QueueDetails, QueuePermission } from '../registry/index.ts';
import { malformed, oneOf, queueName, text, whole, type Fields } from './input.ts';
import { declarers, firstIn, idOf, Lane, sparesVoters, STATE_OF_LANE } from './state.ts';
import type { JobsState, Queue } from './state.ts';

/** A page of jobs ends once it has this much data. */
const PAGE_CHARS = MIB;

type Position = [queue: string, lane: Lane, at: number, number: number];

/** The results leave out the queues that the caller may not read. */
export function query(state: JobsState, request: Fields, denial: QueuePermission): unknown {
  const mayRead = (name: string): boolean => denial('read', name) === undefined;
  if (request['type'] === 'queues') return queueDetails(state).filter(({ name }) => mayRead(name));
  if (request['type'] !== 'list') throw malformed('type');
  if (request['queue'] === undefined) {
    const names = Array.from(state.queues, ([name]) => name);
    return listJobs(state, names.filter(mayRead), request);
  }
  const name = queueName(request['queue']);
  if (!mayRead(name)) throw new RejectedCall(denial('read', name)!);
  return listJobs(state, [name], request);
}

function listJobs(
  state: JobsState,
  names: readonly string[],
  request: Fields,
): { jobs: JobDetails<string>[]; hasMore: boolean } {
  const limit = whole(request['limit'], 'limit', 0, JOB_LIMITS.batch);
  const wanted = oneOf(request['state'], 'state', [...STATE_OF_LANE, undefined]);
  const lanes = Object.values(Lane).filter((lane) => !wanted || STATE_OF_LANE[lane] === wanted);
  const from = request['after'] === undefined ? undefined : positionAfter(request['after']);
  const jobs: JobDetails<string>[] = [];
  let chars = 0;
  for (const prefix of names.flatMap((name) => lanes.map((lane) => [name, lane] as const))) {
    for (const [position] of state.index.range({ prefix, from })) {
      if (jobs.length === limit || chars >= PAGE_CHARS) return { jobs, hasMore: true };
      const job = jobDetails(state, position);
      chars += job.data.length;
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

function jobDetails(state: JobsState, position: Position): JobDetails<string> {
  const [queue, lane, at, number] = position;
  const id = idOf({ queue, number });
  const { key, attempt, due, error } = state.jobs.get(id)!;
  const worker = lane === Lane.running ? state.workers.get(at)!.label : undefined;
  const [data, cursor] = [state.data.get(id)!, position.join(':')];
  return { id, queue, state: STATE_OF_LANE[lane], data, key, attempt, due, worker, error, cursor };
}

export function queueDetails(state: JobsState): QueueDetails[] {
  // A queue whose last worker has just left exists until the next sweep.
  return Array.from(state.queues, ([name, queue]) => detailsOf(state, name, queue)).filter(
    ({ waiting, running, dead, workers, schedule }) =>
      waiting + running + dead + workers > 0 || schedule,
  );
}

function detailsOf(state: JobsState, name: string, queue: Queue): QueueDetails {
  const { bytes: _bytes, suspectAt, ...counts } = queue;
  const workers = declarers(state, name).map(([worker]) => worker);
  const [lost, fresh] = [firstIn(state, name, Lane.lost), firstIn(state, name, Lane.waiting)];
  const firstDue = (lost ?? fresh) && Math.min(lost?.due ?? Infinity, fresh?.due ?? Infinity);
  const { needed, missing } = state.voters;
  const isWithheld =
    ((suspectAt !== undefined && counts.waiting + counts.running > 0) ||
      (lost !== undefined && sparesVoters(state, name))) &&
    workers.some(({ node }) => needed.includes(node)) &&
    workers.every(({ node }) => [...needed, ...missing].includes(node));
  const details = { name, ...counts, firstDue, workers: workers.length, isWithheld };
  const schedule = state.schedules.get(name);
  if (schedule === undefined) return details;
  const { rule, next, last, unmetSince, skipped, isRetired = false } = schedule;
  const status = { next, last, unmetSince, skipped, isDormant: workers.length === 0, isRetired };
  return { ...details, schedule: { name, ...rule, ...status } };
}
