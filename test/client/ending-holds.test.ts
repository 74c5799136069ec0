/** The end of one hold, or a failed attempt at it, leaves the other holds alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { op, type Registry, type RegistryRecord } from '../../src/client/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, HOLDS_WITH_SESSION, inOwnSession, running } from './support/holds.ts';

async function isTaken({ time, another }: Harness, name = 'k'): Promise<boolean> {
  return (await time.until(another().lockQueue(name))).length > 0;
}

/** A client in which the `unlock` of a put's hold has failed. */
async function afterFailedUnlock(): Promise<
  Harness & { readonly session: number; readonly unlock: () => Promise<void> }
> {
  const one = harness();
  const { time, registry } = one;
  const { id: session } = await time.until(registry.openSession());
  const { token } = await time.until(HOLDS_IN_SESSION['put']!(registry, 'k', session));
  const lock = { session, token };
  await time.until(failure(registry.unlock('k', lock, { signal: AbortSignal.abort() })));
  const unlock = async (): Promise<void> =>
    assert.equal((await time.until(failure(registry.unlock('k', lock)))).code, 'not-held');
  return { ...one, session, unlock };
}

test('[LOCK-195] a function that closes its client at once keeps its lock', async () => {
  const one = harness({ sessionTtl: '9s' });
  const { time, registry } = one;
  const call = registry.withLock('k', { lockDelay: '5s' }, () => registry.close());
  assert.equal((await time.until(failure(call))).code, 'closed');
  assert.ok(time.now() >= 2_000);
  await time.advance(10_000);
  assert.equal(await isTaken(one), true);
  await time.advance(5_000);
  assert.equal(await isTaken(one), false);
});

test('[LOCK-196] the repeated unlock of a put ends no hold that has joined', async () => {
  for (const kind of ['withLock', 'lock', 'campaign']) {
    const one = await afterFailedUnlock();
    const { time, registry, session } = one;
    const held = await time.until(HOLDS_IN_SESSION[kind]!(registry, 'k', session));
    await one.unlock();
    await time.advance(100);
    assert.deepEqual([held.signal?.aborted, await isTaken(one)], [false, true], kind);
    await time.until(held.end());
    await time.advance(100);
    assert.equal(await isTaken(one), false, kind);
  }
});

test('[LOCK-196] the unlock of a put can be repeated beside a later put', async () => {
  const one = await afterFailedUnlock();
  const { time, registry, session } = one;
  const put = await time.until(HOLDS_IN_SESSION['put']!(registry, 'k', session));
  const held = await time.until(running(registry, 'k', { session }));
  await one.unlock();
  await time.until(put.end());
  assert.deepEqual([held.signal?.aborted, await isTaken(one)], [false, true]);
  await time.until(held.end());
  assert.equal(await isTaken(one), false);
});

test('[LOCK-196] a failed unlock releases the lock of a put, also beside a close', async () => {
  for (const closes of [false, true]) {
    const one = await afterFailedUnlock();
    await (closes ? one.time.until(one.registry.close()) : one.time.advance(100));
    assert.equal(await isTaken(one), false);
  }
});

test('[LOCK-188] the rejection of any write lets a put lock again', async () => {
  const writes: Record<string, (to: Registry) => Promise<unknown>> = {
    put: (to) => to.put('k', '2'),
    delete: (to) => to.delete('k'),
    persist: (to) => to.persist('k'),
    increment: (to) => to.increment('k'),
  };
  for (const [kind, write] of Object.entries(writes)) {
    const { time, cluster, registry, another } = harness();
    cluster.raise();
    const { lock } = await time.until(registry.put('k', '1', { lock: true }));
    await time.until(another().breakLock('k', lock!.token, 'test'));
    assert.equal((await time.until(failure(write(registry)))).code, 'not-held', kind);
    await time.until(registry.put('k', '3', { lock: true, session: lock!.session }));
  }
});

