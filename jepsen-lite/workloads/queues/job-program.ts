/** A program that adds jobs and runs them, and records what it sees. */
import { op, PermanentError, compare } from '../../../src/client/index.ts';
import type { AddedJob, JobRun, WorkOptions } from '../../../src/client/index.ts';
import { POLICY } from '../../checkers/queues/records.ts';
import type { Addition, Begun, Declaration, RunResult } from '../../checkers/queues/records.ts';
import type { ScheduleOptions, SecondsRule } from '../../checkers/queues/records.ts';
import type { RunningProgram } from '../holds/running-program.ts';
import { pick } from '../random-choice.ts';

const QUEUES = [
  { name: 'free' },
  { name: 'pair', limit: 2 },
  { name: 'single', limit: 1 },
] as const;
/** A transaction that adds a job puts a key with this prefix and the job's number. */
export const ADDED = 'added/';
const KEYS = ['a', 'b'];
/** With the last one, a run may outlast its session and the delay after that. */
const TIMEOUTS_MS = [900, 900, 4_000];
/** Longer than the time that a handler gets after its signal has aborted. */
const IGNORING_MS = 3_800;
const MAX_WORK_MS = 200;
const MAX_CALM_WORK_MS = 10;
const MAX_DELAY_MS = 1_500;
/** Within the session's TTL, beyond it, and beyond the time after which the job is repeated. */
const PAUSES_MS = [600, 1_800, 4_000, 6_000];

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
}

export interface SchedulePlan extends ScheduleOptions {
  readonly name: string;
  readonly rule: SecondsRule;
}

export class JobProgram {
  readonly running: RunningProgram;
  /** Resolves when a handler ends the process. */
  readonly crashed: Promise<void>;
  /** By schedule, the latest date for which a run has begun here. */
  readonly lastDates: Map<string, number> = new Map();
  /** The job that this program runs until its signal aborts, although it is calm. */
  lingersOn: number | undefined = undefined;
  /** Lets the handler that lingers return. Undefined until one does. */
  endLingering: (() => void) | undefined = undefined;
  /** The handlers of a calm program are quick, and only return or throw. */
  readonly #isCalm: boolean;
  #crash!: () => void;

  constructor(running: RunningProgram, schedules: readonly SchedulePlan[], isCalm: boolean) {
    this.running = running;
    this.#isCalm = isCalm;
    this.crashed = new Promise((resolve) => (this.#crash = resolve));
    running.lookAfterPauses();
    running.spawn(async () => this.#declare(schedules));
  }

  #declare(schedules: readonly SchedulePlan[]): void {
    const { program, context } = this.running;
    const optionsOf = (key: string, more: Partial<Declaration>): WorkOptions => {
      const concurrency = pick(context, [1, 2, 4]);
      this.running.note('declare', { key, value: { program: program.name, concurrency, ...more } });
      const timeout = this.#isCalm ? undefined : pick(context, TIMEOUTS_MS);
      return { ...POLICY, concurrency, timeout, onError: () => {} };
    };
    for (const { name, ...limit } of QUEUES) {
      const options = { ...optionsOf(name, limit), ...limit };
      program.jobs.queue<JobData>(name).work((data, run) => this.#run(name, run, data), options);
    }
    for (const { name, rule, ...more } of schedules) {
      const cron = `${rule.offset}/${rule.every} * * * * *`;
      const options = { ...optionsOf(name, { rule, ...more }), ...more, cron };
      program.jobs.cron(name, options, (run) => {
        this.lastDates.set(name, Math.max(run.due.getTime(), this.lastDates.get(name) ?? 0));
        return this.#run(name, run, undefined);
      });
    }
  }

  #drawAct(): Act {
    let left = this.running.context.random();
    return ODDS.find(([, odds]) => (left -= odds) < 0)?.[0] ?? 'returned';
  }

  async #run(key: string, given: JobRun, data: JobData | undefined): Promise<void> {
    const { running } = this;
    const { program } = running;
    const { id, token, attempt, due, signal } = given;
    const run = running.newId();
    const own = {
      run,
      program: program.name,
      date: program.date(),
      ...(data && { job: data.job }),
    };
    const value: Begun = { ...own, id, token, attempt, due: due.getTime() };
    running.note('run', { key, value });
    running.watch(run, { key, signal, isOfSession: false });
    const act = data?.act ?? this.#drawAct();
    if (data !== undefined && data.job === this.lingersOn) await this.#perform('lingers', signal);
    else if (this.#isCalm) await program.pause(running.context.random() * MAX_CALM_WORK_MS);
    else await this.#perform(act, signal);
    const output: RunResult = act === 'threw' || act === 'permanent' ? act : 'returned';
    running.end(run, key);
    running.note('result', { key, value: run, output });
    if (output === 'threw') throw new Error('the job has failed');
    if (output === 'permanent') throw new PermanentError('the job cannot succeed');
  }

  async #perform(act: Act, signal: AbortSignal): Promise<void> {
    const { program, context } = this.running;
    await program.pause(act === 'ignores' ? IGNORING_MS : context.random() * MAX_WORK_MS);
    if (act === 'lingers' && !signal.aborted) {
      await new Promise<void>((resolve) => {
        this.endLingering = resolve;
        signal.addEventListener('abort', () => resolve());
      });
    } else if (act === 'pauses') {
      this.running.inject('pause', pick(context, PAUSES_MS));
      await program.pause(1);
    } else if (act === 'exits') {
      this.#crash();
      await new Promise(() => {});
    }
  }

  /** Adds a job of a random kind. */
  async addAny(): Promise<void> {
    const { program, context, newId } = this.running;
    const queue = program.jobs.queue<JobData>(pick(context, [...QUEUES, QUEUES[0]]).name);
    const job = newId();
    const data = { job, ...(context.random() < 0.5 && { act: this.#drawAct() }) };
    const delay = context.random() < 0.3 ? Math.ceil(context.random() * MAX_DELAY_MS) : 0;
    const notBefore = program.date() + delay;
    const when = delay === 0 ? {} : pick(context, [{ delay }, { at: new Date(notBefore) }]);
    const value = { job, ...(delay > 0 && { notBefore }) };
    if (context.random() < 0.7) {
      const key = context.random() < 0.4 ? { key: pick(context, KEYS) } : {};
      await this.#add(queue.name, { ...value, ...key }, () => queue.add(data, { ...when, ...key }));
      return;
    }
    // No such key exists, so any other version fails the comparison.
    const comparison = compare.version('absent').equals(context.random() < 0.8 ? 0 : 1);
    await this.#add(queue.name, { ...value, isInTransaction: true }, async () => {
      const operations = [await queue.op(data, when), op.put(ADDED + job, '')] as const;
      const outcome = await program.registry
        .txn()
        .if(comparison)
        .then(...operations)
        .commit();
      return outcome.succeeded ? outcome.results[0] : null;
    });
  }

  /** Adds a job that this program runs until its signal aborts. It succeeds in any other. */
  async addLingering(): Promise<boolean> {
    const job = (this.lingersOn = this.running.newId());
    const queue = this.running.program.jobs.queue<JobData>(QUEUES[0].name);
    return await this.#add(queue.name, { job }, () => queue.add({ job, act: 'returned' }));
  }

  async #add(key: string, value: Addition, call: () => Promise<AddedJob | null>): Promise<boolean> {
    const { context } = this.running;
    return Boolean(await context.invoke('add', { key, value }, call, (output) => ({ output })));
  }
}
