/** `testService`: the real client and the real rules, without ports, files or real time. */
import { checkKnownOptions, invalid, optionNames } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import type { Duration } from '../../client/index.ts';
import { durationOrZero } from '../../client/jobs/options.ts';
import type { OpenEndpoint } from '../../client/link/link.ts';
import { RetryingLink } from '../../client/link/retrying-link.ts';
import { defaultSettings, NodeLogger } from '../../node/index.ts';
import { checkMachines } from '../../server/lifecycle/machine-options.ts';
import { checkLimits, type ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import { machineClock, setImmediate, setTimeout } from '../../system/index.ts';
import { Leaderships } from '../leaderships.ts';
import { nodeCode } from '../node-loader.ts';
import type { HoldfastService } from '../service/api.ts';
import type { ServiceOptions } from '../setup/options.ts';
import type { Backend } from '../backends/backend.ts';
import { Service, type ServiceHost } from '../service/service.ts';
import { TestClock, type TestJobsOptions } from './test-clock.ts';

/** Options of `testService`: those of its clock, and those of a service that change results. */
export interface TestServiceOptions
  extends TestJobsOptions, Pick<ServiceOptions, 'machines' | 'limits' | 'registry' | 'log'> {}

/**
 * A service for a unit test. Its clock stands still, except in `advance` and in a stop. The default
 * of `sessionTtl` is a day.
 */
export interface TestService extends HoldfastService {
  /** The date of the clock. `Date.now()` is not changed. */
  readonly now: Date;
  /**
   * Moves the clock, and waits for everything that is or becomes due: jobs and their retries,
   * schedules, TTLs, waits for locks, and the timers and effects of state machines.
   */
  advance(by?: Duration): Promise<void>;
}

/** A test runner may load the package again, while the service stays. */
const RESET: unique symbol = Symbol.for('holdfast.resetTestService');
type Resettable = Service & { readonly [RESET]?: (options: TestJobsOptions) => TestService };

/** With the usual TTL, each session would be renewed 17,000 times a day. */
const SESSION_TTL_MS = 86_400_000;
const ofClock = { now: true, patience: true } as const;
const CLOCK_NAMES = optionNames<TestJobsOptions>(ofClock);
const NAMES = optionNames<TestServiceOptions>({
  ...ofClock,
  machines: true,
  limits: true,
  registry: true,
  log: true,
});

/**
 * Returns a new, empty service for a unit test. It opens no port and no file, reads no variable,
 * and needs no cleanup.
 */
export function testService(options?: TestServiceOptions): TestService;
/**
 * Turns your program's own service into one for tests, with the handlers that it has declared. Call
 * it before that service starts. Each later call, as in `beforeEach`, drops all data, jobs and
 * locks, ends the watches, and sets the clock again.
 *
 * @example
 * import { node } from './holdfast.mjs';
 * const service = testService(node, { now: new Date('2030-01-01T00:00Z') });
 * await service.advance('3d');
 */
export function testService(service: HoldfastService, options?: TestJobsOptions): TestService;
export function testService(
  first: HoldfastService | TestServiceOptions = {},
  second: TestJobsOptions = {},
): TestService {
  const own = 'moveTo' in Object(first) ? (first as Resettable) : undefined;
  const options = own === undefined ? (first as TestServiceOptions) : second;
  checkKnownOptions('testService', options, own === undefined ? NAMES : CLOCK_NAMES);
  const phase = own?.status().phase ?? 'idle';
  if (phase === 'stopping' || phase === 'stopped') {
    const remedy = 'leave out its stop(), which a test does not need, or import your module anew';
    throw invalid(`testService: ${own!.name} has stopped: ${remedy}`);
  }
  if (own?.[RESET] !== undefined) return own[RESET](options);
  if (phase !== 'idle')
    throw invalid(`testService: ${own!.name} is in use: call this before its start or first call`);
  const ofService = own?.options ?? (options as TestServiceOptions);
  const host = new TestHost(new TestClock(options), ofService);
  return host.drive(own ?? new Service('test', ofService, host));
}

class TestHost implements ServiceHost {
  readonly environment: ServiceHost['environment'] & { date(): number };
  readonly timers: ServiceHost['timers'];
  readonly log: NodeLogger;
  readonly sessionTtlMs: number;
  readonly #clock: TestClock;
  readonly #options: Pick<ResolvedOptions, 'limits' | 'machines'>;
  /** The real time at which each running job or effect was first seen. */
  readonly #seenAtMs = new WeakMap<object, number>();
  readonly #effects = new Set<object>();
  /** What a reset does to the node and its client, once they exist. */
  readonly #onReset: (() => void)[] = [];
  #deferred = 0;
  #term = 0;

  constructor(clock: TestClock, options: ServiceOptions) {
    const { machines = {}, limits = {} } = options;
    checkLimits(limits, defaultSettings);
    this.#options = { limits, machines: checkMachines(machines) };
    this.sessionTtlMs = limits.maxSessionTtlMs ?? SESSION_TTL_MS;
    this.#clock = clock;
    this.log = new NodeLogger(options);
    const now = (): number => clock.elapsedMs;
    const date = (): number => clock.date;
    const setTimer = (delayMs: number, callback: () => void): (() => void) => {
      if (delayMs <= 0) this.#defer(() => clock.nextTimer(clock.date)?.callback());
      return clock.setTimer(Math.max(0, Math.ceil(delayMs)), callback);
    };
    const awake = { onWake: () => () => undefined, stallSince: () => 0, iterationMs: () => 0 };
    const { warn } = this.log;
    this.environment = { now, date, setTimer, random: () => 0, warn, ...awake };
    // An effect has a deadline for as long as its handler runs.
    const setDeadline: typeof setTimer = (delayMs, callback) => {
      const cancel = setTimer(delayMs, callback);
      this.#effects.add(cancel);
      return () => this.#effects.delete(cancel) && cancel();
    };
    this.timers = { setTimer, setDeadline, defer: this.#defer };
  }

  readonly #defer = (callback: () => void): void => {
    this.#deferred += 1;
    setImmediate(() => {
      this.#deferred -= 1;
      callback();
    });
  };

  readonly backend = (): Backend => ({
    mode: 'local',
    description: '',
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    open: async ({ hosts }) => {
      // The test's clock stands still while the code loads.
      this.#deferred += 1;
      const { DirectNode, emptyRegistry } = await nodeCode.load().finally(() => this.#deferred--);
      const registry = emptyRegistry(this.#options);
      const environment = { ...this.environment, defer: this.#defer, log: this.log.write };
      const node = new DirectNode(registry, 'test', environment);
      const leading = new Leaderships(node.id);
      const lead = (): void =>
        leading.changed(++this.#term, { leftMs: Infinity, watch: () => undefined });
      lead();
      this.#onReset.push(() => node.restartFrom(emptyRegistry(this.#options)), lead);
      hosts({
        leading,
        registry: () => registry.view,
        status: () => node.status(),
        metrics: () => [...node.service.metrics(), ...workMetrics()],
        renewCertificates: () => undefined,
      });
      const open: OpenEndpoint = (_address, events) => {
        const channel = node.service.openChannel(events);
        events.opened(node.id);
        return channel;
      };
      const limits = { maxInFlight: Infinity, connectTimeoutMs: 1, silenceMs: 0 };
      const target = { endpoints: [node.id], open, followLeader: false };
      const link = new RetryingLink({ ...target, ...limits, environment });
      link.onRestore = (listener) => this.#onReset.push(listener);
      return { link, open, leave: async () => node.service.close() };
    },
  });

  drive(service: Service): TestService {
    const clock = this.#clock;
    service.moveTo(this);
    const whileMoving = async (stopping: Promise<void>): Promise<void> => {
      const isOver = (): Promise<boolean> =>
        Promise.race([stopping.then(() => true), this.#settle(service).then(() => false)]);
      while (!(await isOver())) clock.nextTimer(Infinity)?.callback();
    };
    const stop = service.stop.bind(service);
    service.jobs.awaitStop = whileMoving;
    service.stop = (options) => whileMoving(stop(options));
    const advance = async (by: Duration = 0): Promise<void> => {
      const end = clock.date + durationOrZero(by, 'the time to advance');
      await service.start();
      for (let timer; await this.#settle(service), (timer = clock.nextTimer(end));)
        timer.callback();
      clock.date = Math.max(clock.date, end);
    };
    const now = { get: () => new Date(clock.date) };
    const reset = (options: TestJobsOptions): Service => {
      clock.set(options);
      for (const step of this.#onReset) step();
      return service;
    };
    const added = { now, advance: { value: advance }, [RESET]: { value: reset } };
    return Object.defineProperties(service, added) as never;
  }

  /** Waits until nothing is left to do at this date. A stuck handler gets its patience once. */
  async #settle({ jobs }: Service): Promise<void> {
    for (let quiet = 0; quiet < 2;) {
      await new Promise((resolve) => setImmediate(resolve));
      quiet = this.#deferred > 0 ? 0 : quiet + 1;
      if (quiet < 2 || ![...jobs.worker.runs, ...this.#effects].map(this.#isYoung).includes(true))
        continue;
      await new Promise((resolve) => setTimeout(resolve, 1));
      quiet = 0;
    }
  }

  readonly #isYoung = (work: object): boolean => {
    const seenAtMs = this.#seenAtMs.getOrInsert(work, machineClock.now());
    return machineClock.now() < seenAtMs + this.#clock.patienceMs;
  };
}
