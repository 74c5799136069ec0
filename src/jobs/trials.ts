/**
 * Where the jobs that have lost a process run again. Such a run is a *repeat*, and may end the next
 * process too. So only one node at a time begins repeats: it is on *trial*.
 */
import type { Queues } from './queues.ts';
import { idOf, isSuspect, jobsIn, Lane, NO_TRIAL, type Job, type JobsState } from './state.ts';

/** A trial ends with its repeats, or this long after the last one began. */
const TRIAL_MS = 30_000;
/** How long the preferred node or job has before the others. Workers ask within this time. */
export const HEAD_START_MS = 2_000;

/**
 * Whether the command's worker may begin this repeat.
 * @param slots how many jobs of that queue it asks for
 */
export function mayRepeat(queues: Queues, job: Job, slots: number): boolean {
  const { state, call, date } = queues;
  const running = repeatOf(state, call.session);
  if (running && (runsAlone(queues, running) || runsAlone(queues, job))) return false;
  const isClient = state.workers.get(call.session)!.node === '';
  if (isClient || state.trial.session === call.session) return true;
  // The end of a trial is far ahead only after an operator has reset the cluster's date.
  const trialMs = state.trial.until - date;
  if (trialMs > 0 && trialMs <= TRIAL_MS) return false;
  // A node that has room for all repeats goes first.
  const isEarly = !runsAlone(queues, job) && date < job.at + HEAD_START_MS;
  return !isEarly || Array.from(jobsIn(state, job.queue, Lane.lost)).length <= slots;
}

/** Whether a repeat runs beside no other, so that a further loss shows its fault. */
export function runsAlone(queues: Queues, job: Job): boolean {
  if (!queues.has('jointRepeats') || job.isSuspect) return true;
  return isSuspect(job) && job.sharedLoss !== 'explained';
}

/** Returns one of a worker's repeats, without a search. */
function repeatOf(state: JobsState, session: number): Job | undefined {
  const { repeats } = state.workers.get(session)!;
  const job = repeats === undefined ? undefined : state.jobs.get(repeats);
  return job?.lane === Lane.running && job.at === session ? job : undefined;
}

export function allRepeatsOf(state: JobsState, session: number): Job[] {
  const { queues } = state.workers.get(session)!;
  const runs = queues.flatMap((name) => Array.from(jobsIn(state, name, Lane.running, session)));
  return runs.filter((job) => job.lost > 0 || isSuspect(job));
}

/** Records that the command's worker has claimed a repeat. */
export function noteRepeat(queues: Queues, id: string): void {
  const { workers } = queues.state;
  const { session } = queues.call;
  workers.set(session, { ...workers.get(session)!, repeats: id });
  beginTrial(queues, session);
}

/** Call it after runs of the command's worker have ended. Its trial ends with its last repeat. */
export function noteEndedRepeats(queues: Queues): void {
  const { state } = queues;
  const { session } = queues.call;
  const worker = state.workers.get(session)!;
  if (worker.repeats === undefined || !queues.has('jointRepeats')) return;
  if (repeatOf(state, session) !== undefined) return;
  const other = allRepeatsOf(state, session).at(-1);
  state.workers.set(session, { ...worker, repeats: other && idOf(other) });
  if (other === undefined && state.trial.session === session) state.trial = NO_TRIAL;
}

/** A trial begins again if the worker's voter goes missing, so that it can restart meanwhile. */
export function beginTrial(queues: Queues, session: number): void {
  const { state, date } = queues;
  const job = state.workers.get(session)!.node === '' ? undefined : repeatOf(state, session);
  if (job === undefined) return;
  const until = date + TRIAL_MS;
  state.trial = queues.has('jointRepeats') ? { session, until } : { token: job.token, until };
}
