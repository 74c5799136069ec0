/** Snapshots beside a database, when the system does less than it was asked. */
import assert from 'node:assert/strict';
import fs, { fstatSync, mkdirSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  assertRejects,
  chunksOf,
  readAll,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { FileMedium } from '../../src/log-store/file/file-medium.ts';
import { BackedLogStore, BlockBackend } from '../../src/log-store/index.ts';
import { createFile, createSqlite } from './stores.ts';
import { withRig } from './with-rig.ts';

const DATA = new Uint8Array(100_000).fill(7);

test('[LOG-13] a snapshot is complete even if the system splits its writes', async (t) => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    type Write = (file: number, ...of: [Uint8Array, number, number, number, () => void]) => void;
    const write = fs.write as unknown as Write;
    const half: Write = (file, bytes, offset, length, position, done) => {
      write(file, bytes, offset, Math.ceil(length / 2), position, done);
    };
    const { mock } = t.mock.method(fs, 'write', half as typeof fs.write);
    syncBuiltinESMExports();
    try {
      await store.saveSnapshot(snapshotMeta(3), chunksOf(DATA));
    } finally {
      mock.restore();
      syncBuiltinESMExports();
    }
    assert.ok(mock.callCount() > 10);
    await store.close();
    const reader = (await (await rig.open(directory)).openSnapshot())!;
    assert.deepEqual(await readAll(reader), DATA);
    await reader.close();
  });
});

test('[LOG-10] a snapshot that cannot be read is a failed disk, not damage', async () => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.saveSnapshot(snapshotMeta(3), chunksOf(DATA));
    const file = join(
      directory,
      readdirSync(directory).find((name) => /snapshot-\d+$/.test(name))!,
    );
    rmSync(file);
    mkdirSync(file);
    const reader = (await store.openSnapshot())!;
    await assertRejects('disk-failed', reader.read(0, 10));
    await reader.close();
    await store.close();
    await assertRejects('disk-failed', rig.open(directory));
  });
});

/** A slow disk, which reads the caller's bytes only after its delay. */
class SlowMedium extends FileMedium {
  override async putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    await sleep(5);
    await super.putChunk(id, position, bytes);
  }
}

function createSlow(directory: string): BackedLogStore {
  return new BackedLogStore(new BlockBackend(new SlowMedium({ path: join(directory, 'log') })));
}

test('[LOG-13] two snapshots can be written at the same time', async () => {
  await withRig(createSlow, async (rig, directory) => {
    const store = await rig.open(directory);
    const contents = [1, 2].map((byte) => Buffer.alloc(800_000, byte));
    await Promise.all(contents.map((all) => store.saveSnapshot(snapshotMeta(3), chunksOf(all))));
    const reader = (await store.openSnapshot())!;
    const found = await readAll(reader);
    assert.ok(contents.some((all) => all.equals(found)));
    await reader.close();
  });
});

/** The size of a deleted file that this process still has open; undefined if there is none. */
function deletedSize(name: RegExp): number | undefined {
  for (const file of readdirSync('/proc/self/fd')) {
    try {
      if (name.test(readlinkSync(`/proc/self/fd/${file}`))) return fstatSync(Number(file)).size;
    } catch {
      // It was closed meanwhile.
    }
  }
  return undefined;
}

const isLinux = process.platform === 'linux';

test('[LOG-510] a large old snapshot is freed in parts', { skip: !isLinux }, async () => {
  await withRig(createFile, async (rig, directory) => {
    const store = await rig.open(directory);
    const large = Array.from({ length: 40 }, () => new Uint8Array(1024 * 1024));
    await store.saveSnapshot(snapshotMeta(3), chunksOf(...large));
    const isDeleted = new RegExp(`^${directory}.*snapshot-\\d+ \\(deleted\\)$`);
    await store.saveSnapshot(snapshotMeta(4), chunksOf(DATA));
    const sizes = new Set<number>();
    for (let size; (size = deletedSize(isDeleted)) !== undefined; await sleep(1)) sizes.add(size);
    assert.ok(sizes.size >= 3, `sizes ${[...sizes].join()}`);
  });
});

test('[LOG-13] a store opens even if an old snapshot cannot be removed', async () => {
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    await store.saveSnapshot(snapshotMeta(3), chunksOf(DATA));
    await store.close();
    const name = readdirSync(directory).find((one) => /snapshot-\d+$/.test(one))!;
    mkdirSync(join(directory, name.replace(/\d+$/, '77')));
    const again = await rig.open(directory);
    await again.saveSnapshot(snapshotMeta(4), chunksOf(DATA));
    const reader = (await again.openSnapshot())!;
    assert.equal(reader.meta.index, 4);
    await reader.close();
  });
});
