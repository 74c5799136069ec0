/**
 * The head record, which states what the log must contain: when it is written, and what it detects.
 */
import assert from 'node:assert/strict';
import { copyFileSync, cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import Database from 'better-sqlite3';
import { SqliteMedium } from '../../adapters/sqlite/sqlite-medium.ts';
import { BackedLogStore, BlockBackend, decodeHead } from '../../src/log-store/index.ts';
import type { BlockChange } from '../../src/log-store/index.ts';
import {
  assertLog,
  assertRejects,
  chunksOf,
  entries,
  index,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import type { Rig } from '../../src/log-store/conformance/rig.ts';
import { withRig } from './with-rig.ts';

class WatchedMedium extends SqliteMedium {
  /** For each write, whether it had a head. */
  readonly heads: boolean[] = [];

  override async commit(change: BlockChange): Promise<void> {
    await super.commit(change);
    this.heads.push(change.records.some(({ name }) => name === 'head'));
  }
}

function create(directory: string): BackedLogStore {
  const medium = new SqliteMedium({
    Database,
    path: join(directory, 'log.db'),
    synchronous: 'full',
  });
  return new BackedLogStore(new BlockBackend(medium));
}

/** Copies the files as a crash at this moment would leave them. */
function imageOf(directory: string, rig: Rig): string {
  const image = rig.directory();
  cpSync(directory, image, { recursive: true });
  return image;
}

/** This many entries exceed the size limit of the write-ahead log. */
const COUNT = 700;

test('[LOG-10] sqlite: entries lost from the database file are reported', async () => {
  const media: WatchedMedium[] = [];
  const createWatched = (directory: string): BackedLogStore => {
    const medium = new WatchedMedium({
      Database,
      path: join(directory, 'log.db'),
      synchronous: 'full',
    });
    media.push(medium);
    return new BackedLogStore(new BlockBackend(medium));
  };
  await withRig(createWatched, async (rig, directory) => {
    const store = await rig.open(directory);
    for (let at = 1; at <= COUNT; at++) await store.storeEntries(entries(at, at));
    const { heads } = media[0]!;
    assert.equal(heads.filter(Boolean).length, 2, 'what only appends seldom needs one');
    const moved = heads.lastIndexOf(true) + 1;

    // As if the process had died, and the write-ahead log were lost.
    const image = join(directory, 'image');
    mkdirSync(image);
    const file = join(image, 'log.db');
    const withoutLog = (sql: string): void => {
      copyFileSync(join(directory, 'log.db'), file);
      const db = new Database(file);
      db.exec(sql);
      db.close();
    };
    withoutLog('');
    const rejected = await assertRejects('corrupt-data', rig.open(image));
    assert.match(rejected.message, /log\.db-wal, which is missing/);
    // As if nothing had been written since.
    const isWhole = "UPDATE record SET bytes = CAST('moved' AS BLOB) WHERE name = 'journal'";
    withoutLog(isWhole);
    const recovered = await rig.open(image);
    await assertLog(recovered, entries(1, moved));
    await recovered.close();
    withoutLog(`${isWhole}; DELETE FROM block WHERE first = ${moved}`);
    const { cause } = await assertRejects('corrupt-data', rig.open(image));
    assert.deepEqual(cause, { record: 'entry', index: index(moved) });

    await store.close();
    assert.equal(heads.at(-1), true, 'closing moves everything');
    assert.equal(heads.length, COUNT + 1);
  });
});

test('[LOG-10] sqlite: a crash loses nothing of a log that was compacted to its end', async () => {
  await withRig(create, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 5));
    await store.saveSnapshot(snapshotMeta(5), chunksOf());
    await store.write({ compactThrough: index(5) });
    await assertLog(await rig.open(imageOf(directory, rig)), []);
    await store.storeEntries(entries(6, 7));
    await assertLog(await rig.open(imageOf(directory, rig)), entries(6, 7));
  });
});

test('[LOG-10] sqlite: the next open writes a head record that a crash left out', async () => {
  await withRig(create, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.storeEntries(entries(1, 5));
    const image = imageOf(directory, rig);
    await (await rig.open(image)).close();
    const medium = new SqliteMedium({ Database, path: join(image, 'log.db'), synchronous: 'full' });
    await medium.open(new Uint8Array());
    assert.equal(decodeHead(medium.getRecord('head')!).last, 5);
    await medium.close();
  });
});
