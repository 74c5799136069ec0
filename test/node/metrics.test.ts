/** The metrics that a node reports about its cluster, its calls and its disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Metric } from '../../src/metrics/index.ts';
import type { RaftNode } from '../../src/node/index.ts';
import { Cluster } from './support/cluster.ts';

function metricOf(node: RaftNode, name: string): Metric {
  const metric = node.metrics().find((one) => one.name === `holdfast_${name}`);
  assert.ok(metric !== undefined, name);
  return metric;
}

function sumOf(node: RaftNode, name: string): number {
  return metricOf(node, name).samples.find(({ suffix }) => suffix === '_sum')!.value;
}

/** The value of `name`, or of its sample whose only label has this value. */
function valueOf(node: RaftNode, name: string, label?: string): number | undefined {
  const sample = metricOf(node, name).samples.find(({ suffix, labels = {} }) =>
    label === undefined
      ? suffix === undefined || suffix === '_count'
      : Object.values(labels)[0] === label,
  );
  return sample?.value;
}

test("[METRIC-2] a leader reports each member's lag, and which members are gone", async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const { node, id } = await cluster.startAll();
  const other = ['a', 'b', 'c'].find((name) => name !== id)!;
  await cluster.converged();
  await cluster.world.run(200);
  assert.equal(valueOf(node, 'follower_lag_entries', other), 0);
  assert.equal(valueOf(node, 'peer_connected', other), 1);
  await cluster.crash(other);
  for (let i = 0; i < 5; i++) await cluster.write(cluster.at(id), `w${i}`);
  await cluster.world.run(1_000);
  assert.equal(valueOf(node, 'follower_lag_entries', other), 5);
  assert.equal(valueOf(node, 'peer_connected', other), 0);
  assert.ok((valueOf(node, 'messages_dropped_total', other) ?? 0) > 0);
  const follower = cluster.follower().node;
  assert.equal(valueOf(follower, 'follower_lag_entries', id), undefined);
});

test('[METRIC-2] elections and changes of the leader are counted', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const first = await cluster.startAll();
  assert.equal(valueOf(first.node, 'is_leader'), 1);
  assert.ok(valueOf(first.node, 'elections_total')! > 0);
  const [one] = cluster.running().filter(({ node }) => node !== first.node);
  const before = valueOf(one!.node, 'leader_changes_total')!;
  await cluster.crash(first.id);
  await cluster.world.until('no leader', () => valueOf(one!.node, 'has_leader') === 0);
  await cluster.leader();
  assert.equal(valueOf(one!.node, 'leader_changes_total'), before + 1);
  assert.equal(valueOf(one!.node, 'has_leader'), 1);
  assert.equal(valueOf(one!.node, 'term'), one!.node.status().term);
});

test('[METRIC-2] a node that loses sight of its leader for a while counts no change', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await cluster.startAll();
  const { id, node } = cluster.follower();
  const [changes, { term }] = [valueOf(node, 'leader_changes_total'), node.status()];
  cluster.isolate(id);
  await cluster.world.until('no leader', () => valueOf(node, 'has_leader') === 0);
  cluster.heal();
  await cluster.world.until('a leader', () => valueOf(node, 'has_leader') === 1);
  assert.equal(node.status().term, term);
  assert.equal(valueOf(node, 'leader_changes_total'), changes);
});

test('[METRIC-3] a call is measured once, at the node where it arrived', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  const counts = (): unknown =>
    [leader, follower].map(({ node }) => [
      valueOf(node, 'write_seconds'),
      valueOf(node, 'read_seconds'),
    ]);
  assert.deepEqual(counts(), [
    [0, 0],
    [0, 0],
  ]);
  await cluster.write(leader, 'x');
  await cluster.write(follower, 'y');
  await cluster.write(follower, 'z');
  await cluster.settled(cluster.read(follower, 'x', 'linearizable'));
  assert.deepEqual(counts(), [
    [1, 0],
    [2, 1],
  ]);
});

test('[METRIC-3] the time of a call is the time that its caller waited', async () => {
  const cluster = new Cluster(['a', 'b']);
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  cluster.cut('a', 'b');
  const late = [
    cluster.propose(leader, 'x', 2_000),
    cluster.read(follower, 'x', 'linearizable', 3_000),
  ];
  await cluster.settled(...late);
  assert.equal(Math.round(sumOf(leader.node, 'write_seconds')), 2);
  assert.equal(Math.round(sumOf(follower.node, 'read_seconds')), 3);
});

test('[METRIC-3] a write that ends without a leader is measured, too', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  cluster.faults.delayMs = 1_000;
  const lost = cluster.propose(follower, 'x', 5_000);
  await cluster.world.run(500);
  await cluster.crash(leader.id);
  await cluster.settled(lost);
  assert.equal(valueOf(follower.node, 'write_seconds'), 1);
  cluster.isolate(follower.id);
  await cluster.world.until('no leader', () => valueOf(follower.node, 'has_leader') === 0);
  const before = sumOf(follower.node, 'write_seconds');
  await cluster.settled(cluster.propose(follower, 'y', 2_000));
  assert.equal(valueOf(follower.node, 'write_seconds'), 2);
  assert.equal(Math.round(sumOf(follower.node, 'write_seconds') - before), 2);
  await cluster.stopAll();
});

test('[METRIC-4] messages without effect are counted by reason', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  // The last votes come when the leader is elected already.
  await cluster.world.run(100);
  const { samples } = metricOf(leader.node, 'messages_ignored_total');
  const reasons = samples.map(({ labels }) => labels!.reason);
  assert.deepEqual(reasons, [
    'the pre-vote is over, and the election has begun',
    'the election is over',
  ]);
  assert.ok(valueOf(leader.node, 'messages_received_total', 'voteResponse')! > 0);
  assert.ok(valueOf(leader.node, 'messages_sent_total', 'appendRequest')! > 0);
});

test('[METRIC-920] no metric names a member that has left', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const { node } = await cluster.startAll();
  const { id } = cluster.follower();
  await cluster.crash(id);
  await cluster.world.run(1_000);
  assert.ok(valueOf(node, 'messages_dropped_total', id)! > 0);
  const removed = node.changeMembership({ type: 'remove', id });
  await cluster.world.run(1_000);
  await removed;
  assert.doesNotMatch(JSON.stringify(node.metrics()), new RegExp(`"peer":"${id}"`));
});
