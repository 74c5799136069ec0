/**
 * Queues and schedules as programs see them. Each client of the run starts one program after
 * another, as in the workload `holds`. Every program adds jobs and runs them. Only simulated nodes
 * run it.
 */
import type { JobDetails } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { hasWorker, PROGRAM_KINDS } from '../checkers/callers/records.ts';
import { queuesChecker } from '../checkers/queues/checker.ts';
import type { Healed, Listed, Served } from '../checkers/queues/records.ts';
import { jobSituationsIn } from '../checkers/queues/situations.ts';
import { STUCK_MS } from './holds/programs.ts';
import { crashRepeatedly, loseSessions, loseVoter, outlast } from './queues/drills.ts';
import { addAny, ADDED, addLingering, callAny, discard } from './queues/job-calls.ts';
import type { JobData, JobProgram } from './queues/job-program.ts';
import { BACKLOG_MS, OVERLAPS, POLL_MS, Service, stop, until } from './queues/service.ts';
import type { Context } from './queues/service.ts';
import { pick } from './random-choice.ts';
import type { CreateWorkload } from './workload.ts';

const MAX_REST_MS = 1_000;
const MAX_LIFE_MS = 8_000;
/** The share of a program's steps in which it replaces a handler. */
const RENEWALS = 0.1;
/** In a healed cluster, the rule of a new program applies after this time. */
const DEPLOY_MS = 1_000;
const DEPLOYED_MS = 2_000;
const CALM_ADDS = 4;
const MAX_LISTED = 1_000;

export const jobsWorkload: CreateWorkload = () => {
  const service = new Service();
  return {
    name: 'jobs',
    promise: queuesChecker.promise,
    trustsClocks: true,
    checkers: [queuesChecker],
    situations: jobSituationsIn,
    setup: (context) => loseSessions(service, context as Context),
    async run(context) {
      while (!context.stopped()) {
        const program = await service.start(context as Context, pick(context, PROGRAM_KINDS));
        if (program !== undefined) await live(program);
        await context.pause(POLL_MS);
      }
    },
    async finish(given) {
      const context = given as Context;
      const { hasTrueDates } = context.connections;
      const healed: Healed = { hasTrueDates, hasMemoryLimit: context.programs.hasMemoryLimit };
      context.note('healed', { value: healed });
      await resetDate(context);
      // Some runs have no cluster until their faults end. They lose a run of a job here.
      const dormantFrom = await loseVoter(service, context);
      if (hasTrueDates) await crashRepeatedly(service, context);
      const old = await resume(service, context, dormantFrom);
      const drill = hasTrueDates ? outlast(service, context) : undefined;
      // The backlog may have used up the memory.
      await until(context, () => addLingering(old));
      await until(context, () => old.endLingering !== undefined);
      const next = await service.startCalm(context, 'client', 1);
      const { program } = next.running;
      const from = program.date() + DEPLOY_MS;
      await context.pause(DEPLOY_MS + DEPLOYED_MS);
      context.note('deployed', { value: { program: program.name, from, to: program.date() } });
      await stop(old);
      await drill;
      await audit(next, [old, next]);
    },
    async restored(given, backupNs) {
      const context = given as Context;
      context.note('restored', { value: { backupNs } });
      await resetDate(context);
      const jobs = await resume(service, context);
      await audit(jobs, [jobs]);
    },
  };
};

/** Lets a program work for a while, and ends it by a stop, a crash, or a fault of its Worker. */
async function live(jobs: JobProgram): Promise<void> {
  const { running } = jobs;
  const { context, program } = running;
  running.spawn(async () => {
    while (running.isWorking) {
      running.inBackground(context.random() < RENEWALS ? jobs.renewHandler() : callAny(running));
      await program.pause(context.random() * MAX_REST_MS);
    }
  });
  const work = async (): Promise<void> => {
    let leftMs = context.random() * MAX_LIFE_MS;
    for (; leftMs > 0 && running.isWorking && !context.stopped(); leftMs -= POLL_MS) {
      await context.pause(POLL_MS);
    }
    const choice = context.random();
    if (hasWorker(program.kind) && choice < 0.3) {
      running.inject(choice < 0.2 ? 'workerDies' : 'workerSticks', STUCK_MS);
      await context.pause(context.random() * MAX_REST_MS);
    }
    if (choice < 0.8) await running.stop();
  };
  await Promise.race([work(), jobs.crashed]);
  running.exit();
}

/** The cluster's date never goes back by itself, so no delay would end after a jump of a clock. */
async function resetDate(context: Context): Promise<void> {
  if (context.connections.hasTrueDates) return;
  const registry = context.registry as RegistryClient;
  // A restored cluster may have to raise its level first.
  await until(context, () =>
    registry.resetMachineDate().then(
      () => true,
      () => false,
    ),
  );
}

/** Starts a calm program after a time without any, which began at the date `from`. */
async function resume(service: Service, context: Context, from?: number): Promise<JobProgram> {
  const jobs = await service.startCalm(context, pick(context, PROGRAM_KINDS), 0);
  const to = jobs.startedAt;
  context.note('dormant', { value: { from: from ?? to, to } });
  for (let i = 0; i < CALM_ADDS; i++) await addAny(jobs.running);
  return jobs;
}

/**
 * Lets the last program work off the queues, stops it, and records what is left.
 * @param calm the programs since `resume`
 */
async function audit(last: JobProgram, calm: readonly JobProgram[]): Promise<void> {
  const { context, program } = last.running;
  const { registry, connections } = context as Context;
  const all = async (): Promise<readonly JobDetails[]> => {
    const jobs = await (registry as RegistryClient).jobs.list({ limit: MAX_LISTED });
    if (jobs.length === MAX_LISTED) throw new Error(`more than ${MAX_LISTED} jobs are left`);
    return jobs;
  };
  const hasResumed = async (): Promise<boolean> => {
    if (!connections.hasTrueDates) return true;
    const runs = calm.flatMap(({ begun }) => begun);
    const hasNewDate = (name: string): boolean =>
      runs.some(({ queue, due }) => queue === name && due > calm[0]!.startedAt);
    if (!OVERLAPS.every((overlap) => hasNewDate(`${overlap}s`))) return false;
    return (await all()).every(({ rule, key }) => !rule || runs.some((run) => run.key === key));
  };
  const isWorkedOff = async (): Promise<boolean> =>
    (await all()).every(({ state, data, rule, due }) => {
      return state === 'dead' || !data || rule !== undefined || due > program.date() + BACKLOG_MS;
    });
  await until(context, async () => (await hasResumed()) && (await isWorkedOff()));
  const served: Served = { program: program.name, from: last.startedAt, away: [] };
  context.note('served', { value: served });
  const repeating = (await all()).flatMap(({ rule, key }) => (rule ? key! : []));
  for (const key of new Set(repeating)) await discard(last.running, key);
  await until(context, async () => last.going.size === 0 && (await isWorkedOff()), BACKLOG_MS / 10);
  await stop(last);
  const list = async (): Promise<Listed[]> =>
    (await all()).map(({ id, queue, state, attempt, due, data }) => {
      return { id, queue, state, attempt, due, ...(data ? { job: (data as JobData).job } : {}) };
    });
  await context.invoke('list', {}, list, (output) => ({ output }));
  const read = async (): Promise<number[]> => {
    const { records } = await registry.list({ prefix: ADDED, limit: MAX_LISTED });
    return records.map(({ key }) => Number(key.slice(ADDED.length)));
  };
  await context.invoke('read', {}, read, (output) => ({ output }));
}
