/** Adds a job, beside or in place of those with its key. */
import { JOB_LIMITS, LAST_DATE } from '../registry/index.ts';
import { fields, optionalText, queueName, repeatRuleOf, text, whole } from './input.ts';
import type { Fields } from './input.ts';
import { Queues } from './queues.ts';
import { hasRule, renewRun } from './repeats.ts';
import { queueFull, makeRoom } from './retention.ts';
import { idOf, KEYED, Lane, withKey, type Job } from './state.ts';
import { supersede } from './superseded.ts';

export interface AddRequest {
  readonly job: Pick<Job, 'queue' | 'due' | 'key' | 'traceparent' | 'rule'>;
  readonly data: string;
  readonly replaces: boolean;
}

/** What the queue has under the key of a new job. */
export interface KeyedJobs {
  /** The key's rule of repetition, and its data. */
  readonly ruled?: Job | undefined;
  readonly ruledData?: string | undefined;
  /** The job that waits for the end of `holder`. */
  readonly blocked?: Job | undefined;
  readonly holder?: Job | undefined;
}

interface Insertion {
  readonly type: 'insert';
  /** A running job that gets no retry. */
  readonly discarded?: Job | undefined;
  readonly removed: readonly Job[];
  /** The new job's lane; undefined for that of any waiting job. */
  readonly lane: Lane | undefined;
  readonly due: number;
  readonly isSuspect?: true | undefined;
  /** A waiting run that follows the new rule, unless it is removed. */
  readonly renewed?: Job | undefined;
}

export type AddPlan =
  | { readonly type: 'keep'; readonly job: Job; readonly added: boolean }
  | Insertion;

export function add(queues: Queues, command: Fields): { id: string; added: boolean } {
  const queue = queueName(command['queue']);
  queues.authorize('write', queue);
  const request = parseAdd(command, queue, queues.date);
  const plan = planAdd(request, keyedJobs(queues, request), queues.date);
  if (plan.type === 'keep') return { id: idOf(plan.job), added: plan.added };
  return { id: idOf(applyInsertion(queues, request, plan)), added: true };
}

/** The order of the checks decides which error a command gets, and that is a replicated result. */
function parseAdd(command: Fields, queue: string, date: number): AddRequest {
  const data = text(command['data'], 'data', JOB_LIMITS.dataChars);
  const isKeyed = command['type'] === 'addKeyed';
  const key = (isKeyed ? text : optionalText)(command['key'], 'key');
  const traceparent = optionalText(command['traceparent'], 'traceparent');
  const delayMs = whole(command['delayMs'] ?? 0, 'delay', 0, LAST_DATE);
  const at = whole(command['at'] ?? 0, 'date', 0, LAST_DATE);
  const rule = isKeyed && command['rule'] ? repeatRuleOf(fields(command['rule'])) : undefined;
  // A date that has passed means now, so that it does not overtake the jobs that wait.
  const due = Math.max(at, date + delayMs);
  const replaces = isKeyed && command['replace'] === true;
  return { job: { queue, due, key, traceparent, rule }, data, replaces };
}

function keyedJobs({ state }: Queues, { job }: AddRequest): KeyedJobs {
  const [ruled, blocked, holder] = KEYED.map((index) => withKey(state, index, job));
  return { ruled, ruledData: ruled && state.data.get(idOf(ruled)), blocked, holder };
}

/** Decides what a request at `date` does to the jobs with its key. */
export function planAdd(request: AddRequest, keyed: KeyedJobs, date: number): AddPlan {
  const { ruled, blocked, holder } = keyed;
  const { due, rule } = request.job;
  const rival = ruled ?? blocked ?? (holder?.isDiscarded ? undefined : holder);
  if (rival && !request.replaces) return { type: 'keep', job: rival, added: false };
  if (rule === undefined) return planJob(keyed, due);
  const isNow = due === date;
  const plan = planRule(keyed, due, isNow);
  const isSame = ruled && isNow && hasRule(ruled, rule);
  if (!isSame) return plan;
  // Programs may declare their rules at each start. That changes no id, and no run that is due.
  if (keyed.ruledData === request.data) return { type: 'keep', job: ruled, added: true };
  // The same rule keeps a date that has passed.
  return ruled.due <= due ? { ...plan, lane: ruled.lane, due: ruled.due } : plan;
}

function planJob(keyed: KeyedJobs, due: number): Insertion {
  const isRunning = keyed.holder?.lane === Lane.running;
  const lane = isRunning ? Lane.blocked : undefined;
  return { type: 'insert', removed: replacedJobs(keyed, isRunning), lane, due };
}

function planRule(keyed: KeyedJobs, due: number, isNow: boolean): Insertion {
  const { ruled, holder } = keyed;
  const isRunning = holder?.lane === Lane.running;
  const holderStays = isRunning || (ruled !== undefined && isNow);
  return {
    type: 'insert',
    discarded: isRunning && !isNow ? holder : undefined,
    removed: replacedJobs(keyed, holderStays),
    lane: Lane.unplanned,
    due,
    isSuspect: ruled?.isSuspect,
    renewed: holder?.lane === Lane.waiting ? holder : undefined,
  };
}

/** The blocked job is first, since the removal of the holder would release it. */
function replacedJobs({ ruled, blocked, holder }: KeyedJobs, holderStays: boolean): Job[] {
  return [blocked, ruled, holderStays ? undefined : holder].filter((job) => job !== undefined);
}

function applyInsertion(queues: Queues, { job, data, replaces }: AddRequest, plan: Insertion): Job {
  const { queue, key, traceparent, rule } = job;
  const { discarded, removed, lane, due, isSuspect, renewed } = plan;
  if (discarded) queues.change(discarded, { isDiscarded: true });
  for (const old of removed) queues.remove(old);
  // A replacement with the same data may have moved the job to another date.
  if (replaces) supersede(queues, job, rule && data);
  const bytes = Queues.bytesOf(data, job);
  if (!makeRoom(queues, queue, bytes)) throw queueFull(queues, queue, bytes);
  queues.open(queue);
  const number = queues.nextNumber();
  const added = queues.insert(
    { queue, number, due, key, traceparent, rule, isSuspect },
    data,
    lane,
  );
  if (renewed) renewRun(queues, idOf(renewed));
  return added;
}
