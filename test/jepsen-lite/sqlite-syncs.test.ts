/**
 * When SQLite's log store syncs, and what waits for that, observed by the library between store and
 * disk.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { parseTrace, type Step } from '../../jepsen-lite/real/crash-images/trace.ts';
import { setShimFault, type DiskShim } from '../../jepsen-lite/real/disk-shim/shim.ts';
import { entries } from '../../src/log-store/conformance/rig.ts';
import { skipFileWithout } from '../support/tools.ts';
import { diskFixture, type DiskFixture } from './support/disk-fixture.ts';

skipFileWithout('a C compiler for Linux');

const ADAPTER = new URL('../../adapters/sqlite/index.js', import.meta.url).href;
const MODULE = ['--input-type=module', '-e'];

/** The changes that a program makes to the files, up to its end. */
function stepsOf(program: string, fixture: DiskFixture, shim: DiskShim): readonly Step[] {
  const { home, directory, troubleFile } = fixture;
  const [journalFile, progressFile] = [join(home, 'journal'), join(home, 'progress')];
  const settings = { directory, journalFile, progressFile, troubleFile };
  const given = [directory, progressFile, ADAPTER, troubleFile];
  spawnSync(process.execPath, [...MODULE, program, ...given], {
    env: { ...process.env, ...shim.environment(settings) },
    stdio: 'inherit',
  });
  return parseTrace(readFileSync(journalFile, 'utf8'), settings);
}

/** Opens the store, records that in the progress file, and exits. */
const OPEN = `
import { writeFileSync } from 'node:fs';
const [directory, progressFile, adapter] = process.argv.slice(1);
const { SqliteLogStore } = await import(adapter);
await new SqliteLogStore({ path: directory + '/log.db' }).open({ newStoreId: 'x' });
writeFileSync(progressFile, ' 1 1\\n');
process.kill(process.pid, 'SIGKILL');`;

test('[LOG-28] sqlite: opening syncs the data that a killed process had not synced', async (t) => {
  const fixture = diskFixture(t);
  const { home, directory, shim } = fixture;
  const store = new SqliteLogStore({ path: join(home, 'before', 'log.db') });
  await store.open({ newStoreId: 'x' });
  await store.write({ entries: entries(1, 30) });
  // The first write moves the journal to the database. This one fills it anew, and further.
  await store.write({ entries: entries(31, 600) });
  // The state after SIGKILL: all data is there, though perhaps only in the system's cache.
  cpSync(join(home, 'before'), directory, { recursive: true });
  await store.close();
  const journal = join(directory, 'log.db-wal');
  const { size } = statSync(journal);
  const steps = stepsOf(OPEN, fixture, shim);
  const opened = steps.findIndex(({ type }) => type === 'progress');
  assert.ok(opened >= 0);
  assert.ok(syncedBytes(steps, journal, 0, opened) >= size);
});

/**
 * The number of bytes from the file's beginning that were written between two steps, and synced
 * before the second.
 */
function syncedBytes(steps: readonly Step[], path: string, from: number, through: number): number {
  const synced = steps
    .slice(0, through)
    .findLast((step) => step.type === 'sync' && step.path === path);
  let length = 0;
  for (const step of steps.slice(from, synced?.type === 'sync' ? synced.before : 0)) {
    if (step.type !== 'change' || step.path !== path || step.change.type !== 'write') continue;
    const { at, bytes } = step.change;
    if (at <= length) length = Math.max(length, at + bytes.length);
  }
  return length;
}

/** Writes until a sync fails, records that in the progress file, and closes on a healthy disk. */
const FAIL = `
import { renameSync, rmSync, writeFileSync } from 'node:fs';
const [directory, progressFile, adapter, troubleFile] = process.argv.slice(1);
const { SqliteLogStore } = await import(adapter);
const store = new SqliteLogStore({ path: directory + '/log.db' });
await store.open({ newStoreId: 'x' });
await store.write({ metadata: { term: 1, votedFor: undefined } });
renameSync(troubleFile + '.later', troubleFile);
await store.write({ metadata: { term: 2, votedFor: undefined } }).then(
  () => console.error('the sync did not fail'),
  () => writeFileSync(progressFile, ' 1 1\\n'),
);
rmSync(troubleFile);
await store.close();`;

test('[LOG-28] sqlite: closing writes everything again after a failed sync', (t) => {
  const fixture = diskFixture(t);
  const { directory, troubleFile, shim } = fixture;
  setShimFault(`${troubleFile}.later`, { type: 'error', written: true });
  const steps = stepsOf(FAIL, fixture, shim);
  const journal = join(directory, 'log.db-wal');
  const failed = steps.findIndex(({ type }) => type === 'progress');
  const removed = steps.findIndex((step) => step.type === 'remove' && step.path === journal);
  assert.ok(failed >= 0 && removed > failed);
  assert.ok(syncedBytes(steps, journal, failed, removed) > 0);
});

/**
 * Writes once, and again on request. Then reports ten turns of its event loop, and its end. The
 * first write begins a journal, which SQLite syncs itself.
 */
const WRITE = `
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
const [directory, adapter] = process.argv.slice(1);
const { SqliteLogStore } = await import(adapter);
const store = new SqliteLogStore({ path: directory + '/log.db' });
await store.open({ newStoreId: 'x' });
const write = (term) => store.write({ metadata: { term, votedFor: undefined } });
await write(1);
console.log('ready');
await once(process.stdin, 'data');
const written = write(2);
for (let i = 0; i < 10; i++) await setImmediate();
console.log('ten turns');
await written;
console.log('written');
process.exit();`;

test('[LOG-29] sqlite: a stuck disk delays only the write', async (t) => {
  const { directory, troubleFile, shim } = diskFixture(t);
  const child = spawn(process.execPath, [...MODULE, WRITE, directory, ADAPTER], {
    env: { ...process.env, ...shim.environment({ directory, troubleFile }) },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  const said: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    said.push(line);
    if (line === 'ready') {
      setShimFault(troubleFile, { type: 'stuckSync' });
      child.stdin.write('\n');
    } else {
      setShimFault(troubleFile, undefined);
    }
  }
  assert.deepEqual(said, ['ready', 'ten turns', 'written']);
});
