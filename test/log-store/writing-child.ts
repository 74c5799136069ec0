/**
 * Writes enough entries for several segments, in a process whose pool has one thread.
 *
 * Arguments: a directory, the name of a function in `stores.ts`, and `full-pool`, `no-worker`
 * or `closing`.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import threads from 'node:worker_threads';
import { chunksOf, entries, index, snapshotMeta } from '../../src/log-store/conformance/rig.ts';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { until } from '../support/until.ts';
import { createSmallSegments, createSqlite } from './stores.ts';

const [directory = '', name, mode] = process.argv.slice(2);
const create = name === 'createSqlite' ? createSqlite : createSmallSegments;
const store = create(join(directory, 'store'));
let last = 0;

async function write(): Promise<void> {
  for (let n = 0; n < 8; n++) await store.storeEntries(entries(last + 1, (last += 300)));
}

/** Occupies the pool's thread with the opening of a pipe that has no writer yet. */
async function withFullPool(work: () => Promise<void>): Promise<void> {
  const pipe = join(directory, `pipe-${last}`);
  execFileSync('mkfifo', [pipe]);
  const opening = open(pipe, 'r');
  await work();
  closeSync(openSync(pipe, 'w'));
  await (await opening).close();
}

if (mode === 'no-worker') {
  Reflect.set(threads, 'Worker', undefined);
  syncBuiltinESMExports();
  await store.open({ newStoreId: 'a store' });
  await write();
} else if (mode === 'closing') {
  let [started, ended] = [0, 0];
  process.on('worker', (worker) => {
    started++;
    worker.once('exit', () => ended++);
  });
  const other = create(join(directory, 'other'));
  await other.open({ newStoreId: 'another store' });
  await other.close();
  await store.open({ newStoreId: 'a store' });
  await other.open({ newStoreId: 'another store' });
  await other.close();
  await sleep(500);
  assert.ok(started > ended, 'a thread stays for the open store');
  await store.close();
  await until('all threads have ended', () => started === ended);
  await store.open({ newStoreId: 'a store' });
  await until('a new thread has started', () => started > ended);
  await write();
} else {
  await store.open({ newStoreId: 'a store' });
  // The store's thread began first, and has had longer to start than these two.
  for (let n = 0; n < 2; n++) {
    const thread = new DiskThread();
    await until('a thread is ready', () => thread.isReady);
  }
  await withFullPool(write);
  // The file store then has spare files, which it renames.
  await store.saveSnapshot(snapshotMeta(last), chunksOf());
  await store.deleteRange(index(1), index(last));
  await write();
  await withFullPool(write);
}
await store.close();
console.log('written');
