/** The nodes of a cluster, each with its own build, which is replaced during the run. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../../jepsen-lite/real/guard.ts';
import { ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import {
  connect,
  statusOf,
  type HoldfastClient,
  type StatusReport,
} from '../../src/client/index.ts';
import { cliOf, type Build } from './builds.ts';

export type Store = 'sqlite' | 'level';
/** A clean stop, or a crash. */
export type Ending = 'SIGTERM' | 'SIGKILL';

export interface NodesParts {
  readonly store: Store;
  readonly directory: string;
  readonly guard: Guard;
  /** The initial build of every node. */
  readonly from: Build;
}

const NODES = 3;
/** Snapshots come often, so that each release restores those of the other, and is sent them. */
const SETTINGS = ['snapshotEveryEntries=300', 'trailingEntries=50', 'snapshotChunkBytes=4096'];
const PATIENCE_MS = 60_000;
const LOOK_PATIENCE_MS = 1_000;
const POLL_MS = 50;
const LINES_SHOWN = 5;

export class Nodes {
  readonly cluster: ProcessCluster;
  readonly #builds: Map<string, Build>;
  readonly #ending = new Set<string>();
  /** Nodes started with a build that is expected to fail. */
  readonly #mayFail = new Set<string>();
  /** Nodes that exited unexpectedly, and their last output. */
  readonly #unexpected: string[] = [];

  private constructor(cluster: ProcessCluster, build: Build) {
    this.cluster = cluster;
    this.#builds = new Map(cluster.ids.map((id) => [id, build]));
  }

  /** Resolves when the nodes have bootstrapped a cluster. */
  static async start({ store, directory, guard, from }: NodesParts): Promise<Nodes> {
    let nodes: Nodes | undefined;
    const buildOf = (id: string): Build => nodes?.buildOf(id) ?? from;
    const cluster = await ProcessCluster.prepare({
      nodes: NODES,
      store,
      directory,
      guard,
      clusterName: `upgrade-${randomUUID()}`,
      isDetached: true,
      cliOf: (id) => cliOf(buildOf(id)),
      serveArguments: ['--hold-level', '--set', ...SETTINGS],
      onExit: (id, code) => nodes?.exited(id, code),
    });
    nodes = new Nodes(cluster, from);
    try {
      for (const id of cluster.ids) cluster.startNode(id);
      await nodes.leader();
      return nodes;
    } catch (error) {
      await nodes.stop();
      throw error;
    }
  }

  buildOf(id: string): Build {
    return this.#builds.get(id)!;
  }

  exited(id: string, code: number | null): void {
    if (this.#mayFail.has(id) && code !== 0) return;
    // Null: it was killed.
    if (this.#ending.has(id) && (code === 0 || code === null)) return;
    const lines = this.cluster.log(id).slice(-LINES_SHOWN).join('\n');
    this.#unexpected.push(`${id}, ${this.buildOf(id).name}, with code ${code}:\n${lines}`);
  }

  /** Waits for a leader, and returns its status. */
  async leader(): Promise<StatusReport> {
    return await this.#until('a leader', async () => {
      const statuses = await this.#statuses(this.cluster.ids);
      return statuses
        .filter(({ role }) => role === 'leader')
        .toSorted((a, b) => b.term - a.term)[0];
    });
  }

  /** Resolves when the node serves clients again, and has applied what was committed meanwhile. */
  async restart(id: string, ending: Ending, build: Build = this.buildOf(id)): Promise<void> {
    await this.#end(id, ending);
    this.#builds.set(id, build);
    this.cluster.startNode(id);
    const { commitIndex } = await this.leader();
    await this.#until(`node ${id}, ${build.name}, to catch up`, async () => {
      const [status] = await this.#statuses([id]);
      return status !== undefined && status.appliedIndex >= commitIndex ? status : undefined;
    });
    await this.withClient([id], ({ registry }) => registry.put(`restarted/${id}`, build.name));
  }

  async #end(id: string, ending: Ending): Promise<void> {
    this.#ending.add(id);
    const ended = this.cluster.signal(id, ending);
    await this.#ended(id);
    await ended;
    this.#ending.delete(id);
  }

  async #ended(id: string): Promise<void> {
    const look = async (): Promise<true | undefined> => !this.cluster.isRunning(id) || undefined;
    await this.#until(`node ${id} to end`, look);
  }

  /**
   * Starts the node with a build that cannot read its data, waits until that exits, and restarts
   * the node with its previous build.
   */
  async rejectsDataOf(id: string, build: Build): Promise<void> {
    const own = this.buildOf(id);
    await this.#end(id, 'SIGTERM');
    this.#builds.set(id, build);
    this.#mayFail.add(id);
    this.cluster.startNode(id);
    await this.#ended(id);
    this.#mayFail.delete(id);
    await this.restart(id, 'SIGTERM', own);
  }

  /** Transfers leadership to this node. */
  async lead(id: string): Promise<void> {
    if ((await this.leader()).id === id) return;
    await this.withClient(this.cluster.ids, (client) => client.transfer(id));
    await this.#until(`node ${id} to lead`, async () => {
      const leader = await this.leader();
      return leader.id === id ? leader : undefined;
    });
  }

  /** The client connects to these nodes first, and then finds the leader. */
  async withClient<T>(
    ids: readonly string[],
    use: (client: HoldfastClient) => Promise<T>,
  ): Promise<T> {
    const { clusterName } = this.cluster;
    const endpoints = ids.map((id) => this.cluster.endpoint(id));
    await using client = await connect({ endpoints, clusterName, requestTimeout: PATIENCE_MS });
    return await use(client);
  }

  /** The statuses of the nodes that respond. */
  async #statuses(ids: readonly string[]): Promise<readonly StatusReport[]> {
    const { clusterName } = this.cluster;
    const endpoints = ids.map((id) => this.cluster.endpoint(id));
    const responses = await statusOf({ endpoints, clusterName, requestTimeout: LOOK_PATIENCE_MS });
    return responses.flatMap(({ status }) => (status === undefined ? [] : [status]));
  }

  /** @throws when it takes too long, or a node has ended by itself */
  async #until<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
    const deadline = performance.now() + PATIENCE_MS;
    for (;;) {
      const found = await ask();
      if (found !== undefined) return found;
      this.checkEnds();
      if (performance.now() > deadline) throw new Error(`waited ${PATIENCE_MS} ms for ${what}`);
      await sleep(POLL_MS);
    }
  }

  /** @throws when a node exited unexpectedly */
  checkEnds(): void {
    const [ended] = this.#unexpected;
    if (ended !== undefined) throw new Error(`a node ended by itself: ${ended}`);
  }

  /** @throws when replicas differ, or cannot be compared */
  async verify(): Promise<void> {
    const { members } = await this.withClient(this.cluster.ids, (client) => client.verify());
    const others = members.filter(({ state }) => state !== 'equal');
    const texts = others.map(({ id, state, note }) => `${id} is ${state} ${note}`);
    if (others.length > 0) throw new Error(texts.join('; '));
  }

  async stop(): Promise<void> {
    for (const id of this.cluster.ids) this.#ending.add(id);
    await this.cluster.stop();
  }
}
