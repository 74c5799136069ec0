/** Snapshots, compaction, and followers that need them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, resultOf } from './support/cluster.ts';
import type { Instance } from './support/cluster.ts';

const SETTINGS = { snapshotEveryEntries: 20, trailingEntries: 5, snapshotChunkBytes: 256 };

async function writeMany(cluster: Cluster, to: Instance, count: number, name = 'w'): Promise<void> {
  for (let i = 0; i < count; i++) await cluster.write(to, `${name}${i}`);
}

function offsets(one: Instance): number[] {
  return one.transport.sent.flatMap((message) =>
    message.type === 'snapshotChunkRequest' ? [message.offset] : [],
  );
}

test('[NODE-21] replicas take snapshots at the same indexes, with the same bytes', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  await writeMany(cluster, leader, 50);
  await cluster.converged();
  await cluster.world.run(500);
  const found = await Promise.all(
    ['a', 'b', 'c'].map(async (name) => {
      const reader = (await cluster.disk(name).inner.openSnapshot())!;
      const data = await reader.read(0, reader.size);
      await reader.close();
      return { index: reader.meta.index, data: new TextDecoder().decode(data) };
    }),
  );
  assert.equal(found[0]!.index, 40);
  assert.deepEqual(found[1], found[0]);
  assert.deepEqual(found[2], found[0]);
});

test('[NODE-21] bytes also lead to a snapshot point, and restarts do not move it', async () => {
  const cluster = new Cluster(['a'], {
    settings: { snapshotEveryEntries: 1_000, snapshotEveryBytes: 1_000, trailingEntries: 0 },
  });
  let node = await cluster.startAll();
  for (let i = 0; i < 6; i++) await cluster.write(node, `${i}`.repeat(100));
  await cluster.crash('a');
  node = cluster.start('a');
  await cluster.leader();
  for (let i = 6; i < 9; i++) await cluster.write(node, `${i}`.repeat(100));
  await cluster.world.until('the point is passed', () => cluster.status('a').snapshotIndex > 0);
  const expected = cluster.status('a').snapshotIndex;

  const uninterrupted = new Cluster(['a'], {
    settings: { snapshotEveryEntries: 1_000, snapshotEveryBytes: 1_000, trailingEntries: 0 },
  });
  const other = await uninterrupted.startAll();
  for (let i = 0; i < 6; i++) await uninterrupted.write(other, `${i}`.repeat(100));
  // The restart above cost one no-op entry.
  await uninterrupted.write(other, '');
  for (let i = 6; i < 9; i++) await uninterrupted.write(other, `${i}`.repeat(100));
  await uninterrupted.world.until('the point is passed', () => {
    return uninterrupted.status('a').snapshotIndex > 0;
  });
  assert.equal(uninterrupted.status('a').snapshotIndex, expected);
});

interface LargeState {
  readonly cluster: Cluster;
  readonly node: Instance;
  /** What happens to snapshots from now on. */
  saves: 'normally' | 'never' | 'after one failure';
  /** The indexes of the snapshots that were begun and did not fail. */
  readonly saved: number[];
}

/** How long a command takes. */
const APPLY_MS = 20;

/** A node with a state that is saved about every 40 entries. */
async function withLargeState(): Promise<LargeState> {
  const settings = { ...SETTINGS, snapshotEveryEntries: 5, snapshotEveryBytes: 100_000 };
  const cluster = new Cluster(['a'], { settings });
  const node = await cluster.startAll();
  await cluster.write(node, 'fill:8500000');
  // The clock of a simulated node stands still within a loop iteration.
  node.machine.onApply = () => node.life.clock.jump(APPLY_MS);
  const large: LargeState = { cluster, node, saves: 'normally', saved: [] };
  const { inner } = cluster.disk('a');
  const save = inner.saveSnapshot.bind(inner);
  inner.saveSnapshot = async (meta, chunks) => {
    if (large.saves === 'after one failure') {
      large.saves = 'normally';
      throw new Error('no room');
    }
    if (large.saves === 'never') await new Promise(() => {});
    large.saved.push(meta.index);
    await save(meta, chunks);
  };
  return large;
}

async function writeLarge({ cluster, node }: LargeState, entries: number): Promise<void> {
  for (let i = 0; i < entries; i++) await cluster.write(node, 'z'.repeat(200_000));
}