test('[LOCK-188] the rejection of a transaction ends no fence of another lock', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const options = { ...(await time.until(inOwnSession(registry))), lock: true };
  const put = (key: string): Promise<RegistryRecord> => registry.put(key, '1', options);
  const [a, b] = await time.until(Promise.all([put('a'), put('b')]));
  await time.until(another().breakLock('a', a.lock!.token, 'test'));
  await time.until(failure(registry.txn().then(op.delete('a'), op.delete('b')).commit()));
  await time.until(another().breakLock('b', b.lock!.token, 'test'));
  assert.equal((await time.until(failure(put('b')))).code, 'not-held');
});

test('[LOCK-198] the end of a hold skips no lock-delay of another lock', async () => {
  for (const [kind, take] of Object.entries(HOLDS_WITH_SESSION)) {
    const one = harness({ sessionTtl: '3s' });
    const { time, registry } = one;
    const held = await time.until(take(registry, 'a'));
    const other = await time.until(registry.lock('k', { session: held.session, lockDelay: '4s' }));
    await time.until(held.end());
    assert.deepEqual([other.signal.aborted, await isTaken(one, 'a')], [true, false], kind);
    await time.advance(6_000);
    assert.equal(await isTaken(one), true, kind);
    await time.advance(2_000);
    assert.equal(await isTaken(one), false, kind);
  }
});

test('[LOCK-198] a session is closed if no other lock has a delay to wait out', async () => {
  const one = harness();
  const { time, registry } = one;
  const held = await time.until(registry.acquire('a'));
  const { session } = held;
  await time.until(registry.lock('k', { session }));
  await time.until((await time.until(registry.lock('b', { session, lockDelay: '4s' }))).unlock());
  await time.until(held.unlock());
  assert.equal(await time.until(registry.session(session)), undefined);
});

test('[LOCK-193] other locks expire also if a function outlasts the leadership', async () => {
  const one = harness();
  const { time, registry, another } = one;
  const { session, token } = await time.until(registry.election('a').campaign('me', { ttl: '3s' }));
  await time.until(registry.lock('k', { session }));
  const held = await time.until(running(registry, 'c', { session }));
  await time.until(another().breakLock('a', token, 'test'));
  await time.advance(100);
  await time.until(held.end());
  await time.advance(2_000);
  assert.deepEqual([await isTaken(one), await isTaken(one, 'c')], [true, false]);
  await time.advance(2_000);
  assert.equal(await isTaken(one), false);
});

test('[LOCK-199] a call gives up in time while the cluster is away', async () => {
  const { time, cluster, registry, another } = harness();
  await time.until(another().acquire('k'));
  const begunAt = time.now();
  const calls = [
    registry.acquire('k', { wait: '1s' }),
    registry.election('k').campaign('me', { wait: '1s' }),
  ].map(failure);
  await time.advance(500);
  cluster.fateOf = () => ({ type: 'lost' });
  for (const { code } of await time.until(Promise.all(calls))) assert.equal(code, 'lock-timeout');
  assert.ok(time.now() - begunAt < 1_600);
});

test('[LOCK-200] a signal that is first read after unlock does not abort', async () => {
  for (const kind of ['lock', 'acquire'] as const) {
    for (const isAwaited of [true, false]) {
      const { time, registry } = harness();
      const lock = await time.until(registry[kind]('k'));
      const unlocking = lock.unlock();
      if (isAwaited) await time.until(unlocking);
      const { signal } = lock;
      await time.advance(1_000);
      assert.equal(signal.aborted, false, kind);
    }
  }
});

test('[LOCK-172] unlock with the token of a leader succeeds, and ends its session', async () => {
  const { time, registry } = harness();
  const { session, token } = await time.until(registry.election('k').campaign('me'));
  await time.until(registry.unlock('k', { session, token }));
  await time.advance(100);
  assert.equal(await time.until(registry.session(session)), undefined);
});

test("[LOCK-184] a failed unlock releases no later put in another client's session", async () => {
  const one = harness();
  const { time, registry, another } = one;
  const { id: session } = await time.until(another().openSession());
  const lock = await time.until(registry.lock('k', { session }));
  await time.until(failure(lock.unlock({ signal: AbortSignal.abort() })));
  await time.until(registry.put('k', 'v', { session, lock: true }));
  await time.advance(100);
  await time.until(lock.unlock());
  await time.advance(100);
  assert.equal(await isTaken(one), true);
});
