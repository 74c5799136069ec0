import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { rename, renameSync } from '../../src/system/rename.ts';

test('[LOG-521] only on Windows, a rename waits while another program has the file', async (t) => {
  let calls = 0;
  const everyThird = (): void => {
    if (++calls % 3 !== 0) throw Object.assign(new Error('in use'), { code: 'EPERM' });
  };
  t.mock.method(fs, 'renameSync', everyThird);
  t.mock.method(fs.promises, 'rename', async () => everyThird());
  syncBuiltinESMExports();
  Object.defineProperty(process, 'platform', { value: 'win32' });
  renameSync('a', 'b');
  await rename('a', 'b');
  assert.equal(calls, 6);
  Object.defineProperty(process, 'platform', { value: 'linux' });
  await assert.rejects(rename('a', 'b'), { code: 'EPERM' });
});
