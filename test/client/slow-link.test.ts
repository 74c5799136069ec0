/** Large values over a slow link: any bytes that arrive show that the peer is alive. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { harness, type Harness } from './support/harness.ts';
import { slowLink } from './support/slow-link.ts';

const LARGE = new Uint8Array(1_000_000);
const timeout = '60s';

/** A client behind 3 Mbit/s, or slower. */
function behindSlowLink(bytesPerMs = 400): Harness {
  const made: Harness = harness({ through: slowLink(() => made.time, bytesPerMs) });
  return made;
}

test('[API-520] a large value is written and read over a slow link, and sent once', async () => {
  const { time, cluster, registry } = behindSlowLink();
  await time.until(registry.put('small', '1'));
  const from = time.now();
  await time.until(registry.put('large', LARGE, { timeout }));
  const record = await time.until(registry.get('large', { timeout }));
  assert.equal(record?.value.length, LARGE.length);
  assert.ok(time.now() - from < 6_000, `${time.now() - from} ms for 2 x 2.5 s`);
  assert.equal(cluster.count('put'), 2);
});

test('[API-521] sessions live on while large values are on their way', async () => {
  const { time, registry } = behindSlowLink(80);
  const lock = await time.until(registry.acquire('job', { ttl: '6s' }));
  const from = time.now();
  await time.until(registry.put('large', LARGE, { timeout }));
  await time.until(registry.get('large', { timeout }));
  assert.ok(time.now() - from > 24_000, 'each took longer than the lock may go without renewal');
  assert.equal(lock.signal.aborted, false);
  await time.until(lock.unlock());
});

test('[API-521] so they do when the client moves to another node meanwhile', async () => {
  const { time, cluster, registry } = behindSlowLink(80);
  const lock = await time.until(registry.acquire('job', { ttl: '6s' }));
  const writes = [registry.put('first', LARGE, { timeout })];
  await time.advance(4_000);
  cluster.elect('b:1');
  writes.push(registry.put('second', LARGE, { timeout }));
  await time.until(Promise.all(writes));
  assert.equal(lock.signal.aborted, false);
  await time.until(lock.unlock());
});

test('[API-520] a watch is sent large values over a slow link', async () => {
  const { time, cluster, registry, another } = behindSlowLink(80);
  const seen: number[] = [];
  const watch = registry.watch({ prefix: 'large' });
  void (async () => {
    for await (const event of watch)
      seen.push(event.type === 'put' ? event.record.value.length : 0);
  })();
  await time.advance(100);
  const opened = cluster.node('a:1').channels.size;
  await time.until(another().put('large', LARGE, { timeout }));
  await time.advance(20_000);
  assert.deepEqual(seen, [LARGE.length]);
  assert.equal(opened, 1);
  await watch.close();
});

test('[API-522] a long command has all of its time, a short one may be sent again', async () => {
  const { time, cluster, registry } = harness({ endpoints: ['b:1', 'c:1'], followLeader: false });
  await time.until(registry.put('k', '1'));
  const given: number[] = [];
  cluster.fateOf = (request) => {
    if (request.type === 'propose') given.push(request.timeoutMs);
    return { type: 'served' };
  };
  for (const value of ['short', LARGE]) {
    await time.until(registry.put('k', value, { timeout: '9s' }));
  }
  assert.deepEqual(given, [3_000, 8_100]);
});

test('[API-16] a node that falls silent in the middle of a large value is left', async () => {
  const { time, cluster, registry } = behindSlowLink();
  await time.until(registry.put('k', '1'));
  cluster.fateOf = (_request, node) => ({ type: node.address === 'a:1' ? 'lost' : 'served' });
  cluster.leader = 'b:1';
  const from = time.now();
  await time.until(registry.put('large', LARGE, { timeout }));
  assert.ok(time.now() - from < 8_000, `${time.now() - from} ms`);
});
