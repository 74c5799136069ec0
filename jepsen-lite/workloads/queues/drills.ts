/** Fixed scenarios of the workload `jobs`, for what random programs reach too seldom. */
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import type { ProgramKind } from '../../checkers/callers/records.ts';
import { NODE_PROGRESS_MS, POLICY, PROGRESS_MS } from '../../checkers/queues/records.ts';
import type { Inherited, Served } from '../../checkers/queues/records.ts';
import { OWN_TTL_MS } from '../holds/programs.ts';
import { pick } from '../random-choice.ts';
import { add, addAny, addLingering, discard, get } from './job-calls.ts';
import { cronOf, IGNORING_MS } from './job-program.ts';
import type { HandlerPlan, JobData, JobProgram } from './job-program.ts';
import { POLL_MS, stop, until, type Context, type Service } from './service.ts';

/** A job is repeated within this time after its process was paused. */
const REPEATED_MS = 4_000;
/** A run ends this long after its own timeout, even if its handler goes on. */
const ABANDONED_MS = 2_000;
/** Less than any message takes. */
const MOMENT_MS = 0.01;
const TRACEPARENT = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
/** By then the other jobs of a shared loss are due as well as the newest. */
const ALL_DUE_MS = 3_000;
const KEEP_MS = 1_000;
/** In a healed cluster, a drill waits this long for each step. It is more than the rules allow. */
const STEP_MS = PROGRESS_MS + 1_000;

const DRILL = { concurrency: 4, isDrill: true } as const;
const ORPHANS = { ...DRILL, name: 'orphans' };
const CROWD = { ...DRILL, name: 'crowd' };
const BEATS = {
  ...DRILL,
  name: 'beats',
  rule: { every: 1, offset: 0 },
  overlap: 'skip',
  missed: 'skip',
} as const;
const OVERDUE = { ...DRILL, name: 'overdue', concurrency: 1 };
const LATE = { ...DRILL, name: 'late', timeout: 300 };
const DOOMED = { ...DRILL, name: 'doomed' };
const RENEWED = { ...DRILL, name: 'renewed' };
const PATIENT = {
  ...DRILL,
  name: 'patient',
  retryFor: 1_500,
  keep: { done: KEEP_MS, dead: KEEP_MS },
};

/**
 * Begins each run with a lost session and with unknown outcomes. One program is paused until a
 * second one has repeated its job. That one is then cut off while it adds a job and ends another.
 */
export async function loseSessions(service: Service, context: Context): Promise<void> {
  const waitFor = (holds: () => boolean) => until(context, () => context.stopped() || holds());
  await waitFor(() => context.programs.hasNewestLevel());
  const lingers = async (jobs: JobProgram): Promise<void> => {
    if (await addLingering(jobs)) await waitFor(() => jobs.endLingering !== undefined);
  };
  const paused = await service.start(context, 'client', 0);
  if (paused === undefined) return;
  await lingers(paused);
  paused.running.inject('pause', REPEATED_MS);
  const cut = await service.start(context, 'client', 0);
  await context.pause(REPEATED_MS + POLL_MS);
  paused.running.exit();
  if (cut === undefined) return;
  await lingers(cut);
  const ending = context.pause(POLL_MS).then(() => cut.endLingering?.());
  const outage = { type: 'lost', outageMs: 2 * OWN_TTL_MS } as const;
  await Promise.all([context.programs.interrupting(outage, () => addAny(cut.running)), ending]);
  cut.running.exit();
  // Its session must expire before the faults begin, which could use up the job's attempts.
  await context.pause(OWN_TTL_MS);
}

/** Resolves to the job's id, unless memory is short. */
async function addTo(
  { running }: JobProgram,
  { name }: HandlerPlan,
  data: Omit<JobData, 'job'>,
): Promise<string | undefined> {
  const job = running.newId();
  return (await add(running, name, { job }, { act: 'returned', isBlind: false, ...data, job }))?.id;
}

