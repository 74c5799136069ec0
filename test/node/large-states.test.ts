/** When members save a state that takes long to write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './support/cluster.ts';

const SETTINGS = {
  snapshotEveryEntries: 5,
  snapshotEveryBytes: 100_000,
  snapshotChunkBytes: 256 * 1024,
  trailingEntries: 5,
};

test('[NODE-76] a state of 1 MiB is saved after much log, at the same index by all', async () => {
  const settings = { snapshotEveryEntries: 5, trailingEntries: 0 };
  const cluster = new Cluster(['a', 'b', 'c'], { settings });
  const leader = await cluster.startAll();
  await cluster.write(leader, 'fill:1100000');
  const pointOf = (name: string): number => cluster.status(name).snapshotIndex;
  const before = pointOf(leader.id);
  let logBytes = 0;
  while (pointOf(leader.id) === before) {
    const index = cluster.status(leader.id).lastIndex;
    await cluster.write(leader, 'z'.repeat(200_000));
    logBytes += 200_032;
    assert.ok(logBytes < 12_000_000, `no snapshot at ${index} after ${logBytes} bytes of log`);
    await cluster.world.run(50);
    // Crash midway: the restarted node must continue counting where it left off.
    if (logBytes === 5 * 200_032) {
      const other = ['a', 'b', 'c'].find((name) => name !== leader.id) ?? '';
      await cluster.crash(other);
      cluster.start(other);
    }
  }
  assert.ok(logBytes > 7_000_000, `${logBytes} bytes of log and a snapshot`);
  await cluster.converged();
  await cluster.world.run(500);
  const points = ['a', 'b', 'c'].map(pointOf);
  assert.deepEqual(points, [points[0], points[0], points[0]]);
});

test('[NODE-84] members of a cluster save a state above 8 MiB at different indexes', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  await cluster.write(leader, 'fill:8500000');
  const found = new Map(['a', 'b', 'c'].map((name) => [name, new Set<number>()]));
  for (let i = 0; i < 140; i++) {
    await cluster.write(leader, 'z'.repeat(200_000));
    await cluster.world.run(20);
    for (const [name, indexes] of found) indexes.add(cluster.status(name).snapshotIndex);
  }
  const all = [...found.values()].flatMap((indexes) => [...indexes].slice(-2));
  const apart = all
    .toSorted((a, b) => a - b)
    .map((index, i, sorted) => index - (sorted[i - 1] ?? 0));
  // Each of the three saves the state about every 40 entries.
  for (const entries of apart.slice(1)) {
    const text = `${entries} entries apart; snapshots of a, b and c: ${all.join(' ')}`;
    assert.ok(entries > 8 && entries < 20, text);
  }
});

test('[NODE-85] after load members save a state above 8 MiB, one after another', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  await cluster.write(leader, 'fill:8500000');
  const names = ['a', 'b', 'c'];
  const pass = async (seconds: number): Promise<string> => {
    const before = names.map((name) => cluster.status(name).snapshotIndex);
    await cluster.world.run(seconds * 1_000);
    return names.filter((name, i) => cluster.status(name).snapshotIndex !== before[i]).join();
  };
  await pass(300);
  // A quarter of the way to the next snapshot is 2.1 MB of log.
  for (let i = 0; i < 9; i++) await cluster.write(leader, 'z'.repeat(200_000));
  assert.equal(await pass(300), '', 'saved a state for little log');
  for (let i = 0; i < 9; i++) await cluster.write(leader, 'z'.repeat(200_000));
  assert.equal(await pass(110), '', 'saved a state soon after the load');
  assert.deepEqual([await pass(40), await pass(40), await pass(40)], names);
  assert.equal(await pass(300), '', 'saved a state again');
});
