import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';

const MODULE = new URL('../../src/system/stderr.js', import.meta.url).href;
const PROGRAM = `
  const { printToStderr } = await import('${MODULE}');
  process.stdin.resume().on('end', () => {
    for (const ms of [0, 0, 20, 40]) setTimeout(printToStderr, ms, 'a warning');
  });`;

test('[SM-212] a warning to a closed pipe does not end the process', async () => {
  const child = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM]);
  await once(child.stderr.destroy(), 'close');
  child.stdin.end();
  assert.deepEqual(await once(child, 'exit'), [0, null]);
});
