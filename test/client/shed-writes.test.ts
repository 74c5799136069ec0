/** A client whose writes an overloaded leader rejects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HoldfastError } from '../../src/client/index.ts';
import { MAX_PART_BYTES } from '../../src/registry/schema/index.ts';
import { raisedHarness } from './support/harness.ts';

const many = <T>(length: number, call: () => T) => Array.from({ length }, call);
const VALUE = new Uint8Array(MAX_PART_BYTES);
const SHED = { type: 'refused', code: 'overloaded', fields: { retryAfterMs: 100 } } as const;
const endOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    ({ code, outcome }: HoldfastError) => `${code}, ${outcome}`,
  );
const kinds = (ends: string[]) => [...new Set(ends)].toSorted();

test('[LOAD-11] writes that are dropped unsent let no further ones go to the leader', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => (type === 'propose' ? SHED : { type: 'served' });
  const stop = new AbortController();
  const pending = [
    ...many(50, () => endOf(registry.put('key', VALUE))),
    ...many(50, () => endOf(registry.put('key', VALUE, { signal: stop.signal }))),
  ];
  await time.advance(1_000);
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  stop.abort();
  await time.advance(500);
  assert.equal(cluster.held.length, 1);
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  assert.deepEqual(kinds((await run(Promise.all(pending))).slice(0, 50)), ['ok']);
});

test('[LOAD-11] a rejected batch is not sent again as single writes', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  let requests = 0;
  cluster.fateOf = ({ type }) => (type === 'propose' && ++requests ? SHED : { type: 'served' });
  const pending = many(200, () => endOf(registry.put('key', 'small')));
  await time.advance(50);
  assert.equal(requests, 1);
  cluster.fateOf = () => ({ type: 'served' });
  assert.deepEqual(kinds(await run(Promise.all(pending))), ['ok']);
});

test('[LOAD-11] a write without a response lets no further ones go to the leader', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => (type === 'propose' ? SHED : { type: 'served' });
  const first = endOf(registry.put('key', VALUE, { timeout: '1s' }));
  const later = many(5, () => endOf(registry.put('key', VALUE)));
  await time.advance(500);
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  assert.equal(await run(first), 'timeout, unknown');
  await time.advance(100);
  assert.equal(cluster.held.length, 2, 'the first write, and one in its place');
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  assert.deepEqual(kinds(await run(Promise.all(later))), ['ok']);
});

test('[LOAD-11] a release that comes back behind a write outlasts it', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  const lock = await run(registry.lock('held'));
  cluster.fateOf = (request) =>
    request.type === 'propose' && Buffer.from(request.command).includes('excess')
      ? { ...SHED, fields: { retryAfterMs: 60_000 } }
      : { type: 'served' };
  const startMs = time.now();
  const ends = [endOf(registry.put('excess', '')), endOf(lock.unlock())];
  assert.deepEqual(await run(Promise.all(ends)), ['overloaded, not-applied', 'ok']);
  assert.ok(time.now() - startMs < 100);
});

test('[LOAD-11] a later write makes no rejected burst give up at half of its time', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => (type === 'propose' ? SHED : { type: 'served' });
  const put = () => endOf(registry.put('key', 'small', { timeout: '10s' }));
  const burst = many(20, put);
  await time.advance(6_000);
  const later = put();
  await time.advance(1_000);
  cluster.fateOf = () => ({ type: 'served' });
  assert.deepEqual(kinds(await run(Promise.all([...burst, later]))), ['ok']);
});
