/** What a follower that lags behind its leader sends to etcd's clients. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { SETTINGS, startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { EtcdClient } from './support/client.ts';
import { bytes } from './support/node.ts';

class StallingStore extends MemoryLogStore {
  isStalled = false;

  override async write(batch: Parameters<MemoryLogStore['write']>[0]): Promise<void> {
    while (this.isStalled) await sleep(5);
    await super.write(batch);
  }
}

interface Lagging {
  readonly leader: HoldfastNode;
  /** A client of the follower, whose disk is stalled. */
  readonly etcd: EtcdClient;
  readonly resume: () => void;
}

async function lagging(t: TestContext): Promise<Lagging> {
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new StallingStore()]));
  const cluster = await startCluster((id) => ({ etcd: true, store: stores.get(id)! }));
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  const store = stores.get(follower.id)!;
  const etcd = new EtcdClient(follower.address);
  const resume = (): void => void (store.isStalled = false);
  t.after(async () => {
    resume();
    etcd.close();
    await cluster[Symbol.asyncDispose]();
  });
  await etcd.call('Put', { key: bytes('began') });
  await follower.registry.revision();
  store.isStalled = true;
  return { leader, etcd, resume };
}

test('[ETCD-760] a transaction at a lagging follower shows the lease of its own put', async (t) => {
  const { leader, etcd, resume } = await lagging(t);
  const { ID } = await etcd.call('LeaseGrant', { TTL: 60 });
  // After an election timeout, the follower rejects the linearizable reads of its clients.
  await sleep(2 * SETTINGS.electionTimeoutMs);
  const key = bytes('leader');
  const success = [{ request_put: { key, lease: ID } }, { request_range: { key } }];
  const response = etcd.call('Txn', { success });
  await until(
    'the key is written',
    async () => (await leader.registry.get('leader')) !== undefined,
  );
  await sleep(50);
  resume();
  assert.equal((await response).responses[1]?.response_range?.kvs[0]?.lease, ID);
});

test('[ETCD-761] a lagging follower sends no progress from before a watch began', async (t) => {
  const { leader, etcd, resume } = await lagging(t);
  const seen = (await leader.registry.put('jobs', 'x')).modRevision;
  const watch = etcd.open('Watch');
  watch.send({ create_request: { key: bytes('jobs'), start_revision: seen + 1 } });
  await watch.next();
  watch.send({ progress_request: {} });
  await sleep(50);
  resume();
  await leader.registry.put('elsewhere', 'x');
  const { watch_id: id, header } = await watch.next();
  assert.equal(id, -1n);
  assert.ok(header!.revision >= seen, `${header!.revision} is before ${seen}`);
});
