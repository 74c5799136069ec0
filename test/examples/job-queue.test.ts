/** The job queue passes the test that its readers copy with it. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import jobsTest from '../../examples/job-queue/jobs-test.ts';
import { simulate } from 'holdfast/jepsen-lite';

test('the job queue does each job once, also under faults', async () => {
  const save = await mkdtemp(join(tmpdir(), 'holdfast-job-queue-'));
  const choice = { seeds: '4', time: '3s', nodes: 3, clients: 2, shrink: 0, save } as const;
  const { passed, summary } = await simulate({ ...jobsTest, ...choice });
  assert.equal(passed, true, summary);
  await rm(save, { recursive: true });
});
