/** Starts and stops the programs of one run of the workload `jobs`. */
import type { ProgramKind } from '../../checkers/callers/records.ts';
import type { ScheduleOptions, SecondsRule } from '../../checkers/queues/records.ts';
import type { ProgramContext } from '../holds/programs.ts';
import { RunningProgram } from '../holds/running-program.ts';
import { pick } from '../random-choice.ts';
import type { LoginContext } from '../workload.ts';
import { QUEUES } from './job-calls.ts';
import { JobProgram, type HandlerPlan, type Manner } from './job-program.ts';

export type Context = ProgramContext & LoginContext;

export const POLL_MS = 100;
/** A healed cluster works off its backlog within this time. */
export const BACKLOG_MS = 60_000;
export const OVERLAPS = ['skip', 'wait', 'allow'] as const;
/** The rules of three releases of the program: even seconds, odd seconds, and all. */
const RULES: readonly SecondsRule[] = [
  { every: 2, offset: 0 },
  { every: 2, offset: 1 },
  { every: 1, offset: 0 },
];
const MISSED = ['all', 'once', 'skip'] as const;
const PROGRAMS_PER_RELEASE = 3;
/** With the longest, a run may outlast its session and the delay after that. */
const TIMEOUTS = [{ timeout: 900 }, { timeout: 900 }, { timeout: 4_000 }, {}];

/** It deploys another release now and then. */
export class Service {
  #ids = 0;
  #started = 0;
  #schedules: readonly (ScheduleOptions & { name: string; changes: boolean })[] | undefined;

  /** @param calm the release of a calm program */
  async start(context: Context, kind: ProgramKind, calm?: number): Promise<JobProgram | undefined> {
    const isHasty = calm === undefined;
    const program = await context.programs.start(kind, { isHasty });
    if (program === undefined) return undefined;
    const running = new RunningProgram(context, program, () => ++this.#ids);
    const acts = isHasty ? 'any' : 'calm';
    return new JobProgram(running, this.#plans(context, calm), { acts, isHasty });
  }

  #plans(context: Context, calm: number | undefined): HandlerPlan[] {
    // After a wrong date, `all` would have to make up for years.
    const missed = context.connections.hasTrueDates ? MISSED : MISSED.slice(1);
    this.#schedules ??= OVERLAPS.map((overlap) => {
      const changes = context.random() < 0.6;
      return { name: `${overlap}s`, overlap, missed: pick(context, missed), changes };
    });
    const release = calm ?? Math.floor(this.#started++ / PROGRAMS_PER_RELEASE) % RULES.length;
    const schedules = this.#schedules.map(({ changes, ...plan }) => {
      return { ...plan, rule: RULES.at(changes ? release : -1)! };
    });
    return [...QUEUES, ...schedules].map((plan) => {
      const concurrency = pick(context, [1, 2, 4]);
      return { ...plan, concurrency, ...(calm === undefined && pick(context, TIMEOUTS)) };
    });
  }

  startCalm(context: Context, kind: ProgramKind, release: number): Promise<JobProgram> {
    return started(context, kind, () => this.start(context, kind, release));
  }

  /** Starts a program of a drill in a healed cluster. It has only these handlers. */
  async startOwn(
    context: Context,
    kind: ProgramKind,
    plans: readonly HandlerPlan[],
    manner: Manner,
    node?: string,
  ): Promise<JobProgram> {
    const setup = { isHasty: manner.isHasty, ...(node && { node }) };
    const program = await started(context, kind, () => context.programs.start(kind, setup));
    return new JobProgram(new RunningProgram(context, program, () => ++this.#ids), plans, manner);
  }
}

async function started<T>(
  context: Context,
  kind: ProgramKind,
  start: () => Promise<T | undefined>,
): Promise<T> {
  let program: T | undefined;
  await until(context, async () => !!(program = await start()));
  if (program === undefined) throw new Error(`all is healed, but no ${kind} starts`);
  return program;
}

/** Resolves to whether the condition came to hold in time. The checker reports what is lacking. */
export async function until(
  context: ProgramContext,
  holds: () => boolean | Promise<boolean>,
  withinMs: number = BACKLOG_MS,
): Promise<boolean> {
  for (let ms = 0; ms < withinMs; ms += POLL_MS) {
    if (await holds()) return true;
    await context.pause(POLL_MS);
  }
  return false;
}

export async function stop({ running }: JobProgram): Promise<void> {
  await running.stop();
  running.exit();
}
