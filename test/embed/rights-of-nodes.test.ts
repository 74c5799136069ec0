/** What nodes and the programs around them may do once access is closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

test('[SM-125] a program acts as a node at once, also where access was closed', async () => {
  const ids = ['a', 'b', 'c'];
  const addresses = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, addresses[i]!]));
  const stores = new Map(ids.map((id) => [id, new MemoryLogStore()]));
  const start = (id: string): Promise<HoldfastNode> =>
    Holdfast.start({ id, peers, store: stores.get(id)!, settings: SETTINGS, insecure: true });
  const nodes = await Promise.all(ids.map(start));
  try {
    const { access } = nodes[0]!.registry;
    const added = (): Promise<boolean> =>
      access.addUser('ops', { roles: ['root'], password: 'o' }).then(
        () => true,
        () => false,
      );
    await until('users can be added', added);
    await access.enableAuth();
    for (const at of [0, 1, 2]) {
      await nodes[at]!.stop();
      nodes[at] = await start(ids[at]!);
      await nodes[at].registry.put('k', String(at));
      await nodes[at].registry.lock('l').then((lock) => lock.unlock());
    }
    assert.equal((await nodes[0]!.registry.get('k'))?.text(), '2');
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

test('[SM-151] without certificates, too, nodes compare and repair replicas', async () => {
  await using cluster = await startCluster();
  const [node] = cluster.nodes;
  const { access } = node!.registry;
  const added = (): Promise<boolean> =>
    access.addUser('ops', { roles: ['root'], password: 'o' }).then(
      () => true,
      () => false,
    );
  await until('users can be added', added);
  const states = async (): Promise<readonly string[]> =>
    (await node!.verify()).members.map(({ state }) => state);
  // The connections to the others stay open, and are older than the closed access.
  assert.deepEqual(await states(), ['equal', 'equal', 'equal']);
  await access.enableAuth();
  assert.deepEqual(await states(), ['equal', 'equal', 'equal']);
  await node!.quarantine('b');
  await node!.endQuarantine('b');
});
