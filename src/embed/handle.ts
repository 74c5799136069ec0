/** What a program holds, whatever its backend: the registry, jobs, leaderships and the stop. */
import { stopPlan, type HoldfastError } from '../base/index.ts';
import { workMetrics } from '../client/calls/work-metrics.ts';
import { clientOn } from '../client/client-on-route.ts';
import type { Duration } from '../client/index.ts';
import type { ClientJobs } from '../client/jobs/jobs.ts';
import type { Route } from '../client/link/link.ts';
import type { MemberCalls } from '../client/link/member-calls.ts';
import type { RegistryClient } from '../client/registry-client.ts';
import type { ClientEnvironment } from '../client/time/environment.ts';
import type { RegistrySettings } from '../client/values/settings.ts';
import type { Metric } from '../metrics/index.ts';
import type { NodeLogger } from '../node/index.ts';
import type { TimerSource } from '../system/index.ts';
import type { BackendFacts, NodeView, OpenBackend } from './backends/backend.ts';
import { Leaderships, type LeadershipOptions, type NodeLeadership } from './leaderships.ts';
import { LocalMachines, type LocalDefinition, type NodeThread } from './local-machines.ts';
import { NodeStop } from './node-stop.ts';
import { handOverMs } from './setup/discovery.ts';

export interface StopOptions {
  /**
   * For a replica: overrides its option `handOver`. It also bounds the drain of jobs. With 0 it
   * stops at once and stays a member.
   */
  readonly handOver?: Duration;
}

export interface HandleParts {
  /** That of the service or the node. */
  readonly name: string;
  /** A service's route exists before its backend. */
  readonly route: Route;
  readonly settings: RegistrySettings;
  readonly environment: ClientEnvironment;
  readonly timers: TimerSource;
  readonly log: Pick<NodeLogger, 'warn'>;
  /** Present for a service. It returns a state machine without data, for use without a node. */
  readonly service?: { readonly emptyMachine: (name: string) => unknown };
  readonly thread?: NodeThread | undefined;
  /** In a Worker: those that it shares with the program. By default the handle has its own. */
  readonly leaderships?: Leaderships;
}

export class Handle {
  readonly registry: RegistryClient;
  readonly jobs: ClientJobs;
  readonly members: MemberCalls;
  readonly #ended = Promise.withResolvers<HoldfastError | undefined>();
  /** Resolves to undefined after `stop`, or to the failure of the backend. */
  readonly stopped: Promise<HoldfastError | undefined> = this.#ended.promise;
  readonly #environment: ClientEnvironment;
  readonly #leaderships: Leaderships;
  readonly #machines: LocalMachines;
  #backend: (BackendFacts & Pick<OpenBackend, 'node'>) | undefined;
  /** Set from `attach` until the end. */
  #stopper: NodeStop | undefined;
  #node: NodeView | undefined;
  /** Why the backend has failed, which may also be the last step of a stop. */
  #failure: HoldfastError | undefined;

  constructor(parts: HandleParts) {
    const { name, route, settings, environment, timers, log, service, thread } = parts;
    const isService = service !== undefined;
    const { registry, members } = clientOn(route, environment, settings, {
      isService,
      nodeId: () => this.#backend?.node?.id ?? '',
      hasBackups: () => this.#backend?.hasBackups === true,
      isEphemeral: () => this.#backend?.isEphemeral === true,
    });
    this.registry = registry;
    this.jobs = registry.jobs;
    this.members = members;
    this.#environment = environment;
    this.#leaderships = parts.leaderships ?? new Leaderships(name);
    const unhosted = { machineOf: service?.emptyMachine ?? (() => undefined), serves: () => false };
    this.#machines = new LocalMachines({
      registry: () => this.#node?.registry?.() ?? unhosted,
      status: () => this.#node?.status(),
      leaderships: this.#leaderships,
      warn: log.warn,
      timers,
      thread,
      replacesHandler: isService,
    });
  }

  /** The node that this process runs at present. */
  get node(): NodeView | undefined {
    return this.#node;
  }

  /** See `BackendEvents`. */
  readonly hosts = (node: NodeView | undefined): void => {
    this.#node = node;
    node?.leading.forwardTo(this.#leaderships);
  };

  /** Makes this handle stop the backend, and end with it. */
  attach(opened: OpenBackend, facts: BackendFacts): NodeStop {
    const { registry: client } = this;
    const stopper = new NodeStop(facts.stop, {
      now: () => this.#environment.now(),
      program: { client, effects: this.#machines, leaderships: this.#leaderships },
      hurryBackups: () => opened.hurryBackups?.(),
      announceLeaving: (forMs) => opened.announceLeaving?.(forMs),
      leave: (plan) => opened.leave(plan),
    });
    this.#backend = { ...facts, node: opened.node };
    this.#stopper = stopper;
    if (opened.node !== undefined) this.hosts(opened.node);
    void opened.failed?.then((why) => why && this.#fail(why, opened, stopper));
    return stopper;
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    return this.registry.machine(this.#machines.withLocal(definition));
  }

  metrics(): readonly Metric[] {
    return this.#node?.metrics() ?? workMetrics();
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#leaderships.read(options);
  }

  async stop(options?: StopOptions): Promise<void> {
    await this.#stopper?.stop(handOverOf(options));
    await this.#end();
  }

  /** The program has not asked to release anything, so its locks expire, with their delays. */
  async #fail(why: HoldfastError, opened: OpenBackend, stopper: NodeStop): Promise<void> {
    this.#failure = why;
    void this.jobs.stop({ drain: 0 });
    await stopper.ended();
    await opened.leave(stopPlan({ handOverMs: 0, stopTimeoutMs: undefined }));
    await this.#end();
  }

  async #end(): Promise<void> {
    this.#stopper = undefined;
    this.#leaderships.end();
    await this.registry.close();
    this.#ended.resolve(this.#failure);
  }
}

/** @throws HoldfastError `invalid-argument` */
export function handOverOf(options: StopOptions | undefined): number | undefined {
  return options?.handOver === undefined ? undefined : handOverMs(options.handOver);
}
