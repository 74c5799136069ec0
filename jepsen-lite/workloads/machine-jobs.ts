/**
 * Jobs that a state machine accepts: timers, schedules and effects. They run into limits, quotas,
 * locks and errors, and clients retry and discard the dead letters. Only simulated nodes run it.
 */
import { jobsChecker } from '../checkers/jobs/checker.ts';
import type { Job } from '../checkers/jobs/records.ts';
import { inBackground } from './background.ts';
import { below, pick } from './random-choice.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import { audit, nameOf } from './jobs/audit.ts';
import { EventFollower } from './jobs/events.ts';
import { defineJobs, jobs, type Command, type Result } from './jobs/machine.ts';
import { KEYS, obstruct, removeObstacles } from './jobs/obstacles.ts';
import { ExternalSystem } from './jobs/external-system.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const MAX_DELAY_MS = 600;
const MAX_PAUSE_MS = 100;
const MAX_SCHEDULES = 2;
const TIMER_FAULTS = ['fragile', 'fragile', 'chained', 'chained', 'large'] as const;
const EFFECT_FAULTS = ['fragile', 'flaky', 'hangs'] as const;
/**
 * How often, and at what interval, the end of a run polls until the watch has delivered the last
 * event.
 */
const DELIVERY = { rounds: 100, pauseMs: 100 };

