/** What a node serves after a machine has diverged on it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { connect, inspectBackup, type HoldfastError, type Registry } from '../../src/index.ts';
import { until } from './support/cluster.ts';
import { Cluster, edited, emitting, right } from './support/orders.ts';

const SOON = { timeout: '1500ms' } as const;

const tokenFrom = (registry: Registry): Promise<number> =>
  registry.withLock('job', { wait: '30s' }, ({ token }) => Promise.resolve(token));

describe('a diverged node', { concurrency: 2 }, () => {
  test('[SM-856] serves no keys if its revisions differ, until it has the state', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'b' ? emitting : right));
    const { registry } = cluster.node('b');
    await cluster.order(10);
    assert.match(await cluster.messageOf('b'), /machine orders did something else/);
    await cluster.node('a').registry.put('key', 'value');
    await assert.rejects(registry.get('key', { timeout: '30s' }), {
      code: 'wrong-version',
      message: /revisions and fencing tokens may differ/,
    });
    // On a slow machine the deadline may pass before the write is rejected.
    let code = 'timeout';
    while (code === 'timeout') {
      code = await registry
        .put('key', 'other', SOON)
        .then(String, (error: HoldfastError) => error.code);
    }
    assert.equal(code, 'quarantined');
    await cluster.restart('b', right);
    await cluster.isHealthy([11]);
    assert.equal((await cluster.node('b').registry.get('key'))?.text(), 'value');
  });

  test('[SM-856] serves keys if only the state of the machine differs', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'b' ? edited : right));
    await cluster.order(10);
    await cluster.messageOf('b');
    await cluster.node('b').registry.put('key', 'value');
    assert.equal((await cluster.node('b').registry.get('key'))?.text(), 'value');
  });

  test('[SM-857] gives a backup only if asked for exactly that', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'b' ? edited : right));
    await cluster.order(10);
    await cluster.messageOf('b');
    const node = cluster.node('b');
    for (const consistency of ['linearizable', 'local'] as const) {
      await assert.rejects(inspectBackup(node.backup({ consistency })), /machine has diverged/);
    }
    await inspectBackup(node.backup({ allowDiverged: true }));
    await using client = await connect({ endpoints: [node.address, cluster.node('a').address] });
    assert.notEqual((await inspectBackup(client.backup())).node, 'b');
    assert.equal((await inspectBackup(client.backup({ allowDiverged: true }))).node, 'b');
  });
});

describe('a diverged leader', { concurrency: 2 }, () => {
  test('[SM-856] issues no earlier fencing token', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'a' ? emitting : right));
    await using client = await connect({ endpoints: cluster.endpoints });
    await cluster.order(10, 10, 10, 10, 10);
    for (const id of 'bc') await cluster.messageOf(id);
    const before = await tokenFrom(client.registry);
    await cluster.node('a').stop();
    await until('a leader', () =>
      ['b', 'c'].some((id) => cluster.node(id).status().role === 'leader'),
    );
    await assert.rejects(client.registry.put('key', 'value', SOON));
    await cluster.start('a', right);
    await client.registry.put('key', 'value', { timeout: '20s' });
    assert.ok((await tokenFrom(client.registry)) > before);
    for (const id of 'bc') await cluster.restart(id, right);
    await cluster.isHealthy([11, 11, 11, 11, 11]);
  });

  test('[SM-856] [SM-855] accepts a state although no node serves keys', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'a' ? emitting : right));
    await cluster.order(10);
    for (const id of 'bc') await cluster.messageOf(id);
    await cluster.node('a').stop();
    await cluster.node('b').machine(right).accept({ timeout: '30s' });
    await cluster.node('c').registry.put('key', 'value');
  });
});