test('[NODE-85] a state above 8 MiB is saved some minutes after a failed snapshot', async () => {
  const large = await withLargeState();
  const { cluster, saved } = large;
  large.saves = 'after one failure';
  await writeLarge(large, 45);
  assert.deepEqual([large.saves, saved], ['normally', []]);
  await cluster.world.run(300_000);
  assert.deepEqual(saved, [cluster.status('a').lastIndex]);
});

test('[NODE-86] a started node applies its log before it saves a state above 8 MiB', async () => {
  for (const [entries, savedOnTheWay] of [
    [60, 0],
    [110, 1],
  ] as const) {
    const large = await withLargeState();
    const { cluster, saved } = large;
    large.saves = 'never';
    await writeLarge(large, entries);
    const { lastIndex } = cluster.status('a');
    await cluster.crash('a');
    large.saves = 'normally';
    cluster.start('a');
    await cluster.leader();
    await cluster.world.run(300_000);
    const early = saved.filter((index) => index < lastIndex);
    assert.equal(early.length, savedOnTheWay, `saved at ${saved.join()} of ${lastIndex}`);
    if (savedOnTheWay === 0) assert.equal(saved.length, 1);
  }
});

/** Resolves to the time that the node wants before it stops; undefined for none. */
async function saveForRestart({
  cluster: { world },
  node,
}: LargeState): Promise<number | undefined> {
  const saving = node.node.saveForRestart();
  if (saving === undefined) return undefined;
  const begunAt = world.now;
  let endedAt: number | undefined;
  const timed = async (): Promise<void> => {
    await saving;
    endedAt = world.now;
  };
  void timed();
  await world.until('it may stop', () => endedAt !== undefined);
  return endedAt! - begunAt;
}

test('[NODE-88] a node that stops saves its state if the log takes long to apply', async () => {
  const large = await withLargeState();
  const { cluster, saved } = large;
  await cluster.world.run(300_000);
  // 180 ms, then 360 ms.
  await writeLarge(large, 9);
  assert.equal(await saveForRestart(large), undefined);
  await writeLarge(large, 9);
  assert.ok((await saveForRestart(large))! < 6000);
  const { lastIndex, snapshotIndex } = cluster.status('a');
  assert.deepEqual([snapshotIndex, saved.at(-1)], [lastIndex, lastIndex]);
  assert.equal(await saveForRestart(large), undefined);
});

test('[SM-153] members save a change of permissions once, and one after the other', async () => {
  const names = ['a', 'b', 'c'];
  const cluster = new Cluster(names);
  const leader = await cluster.startAll();
  const savedAfter = async (ms: number): Promise<string[]> => {
    await cluster.write(leader, 'w');
    const before = names.map((name) => cluster.status(name).snapshotIndex);
    await cluster.world.run(ms);
    return names.filter((name, i) => cluster.status(name).snapshotIndex > before[i]!);
  };
  for (const name of names) Object.assign(cluster.at(name).machine, { permissionsRevision: 1 });
  assert.deepEqual(await savedAfter(25_000), []);
  assert.deepEqual(await savedAfter(10_000), ['a']);
  assert.deepEqual(await savedAfter(25_000), ['b', 'c']);
  assert.deepEqual(await savedAfter(70_000), []);
});

test('[NODE-88] however small a state is, its size and that of the log do not matter', async () => {
  const cluster = new Cluster(['a']);
  const node = await cluster.startAll();
  const large: LargeState = { cluster, node, saves: 'normally', saved: [] };
  for (let i = 0; i < 300; i++) await cluster.write(node, `w${i}`);
  assert.equal(await saveForRestart(large), undefined, 'it is applied at once');
  node.machine.onApply = () => node.life.clock.jump(1);
  for (let i = 0; i < 300; i++) await cluster.write(node, `w${i}`);
  assert.notEqual(await saveForRestart(large), undefined);
  assert.equal(cluster.status('a').snapshotIndex, cluster.status('a').lastIndex);
  const calls = Array.from({ length: 60_000 }, () => cluster.propose(node, 'x'));
  node.machine.onApply = undefined;
  await cluster.settled(...calls);
  assert.notEqual(await saveForRestart(large), undefined, 'reading so many entries takes time');
});

test('[NODE-88] a node that stops waits for the snapshot under way, at most 6 s', async () => {
  const large = await withLargeState();
  const { cluster, saved } = large;
  cluster.disk('a').latencyMs = 50;
  while (saved.length === 0) await writeLarge(large, 1);
  assert.equal(cluster.status('a').snapshotIndex, 0);
  assert.ok((await saveForRestart(large))! < 6000);
  assert.deepEqual([cluster.status('a').snapshotIndex], saved);
  large.saves = 'never';
  await writeLarge(large, 18);
  assert.equal(await saveForRestart(large), undefined, 'saving takes far longer than applying');
  large.node.machine.onApply = () => large.node.life.clock.jump(10 * APPLY_MS);
  await writeLarge(large, 18);
  assert.equal(await saveForRestart(large), 6000);
});

