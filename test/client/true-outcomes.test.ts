/** Calls that fail after one of their writes was applied. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure, harness } from './support/harness.ts';

test('[API-540] a repeated write without a number is rejected as unknown', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const operator = another();
  await time.until(operator.put('first', 'v'));
  cluster.fateOf = () => ({ type: 'held' });
  const opening = failure(registry.openSession({ label: 'x'.repeat(1_000) }));
  await time.advance(20);
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(operator.limits.set({ maxLabelBytes: 500 }));
  cluster.node('a:1').cutAll();
  const error = await time.until(opening);
  assert.deepEqual([error.code, error.outcome], ['too-large', 'unknown']);
});

test('[API-540] a session that was opened but not renewed has the outcome unknown', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.revision());
  cluster.latencyMs = () => 200;
  cluster.fateOf = ({ type }) =>
    type === 'leaderQuery' ? { type: 'refused', code: 'no-leader' } : { type: 'served' };
  const error = await time.until(failure(registry.openSession({ ttl: '1s' })));
  assert.deepEqual([cluster.count('openSession'), error.outcome], [1, 'unknown']);
});

test('[API-540] a map that was created but not loaded has the outcome unknown', async () => {
  const { time, cluster, registry } = harness();
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'lost' : 'served' });
  const error = await time.until(failure(registry.map('settings', { persist: true })));
  assert.deepEqual([cluster.count('openMap'), error.outcome], [1, 'unknown']);
});

test('[API-540] a request for a lock that is aborted on its way fails as unknown', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.put('first', 'v'));
  cluster.fateOf = () => ({ type: 'held' });
  const controller = new AbortController();
  const locking = failure(registry.lock('job', { signal: controller.signal }));
  await time.advance(10);
  controller.abort();
  const error = await time.until(locking);
  assert.deepEqual([cluster.count('lock') > 0, error.code], [true, 'aborted']);
  assert.equal(error.outcome, 'unknown');
});
