/** The commands level and limits, and the effect of the level on other commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL, RELEASE } from '../../src/base/index.ts';
import { oneNode } from './one-node.ts';

const { ok, rejected } = oneNode();

test("[CLI-126] level shows the cluster's level, and the highest of each node", async () => {
  await ok('put', 'a leader', 'is there');
  const response: unknown = JSON.parse(await ok('level', '-w', 'json'));
  const member = { id: 'a', release: RELEASE, newestLevel: NEWEST_LEVEL };
  const expected = { level: NEWEST_LEVEL, newestLevel: NEWEST_LEVEL, waitsFor: null };
  assert.deepEqual(response, { ...expected, members: [member] });
  assert.match(await ok('level'), new RegExp(`at level ${NEWEST_LEVEL}\n`));
  assert.equal(await ok('level', '--raise'), await ok('level'), 'the highest one stays');
});

test('[CLI-126] limits are listed, changed one by one, and checked', async () => {
  assert.match(await ok('limits'), /^maxKeyBytes\t4096$/m);
  await rejected(2, /too-large/, 'put', 'k'.repeat(4097), '');
  assert.match(await ok('limits', 'set', 'maxKeyBytes=5000'), /^maxKeyBytes\t5000$/m);
  await ok('put', 'k'.repeat(4097), '');
  await rejected(2, /maxKeyByte\b.*maxKeyBytes/s, 'limits', 'set', 'maxKeyByte=5000');
  await rejected(2, /maxKeyBytes/, 'limits', 'set', 'maxKeyBytes=many');
  await rejected(2, /maxKeyBytes/, 'limits', 'set', 'maxKeyBytes=0');
  await rejected(2, /maxCommandBytes/, 'limits', 'set', 'maxValueBytes=33554432');
  const limits: Record<string, unknown> = JSON.parse(await ok('limits', 'list', '-w', 'json'));
  assert.deepEqual([limits['maxKeyBytes'], limits['maxTxnOps']], [5000, 1024]);
});

test('[CLI-127] export prints keys that look like places in a lock queue', async () => {
  await ok('put', 'jobs/0000000000000004', 'mine');
  await ok('lock', 'jobs', '--ttl', '1m');
  assert.equal(await ok('export', 'jobs'), '{"key":"jobs/0000000000000004","value":"mine"}\n');
});
