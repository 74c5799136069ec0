/**
 * The command by which a worker reports ended runs and claims new ones. So an attempt is committed
 * before its handler starts. A run belongs to the worker's session, not to a leader.
 */
import { MIB } from '../base/index.ts';
import { JOB_LIMITS, LAST_DATE, RejectedCall } from '../registry/index.ts';
import type { ClaimedJob, JobClaims } from '../registry/index.ts';
import { fields, list, malformed, oneOf, queueName, text, whole } from './input.ts';
import type { Fields } from './input.ts';
import type { Queues } from './queues.ts';
import { dateRequest, fire, nextDate, plan } from './schedules.ts';
import { firstIn, idOf, jobsIn, Lane, sparesVoters, type Job, type JobsState } from './state.ts';
import { declare, leave, noteFailure, workerOf } from './workers.ts';

/** The most bytes of claims in one result. The largest job fits. */
const RESULT_BYTES = 2 * MIB;
/** What a claim takes besides its data and `traceparent`. */
const CLAIM_BYTES = 200;
const NO_ROOM = {
  code: 'state-full',
  message: 'the nodes are short of memory for the state, and its next job is large: delete data',
} as const;
/**
 * Jobs that have lost a run begin one after another, at most this far apart. So one that ends its
 * process again takes neither the others with it, nor several processes at once.
 */
const TRIAL_MS = 5_000;
/**
 * How long the needed voters leave a suspect queue alone. Its other jobs are probably harmless, so
 * the wait is bounded. All runs of a schedule are alike, and wait while a voter is missing.
 */
const SUSPECT_MS = 300_000;

/** The room for claims in the result of a command, and how much of it is used. */
interface Budget {
  readonly maxBytes: number;
  bytes: number;
}

export function sync(queues: Queues, command: Fields): JobClaims[] {
  const { state, call } = queues;
  const worker = workerOf(queues, command['worker']);
  const freed = new Set(list(command['ended'], 'ended').map((end) => endRun(queues, end)));
  if (command['holds'] !== undefined) {
    const holds = new Set(list(command['holds'], 'holds'));
    const runs = worker.queues.flatMap((name) => [
      ...jobsIn(state, name, Lane.running, call.session),
    ]);
    for (const job of runs) if (!holds.has(job.token)) giveBack(queues, job, job.due);
  }
  if (command['isLeaving'] === true) leave(queues, call.session, true);
  // A result that cannot be cached would fail the whole command, each time that it is repeated.
  const budget = { maxBytes: Math.min(RESULT_BYTES, 0.75 * call.maxResultBytes()), bytes: 0 };
  const wants = state.workers.get(call.session)!.isLeaving ? [] : list(command['wants'], 'wants');
  const claims = wants.map((want) => {
    const name = queueName(fields(want)['queue']);
    const result = serve(queues, name, fields(want), budget);
    if (result.runs.length > 0) freed.add(name);
    return result;
  });
  // Pass the call on while jobs are due. Only a command that made progress does so, or workers
  // that cannot claim would wake each other for ever.
  for (const name of freed) {
    const next = name === undefined ? undefined : nextJob(queues, name, false);
    if (next !== undefined && next.at <= queues.date && hasSlot(queues, name!)) queues.wake(name!);
  }
  return claims;
}

/** Records the end of a run, and returns its queue. */
function endRun(queues: Queues, end: unknown): string | undefined {
  const { state, call, date } = queues;
  const [id, token, given, delay = 0, error = ''] = list(end, 'end');
  const outcome = oneOf(given, 'outcome', ['done', 'failed', 'dead', 'returned']);
  const retryAt = date + whole(delay, 'delay', 0, LAST_DATE);
  const job = state.jobs.get(text(id, 'id'));
  if (job === undefined || job.token !== whole(token, 'token', 1)) return undefined;
  const { queue, lane, at } = job;
  // A later session may report a run, even one that counts as lost, until another run has begun.
  if (lane !== Lane.running && outcome !== 'done') return undefined;
  const isOwn = lane === Lane.running && at === call.session;
  if (!isOwn && call.denial('write', queue) !== undefined) return undefined;
  if (state.trial.token === token) state.trial = { token: 0, until: 0 };
  if (outcome === 'done') succeed(queues, job);
  else if (outcome === 'returned') giveBack(queues, job, delay === 0 ? job.due : retryAt);
  else {
    const isLast = outcome === 'dead' || job.attempt >= state.policies.get([queue, at])!.attempts;
    queues.fail(job, text(error, 'error'), isLast ? undefined : retryAt);
    noteFailure(queues, at, job);
  }
  return queue;
}

function succeed(queues: Queues, job: Job): void {
  const { schedules } = queues.state;
  const queue = queues.edit(job.queue);
  queue.succeeded += 1;
  queue.lastSuccess = queues.date;
  queues.remove(job);
  queues.clearSuspicion(job.queue);
  const schedule = schedules.get(job.queue);
  if (schedule !== undefined) schedules.set(job.queue, { ...schedule, unmetSince: undefined });
}

