/** A failed sync, or a second store on the same file, must not damage a SQLite store. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import Database from 'better-sqlite3';
import { SqliteMedium } from '../../adapters/sqlite/sqlite-medium.ts';
import {
  assertLog,
  assertRejects,
  chunksOf,
  entries,
  index,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { createSqlite } from './stores.ts';
import { withRig } from './with-rig.ts';

const ADAPTER = new URL('../../adapters/sqlite/index.js', import.meta.url).href;

/** Makes file syncs fail with this code, until the returned function is called. */
function failSyncs(t: TestContext, code: string): () => void {
  // A disk thread would miss the mock.
  t.mock.getter(DiskThread.prototype, 'isReady', () => false);
  const error = Object.assign(new Error(code), { code });
  const mocks = [
    t.mock.method(fs, 'fdatasync', (_: number, done: (error: Error) => void) => done(error)),
    t.mock.method(fs, 'fsyncSync', () => {
      throw error;
    }),
  ];
  syncBuiltinESMExports();
  const heal = (): void => {
    for (const { mock } of mocks) mock.restore();
    syncBuiltinESMExports();
  };
  t.after(heal);
  return heal;
}

test('[LOG-28] sqlite: after a failed sync the store rejects further writes', async (t) => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 3));
    await store.close();
    const medium = new SqliteMedium({
      Database,
      path: join(directory, 'log.db'),
      synchronous: 'full',
    });
    await medium.open(new Uint8Array());
    const change = { records: [], removed: [], added: [] };
    const heal = failSyncs(t, 'EIO');
    await assert.rejects(medium.commit(change), { code: 'EIO' });
    heal();
    await assert.rejects(medium.commit(change), { code: 'disk-failed' });
    await medium.close();
    await assertLog(await rig.open(directory), entries(1, 3));
  });
});

test('[LOG-28] sqlite: opening after a crash reports a full disk', async (t) => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 3));
    const image = rig.directory();
    fs.cpSync(directory, image, { recursive: true });
    const heal = failSyncs(t, 'ENOSPC');
    await assertRejects('disk-full', rig.open(image));
    heal();
    await assertLog(await rig.open(image), entries(1, 3));
  });
});

test('[LOG-3] sqlite: after a failed removal, reads report the disk, not damage', async (t) => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 901));
    // The first removal syncs the directory, and would fail before it has removed anything.
    await store.write({ truncateFrom: index(901) });
    await store.saveSnapshot(snapshotMeta(800), chunksOf());
    const heal = failSyncs(t, 'EIO');
    await assertRejects('disk-failed', store.write({ truncateFrom: index(2) }));
    await assertRejects('disk-failed', store.slice(index(1), index(900), Infinity));
    heal();
  });
});

test('[LOG-11] sqlite: a rejected second open does not unlock the file', async () => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 3));
    await assertRejects('data-in-use', rig.open(directory));
    await assertRejects('data-in-use', createSqlite(directory).destroy());
    const script = `
      const { SqliteLogStore } = await import(process.argv[1]);
      const store = new SqliteLogStore({ path: process.argv[2] });
      await store.open({ newStoreId: 'other' }).then(
        () => console.log('opened'),
        (error) => console.log(error.code),
      );`;
    const options = ['--input-type=module', '-e', script, ADAPTER, join(directory, 'log.db')];
    const { stdout } = spawnSync(process.execPath, options, { encoding: 'utf8' });
    assert.equal(stdout, 'data-in-use\n');
  });
});
