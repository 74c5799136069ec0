/** Which job of a queue runs next, and from when on. */
import type { Queues } from './queues.ts';
import { addedAt, idOf, isSuspect, jobsIn, Lane, type Job, type JobsState } from './state.ts';
import { turnsOfLevel5 } from './suspicion.ts';
import { mayRepeat } from './trials.ts';

/** How much longer a suspect job waits before a voter that the majority needs takes it. */
const WITHHELD_MS = 300_000;
/** The longest time for which a repeat that waits for others holds up later dates of its rule. */
const PATIENCE_MS = 60_000;
/** A worker asks this often for a repeat that waits for others. */
const POLL_MS = 1_000;

interface Turn {
  readonly job: Job;
  readonly at: number;
}

/**
 * @param worker the command's own worker, or one that nothing restricts
 * @param slots how many jobs it asks for
 */
export function nextJob(
  queues: Queues,
  name: string,
  worker: 'own' | 'any',
  slots: number = Infinity,
): Turn | undefined {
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
    if (isNeeded && awaitsVoter(state, job)) continue;
    const isWithheld = isNeeded && isSuspect(job);
    const due = job.at + (isWithheld ? WITHHELD_MS : 0);
    const mustWait =
      due <= date && isOwn && (!mayRepeat(queues, job, slots) || yieldsToSchedule(queues, name));
    const at = mustWait ? date + POLL_MS : due;
    if (at <= (next?.at ?? Infinity)) next = { job, at };
    if (!isWithheld) break;
  }
  return next;
}

/** The further run that a shared loss grants must not cost the majority. */
function awaitsVoter({ voters }: JobsState, job: Job): boolean {
  return job.sharedLoss !== undefined && voters.missing.length > 0;
}

/** The lost run of a schedule goes first, since it holds up its later dates. */
function yieldsToSchedule(queues: Queues, name: string): boolean {
  const { state, call, date } = queues;
  const isWaiting = (one: string): boolean => {
    const next =
      state.schedules.has(one) && !queues.get(one)!.running && nextJob(queues, one, 'own');
    return !!next && next.at <= date && next.job.lane === Lane.lost;
  };
  return !state.schedules.has(name) && state.workers.get(call.session)!.queues.some(isWaiting);
}

/** Call it at a date that a lost job may hold up. That date would run beside a repeat, too. */
export function hurry(queues: Queues, job: Job | undefined): void {
  if (job?.lane !== Lane.lost || !queues.has('isolatedRepeats')) return;
  const waitedMs = queues.date - job.at;
  if (!isSuspect(job) && waitedMs >= PATIENCE_MS) queues.move(job, Lane.waiting, job.due);
  // A dead machine must not stop a rule, whose next date would be withheld only this long.
  if (awaitsVoter(queues.state, job) && waitedMs >= WITHHELD_MS)
    queues.change(job, { sharedLoss: undefined });
}

export function hasWithheldJob(state: JobsState, name: string): boolean {
  return Array.from(jobsIn(state, name, Lane.lost)).some(isSuspect);
}

/** With `overlap: 'wait'` it is the turn of the oldest run, even while that waits for a retry. */
function inTurn(state: JobsState, name: string, lane: Lane): Iterable<Job> {
  if (state.schedules.get(name)?.rule.overlap !== 'wait') return jobsIn(state, name, lane);
  const all = [...jobsIn(state, name, Lane.lost), ...jobsIn(state, name, Lane.waiting)];
  const [oldest] = all.toSorted((a, b) => addedAt(a) - addedAt(b));
  return oldest?.lane === lane ? [oldest] : [];
}
