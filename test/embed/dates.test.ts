/** Dates of changes, as a restarted node gives them. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  backupStore,
  FileLogStore,
  Holdfast,
  MemoryLogStore,
  restoreBackup,
  type HoldfastNode,
} from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

test('[PAST-7] changes keep their dates when a lone node restarts after a quiet time', async () => {
  const [listen = ''] = await freeAddresses(1);
  const path = await mkdtemp(join(tmpdir(), 'holdfast-dates-'));
  const start = (): Promise<HoldfastNode> =>
    Holdfast.start({ id: 'a', listen, store: new FileLogStore({ path }), settings: SETTINGS });
  try {
    const putAt: number[] = [];
    for (const key of ['one', 'two', 'three']) {
      const node = await start();
      await node.registry.put(key, '1');
      putAt.push(Date.now());
      await sleep(1_500);
      await node.stop();
    }
    const node = await start();
    const { revisions } = await node.registry.changes();
    const dates = revisions
      .filter(({ changes }) => changes.some(({ key }) => ['one', 'two', 'three'].includes(key)))
      .map(({ date }) => date.getTime())
      .toReversed();
    assert.equal(dates.length, 3);
    for (const [i, date] of dates.entries()) {
      assert.ok(Math.abs(date - putAt[i]!) < 700, `${date - putAt[i]!} ms off`);
    }
    await node.stop();
  } finally {
    await rm(path, { recursive: true });
  }
});

test('[PAST-7] a cluster that begins with the backup of a store keeps the dates', async () => {
  const [listen = ''] = await freeAddresses(1);
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-dates-'));
  try {
    const stored = (): FileLogStore => new FileLogStore({ path: join(directory, 'data') });
    const options = { id: 'a', listen, settings: SETTINGS };
    let change;
    // The leader of a new cluster logs its date a second later, and that of an old one at once.
    for (const value of ['1', '2']) {
      await using node = await Holdfast.start({ ...options, store: stored() });
      await node.registry.put('key', value);
      [change] = (await node.registry.changes()).revisions;
    }
    await sleep(200);
    const file = join(directory, 'backup');
    await backupStore({ store: stored(), file });
    const store = new MemoryLogStore();
    await restoreBackup({ file, store, id: 'a', peers: { a: listen } });
    await using node = await Holdfast.start({ ...options, store });
    const timeline = await node.registry.timeline();
    assert.ok(change !== undefined);
    assert.deepEqual(timeline.dateOf(change.clusterTime), change.date);
  } finally {
    await rm(directory, { recursive: true });
  }
});
