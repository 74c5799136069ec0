/** Simulated processes that are frozen until another one has their disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientNetwork } from '../../jepsen-lite/simulation/client-network.ts';
import { SimulatedCluster } from '../../jepsen-lite/simulation/cluster.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { Operator } from '../../jepsen-lite/simulation/operator.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const SEED = 3;

test('[JEPSEN-311] a frozen process wakes up beside the next owner, and ends', async () => {
  const drawn = drawConfiguration(SEED, { workload: 'register', nodes: 1, clients: 0 });
  const cluster = new SimulatedCluster(SEED, drawn);
  const operator = new Operator(cluster, new ClientNetwork(cluster));
  const host = cluster.at('n1');
  cluster.start('n1');
  await cluster.world.until('it leads', () => cluster.leader() !== undefined);
  const first = host.node!;
  assert.deepEqual(operator.frozenOwners.freeze(host, 500).targets, ['n1']);
  await cluster.world.run(400);
  assert.equal(host.node, first);
  await cluster.world.until('the next one leads', () => {
    return host.node !== first && cluster.leader() !== undefined;
  });
  await cluster.world.until('the first one has ended', () => first.incarnation.over);
  assert.equal(cluster.sometimes.counts()['frozenOwnerWoke'], 1);
  assert.equal(host.node.incarnation.over, false);
  assert.equal(cluster.violations.first, undefined);
});

test('[JEPSEN-311] clients of frozen processes get no wrong response', async () => {
  const overrides = { workload: 'register', nodes: 1, clients: 2, faultsMs: 3_000 } as const;
  const extras = ['frozenOwners'] as const;
  const { record } = await runSimulation({ seed: SEED, overrides: { ...overrides, extras } });
  assert.equal(record.violation, undefined);
  assert.ok(record.sometimes['frozenOwnerWoke']! > 1);
});
