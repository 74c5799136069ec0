/** A client whose leader freezes with its connections open. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand } from '../../src/registry/index.ts';
import { NO_SESSION } from '../../src/registry/schema/basics.ts';
import type { FakeCluster } from './support/fake-cluster.ts';
import { ADDRESSES, failure, harness } from './support/harness.ts';

/** The harness checks connections twice as often as a real client does: this stands for 0.8 s. */
const IN_TIME_MS = 400;

/** The leader freezes, and its followers elect another one a little later. */
function freezeLeader(cluster: FakeCluster): void {
  const frozen = cluster.node('a:1');
  frozen.state = 'silent';
  frozen.announceLeader = frozen.pump = () => undefined;
  cluster.time.setTimer(IN_TIME_MS - 100, () => cluster.elect('b:1'));
}

function connections(cluster: FakeCluster): number {
  return ADDRESSES.reduce((sum, address) => sum + cluster.node(address).channels.size, 0);
}

test('[API-542] writes, reads, renewals and locks move from a frozen leader', async () => {
  const { time, cluster, registry } = harness();
  cluster.raise();
  const session = await time.until(registry.openSession());
  await time.until(registry.put('first', 'v'));
  // The leader has applied this write when it freezes.
  cluster.fateOf = () => ({ type: 'held' });
  const applied = registry.increment('count');
  await time.advance(5);
  cluster.fateOf = () => ({ type: 'served' });
  freezeLeader(cluster);
  const frozenAt = time.now();
  const calls = [registry.increment('count'), registry.lock('job'), registry.get('first')];
  await time.until(Promise.all([...calls, session.keepAlive()]));
  assert.ok(time.now() - frozenAt < IN_TIME_MS, `${time.now() - frozenAt} ms`);
  assert.deepEqual([await time.until(applied), await calls[0]], [1, 2]);
});

test('[API-542] a client that only watches moves from a frozen leader', async () => {
  const { time, cluster, registry } = harness();
  const next = registry.watch({ prefix: '' })[Symbol.asyncIterator]().next();
  await time.advance(3_010);
  freezeLeader(cluster);
  const frozenAt = time.now();
  const header = { session: NO_SESSION, sequence: 0, acknowledged: 0, node: '' };
  const put = { key: 'k', value: new Uint8Array(1), ttlMs: 0, ephemeral: false, lock: false };
  cluster.apply(encodeCommand(header, { type: 'put', ...put }));
  await time.until(next);
  assert.ok(time.now() - frozenAt < IN_TIME_MS, `${time.now() - frozenAt} ms`);
});

test('[API-542] a write without a number stays with the frozen leader', async () => {
  const { time, cluster, registry } = harness({ exactlyOnce: false });
  await time.until(registry.put('first', 'v'));
  freezeLeader(cluster);
  const error = await time.until(failure(registry.put('second', 'v')));
  assert.deepEqual([error.outcome, cluster.count('put')], ['unknown', 1]);
});

test('[API-542] nothing is sent twice to a leader that is only slow', async () => {
  const { time, cluster, registry } = harness({ sessionTtl: '60s' });
  await time.until(registry.put('first', 'v'));
  const opened = new Set<unknown>();
  cluster.fateOf = () => {
    for (const { channels } of cluster.nodes.values()) for (const one of channels) opened.add(one);
    return { type: 'served' };
  };
  cluster.latencyMs = () => 200;
  for (let i = 0; i < 20; i++) await time.until(registry.put('key', 'v'));
  assert.deepEqual([cluster.count('put'), opened.size], [21, 2]);
  cluster.latencyMs = () => 1;
  await time.advance(6_000);
  assert.equal(connections(cluster), 1);
});
