/** One process of a user: a client, or a program with a node in it. */
import { unreachable } from '../../../src/base/index.ts';
import type { NodeBoundClient } from '../../../src/client/connect.ts';
import type { Jobs, Registry, RegistryOptions } from '../../../src/client/index.ts';
import { registrySettings, type ConnectSettings } from '../../../src/client/values/settings.ts';
import type { NodeLeadership } from '../../../src/embed/leaderships.ts';
import { hasWorker, type ProgramFault, type ProgramKind } from '../../checkers/callers/records.ts';
import { OWN_TTL_MS, type Program } from '../../workloads/holds/programs.ts';
import type { SimulatedClient } from '../client-network.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { SimulatedNode } from '../node.ts';
import { randomByTime } from '../random.ts';
import { embeddedNode, MemberReplica, type HostedNode } from './nodes.ts';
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
  #hosted: HostedNode | undefined = undefined;

  constructor(parts: ProgramParts) {
    const { name, kind, node, client } = parts;
    this.name = name;
    this.kind = kind;
    this.node = node?.id;
    this.#parts = parts;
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
      ({ registry: this.registry, jobs: this.jobs } = this.#connect(this.#thread));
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

  async #host(node: SimulatedNode): Promise<HostedNode | undefined> {
    const { kind, name, cluster, faults } = this.#parts;
    const program = this.#thread;
    const settings = registrySettings(this.#parts.options ?? OPTIONS);
    const connect = ({ own }: ConnectSettings): NodeBoundClient => this.#connect(program, own);
    const transfer = (): boolean => faults.transfer();
    if (!hasWorker(kind)) {
      node.onEnd = () => this.#end();
      const others = this.#parts.client.othersOf(node.id, program);
      this.#atEnd.push(() => others?.channels.forEach((channel) => channel.close()));
      const parts = { node, thread: program, settings, connect, transfer, others };
      return kind === 'replica' ? new MemberReplica(parts) : embeddedNode(parts);
    }
    const thread = this.#newThread(`Worker of ${name}`, () => node.incarnation);
    const { electionTimeoutMs = 1_000 } = {
      ...cluster.configuration.settings,
      ...cluster.at(node.id).settings,
    };
    const worker = new SimulatedWorker({
      node,
      thread,
      program,
      settings,
      connect,
      transfer,
      connectInWorker: () => this.#connect(thread),
      isReplica: kind === 'replicaInWorker',
      electionTimeoutMs,
      terminate: () => void faults.endNode(node),
    });
    node.onEnd = (isMachineOff) => {
      if (isMachineOff || node.incarnation.isFrozen) this.#end();
      else worker.died();
    };
    // A Worker that dies meanwhile makes the start reject.
    return await worker.start().catch((error: unknown) => {
      if (!node.incarnation.over) throw error;
      return undefined;
    });
  }

  #newThread(name: string, follows: ConstructorParameters<typeof ProgramThread>[3]): ProgramThread {
    const { world, seed } = this.#parts.cluster;
    const random = randomByTime(seed, name, () => world.now);
    const thread = new ProgramThread(world, name, random, follows);
    this.#atEnd.push(() => thread.end());
    return thread;
  }

  /** Returns a network client with the members that a `ClientNode` uses for locks. */
  #connect(thread: ProgramThread, own?: ConnectSettings['own']): NodeBoundClient {
    const { client: machine, options = OPTIONS, only } = this.#parts;
    const { registry, link, disconnect } = machine.connect(thread, options, { only, own });
    this.#atEnd.push(disconnect);
    const client: Pick<NodeBoundClient, 'registry' | 'jobs' | 'close' | 'nodeFailed'> = {
      registry,
      jobs: registry.jobs,
      close: () => registry.close(),
      nodeFailed: (why) => link.giveUp(`its node stopped: ${why}`),
    };
    return client as NodeBoundClient;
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
