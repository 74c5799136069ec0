import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { AuditFile } from '../../src/server/audit/audit-file.ts';

const home = mkdtempSync(join(tmpdir(), 'holdfast-audit-'));
after(() => rmSync(home, { recursive: true }));

type Write = (
  this: unknown,
  bytes: Buffer,
  from: number,
  length: number,
) => Promise<{ readonly bytesWritten: number }>;

let nowMs = 0;
const log: string[] = [];
const environment = {
  now: () => nowMs,
  defer: (callback: () => void) => void setImmediate(callback),
  log: (level: string, line: string) => void log.push(`${level}: ${line.replace(home, '')}`),
};

function figures(file: AuditFile): (number | undefined)[] {
  return file.metrics.map(({ samples }) => samples[0]?.value);
}

/** The file's contents once all lines of `file` are written. */
async function written(file: AuditFile, path: string): Promise<string> {
  await file.flush();
  return readFileSync(path, 'utf8');
}

test('[WHO-14] a renamed or deleted file is made anew, for its user alone', async () => {
  const path = join(home, 'moved');
  const file = await AuditFile.open(path, environment);
  file.append('1');
  file.append('2');
  assert.equal(await written(file, path), '1\n2\n');
  renameSync(path, `${path}.1`);
  nowMs += 1_000;
  file.append('3');
  assert.equal(await written(file, path), '3\n');
  assert.equal(statSync(path).mode & 0o777, 0o600);
  rmSync(path);
  nowMs += 1_000;
  file.append('4');
  await file.close();
  assert.equal(readFileSync(path, 'utf8'), '4\n');
  assert.equal(readFileSync(`${path}.1`, 'utf8'), '1\n2\n');
  assert.deepEqual(figures(file), [4, 0]);
  const again = await AuditFile.open(path, environment);
  again.append('5');
  await again.close();
  assert.equal(readFileSync(path, 'utf8'), '4\n5\n');
});

test('[WHO-13] a full disk costs lines, which are counted, and cuts none', async (t) => {
  const path = join(home, 'full');
  const file = await AuditFile.open(path, environment);
  const probe = await open(path, 'r');
  const handles = Object.getPrototypeOf(probe) as typeof probe;
  await probe.close();
  const { write } = handles as unknown as { readonly write: Write };
  let bytesLeft = 5;
  t.mock.method(handles, 'write', function (this: typeof probe, bytes: Buffer, from: number) {
    if (bytesLeft === 0) throw new Error('ENOSPC: no space left on device, write');
    const taken = Math.min(bytesLeft, bytes.length - from);
    bytesLeft -= taken;
    return write.call(this, bytes, from, taken);
  });
  log.length = 0;
  for (const line of ['one', 'two', 'three', 'four']) file.append(line);
  assert.equal(await written(file, path), 'one\nt');
  file.append('five');
  assert.equal(await written(file, path), 'one\nt');
  assert.deepEqual(figures(file), [1, 3]);
  bytesLeft = Infinity;
  file.append('six');
  const text = await written(file, path);
  assert.match(text, /^one\ntwo\nsix\n\{"time":"[^"]+","missingLines":3\}\n$/);
  assert.deepEqual(figures(file), [4, 3]);
  const why = 'ENOSPC: no space left on device, write';
  assert.deepEqual(log, [
    `error: cannot write to the audit file /full: ${why}. Lines are dropped until it works ` +
      'again: check that file and its disk',
    'warn: the audit file /full is writable again: 3 lines are missing',
  ]);
  await file.close();
});

test('[WHO-15] a file that cannot be written is rejected', async () => {
  const missing = join(home, 'missing', 'file');
  for (const path of [missing, home]) {
    await assert.rejects(AuditFile.open(path, environment), {
      code: 'invalid-argument',
      message: /^audit: cannot write to .* \(.*\): name a file that this process may write, in a/,
    });
  }
  assert.ok(!existsSync(missing));
});