/**
 * A voter ends while it runs two jobs and a date, and stays away, with as many others as a majority
 * can spare. One of the voters that are left must go on. If none can be spared, a client ends.
 * @returns the date at which it began
 */
export async function loseVoter(service: Service, context: Context): Promise<number> {
  const { programs, connections } = context;
  await until(context, () => programs.voters().length > 0);
  const left = [...programs.voters()];
  // A new leader may have a wrong clock.
  const spare = connections.hasTrueDates ? Math.floor((left.length - 1) / 2) : 0;
  const away = Array.from({ length: spare }, () => {
    return left.splice(Math.floor(context.random() * left.length), 1)[0]!;
  });
  const start = (node: string | undefined, acts: 'calm' | 'lingering'): Promise<JobProgram> => {
    const kind: ProgramKind = node === undefined ? 'client' : 'embedded';
    return service.startOwn(context, kind, [ORPHANS, BEATS], { acts, isHasty: false }, node);
  };
  const victim = await start(away[0], 'lingering');
  const work = { forMs: POLL_MS };
  const ids = [await addTo(victim, ORPHANS, work), await addTo(victim, ORPHANS, work)];
  const count = ids.filter(Boolean).length + 1;
  const isReady = await until(context, () => victim.going.size >= count, STEP_MS);
  const heir = await start(pick(context, left), 'calm');
  victim.running.exit();
  for (const node of away) programs.endForGood(node);
  const { program } = heir.running;
  const serves = (): Promise<boolean> =>
    program.registry.put('serves', '').then(Boolean, () => false);
  if (spare > 0) await until(context, serves, STEP_MS);
  const served: Served = { program: program.name, from: program.date(), away };
  const hasGoneOn = (): boolean =>
    victim.begun.every(({ id }) => heir.begun.some((run) => run.id === id)) &&
    heir.begun.some(({ queue, due }) => queue === BEATS.name && due > served.from) &&
    heir.going.size === 0;
  await until(context, hasGoneOn, NODE_PROGRESS_MS + 1_000);
  if (isReady) context.note('served', { value: served });
  await stop(heir);
  await until(context, () => away.map((node) => programs.restart(node)).every(Boolean));
  return victim.startedAt;
}

function isNoneRunning({ registry }: Context, queue: string): Promise<boolean> {
  return (registry as RegistryClient).jobs.list({ queue, state: 'running' }).then(
    (running) => running.length === 0,
    () => false,
  );
}

/**
 * Four clients crash in turn. The first two run three jobs. The third runs one alone, which thus
 * seems to be at fault. The fourth runs the last attempts of the others, and a fifth repeats those.
 */
export async function crashRepeatedly(service: Service, context: Context): Promise<void> {
  const start = (acts: 'calm' | 'lingering'): Promise<JobProgram> =>
    service.startOwn(context, 'client', [CROWD], { acts, isHasty: false });
  let jobs = await start('lingering');
  const begin = (count: number) => until(context, () => jobs.begun.length >= count, STEP_MS);
  const passOn = async (acts: 'calm' | 'lingering', ids: readonly string[]): Promise<void> => {
    jobs.running.exit();
    // An earlier heir would begin one job alone, before the loss is explained.
    await until(context, () => isNoneRunning(context, CROWD.name), STEP_MS);
    jobs = await start(acts);
    await begin(ids.length);
    const value: Inherited = { program: jobs.running.program.name, ids };
    context.note('inherited', { value });
  };
  const addOne = () => addTo(jobs, CROWD, { forMs: POLL_MS });
  const older = [await addOne(), await addOne()].filter((id) => id !== undefined);
  const newest = await addOne();
  const all = newest === undefined ? older : [...older, newest];
  await begin(all.length);
  const isComplete = all.length === 3;
  if (isComplete) {
    await passOn('lingering', all);
    await passOn('lingering', [newest!]);
    await context.pause(ALL_DUE_MS);
    await passOn('lingering', older);
  }
  await passOn('calm', isComplete ? older : all);
  await stop(jobs);
}

