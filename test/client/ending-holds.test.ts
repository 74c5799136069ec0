/** The end of one hold, or a failed attempt at it, leaves the other holds alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure, harness, type Harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, running } from './support/holds.ts';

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
  const lock = (await time.until(registry.put('k', 'v', { session, lock: true }))).lock!;
  await time.until(failure(registry.unlock('k', lock, { signal: AbortSignal.abort() })));
  return { ...one, session, unlock: () => time.until(registry.unlock('k', lock)) };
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

test('[LOCK-196] a repeated unlock, or close, releases the lock of a put', async () => {
  for (const closes of [false, true]) {
    const one = await afterFailedUnlock();
    await (closes ? one.time.until(one.registry.close()) : one.unlock());
    assert.equal(await isTaken(one), false);
  }
});