function giveBack(queues: Queues, job: Job, due: number): void {
  queues.enqueue(job, due, { attempt: job.attempt - 1, token: 0 });
}

/** Serves one queue. A denial or a limit is its result, so that the worker's other queues go on. */
function serve(queues: Queues, name: string, want: Fields, budget: Budget): JobClaims {
  const { state, call, date } = queues;
  const count = whole(want['count'], 'count', 0, JOB_LIMITS.batch);
  try {
    queues.authorize('read', name);
    queues.authorize('write', name);
    if (want['policy'] !== undefined) declare(queues, name, want['policy']);
  } catch (error) {
    if (!(error instanceof RejectedCall)) throw error;
    queues.markIdle(name, call.session, false);
    return { runs: [], nextInMs: null, error: error.rejection };
  }
  if (!state.policies.has([name, call.session])) throw malformed('policy');
  queues.markIdle(name, call.session, false);
  if (want['plan'] !== undefined) {
    const [serial, due] = list(want['plan'], 'plan');
    plan(queues, name, whole(serial, 'serial'), whole(due, 'date', 0, LAST_DATE));
  }
  fire(queues, name);
  const isNeeded = state.voters.needed.includes(state.workers.get(call.session)!.node);
  const runs: ClaimedJob[] = [];
  let next = nextJob(queues, name, isNeeded);
  for (; next !== undefined && next.at <= date; next = nextJob(queues, name, isNeeded)) {
    if (runs.length === count || !hasSlot(queues, name)) break;
    const texts = JSON.stringify([state.data.get(idOf(next.job)), next.job.traceparent]);
    const bytes = CLAIM_BYTES + Buffer.byteLength(texts);
    if (bytes > budget.maxBytes && runs.length === 0)
      return { runs, nextInMs: null, error: NO_ROOM };
    if (budget.bytes + bytes > budget.maxBytes) break;
    budget.bytes += bytes;
    runs.push(claim(queues, next.job));
  }
  const isIdle = runs.length < count;
  queues.markIdle(name, call.session, isIdle);
  // A busy worker asks again when a run ends, and one that waits for `limit` is woken.
  const mayClaim = isIdle && next !== undefined && (next.at > date || hasSlot(queues, name));
  const nextAt = Math.min(mayClaim ? next!.at : Infinity, nextDate(queues, name));
  const nextInMs = nextAt === Infinity ? null : Math.max(0, nextAt - date);
  return { runs, nextInMs, dateRequest: dateRequest(queues, name) };
}

function claim(queues: Queues, job: Job): ClaimedJob {
  const { state, date } = queues;
  const { token, attempt, due, number, traceparent = null } = queues.claim(job);
  if (job.lane === Lane.lost) state.trial = { token, until: date + TRIAL_MS };
  // The number of a scheduled run is its date, and that of a run by hand is in microseconds.
  const dated = job.isScheduled && number <= LAST_DATE ? number : due;
  return [idOf(job), token, attempt, dated, state.data.get(idOf(job))!, traceparent];
}

/** Whether the `limit` that the command's worker has declared allows another run. */
function hasSlot(queues: Queues, name: string): boolean {
  const limit = queues.state.policies.get([name, queues.call.session])?.limit;
  return limit === undefined || queues.get(name)!.running < limit;
}

/**
 * Returns the job that a worker may claim next, and from when on. If the majority needs the
 * worker's node, it gets no job that may have ended a process.
 */
function nextJob(
  queues: Queues,
  name: string,
  isNeeded: boolean,
): { readonly job: Job; readonly at: number } | undefined {
  const { state, date } = queues;
  const { waiting, suspectAt } = queues.get(name)!;
  const from = isNeeded && suspectAt !== undefined ? suspectAt + SUSPECT_MS : 0;
  const isHeld = from > 0 && state.voters.missing.length > 0 && state.schedules.has(name);
  if (waiting === 0 || isHeld) return undefined;
  const job = firstInTurn(state, name, Lane.waiting);
  const fresh = job && { job, at: Math.max(job.at, from) };
  const lost = firstInTurn(state, name, Lane.lost);
  if (lost === undefined || (isNeeded && sparesVoters(state, name))) return fresh;
  // The end of a trial is far ahead only after an operator has reset the cluster's date.
  const trialEnd = state.trial.until > date + TRIAL_MS ? 0 : state.trial.until;
  const at = Math.max(lost.at, trialEnd, from);
  return fresh !== undefined && fresh.at < at ? fresh : { job: lost, at };
}

const dateOf = ({ number }: Job): number => (number > LAST_DATE ? number / 1000 : number);

/** With `overlap: 'wait'` it is the turn of the oldest run, even while that waits for a retry. */
function firstInTurn(state: JobsState, name: string, lane: Lane): Job | undefined {
  if (state.schedules.get(name)?.rule.overlap !== 'wait') return firstIn(state, name, lane);
  const all = [...jobsIn(state, name, Lane.lost), ...jobsIn(state, name, Lane.waiting)];
  const [oldest] = all.toSorted((a, b) => dateOf(a) - dateOf(b));
  return oldest?.lane === lane ? oldest : undefined;
}
