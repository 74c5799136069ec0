/** Snapshots that are taken, or left out, for the sake of the next start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeSettings } from '../../src/node/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';

const MIB = 1024 * 1024;

/** Nodes that report a state of `mib` MiB, though their snapshots are tiny. */
async function clusterOf(
  names: readonly string[],
  settings: Partial<NodeSettings> = {},
  mib = 100,
) {
  const cluster = new Cluster(names, { settings });
  const leader = await cluster.startAll();
  const state = { bytes: mib * MIB };
  for (const { machine } of cluster.running()) {
    Object.defineProperty(machine, 'snapshotBytes', { get: () => state.bytes });
  }
  /** Writes commands that take each node 20 ms, and add `grownBytes` to the state. */
  const write = async (count: number, grownBytes = 0): Promise<void> => {
    for (const { machine, life } of cluster.running()) machine.onApply = () => life.clock.jump(20);
    for (let i = 0; i < count; i++) {
      state.bytes += grownBytes;
      await cluster.write(leader, 'w');
    }
    await cluster.converged();
  };
  await write(1);
  await cluster.world.run(100);
  const saving = cluster.running().map(({ node }) => node.saveSnapshot());
  await waitFor(cluster, Promise.all(saving));
  const savedIndex = cluster.status(leader.id).snapshotIndex;
  const hasSaved = (id: string): boolean => cluster.status(id).snapshotIndex > savedIndex;
  return { cluster, leader, state, write, hasSaved };
}

/** Resolves to the simulated time that the promise takes. */
async function waitFor({ world }: Cluster, promise: Promise<unknown> | undefined): Promise<number> {
  assert.notEqual(promise, undefined);
  const begunAt = world.now;
  let endedAt: number | undefined;
  void promise!.then(() => (endedAt = world.now));
  await world.until('it has ended', () => endedAt !== undefined, 60_000);
  return endedAt! - begunAt;
}

function stallSnapshots(cluster: Cluster, { id }: Instance): void {
  cluster.disk(id).inner.saveSnapshot = () => new Promise(() => {});
}

test('[NODE-87] a large state is saved once its log takes long to replay', async () => {
  const { write, hasSaved } = await clusterOf(['a'], { snapshotEveryEntries: 10 }, 9);
  await write(100);
  assert.ok(!hasSaved('a'), 'a replay of 2 s');
  await write(160);
  assert.ok(hasSaved('a'), 'a replay of more than 5 s');
});

test('[NODE-87] a state is saved for a restart only after twelve times its cost', async () => {
  const { write, hasSaved } = await clusterOf(['a'], { snapshotEveryEntries: 10 }, 500);
  await write(300);
  assert.ok(!hasSaved('a'), 'a replay of 6 s, and a snapshot of 750 ms');
  await write(160);
  assert.ok(hasSaved('a'), 'a replay of more than 9 s');
});

test('[NODE-87] [NODE-88] no snapshot is taken that is as slow to restore as the log', async () => {
  const { leader, write, hasSaved } = await clusterOf(['a'], { snapshotEveryEntries: 10 });
  await write(500, 7 * MIB);
  assert.equal(leader.node.saveForRestart(), undefined);
  assert.ok(!hasSaved('a'));
});

test('[NODE-88] a stop waits for its snapshot until 4 s before stopTimeoutMs', async () => {
  const { cluster, leader, write } = await clusterOf(['a'], { stopTimeoutMs: 30_000 });
  await write(20);
  stallSnapshots(cluster, leader);
  assert.equal(await waitFor(cluster, leader.node.saveForRestart()), 26_000);
});

test('[NODE-88] a stop waits for its snapshot only for the time that is left', async () => {
  const { cluster, leader, write } = await clusterOf(['a'], { stopTimeoutMs: 30_000 });
  await write(20);
  stallSnapshots(cluster, leader);
  assert.equal(await waitFor(cluster, leader.node.saveForRestart(undefined, 2_000)), 2_000);
});

test('[NODE-88] with a stopTimeoutMs of 4 s a stop begins no snapshot', async () => {
  const { leader, write } = await clusterOf(['a'], { stopTimeoutMs: 4_000 });
  await write(20);
  assert.equal(leader.node.saveForRestart(), undefined);
});

test('[NODE-88] a leader hands over before its last snapshot, which can be given up', async () => {
  const { cluster, leader, write } = await clusterOf(['a', 'b', 'c']);
  await write(20);
  stallSnapshots(cluster, leader);
  const hurry = new AbortController();
  const saving = leader.node.saveForRestart(hurry.signal);
  await cluster.world.run(100);
  assert.equal(cluster.status(leader.id).role, 'follower');
  assert.notEqual(cluster.status(leader.id).leader, undefined);
  hurry.abort();
  assert.equal(await waitFor(cluster, saving), 0);
  assert.equal(leader.node.saveForRestart(hurry.signal), undefined);
});

test('[NODE-88] three nodes that stop at once all save, and keep a leader meanwhile', async () => {
  const { cluster, write, hasSaved } = await clusterOf(['a', 'b', 'c']);
  await write(20);
  const saving = cluster.running().map(({ node }) => node.saveForRestart()!);
  await waitFor(cluster, Promise.all(saving));
  assert.deepEqual(['a', 'b', 'c'].filter(hasSaved), ['a', 'b', 'c']);
  await cluster.write(await cluster.leader(), 'late');
});

test('[NODE-88] a stop goes on at once if its snapshot fails', async () => {
  const { cluster, leader, write } = await clusterOf(['a']);
  await write(20);
  cluster.disk('a').inner.saveSnapshot = () => Promise.reject(new Error('no space left'));
  assert.ok((await waitFor(cluster, leader.node.saveForRestart())) < 100);
});

test('[NODE-64] a leader that replays its log makes only the results of new commands', async () => {
  const cluster = new Cluster(['a']);
  const before = await cluster.startAll();
  for (let i = 0; i < 30; i++) await cluster.write(before, `old${i}`);
  await cluster.crash('a');
  const after = cluster.start('a');
  after.machine.onApply = () => after.life.clock.jump(20);
  await cluster.world.until('it replays', () => after.machine.applied.length > 0);
  assert.match(await cluster.write(after, 'new'), /^new#1@/);
  assert.equal(after.machine.unawaited.length, 30);
});
