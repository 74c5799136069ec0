/** Election timeouts that are changed by restarting one node after another. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChangingCluster } from './support/changing-cluster.ts';
import { resultOf } from './support/cluster.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e'];

/** The last level at which each node has its own election timeout. */
const OLDER = { newestLevel: 2 };

test('[NODE-47] a leader with a longer timeout serves no outdated read', async () => {
  for (const longerMs of [600, 1_000, 2_000, 10_000]) {
    const cluster = new ChangingCluster(NAMES.slice(0, 3), 400, OLDER);
    await cluster.startAll();
    await cluster.change('a', longerMs);
    await cluster.leader();
    const a = await cluster.lead('a');
    await cluster.write(a, 'x');
    await cluster.world.run(500);
    cluster.isolate('a');
    assert.match(await cluster.readAfterNextWrite(a), /^(timeout|no-quorum)/, `${longerMs} ms`);
  }
});

test('[NODE-47] a restart with a shorter timeout does not end a promise', async () => {
  const cluster = new ChangingCluster(NAMES, 2_000, OLDER);
  await cluster.startAll();
  const a = await cluster.lead('a');
  await cluster.write(a, 'x');
  // d and e lose the leader long before it serves its last lease reads, so only b has to wait.
  for (const name of ['d', 'e']) cluster.cut('a', name);
  await cluster.world.run(1_900);
  cluster.isolate('a');
  await cluster.change('b', 100);
  assert.match(await cluster.readAfterNextWrite(a), /^(timeout|no-quorum)/);
});

test('[NODE-47] the second node that gets a shorter timeout keeps its promise, too', async () => {
  const cluster = new ChangingCluster(NAMES.slice(0, 3), 5_000, OLDER);
  await cluster.startAll();
  await cluster.change('c', 400);
  await cluster.leader();
  const a = await cluster.lead('a');
  await cluster.write(a, 'x');
  await cluster.world.run(500);
  cluster.isolate('a');
  await cluster.change('b', 400);
  cluster.cut('a', 'b');
  assert.match(await cluster.readAfterNextWrite(a), /^(timeout|no-quorum)/);
});

test('[NODE-47] with equal timeouts a lease has its full length', async () => {
  const cluster = new ChangingCluster(NAMES.slice(0, 3), 2_000, OLDER);
  const leader = await cluster.startAll();
  await cluster.write(leader, 'x');
  await cluster.world.run(500);
  cluster.isolate(leader.id);
  await cluster.world.run(1_000);
  const read = cluster.read(leader, 'x', 'lease', 100);
  await cluster.settled(read);
  assert.match(resultOf(read), /^1/);
});
