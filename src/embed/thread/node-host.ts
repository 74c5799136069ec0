/** The Worker's side of a node: serves the calls of the program on the other thread. */
import type { MessagePort } from 'node:worker_threads';
import { HoldfastError, type StopPlan } from '../../base/index.ts';
import { defaultSettings, type LogLevel } from '../../node/index.ts';
import { callLog } from '../../node/runtime/log-option.ts';
import type { RunningServer } from '../../server/index.ts';
import { DEFAULT_CLUSTER_NAME } from '../../server/lifecycle/server-options.ts';
import { callGuarded } from '../../system/index.ts';
import { dnsServersInUse, secretTls } from '../../wire/index.ts';
import { ClientNode } from '../client-node.ts';
import type { LeadingNode } from '../leaderships.ts';
import type { EffectLimits, LocalDefinition } from '../local-machines.ts';
import type { Stoppable } from '../node-stop.ts';
import type { HoldfastNode, RegistryNodeSetup } from '../registry-node.ts';
import { plainMetrics, type Hello, type NodeCalls, type NodeMethods } from './contract.ts';
import type { NodeReads, ProgramCalls, StartedNode } from './contract.ts';
import type { ThreadClock } from './environment.ts';
import { HandlerWatch } from './handler-watch.ts';
import { PortCalls, sentError, type SentError } from './port-calls.ts';
import { serveChannel } from './port-channel.ts';
import { shareLeadership } from './shared-leadership.ts';

export type HostOptions = Pick<
  RegistryNodeSetup,
  'log' | 'signal' | 'tls' | 'secret' | 'clusterName' | 'machines' | 'settings'
>;

/**
 * The started node. `handOverMs` is set for a replica, and `server` for a node with fixed peers.
 */
export interface ServedNode {
  readonly node: HoldfastNode & Stoppable;
  readonly server?: RunningServer;
  readonly peers?: NodeReads['peers'];
  readonly handOverMs?: number;
}

/** Starts the node with the user's options, but with this `log` and `signal`. */
export type StartNode = (replaced: Pick<HostOptions, 'log' | 'signal'>) => Promise<ServedNode>;

/** The result of `node.machine` has this internal method beside its public ones. */
interface ForwardsEffects {
  forwardEffects(port: MessagePort, limits: EffectLimits): Promise<void>;
}

export class NodeHost implements NodeCalls {
  readonly #hello: Hello;
  readonly #options: HostOptions;
  readonly #start: StartNode;
  readonly #program: PortCalls<ProgramCalls>;
  readonly #clock: ThreadClock;
  readonly #aborted = new AbortController();
  /**
   * The started node. `start` sets it and `#handlers`; until `start` resolves, the program calls
   * only `abortStart`.
   */
  #served!: ServedNode;
  #handlers!: HandlerWatch;

  constructor(clock: ThreadClock, hello: Hello, options: HostOptions, start: StartNode) {
    this.#hello = hello;
    this.#options = options;
    this.#start = start;
    this.#program = new PortCalls(hello.calls, this);
    this.#clock = clock;
  }

  announce(): void {
    this.#program.notify('serving');
  }

  async start(): Promise<StartedNode> {
    const { log: own, signal: given, clusterName = DEFAULT_CLUSTER_NAME } = { ...this.#options };
    const log = (level: LogLevel, line: string): void => {
      this.#program.notify('log', level, line);
      if (own) callGuarded('`log`', () => callLog(own, level, line));
    };
    const signal = AbortSignal.any([this.#aborted.signal, ...(given ? [given] : [])]);
    this.#served = await this.#start({ signal, ...(this.#hello.hasLog && { log }) });
    const { node, handOverMs } = this.#served;
    this.#handlers = new HandlerWatch(
      node,
      () => this.#program.call('ping'),
      () => "the state machines' side effects",
    );
    void new PortCalls(this.#hello.reads, readsOf(this.#served), this.#hello.responses);
    const { id, address } = node;
    const settings = {
      handOverMs,
      isEphemeral: node instanceof ClientNode && node.jobs.isEphemeral,
      requestTimeoutMs: this.#setting('requestTimeoutMs'),
      stopTimeoutMs: this.#setting('stopTimeoutMs'),
    };
    const tls = secretTls(this.#options) ?? this.#options.tls;
    const dnsServers = dnsServersInUse();
    return { id, address, status: node.status(), clusterName, tls, dnsServers, ...settings };
  }

  #setting(name: 'electionTimeoutMs' | 'requestTimeoutMs' | 'stopTimeoutMs'): number {
    return this.#options.settings?.[name] ?? defaultSettings[name]!;
  }

  abortStart(): void {
    this.#aborted.abort();
  }

  async run(): Promise<SentError | undefined> {
    const { node } = this.#served;
    shareLeadership(node as typeof node & LeadingNode, this.#setting('electionTimeoutMs'), {
      clock: this.#clock,
      memory: this.#hello.leadership,
      report: (term, number) => this.#program.notify('leadership', term, number),
    });
    const why = await node.stopped;
    return why && sentError(why);
  }

  invoke(method: keyof NodeMethods, ...args: unknown[]): unknown {
    const { node } = this.#served;
    return Reflect.apply(node[method], node, args);
  }

  openChannel(port: MessagePort): void {
    serveChannel(port, this.#served.server!.service.openChannel);
  }

  async handleEffects(name: string, port: MessagePort, limits: EffectLimits): Promise<void> {
    const { machines = {} } = this.#options;
    if (!Object.hasOwn(machines, name)) {
      const remedy = 'give `Holdfast.serveThread` its definition in `machines`';
      const text = `the node has no state machine ${name}: ${remedy}`;
      throw new HoldfastError('invalid-argument', text);
    }
    const definition = machines[name] as unknown as LocalDefinition<ForwardsEffects>;
    const machine = this.#served.node.machine(definition);
    await this.#handlers.during(machine.forwardEffects(port, limits));
  }

  announceLeaving(handOverMs: number): void {
    const { node } = this.#served;
    if (node instanceof ClientNode) node.announceLeaving(handOverMs);
  }

  hurryBackups(): void {
    const { node } = this.#served;
    if (node instanceof ClientNode) node.hurryBackups();
  }

  stop(plan: StopPlan): Promise<void> {
    const { node } = this.#served;
    node.stopper.shorten(plan);
    return node.stop({ handOver: plan.handOverMs });
  }
}

function readsOf({ node, server, peers }: ServedNode): NodeReads {
  return {
    status: () => node.status(),
    metrics: () => plainMetrics(node.metrics()),
    logLevel: () => node.logLevel,
    certificateExpiresAt: () => node.certificateExpiresAt,
    nodeKeys: () => server?.service.nodeKeys,
    peers: () => peers?.(),
    setLogLevel: (level) => void (node.logLevel = level),
    renewCertificates: (tls) => node.renewCertificates(tls),
  };
}
