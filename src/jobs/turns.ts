/** Which job of a queue runs next, and from when on. */
import { LAST_DATE } from '../registry/index.ts';
import type { Queues } from './queues.ts';
import { idOf, isSuspect, jobsIn, Lane, type Job, type JobsState } from './state.ts';
import { turnsOfLevel5 } from './suspicion.ts';

/** How much longer a suspect job waits before a voter that the majority needs takes it. */
const WITHHELD_MS = 300_000;
/**
 * On nodes, a repeat begins when the last one has ended or lasted this long. Several jobs that end
 * their process would otherwise end all nodes at once.
 */
const TRIAL_MS = 30_000;
/** The longest time for which a repeat that waits for others holds up later dates of its rule. */
const PATIENCE_MS = 60_000;
/** A worker asks this often for a repeat that waits for others. */
const POLL_MS = 1_000;

interface Turn {
  readonly job: Job;
  readonly at: number;
}

/** @param worker the command's own worker, or one that nothing restricts */
export function nextJob(queues: Queues, name: string, worker: 'own' | 'any'): Turn | undefined {
  const { state, call, date } = queues;
  if (!queues.get(name)?.waiting) return undefined;
  // The lane of lost jobs sorts first, so one search suffices for an ordinary queue without any.
  const [, lane, , number] = state.index.range({ from: [name] }).next().value![0];
  if (lane === Lane.waiting && queues.has('isolatedRepeats') && !state.schedules.has(name)) {
    const job = state.jobs.get(idOf({ queue: name, number }))!;
    return { job, at: job.at };
  }
  const isOwn = worker === 'own';
  const isNeeded = isOwn && state.voters.needed.includes(state.workers.get(call.session)!.node);
  const [fresh] = inTurn(state, name, Lane.waiting);
  const repeats = inTurn(state, name, Lane.lost);
  if (!queues.has('isolatedRepeats')) return turnsOfLevel5(queues, name, isNeeded, fresh, repeats);
  let next = fresh && { job: fresh, at: fresh.at };
  for (const job of repeats) {
    const isWithheld = isNeeded && isSuspect(job);
    const due = job.at + (isWithheld ? WITHHELD_MS : 0);
    const at = due <= date && isOwn && !mayRepeat(queues, name) ? date + POLL_MS : due;
    if (at <= (next?.at ?? Infinity)) next = { job, at };
    if (!isWithheld) break;
  }
  return next;
}

/** Whether the command's worker may begin a job of this queue that has lost a process. */
function mayRepeat(queues: Queues, name: string): boolean {
  const { state, call, date } = queues;
  const { node, queues: names } = state.workers.get(call.session)!;
  // If one of two repeats ended the process again, both would become dead letters.
  if (repeatOf(state, call.session) !== undefined) return false;
  // The end of a trial is far ahead only after an operator has reset the cluster's date.
  const trialMs = state.trial.until - date;
  if (node !== '' && trialMs > 0 && trialMs <= TRIAL_MS) return false;
  // A schedule goes first, since its lost run holds up its later dates.
  const isWaiting = (one: string): boolean => {
    const next =
      state.schedules.has(one) && !queues.get(one)!.running && nextJob(queues, one, 'own');
    return !!next && next.at <= date && next.job.lane === Lane.lost;
  };
  return state.schedules.has(name) || !names.some(isWaiting);
}

/** Call it at a date that a lost job may hold up. That date would run beside a repeat, too. */
export function hurry(queues: Queues, job: Job | undefined): void {
  if (job?.lane !== Lane.lost || isSuspect(job) || !queues.has('isolatedRepeats')) return;
  if (queues.date - job.at >= PATIENCE_MS) queues.move(job, Lane.waiting, job.due);
}

function repeatOf(state: JobsState, session: number): Job | undefined {
  const { repeats } = state.workers.get(session)!;
  const job = repeats === undefined ? undefined : state.jobs.get(repeats);
  return job?.lane === Lane.running && job.at === session ? job : undefined;
}

/** Records that the command's worker has claimed a job that has lost a process. */
export function noteRepeat(queues: Queues, id: string): void {
  const { workers } = queues.state;
  const { session } = queues.call;
  workers.set(session, { ...workers.get(session)!, repeats: id });
  beginTrial(queues, session);
}

/** It begins again if the worker's voter goes missing, so that it can restart meanwhile. */
export function beginTrial({ state, date }: Queues, session: number): void {
  const job = state.workers.get(session)!.node === '' ? undefined : repeatOf(state, session);
  if (job !== undefined) state.trial = { token: job.token, until: date + TRIAL_MS };
}

export function hasWithheldJob(state: JobsState, name: string): boolean {
  return Array.from(jobsIn(state, name, Lane.lost)).some(isSuspect);
}

const dateOf = ({ number }: Job): number => (number > LAST_DATE ? number / 1000 : number);

/** With `overlap: 'wait'` it is the turn of the oldest run, even while that waits for a retry. */
function inTurn(state: JobsState, name: string, lane: Lane): Iterable<Job> {
  if (state.schedules.get(name)?.rule.overlap !== 'wait') return jobsIn(state, name, lane);
  const all = [...jobsIn(state, name, Lane.lost), ...jobsIn(state, name, Lane.waiting)];
  const [oldest] = all.toSorted((a, b) => dateOf(a) - dateOf(b));
  return oldest?.lane === lane ? [oldest] : [];
}
