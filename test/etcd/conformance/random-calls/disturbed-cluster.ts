/** Three nodes in this process, whose disks can be slowed down or stalled. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../../../src/index.ts';
import { EtcdClient } from '../../support/client.ts';
import { until } from '../../../support/until.ts';
import { freeAddresses } from '../../../support/ports.ts';
import { ready } from './comparison.ts';
import { RAISED } from './raised-limits.ts';

const IDS = ['a', 'b', 'c'];
/** Random calls read up to 12 revisions back. */
const HISTORY_REVISIONS = 60;

class SlowStore extends MemoryLogStore {
  /** `Infinity` stalls the disk. */
  delayMs = 0;

  override async write(batch: Parameters<MemoryLogStore['write']>[0]): Promise<void> {
    const begun = performance.now();
    while (performance.now() - begun < this.delayMs) await sleep(1);
    await super.write(batch);
  }
}

export interface Member {
  readonly node: HoldfastNode;
  readonly store: SlowStore;
  readonly client: EtcdClient;
}

export class DisturbedCluster {
  readonly #peers: Readonly<Record<string, string>>;
  readonly #members = new Map<string, Member>();

  private constructor(addresses: readonly string[]) {
    this.#peers = Object.fromEntries(IDS.map((id, i) => [id, addresses[i]!]));
  }

  static async start(): Promise<DisturbedCluster> {
    const cluster = new DisturbedCluster(await freeAddresses(IDS.length));
    await Promise.all(IDS.map((id) => cluster.#start(id, new SlowStore())));
    return cluster;
  }

  async withRole(role: 'leader' | 'follower'): Promise<Member> {
    const find = (): Member | undefined =>
      [...this.#members.values()].find(({ node }) => node.status().role === role);
    await until(`a ${role}`, () => find() !== undefined);
    return find()!;
  }

  /** Each node comes back from a snapshot and the log behind it. */
  async restartAll(): Promise<void> {
    for (const [id, { node, store, client }] of this.#members) {
      client.close();
      await node.stop();
      await this.#start(id, store);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { node, store, client } of this.#members.values()) {
      store.delayMs = 0;
      client.close();
      await node.stop();
    }
  }

  async #start(id: string, store: SlowStore): Promise<void> {
    const node = await Holdfast.start({
      id,
      peers: this.#peers,
      store,
      etcd: true,
      log: () => undefined,
      settings: { snapshotEveryEntries: 100 },
      limits: { ...RAISED, historyRevisions: HISTORY_REVISIONS },
    });
    await node.registry.revision({ timeout: '60s' });
    const client = new EtcdClient(node.address);
    this.#members.set(id, { node, store, client });
    await ready(client);
  }
}
