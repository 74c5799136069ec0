/**
 * Queues and schedules as programs see them. Each client of the run starts one program after
 * another, as in the workload `holds`. Every program adds jobs and runs them. Only simulated nodes
 * run it.
 */
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { hasWorker, PROGRAM_KINDS, type ProgramKind } from '../checkers/callers/records.ts';
import { queuesChecker } from '../checkers/queues/checker.ts';
import type { Listed, SecondsRule } from '../checkers/queues/records.ts';
import { jobSituationsIn } from '../checkers/queues/situations.ts';
import { OWN_TTL_MS, STUCK_MS, type ProgramContext } from './holds/programs.ts';
import { RunningProgram } from './holds/running-program.ts';
import { ADDED, JobProgram, type JobData, type SchedulePlan } from './queues/job-program.ts';
import { pick } from './random-choice.ts';
import type { CreateWorkload, LoginContext } from './workload.ts';

type Context = ProgramContext & LoginContext;

/** The rules of three releases of the program: even seconds, odd seconds, and all. */
const RULES: readonly SecondsRule[] = [
  { every: 2, offset: 0 },
  { every: 2, offset: 1 },
  { every: 1, offset: 0 },
];
const OVERLAPS = ['skip', 'wait', 'allow'] as const;
const MISSED = ['all', 'once', 'skip'] as const;
const PROGRAMS_PER_RELEASE = 3;
const MAX_REST_MS = 700;
const MAX_LIFE_MS = 8_000;
const POLL_MS = 100;
/** A job is repeated within this time after its process was paused. */
const REPEATED_MS = 4_000;
const DORMANT_MS = 2_500;
/** In a healed cluster, the rule of a new program applies after this time. */
const DEPLOY_MS = 1_000;
const DEPLOYED_MS = 2_000;
/** A healed cluster works off its backlog within this time. */
const BACKLOG_MS = 60_000;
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
    setup: (context) => drill(service, context as Context),
    async run(context) {
      while (!context.stopped()) {
        const program = await service.start(context as Context, pick(context, PROGRAM_KINDS));
        if (program !== undefined) await live(program);
        await context.pause(POLL_MS);
      }
    },
    async finish(given) {
      const context = given as Context;
      context.note('healed', { value: { hasTrueDates: context.connections.hasTrueDates } });
      await resetDate(context);
      // Some runs have no cluster until their faults end. They lose a run of a job here.
      const crashing = await service.startCalm(context, 'client', 0);
      await linger(crashing);
      crashing.running.exit();
      const old = await resume(service, context, DORMANT_MS);
      await linger(old);
      const next = await service.startCalm(context, 'client', 1);
      const { program } = next.running;
      const from = program.date() + DEPLOY_MS;
      await context.pause(DEPLOY_MS + DEPLOYED_MS);
      context.note('deployed', { value: { program: program.name, from, to: program.date() } });
      await stop(old);
      await audit(next);
    },
    async restored(context, backupNs) {
      context.note('restored', { value: { backupNs } });
      await resetDate(context as Context);
      await audit(await resume(service, context as Context, 0));
    },
  };
};

/** Starts the programs of one run, and deploys another release now and then. */
class Service {
  #ids = 0;
  #started = 0;
  #schedules: readonly (Omit<SchedulePlan, 'rule'> & { changes: boolean })[] | undefined;

  async start(context: Context, kind: ProgramKind, calm?: number): Promise<JobProgram | undefined> {
    // After a wrong date, `all` would have to make up for years.
    const missed = context.connections.hasTrueDates ? MISSED : MISSED.slice(1);
    this.#schedules ??= OVERLAPS.map((overlap) => {
      const changes = context.random() < 0.6;
      return { name: `${overlap}s`, overlap, missed: pick(context, missed), changes };
    });
    const program = await context.programs.start(kind);
    if (program === undefined) return undefined;
    const release = calm ?? Math.floor(this.#started++ / PROGRAMS_PER_RELEASE) % RULES.length;
    const schedules = this.#schedules.map(({ changes, ...plan }) => {
      return { ...plan, rule: RULES.at(changes ? release : -1)! };
    });
    const running = new RunningProgram(context, program, () => ++this.#ids);
    return new JobProgram(running, schedules, calm !== undefined);
  }

  async startCalm(context: Context, kind: ProgramKind, release: number): Promise<JobProgram> {
    let program: JobProgram | undefined;
    await until(context, async () => !!(program = await this.start(context, kind, release)));
    if (program === undefined) throw new Error(`all is healed, but no ${kind} starts`);
    return program;
  }
}

