/** Which job of a queue runs next, and from when on. */
import { LAST_DATE } from '../registry/index.ts';
import type { Queues } from './queues.ts';
import { isSuspect, jobsIn, Lane, type Job, type JobsState } from './state.ts';
import { turnsOfLevel5 } from './suspicion.ts';

/** How much longer a suspect job waits before a voter that the majority needs takes it. */
const WITHHELD_MS = 300_000;

interface Turn {
  readonly job: Job;
  readonly at: number;
}

/** @param worker the command's own worker, or one that nothing restricts */
export function nextJob(queues: Queues, name: string, worker: 'own' | 'any'): Turn | undefined {
  const { state, call } = queues;
  if (!queues.get(name)?.waiting) return undefined;
  const isOwn = worker === 'own';
  const isNeeded = isOwn && state.voters.needed.includes(state.workers.get(call.session)!.node);
  const [fresh] = inTurn(state, name, Lane.waiting);
  const repeats = inTurn(state, name, Lane.lost);
  if (!queues.has('isolatedRepeats')) return turnsOfLevel5(queues, name, isNeeded, fresh, repeats);
  let next = fresh && { job: fresh, at: fresh.at };
  if (isOwn && isRepeating(queues)) return next;
  for (const job of repeats) {
    const isWithheld = isNeeded && isSuspect(job);
    const at = job.at + (isWithheld ? WITHHELD_MS : 0);
    if (at <= (next?.at ?? Infinity)) next = { job, at };
    if (!isWithheld) break;
  }
  return next;
}

/**
 * Whether the command's worker runs a job that has lost a process. It then gets no second one: if
 * one of them ended the process again, both would become dead letters.
 */
export function isRepeating({ state, call }: Queues): boolean {
  const { repeats } = state.workers.get(call.session)!;
  const job = repeats === undefined ? undefined : state.jobs.get(repeats);
  return job?.lane === Lane.running && job.at === call.session;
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
