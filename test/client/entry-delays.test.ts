/** The lock-delay belongs to the queue entry, whichever call has asked for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lock } from '../../src/client/index.ts';
import { decodeLeaseQuery } from '../../src/registry/schema/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, running } from './support/holds.ts';

async function isTaken({ time, another }: Harness, name = 'k'): Promise<boolean> {
  return (await time.until(another().lockQueue(name))).length > 0;
}

/** Asserts that the lock is taken for at least `ms`, and is free 3 s after that. */
async function assertTakenFor(one: Harness, ms: number, message?: string): Promise<void> {
  await one.time.advance(ms);
  assert.equal(await isTaken(one), true, message);
  await one.time.advance(3_000);
  assert.equal(await isTaken(one), false, message);
}

/** Two overdue handles in a session of another client. Only the first asked for a delay. */
async function overdue(): Promise<Harness & { readonly outer: Lock; readonly inner: Lock }> {
  const one = harness({ requestTimeout: 500 });
  const { time, cluster, registry, another } = one;
  cluster.raise();
  const { id: session } = await time.until(another().openSession({ ttl: '3s' }));
  const outer = await time.until(registry.lock('k', { session, lockDelay: '20s' }));
  const inner = await time.until(registry.lock('k', { session }));
  cluster.fateOf = (request) => {
    const renews =
      request.type === 'leaderQuery' && decodeLeaseQuery(request.query).type === 'keepAlive';
    return { type: renews ? 'served' : 'lost' };
  };
  await time.advance(3_000);
  assert.deepEqual([outer.signal.aborted, inner.signal.aborted], [true, true]);
  cluster.fateOf = () => ({ type: 'served' });
  return { ...one, outer, inner };
}

test('[LOCK-198] a nested hold keeps the lock-delay that it did not ask for', async () => {
  for (const kind of ['lock', 'put', 'campaign']) {
    const take = HOLDS_IN_SESSION[kind]!;
    const one = harness();
    const { time, registry } = one;
    const outer = await time.until(running(registry, 'a', { ttl: '3s' }));
    const { session } = outer;
    const first = await time.until(registry.lock('k', { session, lockDelay: '4s' }));
    await time.until(Promise.all([take(registry, 'k', session), first.unlock()]));
    await time.until(outer.end());
    await assertTakenFor(one, 6_000, kind);
  }
});

test('[LOCK-201] a grant reports the lock-delay that another client has asked for', async () => {
  const one = harness();
  const { time, cluster, registry, another } = one;
  cluster.raise();
  const outer = await time.until(running(registry, 'a', { ttl: '3s' }));
  const { session } = outer;
  await time.until(another().lock('k', { session, lockDelay: '4s' }));
  await time.until(registry.lock('k', { session }));
  await time.until(outer.end());
  await assertTakenFor(one, 6_000);
});

test('[LOCK-198] the hold of a put does not keep the lock of a session that expires', async () => {
  const one = harness();
  const { time, registry } = one;
  const outer = await time.until(running(registry, 'a', { lockDelay: '2s' }));
  const { session } = outer;
  await time.until(registry.put('a', 'v', { session, lock: true }));
  await time.until(registry.lock('k', { session, lockDelay: '1s' }));
  await time.until(outer.end());
  assert.deepEqual([await isTaken(one, 'a'), await isTaken(one)], [false, true]);
});

test('[LOCK-202] from level 5 on, only a break ends a running lock-delay', async () => {
  for (const level of [4, 5]) {
    const one = harness();
    const { time, cluster, registry, another } = one;
    cluster.raise(level);
    const holder = another();
    const session = await time.until(holder.openSession({ ttl: '1s', keepAlive: false }));
    const { token } = await time.until(holder.lock('k', { session, lockDelay: '20s' }));
    const own = await time.until(registry.lock('other'));
    await time.advance(2_000);
    const unlocking = registry.unlock('k', { session: session.id, token });
    if (level === 4) {
      await time.until(unlocking);
    } else {
      assert.equal((await time.until(failure(unlocking))).code, 'not-held');
      assert.equal(await isTaken(one), true);
      await time.until(registry.breakLock('k', token, 'test'));
    }
    assert.deepEqual([await isTaken(one), own.signal.aborted], [false, false]);
  }
});

test('[LOCK-121] an unlock after an exit notice ends no lock-delay', async () => {
  const one = harness();
  const { time, registry, another } = one;
  const session = await time.until(registry.openSession({ ttl: '2s' }));
  const table = await time.until(registry.table('workers'));
  await time.until(table.storeConnect('link', session, 'w', 'up'));
  const { token } = await time.until(registry.lock('k', { session, lockDelay: '9s' }));
  await time.until((await time.until(another().table('workers'))).erase('w'));
  await time.advance(1_000);
  await time.until(failure(registry.unlock('k', { session: session.id, token })));
  await assertTakenFor(one, 7_000);
});

test('[LOCK-185] no call shortens or prolongs the lock-delay of an overdue hold', async () => {
  const steps: Record<string, (one: Awaited<ReturnType<typeof overdue>>) => Promise<unknown>> = {
    none: () => Promise.resolve(),
    nested: ({ inner }) => inner.unlock(),
    token: ({ registry, outer: { session, token } }) => registry.unlock('k', { session, token }),
    later: async ({ registry, outer: { session } }) =>
      (await registry.lock('k', { session, timeout: '5s' })).unlock(),
  };
  for (const [kind, step] of Object.entries(steps)) {
    const one = await overdue();
    const lostAtMs = one.time.now();
    await one.time.until(step(one));
    await assertTakenFor(one, lostAtMs + 19_000 - one.time.now(), kind);
  }
});

test('[LOCK-193] a broken leader withdraws its value while its session expires', async () => {
  const { time, registry, another } = harness();
  const { session, token } = await time.until(registry.election('e').campaign('me'));
  await time.until(registry.lock('k', { session }));
  await time.until(another().breakLock('e', token, 'test'));
  await time.advance(500);
  assert.equal(await time.until(another().get('e')), undefined);
});
