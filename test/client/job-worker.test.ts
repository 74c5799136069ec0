/** The worker of jobs in a client whose cluster is gone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { harness } from './support/harness.ts';

test('[JOB-22] a worker gives up if another cluster has taken its endpoints', async () => {
  const { time, cluster, registry } = harness();
  const { jobs } = registry;
  const ends: unknown[] = [];
  jobs.stopped.catch((error: { code: string }) => ends.push(error.code));
  for (const node of cluster.nodes.values()) node.goDown();
  jobs.queue('q').work(() => undefined);
  await time.advance(120_000);
  assert.deepEqual(ends, []);
  for (const node of cluster.nodes.values()) node.state = 'wrong-cluster';
  await time.advance(120_000);
  assert.deepEqual(ends, ['wrong-cluster']);
});
