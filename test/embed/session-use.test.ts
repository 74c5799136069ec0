/** A client that leaks sessions is reported before it keeps other clients from taking locks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterView } from '../../src/gateways/http/page/data.ts';
import type { HttpNode } from '../../src/gateways/http/http-node.ts';
import { NearlyFull } from '../../src/gateways/http/ui/session-limit-warning.ts';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';

test('[METRIC-12] a session shortage is reported with the client that has most', async () => {
  const node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    limits: { maxSessions: 10 },
    http: true,
  });
  const client = await connect({ endpoints: [node.address], name: 'leaky' });
  const valueOf = (name: string): number | undefined =>
    node.metrics().find((metric) => metric.name === name)?.samples[0]?.value;
  for (let i = 0; i < 9; i++) await client.registry.openSession();
  const limitReached = { code: 'overloaded', message: /maxSessions/ };
  await assert.rejects(async () => {
    for (let i = 0; i < 3; i++) await client.registry.openSession({ timeout: 300 });
  }, limitReached);
  assert.equal(valueOf('holdfast_sessions'), valueOf('holdfast_sessions_limit'));
  assert.ok(valueOf('holdfast_limit_refusals_total')! > 0);
  const response = await fetch(`http://${node.address}/ui/cluster`);
  const { sessionUse } = (await response.json()) as ClusterView;
  assert.equal(sessionUse?.most?.name, 'leaky');
  assert.ok(sessionUse.most.sessions >= 9);
  await client.close();
  await node.stop();
});

test('[METRIC-12] a session shortage is reported by a replica that serves no reads', async () => {
  const node = {
    metrics: () => [
      { name: 'holdfast_sessions', samples: [{ value: 9 }] },
      { name: 'holdfast_sessions_limit', samples: [{ value: 10 }] },
    ],
    registry: { sessions: () => Promise.reject(new Error('this replica is in quarantine')) },
  } as unknown as HttpNode;
  assert.deepEqual(await new NearlyFull(node).sessions(), { open: 9, limit: 10 });
});
