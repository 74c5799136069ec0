/** What becomes of a job when a run of it ends. */
import type { Queues } from './queues.ts';
import { renewRun } from './repeats.ts';
import { dropDeadLetter, makeRoom, trimDone } from './retention.ts';
import { firstIn, idOf, isSuspect, Lane, withKey, type Job } from './state.ts';
import { clearSuspicion } from './suspicion.ts';

/** The most dead letters that a schedule keeps. They have no data, and it may fail for ever. */
const SCHEDULE_DEAD_LETTERS = 100;
/** What is kept of an error while memory is short. */
const SHORT_ERROR_CHARS = 40;

/**
 * @param result its JSON, if the job is to be kept
 * @param error why the result is missing
 */
export function succeed(queues: Queues, job: Job, result?: string, error?: string): void {
  const { state, date } = queues;
  const queue = queues.edit(job.queue);
  queue.succeeded += 1;
  queue.lastSuccess = date;
  if (result === undefined) queues.remove(job);
  else end(queues, job, { lane: Lane.done, token: 0, error, detail: result });
  const rule = withKey(state, 'ruleKeys', job);
  if (rule?.isSuspect) queues.change(rule, { isSuspect: undefined });
  trimDone(queues, job.queue);
  clearSuspicion(queues, job.queue);
  const schedule = state.schedules.get(job.queue);
  if (schedule === undefined) return;
  state.schedules.set(job.queue, { ...schedule, unmetSince: undefined, isSuspect: undefined });
}

/**
 * Returns a job to its queue, without counting the attempt.
 * @param retryAt is given if its handler still runs, and so may yet succeed
 */
export function giveBack(queues: Queues, job: Job, retryAt?: number): void {
  const token = retryAt !== undefined && queues.has('jobHandles') ? job.token : 0;
  queues.enqueue(job, retryAt ?? job.due, { attempt: job.attempt - 1, token });
}

interface Failure {
  readonly error: string;
  /** Undefined after the last attempt. */
  readonly retryAt: number | undefined;
  readonly detail?: string | undefined;
  /** The new value of `Job.lost`, if the run's process was lost. */
  readonly lost?: number;
}

/** Ends a failed attempt. The job waits for its retry, or else becomes a dead letter. */
export function fail(queues: Queues, job: Job, failure: Failure): void {
  const { state, date } = queues;
  const { retryAt, detail, lost = job.lost } = failure;
  const { queue } = job;
  const isRoomy = makeRoom(queues, queue, 2 * (failure.error.length + (detail?.length ?? 0)));
  const error = isRoomy ? failure.error : failure.error.slice(0, SHORT_ERROR_CHARS);
  queues.edit(queue).failed += 1;
  if (lost > job.lost && isSuspect({ ...job, lost })) suspectLaterDates(queues, job);
  if (retryAt !== undefined) {
    // A job is retried only until its replacement is due. After a loss it is repeated in any case,
    // or a job that ends its process would escape `lostRuns` with each replacement.
    const next = withKey(state, 'blockedKeys', job);
    if (next && next.due <= retryAt && lost === job.lost) return queues.remove(job);
    const failingSince = queues.has('jobRetention') ? (job.failingSince ?? date) : undefined;
    queues.enqueue(job, retryAt, { error, lost, failingSince });
    return lost === job.lost ? renewRun(queues, idOf(job)) : undefined;
  }
  // A rule goes on in a full queue, so its dead letters would take the memory of all others.
  if (!isRoomy && withKey(state, 'ruleKeys', job)) return dropDeadLetter(queues, job);
  end(queues, job, { lane: Lane.dead, error, lost, detail: isRoomy ? detail : undefined });
  if (queues.get(queue)!.dead <= SCHEDULE_DEAD_LETTERS) return;
  const oldest = firstIn(state, queue, Lane.dead)!;
  if (oldest.isScheduled) queues.remove(oldest);
}

function end(queues: Queues, job: Job, changes: Partial<Job>): void {
  const { date } = queues;
  queues.change(job, { at: date, due: date, isDiscarded: undefined, ...changes });
}

/** All runs of a schedule, or of a key's rule, are alike. */
function suspectLaterDates(queues: Queues, job: Job): void {
  const { schedules } = queues.state;
  const schedule = job.isScheduled && queues.has('isolatedRepeats') && schedules.get(job.queue);
  if (schedule) schedules.set(job.queue, { ...schedule, isSuspect: true });
  const rule = withKey(queues.state, 'ruleKeys', job);
  if (rule !== undefined) queues.change(rule, { isSuspect: true });
}
