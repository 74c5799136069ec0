/**
 * The rules of level 5 for jobs that may have ended a process, which its logs still need. They
 * suspect a whole queue after one loss. `turns.ts` and `trials.ts` have the present rules.
 */
import type { Queues } from './queues.ts';
import { declarers, firstIn, jobsIn, Lane, type Job, type JobsState } from './state.ts';

/** Jobs that have lost a run begin one after another, at most this far apart. */
const TRIAL_MS = 5_000;
/** How long the needed voters leave a suspect queue alone. */
const SUSPECT_MS = 300_000;

export function turnsOfLevel5(
  queues: Queues,
  name: string,
  isNeeded: boolean,
  job: Job | undefined,
  [lost]: Iterable<Job>,
): { readonly job: Job; readonly at: number } | undefined {
  const { state, date } = queues;
  const { suspectAt } = queues.get(name)!;
  const from = isNeeded && suspectAt !== undefined ? suspectAt + SUSPECT_MS : 0;
  if (from > 0 && state.voters.missing.length > 0 && state.schedules.has(name)) return undefined;
  const fresh = job && { job, at: Math.max(job.at, from) };
  if (lost === undefined || (isNeeded && sparesVoters(state, name))) return fresh;
  // The end of a trial is far ahead only after an operator has reset the cluster's date.
  const trialEnd = state.trial.until > date + TRIAL_MS ? 0 : state.trial.until;
  const at = Math.max(lost.at, trialEnd, from);
  return fresh !== undefined && fresh.at < at ? fresh : { job: lost, at };
}

export function noteTrial({ state, date }: Queues, token: number): void {
  state.trial = { token, until: date + TRIAL_MS };
}

/** Blames what a missing voter was running, or had just failed at. */
export function suspect(queues: Queues, session: number, failed: readonly string[]): void {
  const { state, date } = queues;
  const suspects = state.workers.get(session)!.queues.flatMap((name) => {
    const [run] = jobsIn(state, name, Lane.running, session);
    return run ?? [];
  });
  for (const id of failed) {
    const job = state.jobs.get(id);
    if (job?.lane === Lane.waiting) queues.enqueue(job, job.due, { lost: 1 });
    if (job !== undefined) suspects.push(job);
  }
  for (const { queue } of suspects) queues.edit(queue).suspectAt = date;
}

export function clearSuspicion(queues: Queues, name: string): void {
  if (queues.get(name)!.suspectAt === undefined) return;
  queues.edit(name).suspectAt = undefined;
  queues.wake(name);
}

export function isQueueSuspect(state: JobsState, name: string): boolean {
  const { suspectAt, waiting, running } = state.queues.get(name)!;
  if (suspectAt !== undefined && waiting + running > 0) return true;
  return firstIn(state, name, Lane.lost) !== undefined && sparesVoters(state, name);
}

/** Whether a voter is missing, or a queue has a worker that the majority does not need. */
function sparesVoters(state: JobsState, queue: string): boolean {
  const { missing, needed } = state.voters;
  if (missing.length > 0) return true;
  return declarers(state, queue).some(([{ node }]) => !needed.includes(node));
}
