/** Locks when a window is full, a queue is long, or a watch is broken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import type { HoldfastError } from '../../src/client/index.ts';
import { decodeResult, encodeCommand, type SessionId } from '../../src/registry/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';

function lowerLimits(cluster: Harness['cluster'], limits: Record<string, number>) {
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  cluster.registry.levelRaised(NEWEST_LEVEL, { index: 1, term: 1, time: 0 });
  cluster.apply(encodeCommand(header, { type: 'changeLimits', limits }));
}

test("[LOCK-102] a lock waits for space in its session's window of results", async () => {
  const { time, cluster, registry } = harness({ requestTimeout: '60s' });
  // A client by itself stays below the default limit.
  lowerLimits(cluster, { maxWindowBytes: 2 * 1_048_576 });
  await time.until(registry.put('warm', ''));
  const large = new Uint8Array(1_048_576);
  const writes = Array.from({ length: 6 }, (_, i) => registry.put(`k${i}`, large));
  const lock = registry.lock('n');
  await time.until(Promise.all(writes));
  assert.equal((await time.until(lock)).name, 'n');
  assert.ok(cluster.count('lock') > 1, 'it was refused before');
  assert.equal((await time.until(registry.lockQueue('n'))).length, 1);
});

test('[LOCK-102] so does a write whose number is too far above the acknowledged ones', async () => {
  const { time, cluster, registry } = harness();
  lowerLimits(cluster, { maxWindow: 16 });
  await time.until(registry.put('warm', ''));
  const writes = Array.from({ length: 100 }, (_, i) => registry.put(`k${i}`, ''));
  await time.until(Promise.all(writes));
  const sent = cluster.applied.flatMap(({ command }): readonly unknown[] =>
    command.type === 'joined' ? command.commands : command.type === 'put' ? [command] : [],
  );
  assert.ok(sent.length > 101, 'some were refused before');
});

test('[LOCK-103] a lock that can no longer be watched counts as lost', async () => {
  const { time, link, registry } = harness();
  link.watch = () => {
    throw new TypeError('broken');
  };
  const { signal } = await time.until(registry.lock('n'));
  const losses = [signal.reason as HoldfastError];
  assert.deepEqual(
    losses.map(({ code, outcome }) => [code, outcome]),
    [['internal', 'unknown']],
  );
  assert.match(
    losses[0]?.message ?? '',
    /lock 'n' may be lost, since it can no longer be watched: broken/,
  );
});

test('[LOCK-100] [SESS-90] long queues are read completely; waiters do not read them', async () => {
  const { time, cluster, registry } = harness();
  const metadata = new Uint8Array(4_096);
  const header = { sequence: 0, acknowledged: 0, node: '' } as const;
  const terms = { mode: 'semaphore', permits: 1, limit: 1, delayMs: 0 } as const;
  const sessions: SessionId[] = [];
  for (let i = 0; i < 300; i++) {
    const open = {
      type: 'openSession',
      ttlMs: 600_000,
      label: '',
      metadata,
      trapExits: false,
    } as const;
    const opened = decodeResult(
      cluster.apply(encodeCommand({ ...header, session: 0 as SessionId }, open)),
    );
    assert.ok(opened.type === 'session');
    const { session } = opened;
    sessions.push(session);
    const lock = { type: 'lock', name: 'n', wait: true, metadata, terms } as const;
    cluster.apply(encodeCommand({ ...header, session }, lock));
  }
  let queries = 0;
  cluster.fateOf = ({ type }) => {
    if (type === 'query') queries++;
    return { type: 'served' };
  };
  const queue = await time.until(registry.lockQueue('n'));
  assert.deepEqual(
    queue.map(({ session }) => session),
    sessions,
  );
  assert.equal(queries, 2, 'pages');
  const listed = await time.until(registry.sessions());
  assert.deepEqual(
    listed.map(({ id }) => id),
    sessions,
  );
  assert.equal(queries, 4);
  const waiting = registry.lock('n', { limit: 1 });
  await time.advance(100);
  for (const session of sessions) {
    const close = { type: 'closeSession', session } as const;
    cluster.apply(encodeCommand({ ...header, session: 0 as SessionId }, close));
  }
  const lock = await time.until(waiting);
  assert.equal(queries, 4);
  assert.ok(lock.token > queue.at(-1)!.token);
});

test('[LOCK-120] a place given up is removed, although an earlier one was shared', async () => {
  for (const isReported of [true, false]) {
    const { time, registry, another } = harness();
    const other = another();
    const first = await time.until(registry.lock('n'));
    const { session } = first;
    const second = await time.until(registry.lock('n', { session }));
    assert.equal(first.token, second.token);
    await time.until(other.unlock('n', first));
    if (isReported) await time.advance(200);
    const held = await time.until(other.lock('n'));
    const late = await failure(time.until(registry.lock('n', { session, wait: 100 })));
    assert.equal(late.code, 'lock-timeout');
    await time.until(held.unlock());
    await time.advance(1_000);
    assert.deepEqual(await time.until(other.lockQueue('n')), []);
    assert.equal((await failure(time.until(second.unlock()))).code, 'not-held');
  }
});

test('[LOCK-120] so is one whose last caller was certainly not served', async () => {
  const { time, cluster, registry, another } = harness();
  const held = await time.until(another().lock('n'));
  const session = await time.until(registry.openSession());
  const waiting = failure(registry.lock('n', { session, wait: 1_000 }));
  await time.advance(500);
  cluster.fateOf = (request) =>
    request.type === 'propose' ? { type: 'refused', code: 'no-leader' } : { type: 'served' };
  const rejected = failure(registry.lock('n', { session, timeout: 2_000 }));
  assert.equal((await time.until(waiting)).code, 'lock-timeout');
  assert.equal((await time.until(rejected)).code, 'no-quorum');
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(held.unlock());
  await time.advance(2_000);
  assert.deepEqual(await time.until(registry.lockQueue('n')), []);
});

test('[LOCK-112] a lock that is released in the background is watched no longer', async () => {
  const { time, cluster, registry } = harness({ requestTimeout: '1s' });
  const lock = await time.until(registry.lock('n'));
  let watches = 0;
  cluster.fateOf = ({ type }) => {
    if (type === 'watch') watches++;
    return type === 'propose' ? { type: 'refused', code: 'no-leader' } : { type: 'served' };
  };
  await time.until(Promise.resolve(lock[Symbol.asyncDispose]()));
  await time.advance(2_000);
  assert.equal(watches, 0);
  cluster.fateOf = () => ({ type: 'served' });
  await time.advance(2_000);
  assert.deepEqual(await time.until(registry.lockQueue('n')), []);
  assert.equal(lock.signal.aborted, false);
});
