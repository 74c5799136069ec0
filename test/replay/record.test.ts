/** The command that records a log. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { pathOfLog } from './log-file.ts';

function record(level: string, cwd: string): string {
  const program = resolve('dist/test/replay/record.js');
  const { status, stderr } = spawnSync(process.execPath, [program, level], {
    cwd,
    encoding: 'utf8',
  });
  assert.equal(status, 1);
  return stderr;
}

test('[LEVEL-43] the log of a released level is not recorded again', () => {
  const before = readFileSync(pathOfLog(1));
  assert.match(record('1', '.'), /level 1 was released with 0\.1\.0/);
  assert.deepEqual(readFileSync(pathOfLog(1)), before);
});

test('[LEVEL-43] a missing log is not recorded with a build of another release', (t) => {
  const empty = mkdtempSync(join(tmpdir(), 'holdfast-record-'));
  t.after(() => rmSync(empty, { recursive: true }));
  assert.match(record('1', empty), /level 1 is recorded with release 0\.1\.0, but this build is/);
  assert.deepEqual(readdirSync(empty), []);
});
