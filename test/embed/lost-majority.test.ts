/** What clients see of a member that has restarted without its majority. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

/** Stops a cluster of three, and starts one of its members again. */
async function startRemainder(): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  const cluster = await startCluster((id) => (id === 'a' ? { store } : {}));
  const [member, other] = cluster.nodes as [HoldfastNode, HoldfastNode];
  await other.registry.put('k', 'old');
  const { appliedIndex } = await cluster.leader().then((leader) => leader.status());
  await until('the write', () => member.status().appliedIndex >= appliedIndex);
  // It serves local reads without a leader only if its log has no write after the snapshot.
  await member.saveSnapshot();
  await member.stop();
  await cluster[Symbol.asyncDispose]();
  const peers = Object.fromEntries(cluster.nodes.map(({ id, address }) => [id, address]));
  return await Holdfast.start({ id: 'a', peers, store, settings: SETTINGS, log: () => {} });
}

function startAlone(listen: string): Promise<HoldfastNode> {
  return Holdfast.start({ id: 'a', listen, store: new MemoryLogStore(), settings: SETTINGS });
}

test('[REPLICA-115] a node without a leader binds a client only by data or by id', async () => {
  const [listen = ''] = await freeAddresses(1);
  await using remainder = await startRemainder();
  const endpoints = [remainder.address, listen];
  await using fresh = await connect({ endpoints });
  await using named = await connect({ endpoints, clusterId: remainder.status().clusterId });
  await using reader = await connect({ endpoints });
  assert.equal((await reader.registry.get('k', { consistency: 'local' }))?.text(), 'old');

  await using live = await startAlone(listen);
  await live.registry.put('k', 'new');
  assert.equal((await fresh.registry.get('k', { timeout: '20s' }))?.text(), 'new');
  await remainder.stop();
  await using _ = await startAlone(remainder.address);
  for (const { registry } of [named, reader]) {
    await assert.rejects(registry.get('k', { timeout: '20s' }), { code: 'wrong-cluster' });
  }
});