test('[NODE-88] a node does not begin what it could not save in time before it stops', async () => {
  const large = await withLargeState();
  const { cluster, saved } = large;
  cluster.disk('a').latencyMs = 500;
  while (saved.length === 0) await writeLarge(large, 1);
  const begunAt = cluster.world.now;
  await cluster.world.until('it is saved', () => cluster.status('a').snapshotIndex > 0, 600_000);
  assert.ok(cluster.world.now - begunAt > 6000);
  await writeLarge(large, 18);
  assert.equal(await saveForRestart(large), undefined);
});

test('[NODE-22] writes continue while a snapshot is saved; then the log is compacted', async () => {
  const cluster = new Cluster(['a'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  await writeMany(cluster, leader, 18);
  const disk = cluster.disk('a');
  let saving = true;
  const { inner } = disk;
  const save = inner.saveSnapshot.bind(inner);
  const waiting: (() => void)[] = [];
  inner.saveSnapshot = async (meta, chunks) => {
    await new Promise<void>((resolve) => waiting.push(resolve));
    await save(meta, chunks);
    saving = false;
  };
  await writeMany(cluster, leader, 30, 'during');
  assert.ok(saving, 'the snapshot is still being saved');
  assert.equal(waiting.length, 1, 'the point passed meanwhile is skipped');
  for (const go of waiting) go();
  await cluster.world.until('it is saved', () => cluster.status('a').snapshotIndex === 20);
  await cluster.world.until('the log is cut', () => inner.firstIndex() === 16);
  // The next scheduled snapshot is taken as usual.
  await writeMany(cluster, leader, 15, 'after');
  for (const go of waiting) go();
  await cluster.world.until('the next is saved', () => cluster.status('a').snapshotIndex === 60);
});

test('[NODE-23] a follower far behind receives a snapshot while writes continue', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  const again = cluster.follower();
  await writeMany(cluster, leader, 7, 'seen');
  await cluster.converged();
  cluster.isolate(again.id);
  await writeMany(cluster, leader, 60);
  cluster.heal();
  let i = 0;
  await cluster.world.until('it has caught up', () => {
    if (i < 500) cluster.propose(leader, `more${i++}`);
    return again.machine.restores > 0 && again.machine.counts.has('more20');
  });
  assert.ok(again.machine.restores > 0);
  await cluster.converged();
  assert.equal(again.machine.counts.get('w0'), 1);
  // After the snapshot, the node follows the same schedule as the other nodes.
  await writeMany(cluster, leader, 30, 'later');
  await cluster.converged();
  await cluster.world.run(500);
  const points = cluster.running().map(({ node }) => node.status().snapshotIndex);
  assert.deepEqual(points, [points[0], points[0], points[0]]);
});

test('[NODE-24] a restart begins from the snapshot and applies only what follows it', async () => {
  const cluster = new Cluster(['a'], { settings: SETTINGS });
  const before = await cluster.startAll();
  await writeMany(cluster, before, 30);
  await cluster.world.run(100);
  await cluster.crash('a');
  const after = cluster.start('a');
  await cluster.leader();
  assert.match(await cluster.write(after, 'x'), /^x#1@/);
  assert.equal(after.machine.restores, 1);
  assert.equal(after.machine.applied[0]!.index, 21);
  for (let i = 0; i < 30; i++) assert.equal(after.machine.counts.get(`w${i}`), 1);
});

test('[NODE-26] a transfer continues where it was when the leader changes', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], {
    settings: { ...SETTINGS, snapshotEveryEntries: 40, snapshotChunkBytes: 64 },
  });
  await cluster.startAll();
  const late = cluster.follower().id;
  await cluster.crash(late);
  const first = await cluster.leader();
  await writeMany(cluster, first, 45);
  await cluster.converged();
  const disk = cluster.disk(late);
  disk.latencyMs = 30;
  cluster.start(late);
  await cluster.world.until('a part is sent', () => offsets(first).length > 3);
  const reached = Math.max(...offsets(first));
  void first.node.transfer(undefined).catch(() => {});
  await cluster.world.until('it steps down', () => first.node.status().role !== 'leader');
  const second = await cluster.leader();
  assert.notEqual(second.id, first.id);
  await cluster.world.until('the rest is sent', () => cluster.at(late).machine.restores > 0);
  const fromSecond = offsets(second).filter((offset) => offset > 0);
  assert.ok(Math.min(...fromSecond) >= reached - 128, `${fromSecond[0]} after ${reached}`);
  await cluster.converged();
});

