/** One process of a user: a client, or a program with a node in it. */
import { unreachable } from '../../../src/base/index.ts';
import { clientOn } from '../../../src/client/client-on-route.ts';
import type { Jobs, Registry, RegistryOptions } from '../../../src/client/index.ts';
import type { OtherNodes } from '../../../src/client/link/detour.ts';
import type { OwnNode } from '../../../src/client/link/own-endpoint.ts';
import { registrySettings, type RegistrySettings } from '../../../src/client/values/settings.ts';
import type { Backend, BackendFacts, OpenBackend } from '../../../src/embed/backends/backend.ts';
import type { NodeLeadership } from '../../../src/embed/leaderships.ts';
import { StartedNode } from '../../../src/embed/registry-node.ts';
import type { ThreadRoute } from '../../../src/embed/thread/environment.ts';
import { hasWorker, type ProgramFault, type ProgramKind } from '../../checkers/callers/records.ts';
import { OWN_TTL_MS, type Program } from '../../workloads/holds/programs.ts';
import type { SimulatedClient } from '../client-network.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { SimulatedNode } from '../node.ts';
import { randomByTime } from '../random.ts';
import { backendOf } from './nodes.ts';
import { ProgramThread } from './thread.ts';
import { SimulatedWorker } from './worker.ts';

const OPTIONS = { requestTimeout: 1_000, sessionTtl: OWN_TTL_MS };
/** The option `drainTimeout`. */
const SERVICE_DRAIN_MS = 300;

/** Injects the faults that hit the nodes of programs. Each returns false if it is not possible. */
export interface NodeFaults {
  readonly areActive: boolean;
  pauseNode(node: SimulatedNode, forMs: number): boolean;
  /** Ends the node, and restarts it soon. */
  endNode(node: SimulatedNode): boolean;
  transfer(): boolean;
}

export interface ProgramParts {
  readonly name: string;
  readonly kind: ProgramKind;
  readonly cluster: SimulatedCluster;
  readonly faults: NodeFaults;
  /** The run's client whose network the program uses. Without a node, it also shares its pauses. */
  readonly client: SimulatedClient;
  readonly node: SimulatedNode | undefined;
  /** Replaces the usual options of its client. */
  readonly options?: RegistryOptions | undefined;
  /** The only node that its network client calls. */
  readonly only?: string | undefined;
  readonly isHasty?: boolean | undefined;
  /** Whether its node keeps running when it exits. */
  readonly sparesNode?: boolean;
}

export class SimulatedProgram implements Program {
  readonly name: string;
  readonly kind: ProgramKind;
  readonly node: string | undefined;
  readonly ended: Promise<void>;
  /** Set by `start`. */
  registry!: Registry;
  jobs!: Jobs;
  failure: string | undefined = undefined;
  readonly #parts: ProgramParts;
  readonly #thread: ProgramThread;
  readonly #atEnd: (() => void)[] = [];
  readonly #settings: RegistrySettings;
  #hosted: StartedNode | undefined = undefined;

  constructor(parts: ProgramParts) {
    const { name, kind, node, client } = parts;
    this.name = name;
    this.kind = kind;
    this.node = node?.id;
    this.#parts = parts;
    this.#settings = registrySettings(parts.options ?? OPTIONS);
    const process = node?.incarnation ?? client.incarnation;
    // With a Worker, the node's process stands for that thread: when it pauses, the Worker sticks.
    // Only a frozen process stops both threads.
    this.#thread = this.#newThread(name, () =>
      hasWorker(kind) && (!process.isFrozen || process.over) ? undefined : process,
    );
    this.#thread.isHasty = parts.isHasty === true;
    this.ended = new Promise((resolve) => this.#atEnd.push(resolve));
  }

  get isOver(): boolean {
    return this.#thread.over;
  }

