/** An applier that catches up: from snapshots while newer ones arrive, or through a backlog. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import { Applier } from '../../src/node/apply/applier.ts';
import { EntrySkips } from '../../src/node/apply/entry-skips.ts';
import { CallTiming, defaultSettings } from '../../src/node/index.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import { emptyMembership } from '../../src/raft/membership.ts';
import { makeEntry } from '../../src/raft/index.ts';
import type { Entry, LogIndex, NodeId, SnapshotMeta, Term } from '../../src/raft/index.ts';
import { bytes, CountingMachine } from './support/machine.ts';

const term = 1 as Term;

function snapshotAt(index: number): SnapshotMeta {
  return { index: index as LogIndex, term, time: 0, membership: emptyMembership };
}

function entry(index: number): Entry {
  return makeEntry(index as LogIndex, term, 0, 'command', bytes(`c${index}`));
}

/** An applier that makes progress only while `world` runs. */
async function applierWith(index: number): Promise<{
  readonly applier: Applier;
  readonly world: World;
  readonly environment: SimulatedProcess;
  readonly machine: CountingMachine;
  readonly save: (index: number) => Promise<void>;
}> {
  const world = new World();
  const store = new MemoryLogStore();
  await store.open({ newStoreId: 's' });
  const machine = new CountingMachine();
  const runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: new SimulatedProcess(world, 'a'),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion: () => void) => completion(),
    schedule: () => undefined,
  };
  const from = { index: 0 as LogIndex, time: 0, version: 1 };
  const skips = new EntrySkips([], runtime.environment, {
    clusterId: () => '',
    inheritedIndex: () => 0,
  });
  const applier = new Applier(runtime, { store, stateMachine: machine }, skips, from, {
    applied: () => undefined,
    isAwaited: () => true,
    isOverloaded: () => false,
    holdsCommands: () => false,
    batchApplied: () => undefined,
    restored: () => undefined,
    failed: (error) => assert.fail(error),
  });
  const save = (at: number): Promise<void> =>
    store.saveSnapshot(snapshotAt(at), new CountingMachine().snapshot());
  await save(index);
  return { applier, world, machine, save, environment: runtime.environment };
}

test('[NODE-23] entries that a restored snapshot includes are not applied again', async () => {
  const { applier, world, machine } = await applierWith(7);
  // By the time it is read, the store has a newer one.
  applier.restore(snapshotAt(5));
  applier.add([6, 7, 8].map(entry));
  await world.until('it is restored', () => applier.isReadable);
  assert.equal(applier.index, 7);
  applier.run();
  assert.deepEqual(
    machine.applied.map(({ index }) => index),
    [8],
  );
});

test('[NODE-23] a snapshot that comes while another is restored is restored, too', async () => {
  const { applier, world, machine, save } = await applierWith(5);
  applier.restore(snapshotAt(5));
  await save(9);
  applier.restore(snapshotAt(9));
  await world.until('all is restored', () => applier.isReadable);
  assert.deepEqual([applier.index, machine.restores], [9, 2]);
});

test('[NODE-23] entries after a snapshot are kept while an older one is restored', async () => {
  const { applier, world, machine, save } = await applierWith(5);
  applier.restore(snapshotAt(5));
  await save(9);
  applier.restore(snapshotAt(9));
  applier.add([10, 11].map(entry));
  await world.until('all is restored', () => applier.isReadable);
  applier.run();
  assert.deepEqual(
    machine.applied.map(({ index }) => index),
    [10, 11],
  );
});

function large(index: number): Entry {
  return makeEntry(index as LogIndex, term, 0, 'command', new Uint8Array(1_500_000));
}

test('[NODE-134] a few large entries are enough to wait for', async () => {
  const { applier } = await applierWith(0);
  applier.add([1, 2].map(large));
  assert.equal(applier.hasBacklog, false);
  applier.add([3].map(large));
  assert.equal(applier.hasBacklog, true);
  while (applier.run());
  assert.equal(applier.hasBacklog, false);
  applier.add([4].map(large));
  assert.equal(applier.hasBacklog, false);
});

test('[NODE-134] large entries that come during a restore are counted, too', async () => {
  const { applier, world } = await applierWith(5);
  applier.restore(snapshotAt(5));
  for (const index of [6, 7, 8]) applier.add([large(index)]);
  assert.equal(applier.hasBacklog, true);
  await world.until('it is restored', () => applier.isReadable);
  while (applier.run());
  assert.equal(applier.index, 8);
});

test('an iteration applies entries for 10 ms, but for 40 ms during a backlog', async (t) => {
  const { applier, machine, environment } = await applierWith(1);
  // Each command takes 3 ms.
  t.mock.method(environment, 'now', () => 3 * machine.applied.length);
  const entries = Array.from({ length: 5_000 }, (_, at) => entry(at + 1));
  applier.add(entries.slice(0, 100));
  applier.run();
  assert.equal(applier.index, 4);
  applier.add(entries.slice(100));
  applier.run();
  assert.equal(applier.index, 4 + 14);
});
