/** A stalled process has received nothing meanwhile, and must not treat its peers as failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './support/cluster.ts';

/** Nodes in one process, or on one busy host, stall together. */
test('[NODE-520] a leader stays in office when all nodes stand still for a while', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new Cluster(['a', 'b', 'c'], { seed });
    const { world } = cluster;
    const leader = await cluster.startAll();
    await world.run(1_000);
    const { term } = leader.node.status();
    for (let stall = 0; stall < 5; stall++) {
      for (const { life } of cluster.instances.values()) life.pause(world.now + 900, false);
      await world.run(1_500);
    }
    assert.equal(cluster.currentLeader()?.id, leader.id, `seed ${seed}`);
    assert.equal(leader.node.status().term, term);
  }
});

test('[NODE-520] a node that stood still finds out that the leader is gone', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { seed: 1 });
  const { world } = cluster;
  const leader = await cluster.startAll();
  await world.run(1_000);
  for (const { life } of cluster.instances.values()) life.pause(world.now + 900, false);
  await cluster.crash(leader.id);
  const before = world.now;
  await world.until('another node leads', () => cluster.currentLeader() !== undefined);
  assert.ok(world.now - before < 3_000, `${world.now - before} ms`);
});
