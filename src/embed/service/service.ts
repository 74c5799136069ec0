/** Implements `HoldfastService`: a handle that exists at once, and gets its backend later. */
import { HoldfastError } from '../../base/index.ts';
import type { ClientJobs } from '../../client/jobs/jobs.ts';
import { DeferredLink } from '../../client/link/deferred-link.ts';
import type { OpenEndpoint } from '../../client/link/link.ts';
import type { RegistryClient } from '../../client/registry-client.ts';
import type { ClientEnvironment } from '../../client/time/environment.ts';
import { pause } from '../../client/time/waiting.ts';
import { registrySettings, type RegistrySettings } from '../../client/values/settings.ts';
import type { Metric } from '../../metrics/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { checkNotAborted } from '../../server/lifecycle/start-error.ts';
import { bindContext, type TimerSource } from '../../system/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import type { Backend, OpenBackend } from '../backends/backend.ts';
import { Handle, handOverOf, type StopOptions } from '../handle.ts';
import type { LeadershipOptions, NodeLeadership } from '../leaderships.ts';
import type { LocalDefinition } from '../local-machines.ts';
import { checkDrain, type Drain, type ShutdownHook } from '../shutdown/drains.ts';
import type { StartedNode } from '../shutdown/participant.ts';
import type { HoldfastService, ServiceStatus } from './api.ts';
import type { ServiceOptions } from '../setup/options.ts';

/** The process around a service. `testService` and simulations replace it. */
export interface ServiceHost {
  readonly environment: ClientEnvironment;
  readonly timers: TimerSource;
  readonly log: NodeLogger;
  /** Replaces the default of `sessionTtl`. */
  readonly sessionTtlMs?: number;
  /** Makes `environment` and `timers` follow those of another host: see `moveTo`. */
  readonly follow?: (host: ServiceHost) => void;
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

type Mode = ServiceStatus['mode'];

interface Started {
  readonly mode: Mode;
  readonly opened: OpenBackend;
}

/** A stop, which ends any of these, is the signal `#stopping`. */
type Phase =
  | { readonly type: 'idle' | 'stopped' }
  | { readonly type: 'starting'; readonly mode: Mode; readonly done: Promise<unknown> }
  | ({ readonly type: 'running' } & Started);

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
  readonly #options: ServiceOptions;
  #host: ServiceHost;
  readonly #link: DeferredLink;
  readonly #handle: Handle;
  readonly #stopping = new AbortController();
  #phase: Phase = { type: 'idle' };
  /** Settles when the last start has ended, also where a shutdown keeps its result back. */
  #opening: Promise<unknown> | undefined;

  constructor(name: string, options: ServiceOptions, host: ServiceHost) {
    const { environment, timers, log } = host;
    this.name = name;
    this.#host = host;
    this.#options = options;
    const link = new DeferredLink(() => void this.#startForCall());
    // A member's address comes from a call, so the service has started.
    const open: OpenEndpoint = (address, events) =>
      (this.#phase as Started).opened.open(address, events);
    const service = { emptyMachine: (machine: string) => options.machines?.[machine]?.guest() };
    const settings = this.#settings();
    const parts = { name, route: { link, open }, settings, environment, timers, log, service };
    this.#link = link;
    this.#handle = new Handle(parts);
    this.registry = this.#handle.registry;
    this.jobs = this.#handle.jobs;
    this.stopped = this.#handle.stopped;
    void this.stopped.then(() => this.#enter({ type: 'stopped' }));
  }

  #settings(): RegistrySettings {
    const { registry = {} } = this.#options;
    const settings = registrySettings(registry);
    const ofHost = (): number | undefined => this.#host.sessionTtlMs;
    return {
      ...settings,
      get sessionTtlMs(): number {
        return (registry.sessionTtl === undefined ? ofHost() : undefined) ?? settings.sessionTtlMs;
      },
    };
  }

  /** A getter, so that `console.log` of a service shows no secret. */
  get options(): ServiceOptions {
    return this.#options;
  }

  /** Gives a service that has not started to `testService`. */
  moveTo(host: ServiceHost): void {
    this.#host.follow?.(host);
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
    return this.#handle.machine(used);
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
      this.#enter({ type: 'starting', mode: backend.mode as Mode, done });
    }
    if (this.#phase.type === 'starting') await this.#phase.done;
  });

  async #open(backend: Backend, shutdown: AbortSignal | undefined): Promise<StartedNode> {
    const signal = AbortSignal.any([this.#stopping.signal, ...(shutdown ? [shutdown] : [])]);
    const opened = await this.#reach(backend, signal);
    void opened.failed?.then((why) => why && this.#failed(why));
    const stopper = this.#handle.attach(opened, backend);
    this.#enter({ type: 'running', mode: backend.mode as Mode, opened });
    this.#link.attach(opened.link);
    return { stopper, stopped: this.stopped, stop: () => this.stop() };
  }

  /** A server waits a passing fault out: pm2 and Next.js keep a process whose start has failed. */
  async #reach(backend: Backend, signal: AbortSignal): Promise<OpenBackend> {
    const { environment, log } = this.#host;
    for (let warnAtMs = -Infinity; ; await pause(RETRY.afterMs, environment, signal)) {
      try {
        checkNotAborted(signal);
        return await backend.open({ signal, isServer: this.isServer, hosts: this.#handle.hosts });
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

  async stop(options?: StopOptions): Promise<void> {
    // An invalid option stops nothing.
    handOverOf(options);
    this.#stopping.abort();
    this.#enter(this.#phase);
    if (this.#phase.type === 'starting') await this.#opening?.catch(() => undefined);
    await this.#handle.stop(options);
  }

  /** The handle then ends by itself. */
  #failed(why: HoldfastError): void {
    this.#stopping.abort(why);
    this.#enter(this.#phase);
    this.#host.log.write('error', `the service ${this.name} has stopped: ${why.message}`);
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
      node: this.#handle.node?.status(),
    };
  }

  metrics(): readonly Metric[] {
    return this.#handle.metrics();
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#handle.leaderships(options);
  }

  renewCertificates(tls: CertificateTexts): void {
    const { node } = this.#handle;
    if (node && this.status().mode === 'replica') return node.renewCertificates(tls);
    const rule = 'this process is no running replica: restart it with the new `tls`';
    throw new HoldfastError('invalid-argument', `renewCertificates: ${rule}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
