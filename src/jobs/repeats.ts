/**
 * The rules of keys, which `add` sets with `cron`. A rule is stored as the job of its next date,
 * apart from the key's other jobs, so it outlasts whatever happens to a run.
 *
 *     unplanned ──a worker computes its date──> planned ──the date comes──> an ordinary job
 *         └<──────── a copy, for the date after ───────────────┘
 */
import type { Queues } from './queues.ts';
import { firstIn, idOf, jobsIn, Lane, withKey, type Job } from './state.ts';
import { hurry } from './turns.ts';

/** The most rules that one command fires, or looks at for a date. */
const BATCH = 100;
/** A date for whose job there is no memory is tried again after this time. */
const FULL_MS = 5_000;
/** How far a rule moves back among those to plan if a worker cannot compute its date. */
const ASIDE_MS = 60_000;

/**
 * Gives a date to the rule with this number, and to others that ask the same.
 * @param next 0 from a worker that cannot compute it. Those rules then let the others go first.
 */
export function planRepeats(queues: Queues, name: string, number: number, next: number): void {
  const asked = queues.state.jobs.get(idOf({ queue: name, number }));
  if (asked?.lane !== Lane.unplanned) return;
  let left = BATCH;
  for (const job of jobsIn(queues.state, name, Lane.unplanned)) {
    if (left-- === 0) break;
    if (job.due < asked.due || !hasRule(job, asked.rule)) continue;
    if (job.due < next) queues.move(job, Lane.planned, next);
    else if (next === 0 && job.at <= queues.date)
      queues.change(job, { at: queues.date + ASIDE_MS });
  }
}

export function hasRule({ rule }: Job, other: Job['rule']): boolean {
  return rule?.cron === other?.cron && rule?.timeZone === other?.timeZone;
}

/**
 * Starts the jobs whose dates have come. A date is skipped while its key has an unfinished job.
 * @returns when to call it again
 */
export function fireRepeats(queues: Queues, name: string): number {
  const { state, date, call } = queues;
  if (state.ruleKeys.size === 0) return Infinity;
  for (let left = BATCH; ; left--) {
    const job = firstIn(state, name, Lane.planned);
    if (job === undefined || job.due > date || left === 0) return job?.due ?? Infinity;
    const unfinished = withKey(state, 'keys', job);
    if (unfinished !== undefined) {
      queues.bringForward(unfinished);
      hurry(queues, unfinished);
      queues.move(job, Lane.unplanned, date);
      continue;
    }
    // The queue's own limit does not apply, since its rules alone may have reached that.
    if (queues.heapBytes() + job.bytes > call.maxBytes || !call.fits(job.bytes))
      return date + FULL_MS;
    queues.enqueue(job, job.due, { rule: undefined });
    queues.insert(copyOfRule(queues, job, date), state.data.get(idOf(job))!, Lane.unplanned);
  }
}

/** Replaces a waiting job if the rule of its key has other data. */
export function renewRun(queues: Queues, id: string): void {
  const { state } = queues;
  const run = state.jobs.get(id);
  const rule = run && withKey(state, 'ruleKeys', run);
  const data = rule && state.data.get(idOf(rule))!;
  if (!rule || data === state.data.get(id)) return;
  queues.remove(run);
  queues.insert({ ...copyOfRule(queues, rule, run.due), rule: undefined }, data!);
}

/** A copy has no trace context, or the trace of one request would grow for ever. */
function copyOfRule(queues: Queues, rule: Job, due: number): Job {
  const traceparent = queues.has('untracedDates') ? undefined : rule.traceparent;
  return { ...rule, number: queues.nextNumber(), due, traceparent };
}
