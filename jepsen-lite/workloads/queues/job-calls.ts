/** The calls by which a program adds, looks up and discards jobs. */
import { compare, op } from '../../../src/client/index.ts';
import type { AddedJob, FoundJob, JobOptions } from '../../../src/client/index.ts';
import type { Addition, Found, Lookup } from '../../checkers/queues/records.ts';
import type { RunningProgram } from '../holds/running-program.ts';
import { pick } from '../random-choice.ts';
import { cronOf, drawAct, type JobData, type JobProgram } from './job-program.ts';

export const QUEUES = [
  { name: 'free' },
  { name: 'pair', limit: 2 },
  { name: 'single', limit: 1 },
  { name: 'keyed', keep: { done: 3_000 } },
] as const;
/** The queue whose keys are replaced, looked up and discarded. */
const KEYED = QUEUES[3].name;
/** A transaction that adds a job puts a key with this prefix and the job's number. */
export const ADDED = 'added/';
const PLAIN = ['free', 'free', 'pair', 'single'];
const KEYS = ['a', 'b'];
/**
 * The keys of `KEYED`, with the share of their jobs that have `cron`. Only one is discarded under
 * faults, since a discard with an unknown outcome excuses the loss of any later job.
 */
const HANDLES = [
  { key: 'moved', cronShare: 0, isDiscarded: false },
  { key: 'dated', cronShare: 1, isDiscarded: false },
  { key: 'mixed', cronShare: 0.3, isDiscarded: true },
] as const;
const RULES = [0, 1].map((offset) => ({ every: 3, offset }));
const MAX_DELAY_MS = 1_500;
const MAX_GAP_MS = 100;

/** Adds a job, or makes some calls about one key. */
export async function callAny(running: RunningProgram): Promise<void> {
  const { context } = running;
  if (context.random() < 0.7) return await addAny(running);
  const { key, cronShare, isDiscarded } = pick(context, [...HANDLES, HANDLES[0], HANDLES[2]]);
  // The calls follow each other closely, so that they meet the runs of their key.
  do {
    const choice = context.random();
    if (choice < 0.3) await get(running, KEYED, { key });
    else if (isDiscarded && choice < 0.5) await discard(running, key);
    else await addKeyed(running, key, context.random() < cronShare);
    await running.program.pause(context.random() * MAX_GAP_MS);
  } while (running.isWorking && context.random() < 0.55);
}

async function addKeyed(running: RunningProgram, key: string, repeats: boolean): Promise<void> {
  const rule = repeats ? pick(running.context, RULES) : undefined;
  const replace = running.context.random() < 0.85;
  const { data, value, when } = drawJob(running);
  const addition = { ...value, key, ...(replace && { replace }), ...(rule && { rule }) };
  await add(running, KEYED, addition, data, { ...when, key, replace, cron: rule && cronOf(rule) });
}

function drawJob(running: RunningProgram): { data: JobData; value: Addition; when: JobOptions } {
  const { program, context, newId } = running;
  const job = newId();
  const data = { job, ...(context.random() < 0.5 && { act: drawAct(running) }) };
  const delay = context.random() < 0.3 ? Math.ceil(context.random() * MAX_DELAY_MS) : 0;
  const notBefore = program.date() + delay;
  const when = delay === 0 ? {} : pick(context, [{ delay }, { at: new Date(notBefore) }]);
  return { data, value: { job, ...(delay > 0 && { notBefore }) }, when };
}

/** Adds a job to one of the plain queues. */
export async function addAny(running: RunningProgram): Promise<void> {
  const { program, context } = running;
  const name = pick(context, PLAIN);
  const { data, value, when } = drawJob(running);
  if (context.random() < 0.7) {
    const key = context.random() < 0.4 ? { key: pick(context, KEYS) } : {};
    await add(running, name, { ...value, ...key }, data, { ...when, ...key });
    return;
  }
  // No such key exists, so any other version fails the comparison.
  const comparison = compare.version('absent').equals(context.random() < 0.8 ? 0 : 1);
  const commit = async (): Promise<AddedJob | null> => {
    const adding = await program.jobs.queue<JobData>(name).op(data, when);
    const transaction = program.registry.txn().if(comparison);
    const outcome = await transaction.then(adding, op.put(ADDED + data.job, '')).commit();
    return outcome.succeeded ? outcome.results[0] : null;
  };
  const what = { key: name, value: { ...value, isInTransaction: true } };
  await context.invoke('add', what, commit, (output) => ({ output }));
}

/** Adds a job that this program runs until its signal aborts. It succeeds in any other. */
export async function addLingering(jobs: JobProgram): Promise<boolean> {
  const job = (jobs.lingersOn = jobs.running.newId());
  return !!(await add(jobs.running, QUEUES[0].name, { job }, { job, act: 'returned' }));
}

export function add(
  { program, context }: RunningProgram,
  queue: string,
  value: Addition,
  data: JobData,
  options?: JobOptions,
): Promise<AddedJob | undefined> {
  const call = (): Promise<AddedJob> => program.jobs.queue<JobData>(queue).add(data, options);
  return context.invoke('add', { key: queue, value }, call, (output) => ({ output }));
}

export async function discard(
  { program, context }: RunningProgram,
  key: string,
  queue: string = KEYED,
): Promise<void> {
  const call = (): Promise<boolean> => program.jobs.queue(queue).discard(key);
  await context.invoke('discard', { key: queue, value: key }, call, (output) => ({ output }));
}

export function get(
  { program: { jobs }, context }: RunningProgram,
  queue: string,
  value: Lookup,
): Promise<FoundJob | undefined> {
  const call = (): Promise<FoundJob | undefined> =>
    'id' in value ? jobs.get(value.id) : jobs.queue(queue).get(value.key);
  return context.invoke('get', { key: queue, value }, call, (job) => ({
    output: job ? foundOf(job) : null,
  }));
}

function foundOf({ id, state, data, result }: FoundJob): Found {
  return { id, state, job: (data as JobData).job, result: result ?? null };
}
