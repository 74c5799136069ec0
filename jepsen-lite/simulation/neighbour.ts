/**
 * A second cluster in the same network, with the same name. It must never merge with the cluster
 * under test, though its hosts may move there. It has its own client, whose acknowledged writes
 * must still exist at the end.
 */
import type { Registry } from '../../src/client/index.ts';
import { ClientNetwork } from './client-network.ts';
import { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import type { SimulatedProcess } from './process-clock.ts';
import { observersOfMovedHost } from './moved-host.ts';
import { Operator } from './operator.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';

const NODES = 3;
/** The prefix of the neighbouring cluster's node names. */
const PREFIX = 'm';
/** The most keys that the neighbouring cluster's client writes and reads back. */
const MAX_KEYS = 200;

export const neighbourNames: readonly string[] = Array.from(
  { length: NODES },
  (_, i) => `${PREFIX}${i + 1}`,
);

export class Neighbour {
  readonly cluster: SimulatedCluster;
  readonly clients: ClientNetwork;
  readonly operator: Operator;
  readonly #main: SimulatedCluster;
  readonly #admit: (host: SimulatedHost) => OperatorEffect;
  readonly #incarnation: SimulatedProcess;
  readonly #registry: Registry;
  readonly #acknowledged: string[] = [];
  #isStopped = false;
  /** Whether every acknowledged write was read back. */
  isDone = false;

  /** @param admit adds a running host to the main cluster */
  constructor(main: SimulatedCluster, admit: (host: SimulatedHost) => OperatorEffect) {
    const { configuration, seed } = main;
    const [disk] = configuration.disks;
    const { newestLevels: _, ...known } = configuration;
    const own = { ...known, nodes: NODES, disks: neighbourNames.map(() => disk!), clockRates: [] };
    this.#main = main;
    this.#admit = admit;
    this.cluster = new SimulatedCluster(seed, own, {}, { near: main, prefix: PREFIX });
    this.clients = new ClientNetwork(this.cluster);
    this.operator = new Operator(this.cluster, this.clients);
    const { incarnation, registry } = this.clients.add(neighbourNames);
    this.#incarnation = incarnation;
    this.#registry = registry;
  }

  start(): void {
    for (const id of neighbourNames) this.cluster.start(id);
    this.cluster.world.wake();
    void this.#work();
  }

  /**
   * Moves a host: it leaves without a membership change in this cluster, and joins the main one
   * with an empty disk.
   */
  move(id: string): OperatorEffect {
    const host = this.cluster.at(id);
    const why = this.operator.lossSkipReason(host);
    if (why !== undefined) return nothing(why);
    if (this.#main.hosts.size > this.#main.configuration.nodes) {
      return nothing('a node has joined already');
    }
    this.operator.leave([id]);
    this.operator.end(id, false);
    this.cluster.empty(id);
    const moved = this.#main.addHost(this.#main.configuration.disks[0]!, false, host.id);
    moved.left = this.cluster;
    moved.observers = observersOfMovedHost(this.#main, moved, this.cluster, host);
    this.#main.sometimes.met('hostMoved');
    return this.#admit(moved);
  }

  /** Ends all faults of this cluster; hosts that left stay away. */
  heal(): void {
    this.#isStopped = true;
    for (const id of neighbourNames) {
      if (!this.#main.hosts.has(id)) this.operator.heal(id);
    }
  }

  #pause(): Promise<void> {
    const { electionTimeoutMs = 1_000 } = this.cluster.configuration.settings;
    return new Promise((resolve) => {
      this.#incarnation.setTimer(electionTimeoutMs / 4, resolve);
    });
  }

  async #work(): Promise<void> {
    for (let i = 0; !this.#isStopped; i++) {
      const key = `kept-${i % MAX_KEYS}`;
      const isThere = await this.#registry.put(key, String(i)).then(
        () => true,
        () => false,
      );
      if (isThere && i < MAX_KEYS) this.#acknowledged.push(key);
      await this.#pause();
    }
    for (const key of this.#acknowledged) await this.#find(key);
    this.isDone = true;
  }

  /** Checks that an acknowledged key exists, retrying the read until it succeeds. */
  async #find(key: string): Promise<void> {
    const { violations } = this.cluster;
    while (!violations.isOver) {
      const found = await this.#registry.get(key).then(
        (value) => ({ value }),
        () => undefined,
      );
      if (found === undefined) {
        await this.#pause();
        continue;
      }
      if (found.value !== undefined) return;
      const text = `the cluster of ${neighbourNames.join(', ')} acknowledged ${key} and lacks it`;
      violations.report('neighbour', text, neighbourNames);
    }
  }
}
