/** A program that runs jobs, and records what its handlers see. */
import { PermanentError } from '../../../src/client/index.ts';
import type { FailedRun, HoldfastError, JobHandler, JobRun } from '../../../src/client/index.ts';
import { POLICY } from '../../checkers/queues/records.ts';
import type { Begun, Declaration, Failure } from '../../checkers/queues/records.ts';
import type { HandlerOptions, RunResult, SecondsRule } from '../../checkers/queues/records.ts';
import { HASTE } from '../holds/programs.ts';
import type { RunningProgram } from '../holds/running-program.ts';
import { pick } from '../random-choice.ts';

const DEFAULT_TIMEOUT_MS = { queue: 900_000, schedule: 3_600_000 };
/** A run with a short timeout is over by then. With the second, its repeat has begun, too. */
export const IGNORING_MS = [3_100, 3_800] as const;
const MAX_WORK_MS = 200;
const MAX_CALM_WORK_MS = 10;
/** Within the session's TTL, beyond it, and beyond the time after which the job is repeated. */
const PAUSES_MS = [600, 1_800, 4_000, 6_000];
/** The share of handlers that never read their signal. */
const BLIND = 0.35;

/** What a handler does. `lingers` waits for its signal, and `pauses` has its process paused. */
type Act = RunResult | 'lingers' | 'ignores' | 'pauses' | 'exits';

/** The probabilities of all acts but `returned`. */
const ODDS: readonly (readonly [Act, number])[] = [
  ['threw', 0.12],
  ['permanent', 0.02],
  ['lingers', 0.04],
  ['ignores', 0.02],
  ['pauses', 0.025],
  ['exits', 0.01],
];

export interface JobData {
  readonly job: number;
  /** What each of its runs does. If absent, each run draws that. */
  readonly act?: Act;
  /** How long it takes in a calm program. */
  readonly forMs?: number;
  /** If absent, each run draws whether it reads its signal. */
  readonly isBlind?: boolean;
}

/** A queue, or with a `rule` a schedule. */
export interface HandlerPlan extends HandlerOptions, Pick<Declaration, 'isDrill'> {
  readonly name: string;
}

export interface Manner {
  /** Calm handlers are quick, and only return or throw. */
  readonly acts: 'any' | 'calm' | 'lingering';
  /** Whether it was started with `isHasty`. */
  readonly isHasty: boolean;
}

interface Handler {
  readonly plan: HandlerPlan;
  readonly handler: number;
  readonly handle: JobHandler;
}

export function cronOf({ offset, every }: SecondsRule): string {
  return `${offset}/${every} * * * * *`;
}

export function drawAct({ context }: RunningProgram): Act {
  let left = context.random();
  return ODDS.find(([, odds]) => (left -= odds) < 0)?.[0] ?? 'returned';
}

/** A dead letter keeps the stack, so the real one would make a trace depend on paths of files. */
function withFixedStack(error: Error): Error {
  return Object.assign(error, { stack: `${error.name}: ${error.message}\n    at handler` });
}

export class JobProgram {
  readonly running: RunningProgram;
  /** The date of its start. */
  readonly startedAt: number;
  /** Resolves when a handler ends the process. */
  readonly crashed: Promise<void>;
  /** The runs that have begun here. */
  readonly begun: (Begun & { readonly queue: string })[] = [];
  /** The numbers of those whose handlers have not ended. */
  readonly going: Set<number> = new Set();
  /** The job that this program runs until its signal aborts, although it is calm. */
  lingersOn: number | undefined = undefined;
  /** Lets the handler that lingers return. Undefined until one does. */
  endLingering: (() => void) | undefined = undefined;
  readonly #manner: Manner;
  readonly #handlers = new Set<Handler>();
  #crash!: () => void;

