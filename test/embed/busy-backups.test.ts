/** The backups' storage in a process where each system call takes a long iteration. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { DirectoryStorage } from '../../src/backups/directory-storage.ts';
import { withGzip } from '../../src/backups/gzip.ts';

const { signal } = new AbortController();

function newFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-busy-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('[BUSY-10] listing a month of backups takes few iterations', async (t) => {
  const folder = newFolder(t);
  for (let i = 0; i < 300; i++) writeFileSync(join(folder, `${i}.gz`), 'x');
  let iterations = 0;
  const load = setInterval(() => {
    iterations++;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  }, 1);
  t.after(() => clearInterval(load));
  assert.equal((await new DirectoryStorage(folder).list(signal)).length, 300);
  assert.ok(iterations < 12, `${iterations} iterations`);
});

test('[BUSY-10] the small chunks of a backup are written together', async (t) => {
  const written: number[] = [];
  const storage = Object.assign(new DirectoryStorage(newFolder(t)), {
    async write(_name: string, chunks: AsyncIterable<Uint8Array>) {
      for await (const { length } of chunks) written.push(length);
    },
  });
  const chunks = Readable.from(Array.from({ length: 100 }, () => new Uint8Array(10)));
  await withGzip(storage).write('plain', chunks, signal);
  assert.deepEqual(written, [1_000]);
});
