/** A simulated node whose store runs twice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientNetwork } from '../../jepsen-lite/simulation/client-network.ts';
import { SimulatedCluster } from '../../jepsen-lite/simulation/cluster.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { Operator } from '../../jepsen-lite/simulation/operator.ts';

const SEED = 3;

/** Three nodes that know each other, with a leader. */
async function quietCluster(): Promise<{ cluster: SimulatedCluster; operator: Operator }> {
  const drawn = drawConfiguration(SEED, { workload: 'register', nodes: 3, clients: 0 });
  const cluster = new SimulatedCluster(SEED, { ...drawn, newestLevels: undefined });
  const operator = new Operator(cluster, new ClientNetwork(cluster));
  for (const id of cluster.hosts.keys()) cluster.start(id);
  await cluster.world.until('somebody leads', () => cluster.leader() !== undefined);
  await cluster.world.run(1_000);
  return { cluster, operator };
}

test('[JEPSEN-28] a copy of a store starts while all other nodes know the original', async () => {
  const { cluster, operator } = await quietCluster();
  const first = cluster.at('n1');
  operator.end('n2', false);
  const rejected = operator.copies.start(first);
  assert.equal(rejected.note, 'not carried out: n2 is not connected to n1');
  cluster.start('n2');
  await cluster.world.run(1_000);
  assert.deepEqual(operator.copies.start(first).targets, ['n1']);
  assert.ok(cluster.network.at('n1-copy:7400') !== cluster.network.at(first.address));
  assert.equal(operator.lossSkipReason(cluster.at('n3')), 'a copy of n1 is running');
});

test('[JEPSEN-28] a copy ends with the original unless it was set to end before', async () => {
  const { cluster, operator } = await quietCluster();
  operator.copies.start(cluster.at('n1'));
  assert.equal(operator.copies.original, 'n1');
  operator.end('n1', true);
  assert.equal(operator.copies.original, undefined);
  await cluster.world.run(5_000);
  assert.equal(cluster.at('n2').node!.isConnectedTo(cluster.at('n1').id), false);
  assert.equal(cluster.sometimes.counts().copyRefused, 0);
});

test('[JEPSEN-28] a copy that was set to end never takes part again', async () => {
  const { cluster, operator } = await quietCluster();
  operator.copies.start(cluster.at('n1'));
  await cluster.world.run(1_000);
  operator.end('n1', false);
  await cluster.world.run(5_000);
  assert.ok(cluster.sometimes.counts().copyRefused! > 2, 'it is started again and again');
  assert.equal(cluster.at('n2').node!.isConnectedTo(cluster.at('n1').id), false);
});
