/** The calls of a node that runs in a Worker, on the program's thread. */
import { HoldfastError, workerLimitMs, type StopPlan } from '../../base/index.ts';
import { embeddedRegistry, othersOverTcp, type EmbeddedParts } from '../../client/embedded.ts';
import type { RegistrySettings } from '../../client/values/settings.ts';
import type { Metric } from '../../metrics/index.ts';
import type { LogLevel, NodeStatus } from '../../node/index.ts';
import { MAX_TIMER_MS, type TimerSource } from '../../system/index.ts';
import type { CertificateTexts } from '../../transport/index.ts';
import { useDnsServer } from '../../wire/index.ts';
import { ClientNode, type NodeClient } from '../client-node.ts';
import { callOptions, type WaitOptions } from '../embedded-node.ts';
import { Leaderships } from '../leaderships.ts';
import { LocalMachines } from '../local-machines.ts';
import type { NodeMethods, StartedNode } from './contract.ts';
import type { ProgramEnvironment } from './environment.ts';
import { channelsOverPorts } from './port-channel.ts';
import type { WorkerLink } from './worker-link.ts';

/**
 * A stub, since the state machines live on the node's thread and cannot be accessed from this one.
 */
export const NO_MACHINES: ReturnType<LocalMachines['registry']> = {
  machineOf: () => undefined,
  serves: () => false,
};

/**
 * How long after its timeout the program gives a call up. Until then a Worker that is not stuck
 * rejects the call itself, with an error that says more.
 */
const CALL_MARGIN_MS = 250;

type TimedMethod = Exclude<keyof NodeMethods, 'log' | 'saveSnapshot'>;

export class ThreadNode extends ClientNode {
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly #link: WorkerLink;
  readonly #timers: TimerSource;
  /** The TLS options. The client reads this object for each connection, so a renewal mutates it. */
  readonly #tls: StartedNode['tls'];
  readonly #requestTimeoutMs: number;
  readonly #stopTimeoutMs: number;

  constructor(
    environment: ProgramEnvironment,
    link: WorkerLink,
    started: StartedNode,
    settings: RegistrySettings,
  ) {
    const { id, address, handOverMs, tls, clusterName } = started;
    const leaderships = new Leaderships(id);
    const machines = new LocalMachines(
      () => NO_MACHINES,
      leaderships,
      (text, fields) => environment.client.warn?.(text, fields),
      environment.timers,
      {
        leads: () => link.leadership.leads,
        onLeaseExpiry: (listener) => link.leadership.onExpiry(listener),
        handleEffects: (...args) => link.calls.call('handleEffects', ...args),
      },
    );
    const { stopTimeoutMs } = started;
    const stop = { handOverMs, stopTimeoutMs };
    super({ environment, id, address, leaderships, machines, stop });
    this.#link = link;
    this.#timers = environment.timers;
    this.#tls = tls;
    for (const server of started.dnsServers) useDnsServer(server);
    this.#requestTimeoutMs = started.requestTimeoutMs;
    this.#stopTimeoutMs = stopTimeoutMs;
    if (handOverMs === undefined) {
      // A node with fixed peers gets an in-process client, which has all permissions regardless of
      // certificates, just as without a Worker.
      const options = {
        openChannel: channelsOverPorts(environment.openPorts, (port) =>
          link.calls.notify('openChannel', port),
        ),
        nodeKeys: () => link.read('nodeKeys'),
        environment: environment.client,
        nodeId: id,
        clusterName,
        settings,
        tls,
      };
      const others = othersOverTcp(options, () => link.read('peers'));
      this.client = this.#clientOf(embeddedRegistry({ ...options, others }));
    } else {
      const { clusterId } = started.status;
      this.connect(() => this.members(), { clusterName, clusterId, tls, registry: settings });
      this.jobs.isEphemeral = started.isEphemeral;
    }
    this.stopped = link.run(leaderships).then(async (why) => {
      leaderships.end();
      await this.ended(why);
      return why;
    });
  }

  status(): NodeStatus {
    return this.#link.status()!;
  }

  metrics(): readonly Metric[] {
    return this.#link.metrics() ?? [];
  }

  get logLevel(): LogLevel {
    return this.#link.read('logLevel') ?? 'info';
  }

  set logLevel(level: LogLevel) {
    this.#link.change('setLogLevel', level);
  }

  log(level: LogLevel, line: string): void {
    this.#link.calls.notify('invoke', 'log', level, line);
  }

  waitForLeader(options?: WaitOptions): Promise<string> {
    return this.#invoke('waitForLeader', [], options) as Promise<string>;
  }

  saveSnapshot(): Promise<number> {
    return this.#link.calls.call('invoke', 'saveSnapshot') as Promise<number>;
  }

  get certificateExpiresAt(): number | undefined {
    return this.#link.read('certificateExpiresAt');
  }

  renewCertificates(tls: CertificateTexts): void {
    this.#link.change('renewCertificates', tls);
    Object.assign(this.#tls!, tls, { ca: tls.ca ?? this.#tls!.ca });
  }

  hurryBackups(): void {
    this.#link.calls.notify('hurryBackups');
  }

  announceLeaving(handOverMs: number): void {
    this.#link.calls.notify('announceLeaving', handOverMs);
  }

  protected leave(plan: StopPlan): void {
    this.#link.stop(plan, workerLimitMs(plan, this.#stopTimeoutMs));
  }

  /** Calls a method of the node. Its timeout holds even if the Worker is stuck. */
  async #invoke(name: TimedMethod, args: unknown[], options?: WaitOptions): Promise<unknown> {
    const { timeoutMs = this.#requestTimeoutMs } = callOptions(options);
    return await new Promise((resolve, reject) => {
      const call = this.#link.calls.call('invoke', name, ...args, options);
      const cancel = this.#timers.setTimer(
        Math.min(timeoutMs + CALL_MARGIN_MS, MAX_TIMER_MS),
        () => {
          const text =
            `the thread of the node did not respond within ${timeoutMs} ms` +
            ': check what blocks it';
          const outcome = name === 'waitForLeader' ? 'not-applied' : 'unknown';
          reject(new HoldfastError('timeout', text, { outcome }));
        },
      );
      void call.then(resolve, reject).finally(cancel);
    });
  }

  #clientOf({ registry, replicas, backup, nodeFailed }: EmbeddedParts): NodeClient {
    const change =
      (name: TimedMethod) =>
      async (subject: unknown, options?: WaitOptions): Promise<void> => {
        await this.#invoke(name, [subject], options);
      };
    return {
      registry,
      jobs: registry.jobs,
      functions: registry.functions,
      nodeFailed,
      backup,
      machine: (definition) => registry.machine(definition),
      close: () => registry.close(),
      verify: (options) => replicas.verify(options),
      quarantine: (id, options) => replicas.quarantine(id, options),
      endQuarantine: (id, options) => replicas.endQuarantine(id, options),
      reinstall: (id, options) => replicas.reinstall(id, options),
      addMember: change('addMember'),
      promote: change('promote'),
      demote: change('demote'),
      removeMember: change('removeMember'),
      raiseLevel: async (options) => void (await this.#invoke('raiseLevel', [], options)),
      transfer: change('transfer'),
    };
  }
}
