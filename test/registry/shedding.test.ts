import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shedding, withLogin } from '../../src/registry/index.ts';
import { BARE_HEADER, encodeBatch, encodeCommand, JOBS } from '../../src/registry/schema/index.ts';

const encoded = (command: object, sequence = 7) =>
  encodeCommand({ ...BARE_HEADER, session: 3 as never, sequence }, command as never);
const ofJobs = (request: object) =>
  encoded({ type: 'machine', machine: JOBS, needs: 1, body: Buffer.from(JSON.stringify(request)) });

const put = encoded({ type: 'put', key: 'k', value: Uint8Array.of(1), ttlMs: 0, ephemeral: false });
const unlock = encoded({ type: 'unlock', name: 'k', session: 3, token: 5 }, 8);

test('[LOAD-11] writes may be shed, but no release, result of a job, or compaction', () => {
  for (const command of [
    put,
    withLogin(9, put),
    encodeBatch([put, put]),
    ofJobs({ type: 'add' }),
  ]) {
    assert.ok(shedding.mayBeShed(command));
  }
  const compact = encoded({ type: 'compact', revision: 2 });
  for (const command of [unlock, encodeBatch([put, unlock]), ofJobs({ type: 'sync' }), compact]) {
    assert.ok(!shedding.mayBeShed(command));
  }
});

test('[LOAD-11] a batch has the number of its first command', () => {
  const number = shedding.numberOf(withLogin(9, encodeBatch([put, unlock])));
  assert.deepEqual([number?.session, number?.sequence], [3, 7]);
});
