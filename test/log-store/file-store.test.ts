/** What only `FileLogStore` promises: its frames, its segments, and syncs that fail. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { LogStore } from '../../src/log-store/index.ts';
import {
  assertLog,
  assertRejects,
  bytesOf,
  chunksOf,
  entries,
  entry,
  index,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { createFile, createSmallSegments } from './stores.ts';
import { withRig } from './with-rig.ts';

/** A copy of the store's files, as a crash at this moment leaves them. */
function crashed(from: string, to: string): string {
  fs.cpSync(from, to, { recursive: true });
  return to;
}

function inode(file: string): number {
  return fs.statSync(file).ino;
}

function segmentsOf(directory: string): string[] {
  const names = fs.readdirSync(join(directory, 'log')).filter((name) => name.endsWith('.log'));
  return names.toSorted().map((name) => join(directory, 'log', name));
}

/** Changes the file's bytes from `at`, counted from the first occurrence of `text`. */
function overwrite(file: string, text: string, at: number, bytes: Uint8Array): void {
  const all = fs.readFileSync(file);
  const found = all.indexOf(text);
  assert.notEqual(found, -1, `${text} is not in ${file}`);
  all.set(bytes, found + at);
  fs.writeFileSync(file, all);
}

async function writeOneByOne(store: LogStore, from: number, through: number): Promise<void> {
  for (let at = from; at <= through; at++) await store.storeEntries(entries(at, at));
}

test('[LOG-505] file: a write that was cut off is dropped, and the next takes its place', () =>
  withRig(createFile, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 3);
    const mark = join(directory, 'log', 'HOLDFAST.acknowledged');
    const acknowledged = fs.readFileSync(mark);
    await store.storeEntries([entry(4, { data: bytesOf('the last write') })]);
    const image = crashed(directory, rig.directory());
    // The write was not acknowledged: only half of it had reached the disk.
    fs.writeFileSync(mark.replace(directory, image), acknowledged);
    overwrite(segmentsOf(image)[0]!, 'the last write', 4, new Uint8Array(10));
    const { store: again, recovered } = await rig.recover(image);
    assert.deepEqual(recovered.repaired, [
      'an incomplete last write was dropped: after a crash this needs no action',
    ]);
    await assertLog(again, entries(1, 3));
    await writeOneByOne(again, 4, 5);
    await again.close();
    const third = await rig.recover(image);
    assert.deepEqual(third.recovered.repaired, []);
    await assertLog(third.store, entries(1, 5));
  }));

test('[LOG-505] file: after a write that was cut off, the log may go on in the next segment', () =>
  withRig(createSmallSegments, async (rig, directory) => {
    const first = await rig.open(directory);
    await writeOneByOne(first, 1, 3);
    await first.close();
    // Nothing is written when this opens or opens again: the closed log has a head.
    const store = await rig.open(directory);
    const acknowledged = join(directory, 'log', 'HOLDFAST.acknowledged');
    const mark = fs.readFileSync(acknowledged);
    await store.storeEntries([entry(4, { data: bytesOf('the last write') })]);
    const image = crashed(directory, rig.directory());
    fs.writeFileSync(acknowledged.replace(directory, image), mark);
    overwrite(segmentsOf(image)[0]!, 'the last write', 4, new Uint8Array(10));
    const again = await rig.open(image);
    const large = entry(4, { data: new Uint8Array(4000) });
    await again.storeEntries([large]);
    assert.equal(segmentsOf(image).length, 2);
    await again.close();
    await assertLog(await rig.open(image), [...entries(1, 3), large]);
  }));

test('[LOG-505] file: an unreadable frame with another behind it is reported as damage', () =>
  withRig(createFile, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 9);
    const image = crashed(directory, rig.directory());
    const [segment] = segmentsOf(image);
    // Fewer bytes than the header of a frame stand between its beginning and the entry.
    overwrite(segment!, 'entry 6', -60, new Uint8Array(8).fill(255));
    // This file would show that the end is missing. The log alone has to show it, too.
    fs.rmSync(join(image, 'log', 'HOLDFAST.acknowledged'));
    for (let time = 0; time < 2; time++) {
      const { cause } = await assertRejects('corrupt-data', rig.open(image));
      assert.deepEqual(cause, { record: 'entry', index: 6 });
    }
  }));

test('[LOG-505] file: a missing segment is reported with the first index that it held', () =>
  withRig(createSmallSegments, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 100);
    const image = crashed(directory, rig.directory());
    const segments = segmentsOf(image);
    assert.ok(segments.length > 2, segments.join());
    fs.rmSync(segments[1]!);
    const { cause } = await assertRejects('corrupt-data', rig.open(image));
    assert.ok(typeof cause === 'object' && cause !== null && 'index' in cause);
    const held = fs.readFileSync(segments[0]!).toString('latin1');
    assert.ok(held.includes(`entry ${Number(cause.index) - 1}`));
    assert.ok(!held.includes(`entry ${Number(cause.index)}`));
  }));

test('[LOG-506] file: files that a snapshot has made unnecessary are written again', () =>
  withRig(createSmallSegments, async (rig, directory) => {
    const store = await rig.open(directory);
    let last = 0;
    const most: number[] = [];
    for (let round = 0; round < 6; round++) {
      await writeOneByOne(store, last + 1, last + 60);
      last += 60;
      await store.saveSnapshot(snapshotMeta(last - 5), chunksOf());
      await store.write({ compactThrough: index(last - 5) });
      most.push(segmentsOf(directory).length);
    }
    assert.ok(Math.max(...most) < 14, most.join());
    const before = new Set(segmentsOf(directory).map(inode));
    // A removed file's number could be given to a new one. A second name prevents that.
    const names = rig.directory();
    for (const file of segmentsOf(directory)) fs.linkSync(file, join(names, basename(file)));
    await writeOneByOne(store, last + 1, last + 30);
    assert.deepEqual(
      segmentsOf(directory).filter((file) => !before.has(inode(file))),
      [],
      'no file is new',
    );
    const image = crashed(directory, rig.directory());
    await assertLog(await rig.open(image), entries(last - 4, last + 30));
  }));

