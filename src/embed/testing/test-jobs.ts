/** `testJobs`: the rules and the worker of jobs without a cluster, on a clock that a test moves. */
import { EventEmitter, on } from 'node:events';
import { checkKnownOptions, invalid, NEWEST_LEVEL, optionNames } from '../../base/index.ts';
import type { Duration, Jobs } from '../../client/index.ts';
import { decodeResult, encodeRequest, type JobsHost } from '../../client/jobs/host.ts';
import { ClientJobs } from '../../client/jobs/jobs.ts';
import { durationOrZero } from '../../client/jobs/options.ts';
import type { JobClaims, JobsMachine, SyncJobsCommand } from '../../jobs/index.ts';
import { machineClock, setImmediate, setTimeout } from '../../system/index.ts';
import { nodeCode } from '../node-loader.ts';
import { TestClock, type TestJobsOptions } from './test-clock.ts';

/** Jobs for a unit test. Nothing runs but in `advance`. */
export interface TestJobs extends Jobs {
  /** The date of the clock. `Date.now()` is not changed. */
  readonly now: Date;
  /** Moves the clock, and runs everything that is or becomes due: jobs, retries and schedules. */
  advance(by?: Duration): Promise<void>;
}

const NAMES = optionNames<TestJobsOptions>({ now: true, patience: true });
const SESSION = 1;

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Returns jobs for a unit test, to use in place of `node.jobs`. They open no port and no file, and
 * need no cleanup.
 *
 * @example
 * const jobs = testJobs({ now: new Date('2030-01-01T00:00Z') });
 * jobs.cron('report', '0 2 * * *', sendReport);
 * await jobs.advance('3d');
 */
export function testJobs(options: TestJobsOptions = {}): TestJobs {
  checkKnownOptions('testJobs', options, NAMES);
  return new FakeJobs(new FakeHost(options));
}

class FakeJobs extends ClientJobs implements TestJobs {
  readonly #host: FakeHost;

  constructor(host: FakeHost) {
    super(host);
    this.#host = host;
  }

  get now(): Date {
    return new Date(this.#host.date);
  }

  async advance(by: Duration = 0): Promise<void> {
    const host = this.#host;
    const end = host.date + durationOrZero(by, 'the time to advance');
    host.resume();
    await host.loaded;
    for (let timer; await this.#settle(), (timer = host.nextTimer(end));) timer.callback();
    host.date = Math.max(host.date, end);
    host.hold();
  }

  /** Moves the clock until the runs have ended or were aborted. */
  override async awaitStop(stopping: Promise<void>): Promise<void> {
    this.#host.resume();
    const isOver = (): Promise<boolean> =>
      Promise.race([stopping.then(() => true), this.#settle().then(() => false)]);
    while (!(await isOver())) this.#host.nextTimer(Infinity)?.callback();
    this.#host.hold();
  }

  /** Waits until the worker has nothing to do at this date. A stuck run gets its patience once. */
  async #settle(): Promise<void> {
    const { worker } = this;
    for (let isFirst = true; ; isFirst = false) {
      await new Promise<void>((resolve) =>
        isFirst ? setImmediate(resolve) : setTimeout(resolve, 1),
      );
      this.#host.nextTimer(this.#host.date)?.callback();
      const isPatient = machineClock.now() < this.#host.claimedAtMs + this.#host.patienceMs;
      const isBusy = worker.isRunning || this.#host.proposals > 0;
      if (!worker.isSending && !(isBusy && isPatient)) return;
    }
  }
}

class FakeHost extends TestClock implements JobsHost {
  /** The real time at which a run began last. */
  claimedAtMs = 0;
  /** The program's commands that are on their way. A handler need not await its `add`. */
  proposals = 0;
  readonly label = 'test';
  readonly requestTimeoutMs = 1_000;
  /** Resolves once the rules of jobs exist, which are loaded with the code of a node. */
  readonly loaded = nodeCode.load().then((code) => void (this.#rules = new code.JobsMachine()));
  #rules!: JobsMachine;
  readonly #events = new EventEmitter();
  /** The worker's commands wait for this, so that no handler runs outside of `advance`. */
  #resumed = Promise.withResolvers<void>();
  /** The calls of `resume` that no `hold` has followed. */
  #movers = 0;

  resume(): void {
    this.#movers += 1;
    this.#resumed.resolve();
  }

  hold(): void {
    if (--this.#movers === 0) this.#resumed = Promise.withResolvers();
  }

  readonly environment: JobsHost['environment'] = {
    now: () => this.date,
    random: () => 0,
    setTimer: this.setTimer,
  };

  readonly machine: JobsHost['machine'] = {
    propose: async ({ body }, options) => {
      if (options?.session !== undefined) return { payload: await this.#sync(body), revision: 0 };
      this.proposals += 1;
      await this.loaded;
      await nextIteration();
      this.proposals -= 1;
      return { payload: this.#apply(body), revision: 0 };
    },
    query: async (body) => {
      await this.loaded;
      await nextIteration();
      return { payload: this.#rules.query(body, NEWEST_LEVEL, () => undefined), revision: 0 };
    },
    operation: () => {
      throw invalid('testJobs does not support transactions: use testService');
    },
  };

  async #sync(body: Uint8Array): Promise<Uint8Array> {
    await this.loaded;
    // A declaration takes effect at once, without claims.
    const command = decodeResult(body) as SyncJobsCommand;
    const wants = command.wants.map((want) => ({ ...want, count: 0 }));
    if (command.worker)
      this.#apply(encodeRequest({ ...command, ended: [], wants, leaves: [] }).body);
    await this.#resumed.promise;
    const result = this.#apply(body);
    const claims = decodeResult(result) as JobClaims[];
    if (claims.some(({ runs }) => runs.length > 0)) this.claimedAtMs = machineClock.now();
    return result;
  }

  #apply(body: Uint8Array): Uint8Array {
    const rules = this.#rules;
    try {
      const result = rules.run(body, {
        level: NEWEST_LEVEL,
        date: this.date,
        session: SESSION,
        isTrusted: true,
        maxBytes: Infinity,
        limit: 'maxStateBytes',
        fits: () => true,
        maxResultBytes: () => Infinity,
        isOnHold: () => false,
        denial: () => undefined,
        ttlOf: () => 1,
        wake: (queue, event) => this.#events.emit(queue, event),
      });
      rules.commit();
      return result;
    } finally {
      rules.rollBack();
    }
  }

  async *watch(name: string): AsyncIterable<{ event: unknown }> {
    for await (const [event] of on(this.#events, name.slice(name.indexOf('/') + 1)))
      yield { event };
  }

  async openSession(): ReturnType<JobsHost['openSession']> {
    return { id: SESSION, signal: new AbortController().signal, close: async () => undefined };
  }

  level(): number {
    return NEWEST_LEVEL;
  }

  async isInMemory(): Promise<boolean> {
    return false;
  }
}
