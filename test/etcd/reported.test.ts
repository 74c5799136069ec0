/** What a node reports of itself to etcd's clients: its version and its size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { bytes, served } from './support/node.ts';

const usual = served();
const newer = served({ etcdVersion: '3.6.5' });

async function versions({ node, etcd }: ReturnType<typeof usual>): Promise<unknown[]> {
  const response = await fetch(`http://${node.address}/version`);
  const { etcdserver, etcdcluster } = (await response.json()) as Record<string, unknown>;
  return [(await etcd.call('Status', {})).version, etcdserver, etcdcluster];
}

test('[ETCD-101] a node reports a version that kubeadm accepts, or a chosen one', async () => {
  assert.deepEqual(await versions(usual()), ['3.5.24', '3.5.24', '3.5.0']);
  assert.deepEqual(await versions(newer()), ['3.6.5', '3.6.5', '3.6.0']);
  for (const etcdVersion of ['3.6', 'v3.6.5', '2.3.8', '3.06.1', '']) {
    const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), etcdVersion };
    await assert.rejects(Holdfast.start(options), /etcdVersion: give a full version of etcd 3/);
  }
});

test('[ETCD-102] dbSize grows with the data, whichever limit is nearer', async () => {
  const { node, etcd } = usual();
  await etcd.call('Put', { key: bytes('large'), value: new Uint8Array(1e6) });
  const before = await etcd.call('Status', {});
  const value = new Uint8Array(100);
  await Promise.all(Array.from({ length: 3000 }, (_, i) => node.registry.put(`k${i}`, value)));
  const { dbSize, dbSizeQuota } = await etcd.call('Status', {});
  assert.ok(before.dbSize >= 1e6 && dbSize >= before.dbSize + 3e5, `${before.dbSize}, ${dbSize}`);
  const { usedBytes, limitBytes } = node.status().state!;
  assert.ok(Math.abs(dbSize / dbSizeQuota / (usedBytes / limitBytes) - 1) < 0.01);
});

test('[ETCD-102] sizes are whole numbers in JSON', async () => {
  const { node, etcd } = newer();
  for (const name of ['a', 'bb', 'ccc', 'dddd']) {
    await etcd.call('RoleAdd', { name });
    const response = await fetch(`http://${node.address}/v3/maintenance/status`, {
      method: 'POST',
    });
    const status = (await response.json()) as Record<string, string>;
    for (const field of ['dbSize', 'dbSizeInUse', 'dbSizeQuota'])
      assert.match(status[field]!, /^\d+$/);
  }
});
