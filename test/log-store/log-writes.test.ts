import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { LogWrites } from '../../src/log-store/index.ts';
import { alarms } from '../../src/system/index.ts';
import { until } from '../support/until.ts';

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

function newFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-writes-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

function newFile(t: TestContext) {
  const path = join(newFolder(t), 'log');
  const file = openSync(path, 'w');
  t.after(() => closeSync(file));
  return { path, file };
}

async function readyThread(): Promise<DiskThread> {
  const thread = new DiskThread();
  await until('the thread is ready', () => thread.isReady);
  return thread;
}

async function endsAtOnce(write: Promise<void>): Promise<boolean> {
  const first = await Promise.race([write.then(() => 'write'), Promise.resolve().then(() => '')]);
  await write;
  return first === 'write';
}

/** Runs `writing-child.ts`, which must exit by itself. */
function runChild(t: TestContext, ...parameters: string[]): string {
  const program = fileURLToPath(new URL('writing-child.js', import.meta.url));
  const all = [program, newFolder(t), ...parameters];
  const env = { ...process.env, UV_THREADPOOL_SIZE: '1' };
  const child = spawnSync(process.execPath, all, { env, encoding: 'utf8', timeout: 30_000 });
  assert.equal(child.status, 0, child.stderr);
  return child.stdout;
}

test('[BUSY-8] only a busy process gets the result of a write in the same iteration', async (t) => {
  const { path, file } = newFile(t);
  const { mock } = t.mock.method(DiskThread.prototype, 'write');
  const stalls = t.mock.method(alarms, 'stallSince', () => 0);
  const writes = new LogWrites();
  await until('the thread writes', () => writes.sync(file).then(() => mock.callCount() > 0));
  assert.equal(mock.calls[0]?.arguments[1], 0);
  stalls.mock.restore();
  block(250);
  const bytes = Buffer.from('an entry').subarray(3);
  await until('a write ends at once', () => endsAtOnce(writes.write(file, bytes, 1)));
  assert.equal(readFileSync(path, 'utf8'), '\0entry');
});

test('[BUSY-8] a series of quick writes lets the event loop go on', async (t) => {
  const { file } = newFile(t);
  const thread = await readyThread();
  let writes = 0;
  const seen = new Promise<number>((resolve) => setImmediate(() => resolve(writes)));
  for (; writes < 20; writes++)
    await thread.write({ file, bytes: Buffer.from('entry'), at: 0, syncs: false }, 5_000);
  assert.equal(await seen, 1);
});

test('[BUSY-8] the thread reports results after the wait too, and errors with codes', async (t) => {
  const { path, file } = newFile(t);
  const thread = await readyThread();
  const write = { file, bytes: Buffer.from('entry'), at: 0, syncs: true };
  const readOnly = openSync(path, 'r');
  t.after(() => closeSync(readOnly));
  for (const waitMs of [0, 5_000]) {
    await assert.rejects(thread.write({ ...write, file: readOnly }, waitMs), { code: 'EBADF' });
  }
  await assert.rejects(thread.call({ type: 'syncNames', path: `${path}s` }), { code: 'ENOENT' });
  await thread.write(write, 0);
  assert.equal(readFileSync(path, 'utf8'), 'entry');
});

test('[BUSY-20] the thread takes writes that exceed its shared memory', async (t) => {
  const { path, file } = newFile(t);
  const thread = await readyThread();
  const bytes = randomBytes(17_000_000);
  await thread.write({ file, bytes: bytes.subarray(1), at: 1, syncs: false }, 0);
  await thread.write({ file, bytes: bytes.subarray(0, 1), at: 0, syncs: false }, 0);
  assert.ok(readFileSync(path).equals(bytes));
});

test('[BUSY-20] a wakeup without a result does not acknowledge a write', async (t) => {
  const { path, file } = newFile(t);
  const thread = await readyThread();
  const waiting = Atomics as unknown as { waitAsync: () => unknown };
  t.mock.method(waiting, 'waitAsync', () => ({ value: Promise.resolve('ok') }));
  await thread.write({ file, bytes: randomBytes(2_000_000), at: 0, syncs: true }, 0);
  assert.ok(thread.isReady);
  assert.equal(readFileSync(path).length, 2_000_000);
});

for (const store of ['createSmallSegments', 'createSqlite']) {
  const options = { skip: process.platform === 'win32' };
  test(`[BUSY-20] ${store}: no write waits for a full thread pool`, options, (t) => {
    assert.equal(runChild(t, store, 'full-pool'), 'written\n');
  });
}

for (const store of ['createSmallSegments', 'createSqlite']) {
  test(`[BUSY-20] ${store}: the threads end with the last store, and start with the next`, (t) => {
    assert.equal(runChild(t, store, 'closing'), 'written\n');
  });
}

test('[BUSY-20] where no Worker can start, the thread pool takes the writes', (t) => {
  assert.equal(runChild(t, 'createSmallSegments', 'no-worker'), 'written\n');
});