  /** Resolves to false if the process, or its Worker, has ended before the start was over. */
  async start(): Promise<boolean> {
    const { node } = this.#parts;
    if (node === undefined) {
      const { registry } = clientOn(this.#connect(this.#thread), this.#thread, this.#settings);
      this.registry = registry;
      this.jobs = registry.jobs;
      return true;
    }
    const hosted = await Promise.race([this.#host(node), this.ended]);
    if (hosted === undefined) return false;
    this.#hosted = hosted;
    this.registry = hosted.registry;
    this.jobs = hosted.jobs;
    void hosted.stopped.then((why) => (this.failure = why?.code));
    return true;
  }

  async #host(node: SimulatedNode): Promise<StartedNode | undefined> {
    if (hasWorker(this.kind)) return await this.#hostInWorker(node);
    const thread = this.#thread;
    node.onEnd = () => this.#end();
    const others = this.#parts.client.othersOf(node.id, thread);
    this.#atEnd.push(() => others?.channels.forEach((channel) => channel.close()));
    const backend = this.#backendOf(node, thread, others);
    const events = { signal: new AbortController().signal, hosts: () => undefined };
    return this.#nodeOn(await backend.open(events), backend);
  }

  #backendOf(node: SimulatedNode, thread: ProgramThread, others?: OtherNodes): Backend {
    const isReplica = this.kind === 'replica' || this.kind === 'replicaInWorker';
    return backendOf(isReplica ? 'replica' : 'fixed', {
      node,
      thread,
      settings: this.#settings,
      connect: (own) => this.#connect(thread, own),
      others,
      transfer: () => this.#parts.faults.transfer(),
    });
  }

  #nodeOn(opened: OpenBackend, facts: BackendFacts): StartedNode {
    const thread = this.#thread;
    const log = { warn: (line: string) => thread.log('warn', line) };
    const clock = { environment: thread, timers: thread.timers };
    const parts = { name: this.name, settings: this.#settings, ...clock, log };
    return new StartedNode(opened, facts, parts);
  }

  async #hostInWorker(node: SimulatedNode): Promise<StartedNode | undefined> {
    const { name, cluster, faults } = this.#parts;
    const program = this.#thread;
    const thread = this.#newThread(`Worker of ${name}`, () => node.incarnation);
    const { electionTimeoutMs = 1_000 } = {
      ...cluster.configuration.settings,
      ...cluster.at(node.id).settings,
    };
    const worker = new SimulatedWorker({
      thread,
      program,
      settings: this.#settings,
      connect: (own) => this.#connect(program, own),
      backend: this.#backendOf(node, thread),
      electionTimeoutMs,
      terminate: () => void faults.endNode(node),
    });
    node.onEnd = (isMachineOff) => {
      if (isMachineOff || node.incarnation.isFrozen) this.#end();
      else worker.died();
    };
    // A Worker that dies meanwhile makes the start reject.
    const opened = await worker.start().catch((error: unknown) => {
      if (!node.incarnation.over) throw error;
      return undefined;
    });
    return opened && this.#nodeOn(opened, opened.facts);
  }

  #newThread(name: string, follows: ConstructorParameters<typeof ProgramThread>[3]): ProgramThread {
    const { world, seed } = this.#parts.cluster;
    const random = randomByTime(seed, name, () => world.now);
    const thread = new ProgramThread(world, name, random, follows);
    this.#atEnd.push(() => thread.end());
    return thread;
  }

  /** Returns the route of a network client. */
  #connect(thread: ProgramThread, own?: OwnNode): ThreadRoute {
    const { client: machine, options = OPTIONS, only } = this.#parts;
    const { disconnect, ...route } = machine.connect(thread, options, { only, own });
    this.#atEnd.push(disconnect);
    return route;
  }

  leaderships(): AsyncIterable<NodeLeadership> | undefined {
    return this.#hosted?.leaderships();
  }

  date(): number {
    return Math.floor(this.#thread.date());
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#thread.setTimer(ms, resolve));
  }

  setTimer(ms: number, callback: () => void): void {
    this.#thread.setTimer(ms, callback);
  }

  /** Half of the programs with a node stop as at a signal: their service drains first. */
  async stop(): Promise<void> {
    const hosted = this.#hosted;
    if (hosted === undefined) return await this.registry.close();
    if (this.#thread.random() < 0.5) {
      hosted.stopper.prepare(hosted.stopper.planAtSignal(SERVICE_DRAIN_MS));
      await this.pause(this.#thread.random() * SERVICE_DRAIN_MS);
    }
    await hosted.stop();
  }

  inject(fault: ProgramFault, forMs: number): boolean {
    const { node, kind, faults, cluster } = this.#parts;
    if (!faults.areActive || this.isOver) return false;
    switch (fault) {
      case 'pause':
        if (node !== undefined && !hasWorker(kind)) return faults.pauseNode(node, forMs);
        this.#thread.pause(cluster.world.now + forMs, false);
        return true;
      case 'workerSticks':
        return hasWorker(kind) && faults.pauseNode(node!, forMs);
      case 'workerDies':
        return hasWorker(kind) && faults.endNode(node!);
      default:
        return unreachable(fault);
    }
  }

  exit(): void {
    const { node, faults, sparesNode } = this.#parts;
    this.leave();
    if (node !== undefined && sparesNode !== true) faults.endNode(node);
  }

  leave(): void {
    const { node } = this.#parts;
    this.#end();
    if (node !== undefined) node.onEnd = node.onLeadership = undefined;
  }

  #end(): void {
    this.#parts.cluster.world.wakeFully();
    for (const end of this.#atEnd.splice(0)) end();
  }
}