export const machineJobsWorkload: CreateWorkload = () => {
  const outside = new ExternalSystem();
  const clients = new JobClients();
  const follower = new EventFollower();
  const follow = (context: WorkloadContext) =>
    inBackground(context, (signal) => follower.follow(context, signal));
  return {
    name: 'machine-jobs',
    promise: jobsChecker.promise,
    checkers: [jobsChecker],
    machines: { jobs },
    program: outside.program,
    editedCode: {
      machines: { jobs: defineJobs(4) },
      propose: (registry) => registry.machine(jobs).propose({ type: 'break', isBroken: false }),
      query: (registry) => registry.machine(jobs).query(),
    },
    setup: (context) => whenActive(context, { jobs }, STARTUP_ATTEMPTS),
    async run(context, client) {
      const following = client === 0 ? follow(context) : undefined;
      while (!context.stopped()) {
        // One client sets obstacles, while the other clients keep adding jobs.
        if (client === 1 && context.random() < 0.4) await clients.obstruct(context);
        else await clients.step(context);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
      await following?.stop();
    },
    async finish(context) {
      await whenActive(context, { jobs });
      const following = follow(context);
      await removeObstacles(context);
      const last = await clients.end(context);
      const found = await context.invoke(
        'audit',
        {},
        () => audit(context, outside, last),
        (output) => ({ output }),
      );
      const lastEvent = (found?.events ?? 0) - 1;
      for (let i = 0; i < DELIVERY.rounds && follower.last < lastEvent; i++) {
        await context.pause(DELIVERY.pauseMs);
        // Cause a new event, since after a compaction the watch delivers only new events.
        await send(context, 'break', {}, { type: 'break', isBroken: false });
      }
      await following.stop();
    },
  };
};

/** The calls of all clients, and their shared state. */
class JobClients {
  #count = 0;
  /** The names of the schedules that may exist in the cluster, oldest first. */
  readonly #schedules: string[] = [];

  async step(context: WorkloadContext): Promise<void> {
    const chance = context.random();
    if (chance < 0.5) await this.#addTimer(context);
    else if (chance < 0.75) await this.#addEffect(context);
    else if (chance < 0.8) await this.#changeSchedules(context);
    else if (chance < 0.97) await settleDeadLetter(context);
    else await this.#forge(context);
  }

  obstruct(context: WorkloadContext): Promise<void> {
    return obstruct(context, (delayMs) =>
      add(context, { ...this.#newJob(context, 'after'), delayMs, trouble: 'fragile' }),
    );
  }

  /** Ends all schedules, and sets the last timers. */
  async end(context: WorkloadContext): Promise<{ probe: string; hasDeadLetters: boolean }> {
    for (const name of this.#schedules) await unschedule(context, name);
    // `at` timers and dead letters need the same cluster level, so this call shows whether both are
    // supported.
    const dated = await add(context, { ...this.#newJob(context, 'at'), delayMs: 0 });
    const probe = { ...this.#newJob(context, 'after'), delayMs: 0 };
    await add(context, probe);
    return { probe: probe.name, hasDeadLetters: dated !== undefined };
  }

  #newJob(context: WorkloadContext, type: Job['type']): Job {
    return { type, name: `job-${this.#count++}`, delayMs: below(context, MAX_DELAY_MS) };
  }

  async #addTimer(context: WorkloadContext): Promise<void> {
    const job = {
      ...this.#newJob(context, pick(context, ['after', 'at'] as const)),
      ...(context.random() < 0.5 && { key: pick(context, KEYS) }),
      ...(context.random() < 0.4 && { trouble: pick(context, TIMER_FAULTS) }),
      ...(context.random() < 0.1 && { delayMs: -MAX_DELAY_MS }),
    };
    const id = (await add(context, job))?.value;
    if (typeof id !== 'string' || context.random() < 0.85) return;
    await context.pause(context.random() * MAX_DELAY_MS);
    await send(context, 'cancel', { key: job.name }, { type: 'cancel', id });
  }

  async #addEffect(context: WorkloadContext): Promise<void> {
    await add(context, {
      ...this.#newJob(context, 'effect'),
      ...(context.random() < 0.3 && { key: pick(context, KEYS) }),
      ...(context.random() < 0.5 && { trouble: pick(context, EFFECT_FAULTS) }),
    });
  }

  async #changeSchedules(context: WorkloadContext): Promise<void> {
    const schedules = this.#schedules;
    if (schedules.length >= MAX_SCHEDULES) {
      if (context.random() < 0.5) return;
      const name = schedules.shift()!;
      if (!(await unschedule(context, name))) schedules.push(name);
      return;
    }
    const missed = pick(context, ['all', 'all', 'once'] as const);
    const job = { ...this.#newJob(context, 'schedule'), missed, key: pick(context, KEYS) };
    await add(context, { ...job, trouble: 'fragile' });
    schedules.push(job.name);
  }

  /** Sends the command that only timers may issue, alone or in a transaction. */
  async #forge(context: WorkloadContext): Promise<void> {
    const command = { type: 'run', job: this.#newJob(context, 'at') } as const;
    const machine = context.machine(jobs);
    const isAlone = context.random() < 0.5;
    await context.invoke('forge', { key: command.job.name }, async () => {
      if (isAlone) await machine.propose(command);
      else
        await context.registry
          .txn()
          .then(await machine.op(command))
          .commit();
    });
  }
}

async function send(
  context: WorkloadContext,
  f: string,
  what: { readonly key?: string; readonly value?: Job },
  command: Command,
): Promise<Result | undefined> {
  const propose = async () => (await context.machine(jobs).propose(command)).result;
  return await context.invoke(f, what, propose, (output) => ({ output }));
}

function add(context: WorkloadContext, job: Job): Promise<Result | undefined> {
  return send(context, 'add', { key: job.name, value: job }, { type: 'add', job });
}

async function unschedule(context: WorkloadContext, name: string): Promise<boolean> {
  const result = await send(context, 'unschedule', { key: name }, { type: 'unschedule', name });
  return result !== undefined;
}

async function settleDeadLetter(context: WorkloadContext): Promise<void> {
  const machine = context.machine(jobs);
  const letters = await context.invoke(
    'dead-letters',
    {},
    async () => {
      const all = [];
      for await (const letter of machine.deadLetters()) all.push(letter);
      return all;
    },
    (all) => ({ output: all.length }),
  );
  if (letters === undefined || letters.length === 0) return;
  const letter = pick(context, letters);
  const f = pick(context, ['retry', 'retry', 'discard'] as const);
  await context.invoke(
    f,
    { key: nameOf(letter) },
    () => machine[f](letter.id),
    (found) => ({ output: { value: found === 1 } }),
  );
}