/**
 * Begins each run with a lost session and with unknown outcomes. One program is paused until a
 * second one has repeated its job. That one is then cut off while it adds a job and ends another.
 */
async function drill(service: Service, context: Context): Promise<void> {
  const waitFor = (holds: () => boolean): Promise<void> =>
    until(context, () => context.stopped() || holds());
  await waitFor(() => context.programs.hasNewestLevel());
  const lingers = async (jobs: JobProgram): Promise<void> => {
    if (await jobs.addLingering()) await waitFor(() => jobs.endLingering !== undefined);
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
  await Promise.all([context.programs.interrupting(outage, () => cut.addAny()), ending]);
  cut.running.exit();
}

/** Lets a program work for a while, and ends it by a stop, a crash, or a fault of its Worker. */
async function live(jobs: JobProgram): Promise<void> {
  const { running } = jobs;
  const { context, program } = running;
  running.spawn(async () => {
    while (running.isWorking) {
      running.inBackground(jobs.addAny());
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

/** Waits for the condition, or for `BACKLOG_MS`. The checker reports what is lacking then. */
async function until(context: ProgramContext, holds: () => boolean | Promise<boolean>) {
  for (let ms = 0; ms < BACKLOG_MS && !(await holds()); ms += POLL_MS) await context.pause(POLL_MS);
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

/** Starts a program after a time without any. Waits until each schedule has run for a new date. */
async function resume(service: Service, context: Context, dormantMs: number): Promise<JobProgram> {
  await context.pause(dormantMs);
  const jobs = await service.startCalm(context, pick(context, PROGRAM_KINDS), 0);
  const to = jobs.running.program.date();
  context.note('dormant', { value: { from: to - dormantMs, to } });
  for (let i = 0; i < CALM_ADDS; i++) await jobs.addAny();
  const resumed = (): number => [...jobs.lastDates.values()].filter((date) => date > to).length;
  if (context.connections.hasTrueDates) await until(context, () => resumed() === OVERLAPS.length);
  return jobs;
}

async function linger(jobs: JobProgram): Promise<void> {
  // The backlog may have used up its memory.
  await until(jobs.running.context, () => jobs.addLingering());
  await until(jobs.running.context, () => jobs.endLingering !== undefined);
}

async function stop({ running }: JobProgram): Promise<void> {
  await running.stop();
  running.exit();
}

/** Lets the last program work off the queues, stops it, and records what is left. */
async function audit(last: JobProgram): Promise<void> {
  const { context, program } = last.running;
  const { registry } = context;
  const list = async (): Promise<Listed[]> => {
    const jobs = await (registry as RegistryClient).jobs.list({ limit: MAX_LISTED });
    if (jobs.length === MAX_LISTED) throw new Error(`more than ${MAX_LISTED} jobs are left`);
    return jobs.map(({ id, queue, state, attempt, due, data }) => {
      return { id, queue, state, attempt, due, ...(data ? { job: (data as JobData).job } : {}) };
    });
  };
  await until(context, async () => {
    const [jobs, date] = [await list(), program.date()];
    return jobs.every(({ state, job, due }) => {
      return state === 'dead' || job === undefined || due > date + BACKLOG_MS;
    });
  });
  await stop(last);
  await context.invoke('list', {}, list, (output) => ({ output }));
  const read = async (): Promise<number[]> => {
    const { records } = await registry.list({ prefix: ADDED, limit: MAX_LISTED });
    return records.map(({ key }) => Number(key.slice(ADDED.length)));
  };
  await context.invoke('read', {}, read, (output) => ({ output }));
}
