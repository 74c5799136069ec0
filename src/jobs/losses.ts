/**
 * What becomes of the runs of a lost process. A loss that several repeats share does not show which
 * is at fault, so it ends none of them. `Job.sharedLoss` has the phase of the search:
 *
 *     none or explained ──it is lost beside other repeats──> unexplained: it runs alone
 *     unexplained ──another such job is lost alone──> explained: it runs with others
 *     unexplained, as one of many ──another such job succeeds──> explained, only once
 *     any ──it is lost as the only repeat──> none: `attempts` and `lostRuns` apply
 */
import { fail, giveBack } from './outcomes.ts';
import type { Queues } from './queues.ts';
import { addedAt, idOf, jobsIn, Lane, type Job } from './state.ts';
import { allRepeatsOf, HEAD_START_MS, runsAlone } from './trials.ts';

/** So few jobs run alone: that takes less time than another crash would. */
const FEW = 4;
/** How many processes a job has lost after its first shared loss. */
const FIRST_SHARED = 2;

/** The loss of one worker. */
export interface Loss {
  readonly session: number;
  /** Most hosts kill a process before its drain is over, which is no fault of its jobs. */
  readonly wasStopping: boolean;
  /** The extra delay of each repeat that shares the loss, by id. */
  readonly sharers: ReadonlyMap<string, number>;
}

export function lossOf(queues: Queues, session: number): Loss {
  const { state } = queues;
  const wasStopping = state.workers.get(session)!.isLeaving === true && queues.has('killedDrains');
  const repeats = allRepeatsOf(state, session);
  const joint = repeats.length > 1 ? repeats.filter((job) => !runsAlone(queues, job)) : [];
  // The newest job goes first, since the first process ran the others until that one came.
  const delays = joint
    .toSorted((a, b) => addedAt(b) - addedAt(a))
    .map((job, rank) => [idOf(job), rank === 0 ? 0 : HEAD_START_MS + rank] as const);
  return { session, wasStopping, sharers: new Map(delays) };
}

export function settleLostRun(queues: Queues, run: Job, loss: Loss): void {
  const { state, date } = queues;
  const worker = state.workers.get(loss.session)!;
  const { attempts, lostRuns, lostDelayMs } = state.policies.get([run.queue, loss.session])!;
  // If an operator closed the session, its process may not know that until the TTL has passed.
  const retryAt = date + Math.max(lostDelayMs, worker.ttlMs);
  if (loss.wasStopping) return giveBack(queues, run, retryAt);
  // A recovery has left a single copy of the data, and this job may be the cause.
  const isRecovered = queues.has('isolatedRepeats') && queues.call.isOnHold();
  const job: Job = isRecovered ? { ...run, isSuspect: true } : run;
  const error = `the process ${worker.label} was lost during the run`;
  const lost = job.lost + 1;
  const delayMs = loss.sharers.get(idOf(job));
  if (delayMs !== undefined) {
    const attempt = Math.min(job.attempt, attempts - 1);
    const spared: Job = { ...job, attempt, sharedLoss: 'unexplained' };
    return fail(queues, spared, { error, retryAt: retryAt + delayMs, lost });
  }
  if (job.sharedLoss === 'unexplained') explainLosses(queues, worker.queues);
  const isLast = job.attempt >= attempts || lost >= lostRuns;
  fail(queues, withoutSharedLoss(job), { error, retryAt: isLast ? undefined : retryAt, lost });
}

function explainLosses(queues: Queues, names: readonly string[]): void {
  for (const job of names.flatMap((name) => Array.from(jobsIn(queues.state, name, Lane.lost)))) {
    if (job.sharedLoss === 'unexplained') queues.change(job, { sharedLoss: 'explained' });
  }
}

/** Call it after a success. No job may be at fault, so each one frees two others from waiting. */
export function widenTrial(queues: Queues, done: Job): void {
  if (done.sharedLoss === undefined) return;
  const waiting = Array.from(jobsIn(queues.state, done.queue, Lane.lost)).filter(
    ({ sharedLoss, lost }) => sharedLoss === 'unexplained' && lost === FIRST_SHARED,
  );
  if (done.sharedLoss === 'unexplained' && waiting.length <= FEW) return;
  for (const job of waiting.slice(0, 2)) queues.change(job, { sharedLoss: 'explained' });
}

/** It adds no property, since the stored jobs of earlier levels must keep their shape. */
export function withoutSharedLoss(job: Job): Job {
  return job.sharedLoss === undefined ? job : { ...job, sharedLoss: undefined };
}
