/** Implements `HoldfastService`: a registry that exists at once, and gets its backend later. */
import { HoldfastError, stopPlan } from '../../base/index.ts';
import { workMetrics } from '../../client/calls/work-metrics.ts';
import type { ClientJobs } from '../../client/jobs/jobs.ts';
import { SILENCE_MS } from '../../client/link/connection.ts';
import { DeferredLink } from '../../client/link/deferred-link.ts';
import { MemberCalls } from '../../client/link/member-calls.ts';
import { RegistryClient } from '../../client/registry-client.ts';
import type { ClientEnvironment } from '../../client/time/environment.ts';
import { pause } from '../../client/time/waiting.ts';
import { registrySettings, type RegistrySettings } from '../../client/values/settings.ts';
import type { Metric } from '../../metrics/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { checkNotAborted } from '../../server/lifecycle/start-error.ts';
import { bindContext, type TimerSource } from '../../system/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import { Leaderships, type LeadershipOptions, type NodeLeadership } from '../leaderships.ts';
import { LocalMachines, type LocalDefinition } from '../local-machines.ts';
import { NodeStop } from '../node-stop.ts';
import type { StopOptions } from '../registry-node.ts';
import { handOverMs } from '../replica/options.ts';
import { checkDrain, type Drain, type ShutdownHook } from '../shutdown/drains.ts';
import type { StartedNode } from '../shutdown/participant.ts';
import type { HoldfastService, ServiceOptions, ServiceStatus } from './api.ts';
import type { Backend, NodeView, OpenBackend } from './backend.ts';

/** The process around a service. `testService` and simulations replace it. */
export interface ServiceHost {
  readonly environment: ClientEnvironment;
  readonly timers: TimerSource;
  readonly log: NodeLogger;
  /** Chooses the backend of a start; undefined in a build, which starts nothing. */
  readonly backend: () => Backend | undefined;
  /** Runs a start under the process's shutdown, whose signal aborts it. */
  readonly supervise?: (
    backend: Backend,
    start: (signal?: AbortSignal) => Promise<StartedNode>,
  ) => Promise<unknown>;
  /** Sets whether the service keeps its process from exiting: see `lifetime.ts`. */
  readonly keepAlive?: (how: 'always' | 'while-used' | 'no') => void;
  readonly addDrain?: (hook: ShutdownHook, drain: Drain) => void;
}

interface Started {
  readonly mode: Backend['mode'];
  readonly opened: OpenBackend;
  readonly stopper: NodeStop;
}

/** A stop, which ends any of these, is the signal `#stopping`. */
type Phase =
  | { readonly type: 'idle' | 'stopped' }
  | { readonly type: 'starting'; readonly mode: Backend['mode']; readonly done: Promise<unknown> }
  | ({ readonly type: 'running' } & Started);

const CONNECT_TIMEOUT_MS = 1_000;
const RETRY = { afterMs: 250, warnEveryMs: 30_000 };
const IN_BUILD =
  'a build does not use the cluster: make this call at request time, in a route or a page that ' +
  'is not prerendered';

export class Service implements HoldfastService {
  readonly name: string;
  readonly registry: RegistryClient;
  readonly jobs: ClientJobs;
  /** Whether `start` was called. Otherwise the process is a script, a test or a function. */
  isServer = false;
  readonly stopped: Promise<HoldfastError | undefined>;
  #onStopped!: (why: HoldfastError | undefined) => void;
  readonly #options: ServiceOptions;
  #host: ServiceHost;
  readonly #settings: RegistrySettings;
  readonly #link: DeferredLink;
  readonly #leaderships: Leaderships;
  readonly #machines: LocalMachines;
  readonly #stopping = new AbortController();
  #phase: Phase = { type: 'idle' };
  /** Settles when the last start has ended, also where a shutdown keeps its result back. */
  #opening: Promise<unknown> | undefined;
  #node: NodeView | undefined;
  /** Why the backend has failed, which may also be the last step of a stop. */
  #failure: HoldfastError | undefined;