test('[LOG-506] file: of very many files that are no longer needed, 16 are kept', (t) =>
  withRig(createSmallSegments, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 1500);
    const all = segmentsOf(directory).length;
    await store.saveSnapshot(snapshotMeta(1500), chunksOf());
    await store.write({ compactThrough: index(1500) });
    await writeOneByOne(store, 1501, 1502);
    // Closing waits until files were removed.
    await store.close();
    const kept = segmentsOf(directory).length;
    assert.ok(all > 30 && kept > 15 && kept < 19, `${kept} of ${all} files`);

    const again = await rig.open(directory);
    const heal = failSyncs(t, 'ENOSPC');
    await assertRejects(
      'disk-full',
      again.saveSnapshot(snapshotMeta(1502), chunksOf(bytesOf('x'))),
    );
    heal();
    const left = segmentsOf(directory).length;
    assert.ok(left < 4, `${left} files are left on a full disk`);
    await assertLog(again, entries(1501, 1502));
  }));

/** A disk thread would miss a mock of `fs`. */
function writeInPool(t: TestContext): void {
  t.mock.getter(DiskThread.prototype, 'isReady', () => false);
}

/** Makes the syncs of writes fail with this code, until the returned function is called. */
function failSyncs(t: TestContext, code: string): () => void {
  const error = Object.assign(new Error(code), { code });
  const { write } = fs;
  type Write = (...all: [number, Buffer, number, number, number, (error: Error) => void]) => void;
  const fail: Write = (file, bytes, from, length, at, done) =>
    write(file, bytes, from, length, at, () => done(error));
  const { mock } = t.mock.method(fs, 'write', fail as typeof write);
  syncBuiltinESMExports();
  const heal = (): void => {
    mock.restore();
    syncBuiltinESMExports();
  };
  t.after(heal);
  return heal;
}

test('[LOG-507] file: after a failed sync, opening writes the last frame again', async (t) => {
  writeInPool(t);
  await withRig(createFile, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 3);
    const heal = failSyncs(t, 'EIO');
    await assertRejects('disk-failed', store.storeEntries(entries(4, 4)));
    heal();
    await assertRejects('disk-failed', store.storeEntries(entries(4, 4)));
    await store.close();
    const written: string[] = [];
    const { write } = fs;
    t.mock.method(fs, 'write', ((...all: Parameters<typeof write>) => {
      written.push(Buffer.from(all[1] as unknown as Uint8Array).toString('latin1'));
      write(...all);
    }) as typeof write);
    syncBuiltinESMExports();
    const again = await rig.open(directory);
    assert.ok(written[0]?.includes('entry 4'), 'the frame whose sync had failed');
    await assertLog(again, entries(1, 4));
  });
  t.mock.restoreAll();
  syncBuiltinESMExports();
});

test('[LOG-507] file: opening on a disk that is full or broken says so', async (t) => {
  writeInPool(t);
  await withRig(createFile, async (rig, directory) => {
    const store = await rig.open(directory);
    await writeOneByOne(store, 1, 3);
    await store.close();
    for (const [code, reported] of [
      ['ENOSPC', 'disk-full'],
      ['EIO', 'disk-failed'],
    ] as const) {
      const heal = failSyncs(t, code);
      await assertRejects(reported, rig.open(directory));
      heal();
    }
    await assertLog(await rig.open(directory), entries(1, 3));
    // The first file of a new store does not fit either.
    const failure = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    const opening = t.mock.method(fs, 'openSync', () => {
      throw failure;
    });
    syncBuiltinESMExports();
    const created = createFile(join(directory, 'new')).open({ newStoreId: 'x' });
    await assertRejects('disk-full', created);
    opening.mock.restore();
    syncBuiltinESMExports();
  });
});

test('[LOG-37] file: files that another program had open are deleted later', (t) =>
  withRig(createSmallSegments, async (rig, directory) => {
    const { rm } = fs.promises;
    const held = new Set<string>();
    let isHeld = true;
    t.mock.method(fs.promises, 'rm', async (...args: Parameters<typeof rm>) => {
      if (!isHeld || !/snapshot-|\.log$/.test(String(args[0]))) return await rm(...args);
      held.add(String(args[0]));
      throw Object.assign(new Error('in use'), { code: 'EBUSY' });
    });
    syncBuiltinESMExports();
    t.after(() => (t.mock.restoreAll(), syncBuiltinESMExports()));
    const store = await rig.open(directory);
    let last = 0;
    const fillAndCompact = async (): Promise<void> => {
      // Each write fills a segment, so there are more of them than are kept for reuse.
      for (let n = 0; n < 20; n++) await store.storeEntries(entries(last + 1, (last += 300)));
      await store.saveSnapshot(snapshotMeta(last), chunksOf(bytesOf('state')));
      await store.write({ compactThrough: index(last) });
    };
    while (!/snapshot-/.test([...held].join()) || !/\.log/.test([...held].join())) {
      assert.ok(last < 20_000);
      await fillAndCompact();
    }
    isHeld = false;
    for (const _ of [1, 2]) await fillAndCompact();
    await store.close();
    assert.deepEqual(
      [...held].filter((file) => fs.existsSync(file)),
      [],
    );
  }));
