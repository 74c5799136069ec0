/**
 * The command by which a worker reports ended runs and claims new ones. So an attempt is committed
 * before its handler starts. A run belongs to the worker's session, not to a leader.
 */
import { MIB } from '../base/index.ts';
import { JOB_LIMITS, LAST_DATE, RejectedCall } from '../registry/index.ts';
import type { ClaimedJob, JobClaims } from '../registry/index.ts';
import { fields, list, malformed, oneOf, queueName, text, whole, type Fields } from './input.ts';
import { widenTrial } from './losses.ts';
import { fail, giveBack, succeed } from './outcomes.ts';
import type { Queues } from './queues.ts';
import { fireRepeats, planRepeats } from './repeats.ts';
import { expire } from './retention.ts';
import { dateRequest, fire, nextDate, plan } from './schedules.ts';
import { idOf, jobsIn, Lane, NO_TRIAL, type Job } from './state.ts';
import { noteTrial } from './suspicion.ts';
import { noteEndedRepeats, noteRepeat } from './trials.ts';
import { nextJob } from './turns.ts';
import { declare, leave, noteFailure, undeclare, workerOf } from './workers.ts';

/** The most bytes of claims in one result. The largest job fits. */
const RESULT_BYTES = 2 * MIB;
/** What a claim takes besides its data, `traceparent` and key. */
const CLAIM_BYTES = 200;
const NO_ROOM = {
  code: 'state-full',
  message: 'the nodes are short of memory for the state, and its next job is large: delete data',
} as const;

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
    for (const job of runs) if (!holds.has(job.token)) giveBack(queues, job);
  }
  for (const name of list(command['leaves'] ?? [], 'leaves')) undeclare(queues, queueName(name));
  if (command['isLeaving'] === true) leave(queues, call.session, true);
  noteEndedRepeats(queues);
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
    const next = name === undefined ? undefined : nextJob(queues, name, 'any');
    if (next !== undefined && next.at <= queues.date && hasSlot(queues, name!)) queues.wake(name!);
  }
  return claims;
}

/** Records the end of a run, and returns its queue. */
function endRun(queues: Queues, end: unknown): string | undefined {
  const { state, call, date } = queues;
  const [id, token, given, delay = 0, error = '', more] = list(end, 'end');
  const detail = more === undefined ? undefined : text(more, 'result', JOB_LIMITS.resultChars);
  const outcome = oneOf(given, 'outcome', ['done', 'failed', 'dead', 'returned']);
  const retryAt = date + whole(delay, 'delay', 0, LAST_DATE);
  const job = state.jobs.get(text(id, 'id'));
  if (job === undefined || job.token !== whole(token, 'token', 1)) return undefined;
  const { queue, lane, at } = job;
  // A later session may report a run, even one that counts as lost, until another run has begun.
  if (lane !== Lane.running && outcome !== 'done') return undefined;
  const isOwn = lane === Lane.running && at === call.session;
  if (!isOwn && call.denial('write', queue) !== undefined) return undefined;
  if (state.trial.token === token) state.trial = NO_TRIAL;
  if (outcome === 'done') {
    const hasError = error !== '' && queues.has('resultErrors');
    succeed(queues, job, detail, hasError ? text(error, 'error') : undefined);
    widenTrial(queues, job);
  } else if (outcome === 'returned') giveBack(queues, job, delay === 0 ? undefined : retryAt);
  else {
    const isLast = outcome === 'dead' || job.attempt >= state.policies.get([queue, at])!.attempts;
    fail(queues, job, {
      error: text(error, 'error'),
      retryAt: isLast ? undefined : retryAt,
      detail,
    });
    noteFailure(queues, at, job);
  }
  return queue;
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
  record(queues, name, want);
  fire(queues, name);
  const upkeepAt = Math.min(expire(queues, name), fireRepeats(queues, name));
  const runs: ClaimedJob[] = [];
  let next = nextJob(queues, name, 'own', count);
  for (; next !== undefined && next.at <= date; next = nextJob(queues, name, 'own', count)) {
    if (runs.length === count || !hasSlot(queues, name)) break;
    const { traceparent } = next.job;
    const texts = [state.data.get(idOf(next.job)), traceparent, ...extrasOf(queues, next.job)];
    const bytes = CLAIM_BYTES + Buffer.byteLength(JSON.stringify(texts));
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
  const nextAt = Math.min(mayClaim ? next!.at : Infinity, nextDate(queues, name), upkeepAt);
  const nextInMs = nextAt === Infinity ? null : Math.max(0, nextAt - date);
  return { runs, nextInMs, dateRequest: dateRequest(queues, name) };
}

/** Records what the worker reports about a queue: a date, and its overdue runs. */
function record(queues: Queues, name: string, want: Fields): void {
  if (want['plan'] !== undefined) {
    const [serial, due] = list(want['plan'], 'plan');
    const response = [whole(serial, 'serial'), whole(due, 'date', 0, LAST_DATE)] as const;
    plan(queues, name, ...response);
    planRepeats(queues, name, ...response);
  }
  for (const id of list(want['overdue'] ?? [], 'overdue')) {
    const job = queues.state.jobs.get(text(id, 'id'));
    const isOwn = job?.lane === Lane.running && job.at === queues.call.session;
    if (isOwn && job.overdueToken !== job.token) queues.change(job, { overdueToken: job.token });
  }
}

function claim(queues: Queues, job: Job): ClaimedJob {
  const { state } = queues;
  const { token, attempt, due, number, traceparent = null } = queues.claim(job);
  const id = idOf(job);
  if (job.lane === Lane.lost && !queues.has('isolatedRepeats')) noteTrial(queues, token);
  else if (job.lane === Lane.lost) noteRepeat(queues, id);
  // The number of a scheduled run is its date, and that of a run by hand is in microseconds.
  const dated = job.isScheduled && number <= LAST_DATE ? number : due;
  return [id, token, attempt, dated, state.data.get(id)!, traceparent, ...extrasOf(queues, job)];
}

/** The last parts of a claim. Most jobs have none. */
function extrasOf(queues: Queues, { key, failingSince }: Job): [(string | null)?, number?] {
  if (failingSince !== undefined) return [key ?? null, Math.max(0, queues.date - failingSince)];
  return key !== undefined && queues.has('jobHandles') ? [key] : [];
}

/** Whether the `limit` that the command's worker has declared allows another run. */
function hasSlot(queues: Queues, name: string): boolean {
  const limit = queues.state.policies.get([name, queues.call.session])?.limit;
  return limit === undefined || queues.get(name)!.running < limit;
}
