/** A cluster on virtual time, network and disks: start, crash, cut, wipe, and look inside. */
import type { HoldfastError } from '../../../src/base/index.ts';
import { createNode, defaultSettings } from '../../../src/node/index.ts';
import type {
  CallResult,
  Consistency,
  Environment,
  LeaderSide,
  NodeOptions,
  NodeSettings,
  NodeStatus,
  RaftNode,
} from '../../../src/node/index.ts';
import { contentOf } from '../../../src/log-store/index.ts';
import type { NodeId } from '../../../src/raft/index.ts';
import { MemoryNetwork, MemoryTransport } from '../../transport/support/memory-network.ts';
import { Disk, DiskStore } from './disk.ts';
import { bytes, CountingMachine, text } from './machine.ts';
import type { Applied } from './machine.ts';
import { FaultyTransport } from './wire.ts';
import type { WireFaults } from './wire.ts';
import { SimulatedProcess } from '../../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../../jepsen-lite/simulation/world.ts';

export interface ClusterOptions {
  readonly seed?: number;
  readonly logBudget?: NodeOptions['logBudget'];
  readonly settings?: Partial<NodeSettings>;
  /** What one node, by name, is started with beside `settings`. */
  readonly settingsOf?: (name: string) => Partial<NodeSettings>;
  readonly leaderSide?: (id: string) => LeaderSide;
  /** Another cluster whose network and clock this one shares. */
  readonly beside?: Cluster;
  readonly onApply?: (node: string, applied: Applied) => void;
  /** Receives the lines of all nodes, those of level `debug` too unless `logsDebug` is false. */
  readonly log?: Environment['log'];
  readonly logsDebug?: boolean;
  readonly isObserved?: (name: string) => boolean;
}

/** One run of a node in the cluster, from its start until it stops. */
export interface Instance {
  readonly id: NodeId;
  readonly life: SimulatedProcess;
  readonly node: RaftNode;
  readonly machine: CountingMachine;
  readonly transport: FaultyTransport;
  readonly started: Promise<void>;
  /** Settled outcome of `start`. */
  startError: unknown;
  isStarted: boolean;
  fatal: HoldfastError | undefined;
}

/** A call that a test waits for. */
export interface Call {
  result: CallResult | undefined;
  /** How often the call was settled: never more than once. */
  results: number;
}

export interface StartOverrides extends Pick<
  NodeOptions,
  'newestLevel' | 'holdLevel' | 'notes' | 'downtime' | 'service'
> {
  readonly address?: string;
  readonly clusterName?: string;
  /** The node's id where that is not its name, as of a process on a copied disk. */
  readonly id?: string;
  readonly joins?: NodeOptions['joins'];
  /** The version of the state machine that the node knows. */
  readonly version?: number;
  /** In place of the machine that counts commands. */
  readonly stateMachine?: NodeOptions['stateMachine'];
}

export const id = (name: string): NodeId => name as NodeId;

export class Cluster {
  readonly world: World;
  readonly network: MemoryNetwork;
  readonly faults: WireFaults = { delayMs: 0, loss: 0, repeat: 0 };
  readonly disks: Map<string, Disk> = new Map();
  readonly instances: Map<string, Instance> = new Map();
  readonly peers: ReadonlyMap<NodeId, string>;
  readonly #options: ClusterOptions;

  constructor(names: readonly string[], options: ClusterOptions = {}) {
    this.#options = options;
    const { beside } = options;
    this.world = beside?.world ?? new World(options.seed);
    const { world } = this;
    this.network =
      beside?.network ??
      new MemoryNetwork({
        environment: {
          defer: (callback) => world.at(world.now, callback),
          setTimer: (delayMs, callback) => {
            let live = true;
            world.after(delayMs, () => {
              if (live) callback();
            });
            return () => {
              live = false;
            };
          },
        },
      });
    this.peers = new Map(names.map((name) => [id(name), `${name}:1`]));
  }

  disk(name: string): Disk {
    let disk = this.disks.get(name);
    if (disk === undefined) {
      disk = new Disk();
      this.disks.set(name, disk);
    }
    return disk;
  }

  start(
    name: string,
    peers: ReadonlyMap<NodeId, string> = this.peers,
    overrides: StartOverrides = {},
  ): Instance {
    const life = new SimulatedProcess(this.world, name);
    const address = overrides.address ?? peers.get(id(name)) ?? `${name}:1`;
    const inner = new MemoryTransport({ network: this.network, address });
    const transport = new FaultyTransport(inner, this.world, life, this.faults);
    const { leaderSide, onApply, log, logsDebug = true } = this.#options;
    if (log !== undefined) Object.assign(life, { log, logsDebug });
    const machine = new CountingMachine(leaderSide?.(name), overrides.version);
    if (onApply !== undefined) machine.onApply = (applied) => onApply(name, applied);
    const node = createNode({
      id: id(overrides.id ?? name),
      clusterName: overrides.clusterName ?? 'test',
      ...levelOptions(overrides),
      address,
      peers,
      joins: overrides.joins,
      notes: overrides.notes,
      downtime: overrides.downtime,
      service: overrides.service,
      isObserved: () => this.#options.isObserved?.(name) ?? true,
      store: new DiskStore(this.disk(name), this.world, life),
      transport,
      stateMachine: overrides.stateMachine ?? machine,
      environment: life,
      logBudget: this.#options.logBudget,
      settings: {
        ...defaultSettings,
        checkInvariants: true,
        ...this.#options.settings,
        ...this.#options.settingsOf?.(name),
      },
      onFatal: (error) => {
        instance.fatal = error;
      },
    });
    const instance: Instance = {
      id: id(overrides.id ?? name),
      life,
      node,
      machine,
      transport,
      started: node.start(),
      startError: undefined,
      isStarted: false,
      fatal: undefined,
    };
    void this.#watchStart(instance);
    this.instances.set(name, instance);
    return instance;
  }

