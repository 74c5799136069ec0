/** A node that is started with much in its store. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { progressText, restoreText } from '../../src/node/disk/startup-progress.ts';
import { Cluster } from './support/cluster.ts';
import type { Instance } from './support/cluster.ts';

const SETTINGS = { snapshotEveryEntries: 20, trailingEntries: 5 };

/** Restarts a node whose state machine restores nothing until `go` is called. */
async function restartSlowly(
  cluster: Cluster,
  name: string,
): Promise<{ readonly node: Instance; readonly go: () => void }> {
  await cluster.crash(name);
  const node = cluster.start(name);
  const { machine } = node;
  const restore = machine.restore.bind(machine);
  let go: (() => void) | undefined;
  const gate = new Promise<void>((resolve) => {
    go = resolve;
  });
  machine.restore = async (chunks, context) => {
    await gate;
    await restore(chunks, context);
  };
  return { node, go: () => go?.() };
}

async function clusterWithSnapshots(names: readonly string[]): Promise<Cluster> {
  const cluster = new Cluster(names, { settings: SETTINGS });
  const leader = await cluster.startAll();
  for (let i = 0; i < 50; i++) await cluster.write(leader, `w${i}`);
  await cluster.converged();
  await cluster.world.until('all have snapshots', () =>
    names.every((name) => cluster.status(name).snapshotIndex > 0),
  );
  return cluster;
}

test('[NODE-133] a node votes while it restores its state, and says how far it is', async () => {
  const cluster = await clusterWithSnapshots(['a', 'b', 'c']);
  const leader = cluster.currentLeader()!;
  const [late, third] = ['a', 'b', 'c'].filter((name) => name !== leader.id);
  const { node, go } = await restartSlowly(cluster, late!);
  await cluster.world.until('it is in contact', () => cluster.status(late!).leader === leader.id);
  assert.match(node.node.status().unhealthy!, /^is restoring its state from a snapshot: 0%/);
  const rejected = cluster.propose(node, 'too early');
  await cluster.settled(rejected);
  assert.ok(rejected.result?.type === 'error');
  assert.equal(rejected.result.error.code, 'no-leader');
  assert.match(rejected.result.error.message, /is restoring its state from a snapshot: 0%/);

  await cluster.crash(leader.id);
  const next = await cluster.leader();
  assert.equal(next.id, third, 'elected with the vote of the node that restores');
  await cluster.write(next, 'meanwhile');
  assert.equal(node.isStarted, false);
  assert.deepEqual(node.machine.levels, [], 'the level belongs to the restored state');
  go();
  await cluster.converged();
  assert.equal(node.machine.levels.length, 1);
  assert.equal(node.isStarted, true);
  assert.equal(node.node.status().unhealthy, undefined);
  assert.equal(node.machine.counts.get('meanwhile'), 1);
});

test('[NODE-133] a node that restores its state does not lead, and can be stopped', async () => {
  const cluster = await clusterWithSnapshots(['a']);
  const { node, go } = await restartSlowly(cluster, 'a');
  await cluster.world.run(5_000);
  assert.equal(node.node.status().role, 'follower');
  await cluster.stop('a');
  assert.match(String(node.startError), /stopped/);
  assert.equal(node.fatal, undefined);
  go();
});

test('[NODE-133] a node says how much of the log in its store it has applied', async () => {
  const cluster = new Cluster(['a'], { settings: { maxAppendBytes: 100 } });
  const before = await cluster.startAll();
  for (let i = 0; i < 200; i++) await cluster.write(before, `w${i}`);
  await cluster.crash('a');
  const { node } = cluster.start('a');
  const reported = new Set<string | undefined>();
  await cluster.world.until('all is applied', () => {
    const { catchingUp, unhealthy, role, appliedIndex, lastIndex } = node.status();
    if (role === 'leader') reported.add(catchingUp);
    if (role === 'leader') assert.equal(unhealthy, undefined);
    return role === 'leader' && appliedIndex === lastIndex;
  });
  const [first, ...others] = [...reported];
  assert.match(first!, /^is replaying its log: \d%$/);
  assert.equal(others.at(-1), undefined);
});

test('[NODE-133] the time left follows from what is done', () => {
  assert.equal(progressText('reads', { done: 0, all: 0, tookMs: 0 }), 'reads: 0%');
  assert.equal(progressText('reads', { done: 1, all: 4, tookMs: 100 }), 'reads: 25%');
  const text = progressText('reads', { done: 1, all: 4, tookMs: 1_500 });
  assert.equal(text, 'reads: 25%, about 5 s left');
  assert.equal(progressText('reads', { done: 1, all: 40, tookMs: 1_500 }), 'reads: 2%');
  assert.equal(progressText('reads', { done: 0, all: 0, tookMs: 1_500 }), 'reads: 0%');
  const restored = { done: 1, all: 2, tookMs: 0 };
  assert.equal(restoreText(restored, 100), 'is restoring its state from a snapshot: 50%');
  assert.match(restoreText(restored, 50_000), /: 50%, and will then apply 50000 log entries$/);
});