/** In a healed cluster, handlers outlast timeouts, `retryFor` passes, and ended jobs expire. */
export async function outlast(service: Service, context: Context): Promise<void> {
  const manner = { acts: 'calm', isHasty: true } as const;
  const jobs = await service.startOwn(context, 'client', [OVERDUE, LATE, DOOMED, PATIENT], manner);
  const see = async (plan: HandlerPlan, data: Omit<JobData, 'job'>): Promise<void> => {
    const id = await addTo(jobs, plan, data);
    if (id === undefined) return;
    const isGone = async (): Promise<boolean> => {
      await context.pause(POLL_MS);
      return (await get(jobs.running, plan.name, { id })) === undefined;
    };
    await until(context, isGone, STEP_MS / 2);
  };
  const lateMs = LATE.timeout + ABANDONED_MS + POLICY.retryDelay / 2;
  await Promise.all([
    see(OVERDUE, { isBlind: true, forMs: IGNORING_MS[1] }),
    context.pause(POLL_MS).then(() => see(OVERDUE, {})),
    see(LATE, { isBlind: true, forMs: lateMs }),
    see(PATIENT, { act: 'threw' }),
    see(PATIENT, {}),
    outlastDeath(jobs),
    retrySuperseded(jobs, 'replaced'),
    retrySuperseded(jobs, 'discarded'),
    stopDuringClaim(jobs),
  ]);
  await stop(jobs);
}

/** A job with `cron` becomes a dead letter at each date. It is discarded after the second. */
async function outlastDeath({ running, begun }: JobProgram): Promise<void> {
  const [job, key, { rule }] = [running.newId(), DOOMED.name, BEATS];
  const options = { key, cron: cronOf(rule), traceparent: TRACEPARENT };
  if (!(await add(running, DOOMED.name, { job, key, rule }, { job, act: 'permanent' }, options)))
    return;
  const hasRepeated = (): boolean => begun.filter((run) => run.job === job).length > 1;
  await until(running.context, hasRepeated, STEP_MS + 1_000);
  await discard(running, key, DOOMED.name);
}

/** A dead letter is retried after its key has got a newer state. It must not run again. */
async function retrySuperseded(
  { running }: JobProgram,
  key: 'replaced' | 'discarded',
): Promise<void> {
  const { context, program } = running;
  const runToEnd = async (act: 'permanent' | 'returned'): Promise<string | undefined> => {
    const job = running.newId();
    const options = { key, replace: true } as const;
    const added = await add(running, DOOMED.name, { job, ...options }, { job, act }, options);
    if (added === undefined) return undefined;
    const hasEnded = async (): Promise<boolean> => {
      const found = await get(running, DOOMED.name, { id: added.id });
      return found === undefined || found.state === 'dead';
    };
    return (await until(context, hasEnded, STEP_MS)) ? added.id : undefined;
  };
  const id = await runToEnd('permanent');
  if (id === undefined) return;
  if (key === 'discarded') await discard(running, key, DOOMED.name);
  else if ((await runToEnd('returned')) === undefined) return;
  const retry = (): Promise<boolean> => program.jobs.retry(id);
  await context.invoke('retry', { key: DOOMED.name, value: id }, retry, (output) => ({ output }));
}

/** A handler is stopped while its first claim is on the way. Its successor must get the job. */
async function stopDuringClaim(jobs: JobProgram): Promise<void> {
  const { context, program } = jobs.running;
  const id = await addTo(jobs, RENEWED, {});
  if (id === undefined) return;
  await program.pause(POLL_MS / 2);
  jobs.declare(RENEWED);
  await program.pause(MOMENT_MS);
  await jobs.renewHandler(RENEWED.name);
  await until(context, () => jobs.begun.some((run) => run.id === id), STEP_MS);
}
