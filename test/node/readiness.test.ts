/** When a node is ready, so that the next one may be restarted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, type Instance } from './support/cluster.ts';
import { fillLog, LONG_LOG, restartSlow } from './support/slow-applying.ts';

/** Why the node is not ready; '' if it is. */
function faultsOf({ node }: Instance): string {
  const { ready, leader, catchingUp, unhealthy } = node.status();
  const faults = { leader: leader === undefined, log: catchingUp, store: unhealthy };
  const found = Object.entries(faults).filter(
    ([, fault]) => fault !== undefined && fault !== false,
  );
  assert.equal(ready, found.length === 0);
  return found.map(([name]) => name).join(' ');
}

test('[NODE-138] a restarted node is ready once it has applied its log', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { logsDebug: false, ...LONG_LOG });
  const { world } = cluster;
  const leader = await cluster.startAll();
  await fillLog(cluster, leader);
  await world.until('all are ready', () => cluster.running().every((one) => faultsOf(one) === ''));
  const late = await restartSlow(cluster, cluster.follower().id);
  const { commitIndex } = leader.node.status();
  let readyAt = 0;
  for (let i = 0; readyAt === 0; i++) {
    if (i % 10 === 0) cluster.propose(leader, `meanwhile ${i}`);
    await world.run(20);
    if (faultsOf(late) === '') readyAt = late.node.appliedIndex;
    else assert.equal(faultsOf(late), 'log');
  }
  assert.ok(readyAt > commitIndex, 'with most of what was written meanwhile');
  assert.ok(leader.node.appliedIndex - readyAt < 20);
  assert.equal(faultsOf(leader), '');
});

test('[NODE-138] a node that was cut off is not ready before it has caught up', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { logsDebug: false });
  const { world } = cluster;
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  await world.until('it is ready', () => faultsOf(follower) === '');
  cluster.isolate(follower.id);
  await world.until('it misses its leader', () => faultsOf(follower) !== '');
  assert.equal(faultsOf(follower), 'leader', 'its own state is enough for local reads');
  for (let i = 0; i < 50; i++) await cluster.write(leader, `w${i}`);
  const { commitIndex } = leader.node.status();
  cluster.heal();
  let wasBehind = false;
  await world.until('it is ready again', () => {
    const faults = faultsOf(follower);
    wasBehind ||= faults === 'log';
    return faults === '';
  });
  assert.ok(wasBehind);
  assert.ok(follower.node.appliedIndex >= commitIndex);
});

test('[NODE-138] a node that must not lead is not ready', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { logsDebug: false });
  await cluster.startAll();
  const follower = cluster.follower();
  await cluster.world.until('it is ready', () => faultsOf(follower) === '');
  follower.node.suspendCampaigns('it is not to be trusted');
  assert.equal(faultsOf(follower), 'store');
});

test('[NODE-138] a node that missed heartbeats is ready again before the next write', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { logsDebug: false });
  const { world } = cluster;
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  await world.until('it is ready', () => faultsOf(follower) === '');
  const { transport } = leader;
  const send = transport.send.bind(transport);
  transport.send = (message) => void (message.to === follower.id || send(message));
  await world.until('it misses its leader', () => faultsOf(follower) === 'leader');
  transport.send = send;
  const { lastIndex } = leader.node.status();
  await world.run(2_000);
  assert.equal(faultsOf(follower), '');
  assert.equal(follower.node.isBehind, false);
  assert.equal(leader.node.status().lastIndex, lastIndex, 'nothing was written');
});
