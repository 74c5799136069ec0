/** Compacted entries are removed incrementally, so that no write takes long. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { blockKey, CLOSING_KEY, recordKey } from '../../adapters/level/keys.ts';
import Database from 'better-sqlite3';
import { ClassicLevel } from 'classic-level';
import { LevelMedium } from '../../adapters/level/level-medium.ts';
import { SqliteMedium } from '../../adapters/sqlite/sqlite-medium.ts';
import { BackedLogStore, BlockBackend } from '../../src/log-store/index.ts';
import type { BlockChange } from '../../src/log-store/index.ts';
import {
  assertLog,
  chunksOf,
  entries,
  index,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { withRig } from './with-rig.ts';

/** Records how many blocks each write removed. */
class WatchedMedium extends SqliteMedium {
  readonly removed: number[] = [];

  override async commit(change: BlockChange): Promise<void> {
    await super.commit(change);
    this.removed.push(change.removed.reduce((sum, { keys }) => sum + keys.length, 0));
  }
}

/** A write removes four times its own size, but at least 512 KiB at a time. */
const data = new Uint8Array(20_000);
const MOST_AT_ONCE = 28;

test('[LOG-27] a compacted log is removed completely, spread over many writes', async () => {
  const media: WatchedMedium[] = [];
  const create = (directory: string): BackedLogStore => {
    const medium = new WatchedMedium({
      Database,
      path: join(directory, 'log.db'),
      synchronous: 'full',
    });
    media.push(medium);
    return new BackedLogStore(new BlockBackend(medium));
  };
  await withRig(create, async (rig, directory) => {
    let store = await rig.open(directory);
    const put = async (from: number, through: number): Promise<void> => {
      for (let at = from; at <= through; at++) await store.storeEntries(entries(at, at, { data }));
    };
    await put(1, 200);
    await store.saveSnapshot(snapshotMeta(200), chunksOf());
    await store.write({ compactThrough: index(190) });
    await assertLog(store, entries(191, 200, { data }));
    await put(201, 225);
    await store.close();
    store = await rig.open(directory);
    await assertLog(store, entries(191, 225, { data }));
    await put(226, 260);
    const removed = media.flatMap((medium) => medium.removed).filter((count) => count > 0);
    assert.ok(Math.max(...removed) <= MOST_AT_ONCE, `at most ${Math.max(...removed)} at once`);
    assert.ok(removed.length <= 190 / MOST_AT_ONCE + 2, `${removed.length} times`);
    assert.equal(
      removed.reduce((sum, count) => sum + count),
      190,
    );
  });
});

test('[LOG-27] level: few writes remove compacted entries and free their space', async () => {
  const removed: number[] = [];
  class Watched extends LevelMedium {
    override commit(change: BlockChange): Promise<void> {
      const count = change.removed.reduce((sum, { keys }) => sum + keys.length, 0);
      if (count > 0) removed.push(count);
      return super.commit(change);
    }
  }
  const create = (path: string): BackedLogStore => {
    const medium = new Watched({
      ClassicLevel,
      path: join(path, 'db'),
      sync: false,
      compactAfterBytes: 2 ** 24,
    });
    return new BackedLogStore(new BlockBackend(medium));
  };
  await withRig(create, async (rig, directory) => {
    const store = await rig.open(directory);
    for (let at = 1; at <= 2000; at++) await store.storeEntries(entries(at, at, { data }));
    await store.saveSnapshot(snapshotMeta(2000), chunksOf());
    await store.write({ compactThrough: index(1990) });
    await store.storeEntries(entries(2001, 2001, { data }));
    assert.deepEqual(removed, [1024, 1990 - 1024]);
    await store.close();
    const files = readdirSync(join(directory, 'db'));
    const size = files.reduce((sum, name) => sum + statSync(join(directory, 'db', name)).size, 0);
    // The entries that the second write removed wait for the next compaction.
    assert.ok(size < 22e6, `${size} bytes are left of 40,000,000`);
  });
});

test('[LOG-27] level: new blocks sort last, so that LevelDB need not merge each table', () => {
  const names = ['identity', 'metadata', 'head', 'snapshot'] as const;
  for (const other of [CLOSING_KEY, blockKey(255), ...names.map(recordKey)]) {
    assert.ok(Buffer.compare(blockKey(256), other) > 0, `before ${other.toString('latin1')}`);
  }
});