  constructor(running: RunningProgram, plans: readonly HandlerPlan[], manner: Manner) {
    this.running = running;
    this.startedAt = running.program.date();
    this.#manner = manner;
    this.crashed = new Promise((resolve) => (this.#crash = resolve));
    running.lookAfterPauses();
    running.spawn(async () => plans.forEach((plan) => this.declare(plan)));
  }

  declare(plan: HandlerPlan): void {
    const { running } = this;
    const { name: program, jobs } = running.program;
    const { name: key, ...declared } = plan;
    const { rule, isDrill: _, ...given } = declared;
    const handler = running.newId();
    const defaultMs = DEFAULT_TIMEOUT_MS[rule ? 'schedule' : 'queue'];
    const abortsAfterMs = plan.timeout ?? defaultMs / (this.#manner.isHasty ? HASTE : 1);
    const value: Declaration = { ...declared, program, handler, abortsAfterMs };
    running.note('declare', { key, value });
    const attempts = plan.retryFor === undefined ? POLICY.attempts : undefined;
    const onError = (error: unknown, run: FailedRun): void => this.#failed(key, error, run);
    const options = { ...POLICY, ...given, attempts, onError };
    const work = (data: JobData | undefined, run: JobRun): Promise<number> =>
      this.#run(key, handler, run, data);
    const handle = rule
      ? jobs.cron(key, { ...options, cron: cronOf(rule) }, (run) => work(undefined, run))
      : jobs.queue<JobData>(key).work(work, options);
    this.#handlers.add({ plan, handler, handle });
  }

  /** Stops one handler, and registers another for its name: at once, or after the stop. */
  async renewHandler(name?: string): Promise<void> {
    const { running } = this;
    const all = [...this.#handlers].filter(({ plan }) => plan.name === (name ?? plan.name));
    if (all.length === 0 || !running.isWorking) return;
    const one = pick(running.context, all);
    this.#handlers.delete(one);
    running.note('unwork', { key: one.plan.name, value: one.handler });
    const stopping = one.handle.stop();
    if (running.context.random() < 0.5) await stopping;
    try {
      if (running.isWorking) this.declare(one.plan);
    } catch (error) {
      // A program whose Worker has died stops its jobs by itself.
      if ((error as HoldfastError).code !== 'stopped') throw error;
    }
    await stopping;
  }

  #failed(queue: string, error: unknown, { id, token, key, data, isLast }: FailedRun): void {
    const job = (data as JobData | undefined)?.job;
    const isPermanent = error instanceof PermanentError;
    const value: Failure = {
      id,
      token,
      isLast,
      isPermanent,
      ...(key && { key }),
      ...(job && { job }),
    };
    this.running.note('failed', { key: queue, value });
  }

  async #run(key: string, handler: number, given: JobRun, data?: JobData): Promise<number> {
    const { running } = this;
    const { program, context } = running;
    const { acts } = this.#manner;
    const { id, token, attempt, due } = given;
    const run = running.newId();
    const drawn = data?.act ?? drawAct(running);
    const isChosen = acts === 'lingering' || (data !== undefined && data.job === this.lingersOn);
    const act = isChosen ? 'lingers' : drawn;
    const isBlind = act !== 'lingers' && (data?.isBlind ?? context.random() < BLIND);
    const own = { run, program: program.name, handler, date: program.date() };
    const value: Begun = {
      ...own,
      id,
      token,
      attempt,
      due: due.getTime(),
      ...(data && { job: data.job }),
      ...(given.key && { key: given.key }),
      ...(given.traceparent && { traceparent: given.traceparent }),
      ...(isBlind && { isBlind }),
    };
    running.note('run', { key, value });
    this.begun.push({ ...value, queue: key });
    this.going.add(run);
    if (!isBlind) running.watch(run, { key, signal: given.signal, isOfSession: false });
    if (isChosen || acts === 'any') await this.#perform(act, given);
    else await program.pause(data?.forMs ?? context.random() * MAX_CALM_WORK_MS);
    const output: RunResult = act === 'threw' || act === 'permanent' ? act : 'returned';
    running.end(run, key);
    running.note('result', { key, value: run, output });
    this.going.delete(run);
    if (output === 'threw') throw withFixedStack(new Error('the job has failed'));
    if (output === 'permanent') throw withFixedStack(new PermanentError('the job cannot succeed'));
    return run;
  }

  async #perform(act: Act, given: JobRun): Promise<void> {
    const { program, context } = this.running;
    const isLong = act === 'ignores';
    await program.pause(isLong ? pick(context, IGNORING_MS) : context.random() * MAX_WORK_MS);
    if (act === 'lingers' && !given.signal.aborted) {
      await new Promise<void>((resolve) => {
        this.endLingering = resolve;
        given.signal.addEventListener('abort', () => resolve());
      });
    } else if (act === 'pauses') {
      this.running.inject('pause', pick(context, PAUSES_MS));
      await program.pause(1);
    } else if (act === 'exits') {
      this.#crash();
      await new Promise(() => {});
    }
  }
}