  async #watchStart(instance: Instance): Promise<void> {
    try {
      await instance.started;
      instance.isStarted = true;
    } catch (error) {
      instance.startError = error;
    }
  }

  /** Starts all nodes and waits for a leader. */
  async startAll(): Promise<Instance> {
    for (const name of this.peers.keys()) this.start(name);
    return this.leader();
  }

  at(name: string): Instance {
    return this.instances.get(name)!;
  }

  status(name: string): NodeStatus {
    return this.at(name).node.status();
  }

  /** Simulates a power failure: the process stops at once, and what was not durable is lost. */
  async crash(name: string): Promise<void> {
    const instance = this.at(name);
    instance.life.end();
    this.instances.delete(name);
    const disk = this.disk(name);
    disk.waiting = [];
    await instance.transport.close();
    // A store that was being opened can be closed only after that.
    for (let closed = false; !closed;) {
      await World.settled();
      closed = await disk.inner.close().then(
        () => true,
        () => false,
      );
    }
  }

  async stop(name: string): Promise<void> {
    const instance = this.at(name);
    let stopped = false;
    const stopping = (async () => {
      await instance.node.stop();
      stopped = true;
    })();
    await this.world.until(`${name} stops`, () => stopped);
    await stopping;
    instance.life.end();
    this.instances.delete(name);
  }

  async wipe(name: string): Promise<void> {
    if (this.instances.has(name)) await this.crash(name);
    this.disks.delete(name);
  }

  /** Gives `to` a disk with all that the disk of `from` holds; neither may be running. */
  async copyDisk(from: string, to: string): Promise<void> {
    const [source, target] = [this.disk(from).inner, new Disk()];
    const { storeId } = await source.open({ newStoreId: 'unused' });
    const { metadata, snapshot, entries } = await source.dump();
    const reader = await source.openSnapshot();
    await target.inner.open({ newStoreId: storeId });
    if (snapshot !== undefined) await target.inner.saveSnapshot(snapshot, contentOf(reader!));
    await target.inner.write({ metadata, entries });
    await source.close();
    await target.inner.close();
    this.disks.set(to, target);
  }

  running(): Instance[] {
    return [...this.instances.values()];
  }

  currentLeader(): Instance | undefined {
    const leaders = this.running().filter(({ node }) => node.status().role === 'leader');
    let newest: Instance | undefined;
    for (const one of leaders) {
      if (newest === undefined || one.node.status().term > newest.node.status().term) newest = one;
    }
    return newest;
  }

  /** Waits until one leads and every other running member follows it. */
  async leader(among: readonly string[] = [...this.instances.keys()]): Promise<Instance> {
    let found: Instance | undefined;
    await this.world.until('a leader for all', () => {
      found = this.currentLeader();
      return (
        found !== undefined &&
        among.includes(found.id) &&
        among.every((name) => this.status(name).leader === found!.id)
      );
    });
    return found!;
  }

  follower(): Instance {
    return this.running().find(({ node }) => node.status().role === 'follower')!;
  }

  propose(instance: Instance, command: string, timeoutMs?: number): Call {
    const call: Call = { result: undefined, results: 0 };
    instance.node.propose(
      bytes(command),
      (result) => {
        call.result = result;
        call.results += 1;
      },
      timeoutMs === undefined ? {} : { timeoutMs },
    );
    return call;
  }

  async write(instance: Instance, command: string): Promise<string> {
    const call = this.propose(instance, command);
    await this.world.until(`${command} is answered`, () => call.result !== undefined);
    return resultOf(call);
  }

  /** Reads how often a command was applied, at the consistency asked for. */
  read(instance: Instance, command: string, consistency: Consistency, timeoutMs?: number): Call {
    const call: Call = { result: undefined, results: 0 };
    instance.node.readBarrier(
      consistency,
      (error) => {
        call.results += 1;
        call.result =
          error === undefined
            ? { type: 'ok', payload: instance.machine.query(bytes(command)) }
            : { type: 'error', error };
      },
      timeoutMs === undefined ? {} : { timeoutMs },
    );
    return call;
  }

  async settled(...calls: Call[]): Promise<void> {
    await this.world.until('calls are answered', () => calls.every((one) => one.results > 0));
  }

  cut(a: string, b: string): void {
    this.network.cut(id(a), id(b));
    this.network.cut(id(b), id(a));
  }

  isolate(name: string): void {
    for (const other of this.instances.keys()) if (other !== name) this.cut(name, other);
  }

  heal(): void {
    this.network.healAll();
  }

  /** Waits until all running nodes have applied the same and equal state. */
  async converged(): Promise<void> {
    await this.world.until('all states are equal', () => {
      const running = this.running();
      const { appliedIndex } = running[0]!.node;
      if (running.some(({ node }) => node.appliedIndex !== appliedIndex)) return false;
      if (running.some(({ node }) => node.status().commitIndex !== appliedIndex)) return false;
      const states = running.map(({ machine }) => machine.digest());
      return states.every((state) => state === states[0]);
    });
  }

  async stopAll(): Promise<void> {
    for (const name of this.peers.keys()) if (this.instances.has(name)) await this.crash(name);
  }
}

export function resultOf(call: Call): string {
  const { result } = call;
  if (result === undefined) return 'pending';
  if (result.type === 'ok') return text(result.payload);
  return `${result.error.code} ${result.error.outcome}`;
}

function levelOptions({ newestLevel, holdLevel = false }: StartOverrides): Partial<NodeOptions> {
  return newestLevel === undefined ? { holdLevel } : { holdLevel, newestLevel };
}
