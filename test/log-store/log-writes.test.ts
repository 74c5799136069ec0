import assert from 'node:assert/strict';
import { pbkdf2 } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import { LogWrites } from '../../src/log-store/index.ts';
import { until } from '../support/until.ts';

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

function newFile(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-writes-'));
  const path = join(folder, 'log');
  const file = openSync(path, 'w');
  t.after(() => {
    closeSync(file);
    rmSync(folder, { recursive: true });
  });
  return { path, file };
}

async function endsAtOnce(write: Promise<void>): Promise<boolean> {
  const first = await Promise.race([write.then(() => 'write'), Promise.resolve().then(() => '')]);
  await write;
  return first === 'write';
}

test('[BUSY-8] only a busy process gets the result of a write in the same iteration', async (t) => {
  const { path, file } = newFile(t);
  const writes = new LogWrites();
  for (let i = 0; i < 2; i++) {
    const write = writes.sync(file);
    block(220);
    assert.equal(await endsAtOnce(write), false);
  }
  const bytes = Buffer.from('an entry').subarray(3);
  await until('a write ends at once', () => endsAtOnce(writes.write(file, bytes, 1)));
  assert.equal(readFileSync(path, 'utf8'), '\0entry');
});

test('[BUSY-8] the thread reports results after the wait too, and errors with codes', async (t) => {
  const { path, file } = newFile(t);
  const thread = new DiskThread();
  t.after(() => thread.close());
  const run = async (target: number, waitMs: number) => {
    await until('the thread is ready', () => thread.isReady);
    await thread.run({ file: target, bytes: Buffer.from('entry'), at: 0, syncs: true }, waitMs);
  };
  await run(file, 0);
  assert.equal(readFileSync(path, 'utf8'), 'entry');
  const readOnly = openSync(path, 'r');
  t.after(() => closeSync(readOnly));
  for (const waitMs of [0, 5_000]) await assert.rejects(run(readOnly, waitMs), { code: 'EBADF' });
});

test("[BUSY-20] writes stop queueing behind the program's work in the thread pool", async (t) => {
  const { file } = newFile(t);
  const writes = new LogWrites();
  const peak = new AbortController();
  const hash = async (): Promise<void> => {
    while (!peak.signal.aborted) await promisify(pbkdf2)('password', 'salt', 100_000, 32, 'sha256');
  };
  const logins = Array.from({ length: 16 }, hash);
  t.after(() => (peak.abort(), Promise.all(logins)));
  await until('a write ends at once', () => endsAtOnce(writes.write(file, Buffer.from('a'), 0)));
});
