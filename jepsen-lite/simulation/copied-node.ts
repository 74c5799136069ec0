/**
 * Simulates a cloned machine: a copy of a node runs beside it, with the same id and store, at
 * another address. No message of the copy may count for the node, since copy and original would
 * acknowledge and vote independently. The checks do not see the copy's messages, so a node that
 * counts one appears to lead or commit without a majority, and is reported.
 */
import type { WriteBatch } from '../../src/log-store/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost, HostObservers } from './host.ts';
import { SimulatedDisk } from './disk.ts';
import { Clock, SimulatedProcess } from './process-clock.ts';
import { SimulatedNode } from './node.ts';
import { ObservedStore } from './observed-store.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import { RandomSource, randomByTime } from './random.ts';
import { simulatedStore } from './stores.ts';
import { ignore, unobserved } from './unobserved.ts';

interface Copy {
  readonly of: SimulatedHost;
  readonly disk: SimulatedDisk;
  readonly address: string;
  node: SimulatedNode | undefined;
  /**
   * Whether the copy was rejected. From then on it must never take part again, even after restarts.
   */
  isRejected: boolean;
}

/** The copy restarts this many election timeouts after it has stopped. */
const AGAIN_TIMEOUTS = 3;

export class CopiedNodes {
  readonly #cluster: SimulatedCluster;
  #copy: Copy | undefined = undefined;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** The id of the node whose copy is running and has not been rejected yet. */
  get original(): string | undefined {
    return this.#copy?.isRejected === false ? this.#copy.of.id : undefined;
  }

  start(host: SimulatedHost): OperatorEffect {
    const why = this.#skipReason(host);
    if (why !== undefined) return nothing(why);
    const { id } = host;
    const disk = new SimulatedDisk(host.disk.options, new RandomSource(this.#randomOf(host)));
    disk.replace(host.disk.keepImage());
    const address = `${id}-copy:7400`;
    const copy: Copy = { of: host, disk, address, node: undefined, isRejected: false };
    this.#copy = copy;
    copy.node = this.#run(copy);
    this.#cluster.sometimes.met('storeCopied');
    return { targets: [id], undo: () => this.end() };
  }

  #randomOf({ id }: SimulatedHost): () => number {
    const { seed, world } = this.#cluster;
    return randomByTime(seed, `copy of ${id}`, () => world.now);
  }

  /**
   * Returns the reason why the node must not be copied now. All other nodes must already be
   * connected to the original, or they could not distinguish it from the copy.
   */
  #skipReason({ id, node, disk, peerAddress }: SimulatedHost): string | undefined {
    if (!this.#cluster.hasSimulatedDisks) return 'the stores are real';
    if (this.#copy !== undefined) return `${this.#copy.of.id} has a copy already`;
    if (node === undefined) return `${id} is down`;
    // If the original cannot respond, its peers would take the copy for a restart of it.
    const isStalled = node.incarnation.stalledUntil > this.#cluster.world.now;
    if (isStalled || disk.fault !== undefined) return `${id} may be paused`;
    if (this.#cluster.network.hasCuts) return 'links are cut';
    for (const other of this.#cluster.hosts.values()) {
      if (other.id === id) continue;
      const isKnown = other.node?.isConnectedTo(id) === true && node.isConnectedTo(other.id);
      if (!isKnown) return `${other.id} is not connected to ${id}`;
      const { members = {} } = other.node?.raft.status().membership ?? {};
      const isFound = members[id]?.address === peerAddress;
      if (!isFound) return `${other.id} does not know yet where ${id} is`;
    }
    return undefined;
  }

  /**
   * Ends the copy when its original has ended. Otherwise a copy that was not rejected yet would
   * take the node's place, with an old disk.
   */
  endBeside(id: string): void {
    if (this.original === id) this.end();
  }

  end(): void {
    this.#copy?.node?.end(false);
    this.#copy = undefined;
  }

  /**
   * Called when the copy has stopped by itself. Gives it time to record the reason in its store,
   * and then restarts it.
   */
  #rejected(copy: Copy, node: SimulatedNode): void {
    const { world, sometimes, configuration } = this.#cluster;
    const { electionTimeoutMs = 1_000 } = configuration.settings;
    world.after(AGAIN_TIMEOUTS * electionTimeoutMs, () => {
      if (this.#copy !== copy || copy.node !== node) return;
      node.end(false);
      copy.disk.crash(false);
      copy.isRejected = true;
      sometimes.met('copyRefused');
      copy.node = this.#run(copy);
    });
  }

  #run(copy: Copy): SimulatedNode {
    const { of: host, disk, address } = copy;
    const { id, newestLevel, holdsLevel } = host;
    const { world, network, configuration } = this.#cluster;
    const random = this.#randomOf(host);
    const clock = new Clock(world, 1_000_000 * random());
    const incarnation = new SimulatedProcess(world, `copy of ${id}`, { clock, random });
    const observers = this.#unobserved();
    const peers = host.isInitialMember ? this.#cluster.initialMembers : new Map<NodeId, string>();
    const node: SimulatedNode = new SimulatedNode({
      id,
      address,
      newestLevel,
      holdsLevel,
      peers: peers.has(id) ? new Map(peers).set(id, address) : peers,
      certificate: host.certificate,
      world,
      incarnation,
      network,
      store: new ObservedStore(simulatedStore(disk, incarnation, world), {
        world,
        incarnation,
        real: undefined,
        observer: observers.store,
      }),
      settings: configuration.settings,
      application: this.#cluster.createApplication(),
      machine: observers.machine,
      traffic: observers.network,
      watching: (raft) => raft,
      restartEmpty: () => {},
      leaderChanged: () => {},
      failed: () => this.#rejected(copy, node),
    });
    return node;
  }

  #unobserved(): HostObservers {
    const { messages, world, trace } = this.#cluster;
    const traced = ({ entries }: WriteBatch): void => {
      trace.add(world.now);
      trace.add(entries?.at(-1)?.index ?? 0);
    };
    const { store, machine } = unobserved();
    return {
      store: { ...store, asked: traced },
      machine,
      network: {
        sent: (message) => messages.sent(message, world.now),
        delivered: ignore,
        lost: ignore,
        repeated: ignore,
        rejected: ignore,
        acceptedDamage: ignore,
      },
    };
  }
}