test('[NODE-27] when the store rejects a received snapshot, the transfer starts over', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: SETTINGS });
  await cluster.startAll();
  const late = cluster.follower().id;
  await cluster.crash(late);
  const leader = await cluster.leader();
  await writeMany(cluster, leader, 45);
  const { inner } = cluster.disk(late);
  const save = inner.saveSnapshot.bind(inner);
  let rejections = 2;
  inner.saveSnapshot = async (meta, chunks) => {
    if (rejections-- > 0) {
      for await (const chunk of chunks) assert.ok(chunk.length > 0);
      throw new Error('no room');
    }
    await save(meta, chunks);
  };
  const again = cluster.start(late);
  await cluster.world.until('it is taken in the end', () => again.machine.restores > 0);
  assert.equal(rejections, -1);
  await cluster.converged();
});

test('[NODE-22] after a snapshot that cannot be saved, the next one is saved', async () => {
  const cluster = new Cluster(['a'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  const { inner } = cluster.disk('a');
  const save = inner.saveSnapshot.bind(inner);
  let failures = 1;
  inner.saveSnapshot = (meta, chunks) => {
    return failures-- > 0 ? Promise.reject(new Error('no room')) : save(meta, chunks);
  };
  const { machine } = leader;
  const snapshot = machine.snapshot.bind(machine);
  let cuts = 0;
  machine.snapshot = async function* () {
    cuts++;
    try {
      yield* snapshot();
    } finally {
      cuts--;
    }
  };
  await writeMany(cluster, leader, 45);
  await cluster.world.until('the next is saved', () => cluster.status('a').snapshotIndex === 40);
  assert.equal(cuts, 0, 'what was cut is let go either way');
  inner.saveSnapshot = async (meta, chunks) => {
    for await (const chunk of chunks) if (chunk.length > 0) break;
    await save(meta, snapshot());
  };
  await writeMany(cluster, leader, 20, 'more');
  await cluster.world.until('one is left early', () => cluster.status('a').snapshotIndex === 60);
  assert.equal(cuts, 0, 'also when the store leaves before the end');
  const call = cluster.read(leader, 'w0', 'linearizable');
  await cluster.settled(call);
  assert.equal(resultOf(call), '1');
});

test('[NODE-22] a snapshot on request shows the state at the request', async () => {
  const cluster = new Cluster(['a'], { settings: SETTINGS });
  const leader = await cluster.startAll();
  const { inner } = cluster.disk('a');
  const save = inner.saveSnapshot.bind(inner);
  let goOn: (() => void) | undefined;
  inner.saveSnapshot = async (meta, chunks) => {
    await new Promise<void>((resolve) => (goOn = resolve));
    await save(meta, chunks);
  };
  await writeMany(cluster, leader, 25);
  const { appliedIndex } = leader.node;
  let savedAt = 0;
  void leader.node.saveSnapshot().then((index) => (savedAt = index));
  await cluster.world.until('it is saved', () => {
    goOn?.();
    return savedAt > 0;
  });
  assert.equal(savedAt, appliedIndex);
  assert.equal(cluster.status('a').snapshotIndex, appliedIndex);
});

test('[NODE-28] repeated chunks do not multiply; a rejection delays the next attempt', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], {
    seed: 3,
    settings: { ...SETTINGS, snapshotChunkBytes: 64 },
  });
  const leader = await cluster.startAll();
  const late = cluster.follower();
  cluster.isolate(late.id);
  await writeMany(cluster, leader, 45);
  const { inner } = cluster.disk(late.id);
  const save = inner.saveSnapshot.bind(inner);
  let full = true;
  inner.saveSnapshot = async (meta, chunks) => {
    if (!full) return save(meta, chunks);
    for await (const chunk of chunks) assert.ok(chunk.length > 0);
    throw new Error('no room');
  };
  cluster.faults.delayMs = 1;
  cluster.faults.repeat = 0.3;
  cluster.heal();
  leader.transport.sent.length = 0;
  await cluster.world.run(4_000);
  const sent = offsets(leader).length;
  assert.ok(sent > 10 && sent < 500, `${sent} chunks`);
  full = false;
  await cluster.world.until('it is taken', () => late.machine.restores > 0);
  await cluster.converged();
});