  constructor(name: string, options: ServiceOptions, host: ServiceHost) {
    const { environment, timers, log } = host;
    this.name = name;
    this.#host = host;
    this.#options = options;
    this.stopped = new Promise((resolve) => (this.#onStopped = resolve));
    this.#link = new DeferredLink(environment, () => void this.#startForCall());
    const members = new MemberCalls(this.#link, {
      // A member's address comes from a call, so the service has started.
      open: ({ address }, events) => (this.#phase as Started).opened.open(address, events),
      environment,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      silenceMs: SILENCE_MS,
    });
    this.#settings = registrySettings(options.registry ?? {});
    this.registry = new RegistryClient(this.#link, environment, this.#settings, members);
    this.jobs = this.registry.jobs;
    this.jobs.replacesHandlers = true;
    this.jobs.worker.isPaused = true;
    this.registry.candidates.pause();
    this.#leaderships = new Leaderships(name);
    const unhosted = {
      machineOf: (machine: string) => options.machines?.[machine]?.guest(),
      serves: () => false,
    };
    this.#machines = new LocalMachines(
      () => this.#node?.localMachines.registry() ?? unhosted,
      this.#leaderships,
      log.warn,
      timers,
    );
    this.#machines.replacesHandlers = true;
  }

  /** A getter, so that `console.log` of a service shows no secret. */
  get options(): ServiceOptions {
    return this.#options;
  }

  /** Gives a service that has not started to `testService`. Its parts keep their references. */
  moveTo(host: ServiceHost, sessionTtlMs: number): void {
    Object.assign(this.#host.environment, host.environment);
    Object.assign(this.#host.timers, host.timers);
    if (this.#options.registry?.sessionTtl === undefined)
      Object.assign(this.#settings, { sessionTtlMs });
    this.#host = host;
    this.jobs.worker.resume();
    this.registry.candidates.resume();
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    // A reloaded module has a new definition, but the node runs the first.
    const first = Object.entries(this.#options.machines ?? {}).find(
      ([name]) => name === definition?.name,
    );
    const used = (first?.[1] ?? definition) as LocalDefinition<Calls>;
    return this.registry.machine(this.#machines.withLocal(used, () => this.#node?.status()));
  }

  async start(): Promise<void> {
    this.isServer = true;
    await this.#start();
    if (this.#phase.type !== 'running') return;
    this.jobs.worker.resume();
    this.registry.candidates.resume();
    this.#enter(this.#phase);
  }

  /** Runs no jobs: the caller may be a script, a test, or a function that is frozen afterwards. */
  async #startForCall(): Promise<void> {
    try {
      await this.#start();
      if (this.#phase.type === 'idle') throw new HoldfastError('invalid-argument', IN_BUILD);
    } catch (error) {
      this.#link.reject(error as HoldfastError);
    }
  }

  /** Bound, so that the node does not live in the async context of the request that started it. */
  readonly #start = bindContext(async (): Promise<void> => {
    if (this.#stopping.signal.aborted) throw this.#stoppedError();
    const backend = this.#phase.type === 'idle' ? this.#host.backend() : undefined;
    if (backend !== undefined) {
      const open = (signal?: AbortSignal): Promise<StartedNode> =>
        (this.#opening = this.#open(backend, signal));
      const done = (this.#host.supervise?.(backend, open) ?? open()).catch((error: unknown) => {
        if (this.#stopping.signal.aborted) throw this.#stoppedError();
        this.#enter({ type: 'idle' });
        throw error;
      });
      this.#enter({ type: 'starting', mode: backend.mode, done });
    }
    if (this.#phase.type === 'starting') await this.#phase.done;
  });

  async #open(backend: Backend, shutdown: AbortSignal | undefined): Promise<StartedNode> {
    const signal = AbortSignal.any([this.#stopping.signal, ...(shutdown ? [shutdown] : [])]);
    const opened = await this.#reach(backend, signal);
    const stopper = new NodeStop(backend.stop, {
      now: () => this.#host.environment.now(),
      program: {
        client: () => this.registry,
        effects: this.#machines,
        leaderships: this.#leaderships,
      },
      hurryBackups: () => opened.hurryBackups?.(),
      announceLeaving: (forMs) => opened.announceLeaving?.(forMs),
      leave: (plan) => opened.leave(plan),
    });
    const started = { mode: backend.mode, opened, stopper };
    this.#enter({ type: 'running', ...started });
    this.jobs.hasBackups = backend.hasBackups === true;
    this.jobs.isEphemeral = backend.isEphemeral;
    this.jobs.worker.node = opened.nodeId ?? '';
    this.#link.attach(opened.link);
    void opened.failed?.then((why) => why && this.#failed(why, started));
    return { stopper, stopped: this.stopped, stop: () => this.stop() };
  }

  /** A server waits a passing fault out: pm2 and Next.js keep a process whose start has failed. */
  async #reach(backend: Backend, signal: AbortSignal): Promise<OpenBackend> {
    const { environment, log } = this.#host;
    for (let warnAtMs = -Infinity; ; await pause(RETRY.afterMs, environment, signal)) {
      try {
        checkNotAborted(signal);
        return await backend.open({ signal, isServer: this.isServer, hosts: this.#hosts });
      } catch (error) {
        const { code, message } = error as HoldfastError;
        if (code === 'aborted') checkNotAborted(signal);
        if (!this.isServer || backend.passing?.includes(code) !== true) throw error;
        if (environment.now() < warnAtMs) continue;
        warnAtMs = environment.now() + RETRY.warnEveryMs;
        log.write('warn', `the start of ${this.name} waits: ${message}`);
      }
    }
  }

  /** Also call it when `start` or a stop has changed the present phase. */
  #enter(phase: Phase): void {
    this.#phase = phase;
    const isOnDemand = !this.isServer && !this.#stopping.signal.aborted;
    if (phase.type === 'running') this.#host.keepAlive?.(isOnDemand ? 'while-used' : 'always');
    else this.#host.keepAlive?.(phase.type === 'starting' ? 'always' : 'no');
  }

  readonly #hosts = (node: NodeView | undefined): void => {
    this.#node = node;
    node?.leading.forwardTo(this.#leaderships);
  };

  async stop(options?: StopOptions): Promise<void> {
    const forMs = options?.handOver === undefined ? undefined : handOverMs(options.handOver);
    this.#stopping.abort();
    this.#enter(this.#phase);
    if (this.#phase.type === 'starting') await this.#opening?.catch(() => undefined);
    if (this.#phase.type === 'running') await this.#phase.stopper.stop(forMs);
    await this.#end();
  }

  async #failed(why: HoldfastError, { opened, stopper }: Started): Promise<void> {
    this.#failure = why;
    this.#stopping.abort(why);
    this.#enter(this.#phase);
    this.#host.log.write('error', `the service ${this.name} has stopped: ${why.message}`);
    void this.jobs.stop({ drain: 0 });
    await stopper.ended();
    await opened.leave(stopPlan({ handOverMs: 0, stopTimeoutMs: undefined }));
    await this.#end();
  }

  async #end(): Promise<void> {
    this.#leaderships.end();
    await this.registry.close();
    this.#enter({ type: 'stopped' });
    this.#onStopped(this.#failure);
  }

  #stoppedError(): HoldfastError {
    const remedy = `call Holdfast.service('${this.name}') again for a new one`;
    return new HoldfastError('stopped', `this service has stopped: ${remedy}`);
  }

  onShutdown(drain: Drain): void {
    checkDrain('the argument of onShutdown', drain);
    this.#host.addDrain?.('onShutdown', drain);
  }

  afterShutdown(cleanup: () => unknown): void {
    checkDrain('the argument of afterShutdown', cleanup);
    this.#host.addDrain?.('afterShutdown', cleanup);
  }

  status(): ServiceStatus {
    const phase = this.#phase;
    return {
      phase: phase.type !== 'stopped' && this.#stopping.signal.aborted ? 'stopping' : phase.type,
      mode: 'mode' in phase ? phase.mode : undefined,
      node: this.#node?.status(),
    };
  }

  metrics(): readonly Metric[] {
    return this.#node?.metrics() ?? workMetrics();
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#leaderships.read(options);
  }

  renewCertificates(tls: CertificateTexts): void {
    if (this.#node && this.status().mode === 'replica') return this.#node.renewCertificates(tls);
    const rule = 'this process is no running replica: restart it with the new `tls`';
    throw new HoldfastError('invalid-argument', `renewCertificates: ${rule}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
