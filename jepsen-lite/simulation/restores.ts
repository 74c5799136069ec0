/**
 * Restores backups of a simulated cluster after the run: two new clusters from the same backup, and
 * a third from a backup of the second. Fencing tokens and session ids that any of them issues must
 * be new. Otherwise a resource could confuse lock holders of different clusters.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeBackup } from '../../src/protocol/index.ts';
import type { Registry } from '../../src/client/index.ts';
import { restore } from '../../src/embed/restore.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import type { OpenOptions, RecoveredLog } from '../../src/log-store/index.ts';
import { CLUSTER_NAME } from './application.ts';
import { ClientNetwork } from './client-network.ts';
import { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import { UniqueTokens } from './unique-tokens.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';

/** The first letter of the node names in each new cluster. */
const NEW_CLUSTERS = ['r', 's', 't'] as const;
const NODES = 3;
const LOCKS = 5;
/** A restored cluster must grant all of the test's locks within this many election timeouts. */
const MAX_WAIT_TIMEOUTS = 400;

/** A store whose identity does not depend on the platform's random numbers. */
class RestoredStore extends MemoryLogStore {
  readonly #id: string;

  constructor(id: string) {
    super();
    this.#id = id;
  }

  override open(options: OpenOptions): Promise<RecoveredLog> {
    return super.open({ ...options, newStoreId: this.#id });
  }
}

/** Works with a restored cluster, whose data was saved at `backupMs` of the simulated time. */
export type UseRestored = (
  cluster: SimulatedCluster,
  name: string,
  backupMs: number,
) => Promise<void>;

export class Restores {
  readonly #cluster: SimulatedCluster;
  #backup: Uint8Array | undefined = undefined;
  /** A summary of the users' permissions in the backup, from `ApplicationBackup.rights`. */
  #rights = '';
  #takenAtMs = 0;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Takes a backup of the node, which replaces an earlier one. */
  async #keep({ id, node }: SimulatedHost): Promise<void> {
    const { world, clusterId } = this.#cluster;
    const captured = node?.application.backup?.();
    if (captured === undefined) return;
    const origin = { clusterName: CLUSTER_NAME, clusterId, node: id, savedAt: world.now };
    const { revision, time, rights } = captured;
    const index = node!.raft.appliedIndex;
    const chunks: Uint8Array[] = [];
    for await (const chunk of encodeBackup(
      { ...origin, revision, clusterTime: time, index },
      asAsync(captured.chunks()),
    )) {
      chunks.push(chunk);
    }
    this.#backup = Buffer.concat(chunks);
    this.#rights = rights;
  }

  take(host: SimulatedHost): OperatorEffect {
    if (host.node?.application.backup === undefined) return nothing(`${host.id} serves no clients`);
    if (!this.#cluster.hasSimulatedDisks) return nothing('the stores are real');
    this.#cluster.world.wakeFully();
    this.#takenAtMs = this.#cluster.world.now;
    void this.#keep(host);
    return { targets: [host.id] };
  }

  /**
   * Restores the backup, if there is one, and takes some locks in each new cluster. `use` gets the
   * first and the third, so that it finds the data of the backup in both.
   */
  async run(use?: UseRestored): Promise<void> {
    if (this.#backup === undefined) return;
    const { violations, log } = this.#cluster;
    const revisions = this.#cluster.running().map(({ application }) => {
      return application.backup?.()?.revision ?? 0;
    });
    const given = new UniqueTokens(violations, Math.max(0, ...revisions), log.lastCommitted);
    const directory = await mkdtemp(join(tmpdir(), 'jepsen-lite-'));
    try {
      for (const name of NEW_CLUSTERS) {
        if (violations.isOver) return;
        const file = join(directory, name);
        await writeFile(file, this.#backup);
        const cluster = await this.#restore(file, name);
        await this.#giveOut(cluster, name, given);
        this.#cluster.sometimes.met('backupRestored');
        this.#compareRights(cluster, name);
        // The third cluster is restored from a backup of the second.
        const leader = cluster.leader();
        if (name !== NEW_CLUSTERS[1]) await use?.(cluster, name, this.#takenAtMs);
        else if (leader !== undefined) await this.#keep(cluster.at(leader.id));
        for (const id of cluster.hosts.keys()) cluster.end(id, false);
      }
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }

  /**
   * Checks that a restored cluster's permissions equal those of the backup, since the test never
   * changes them.
   */
  #compareRights(cluster: SimulatedCluster, name: string): void {
    const leader = cluster.leader();
    const found = leader?.application.backup?.()?.rights ?? this.#rights;
    if (found === this.#rights) return;
    const text =
      `the restored cluster ${name} has other rights than its backup: ${found}; ` +
      `in the backup ${this.#rights}`;
    this.#cluster.violations.report('restored-rights', text, [leader!.id]);
  }

  async #restore(file: string, prefix: string): Promise<SimulatedCluster> {
    const { seed, configuration } = this.#cluster;
    const { newestLevels: _, ...known } = configuration;
    const disks = Array.from({ length: NODES }, () => configuration.disks[0]!);
    // The data may fill the old nodes' memory budget, which would leave no capacity for a lock.
    const extras = (configuration.extras ?? []).filter((extra) => extra !== 'memory');
    const own = { ...known, extras, nodes: NODES, disks, clockRates: [] };
    const stores = new Map<string, RestoredStore>();
    const parts = {
      stores: {
        create: (id: string) => stores.get(id)!,
        crashed: () => {},
        wiped: () => {},
      },
    };
    const cluster = new SimulatedCluster(seed, own, parts, { near: this.#cluster, prefix });
    const peers = Object.fromEntries(cluster.initialMembers);
    for (const id of cluster.hosts.keys()) {
      const store = new RestoredStore(`store-${id}`);
      stores.set(id, store);
      // `restoreBackup` would load code, which takes real time.
      await restore({ file, store, id, peers });
    }
    for (const id of cluster.hosts.keys()) cluster.start(id);
    return cluster;
  }

  async #giveOut(cluster: SimulatedCluster, name: string, given: UniqueTokens): Promise<void> {
    const { world, violations, configuration } = cluster;
    const { electionTimeoutMs = 1_000 } = configuration.settings;
    const { incarnation, registry } = new ClientNetwork(cluster).add([...cluster.hosts.keys()]);
    let locks = 0;
    const work = async (): Promise<void> => {
      while (locks < LOCKS && !violations.isOver) {
        const lock = await lockOf(registry, `restored/${locks}`);
        if (lock !== undefined) {
          given.add(`the restored cluster ${name}`, lock);
          locks += 1;
        }
        await new Promise<void>((resolve) => {
          incarnation.setTimer(electionTimeoutMs / 10, resolve);
        });
      }
    };
    world.wake();
    void work();
    const deadline = world.now + MAX_WAIT_TIMEOUTS * electionTimeoutMs;
    await world.runUntil(deadline, () => locks === LOCKS || violations.isOver);
    if (locks === LOCKS) return;
    violations.report('liveness', `the restored cluster ${name} gave out only ${locks} locks`);
  }
}

async function lockOf(
  registry: Registry,
  name: string,
): Promise<{ readonly token: number; readonly session: number } | undefined> {
  try {
    const { token, session } = await registry.lock(name);
    return { token, session };
  } catch {
    return undefined;
  }
}

async function* asAsync(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
