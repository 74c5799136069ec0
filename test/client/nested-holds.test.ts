/** Several calls hold one lock in one session, in any mix. The end of the last releases it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HoldfastError, Registry } from '../../src/client/index.ts';
import { failure, harness } from './support/harness.ts';
import { type Held, HOLDS_IN_SESSION, HOLDS_WITH_SESSION, running } from './support/holds.ts';

const NAME = 'accounts/7';

async function holderOf(registry: Registry, name = NAME): Promise<number | undefined> {
  return (await registry.lockQueue(name)).find(({ held }) => held)?.token;
}

const OUTER = {
  ...HOLDS_WITH_SESSION,
  ...Object.fromEntries(
    Object.entries(HOLDS_IN_SESSION).map(([kind, take]) => [
      `${kind} in a session`,
      async (registry: Registry, name: string): Promise<Held> =>
        await take(registry, name, (await registry.openSession()).id),
    ]),
  ),
};

for (const [outerKind, takeOuter] of Object.entries(OUTER)) {
  test(`[LOCK-171] holds inside ${outerKind} are counted, whichever ends first`, async () => {
    for (const [innerKind, takeInner] of Object.entries(HOLDS_IN_SESSION)) {
      const areBothPuts = innerKind === 'put' && outerKind.startsWith('put');
      // A put's hold does not keep a session open that was opened for the lock.
      const mayOutlive = innerKind !== 'put' || !(outerKind in HOLDS_WITH_SESSION);
      for (const isNested of areBothPuts ? [] : mayOutlive ? [true, false] : [true]) {
        const { time, registry, another } = harness();
        const [other, which] = [another(), `${innerKind}, nested: ${isNested}`];
        const outer = await time.until(takeOuter(registry, NAME));
        const inner = await time.until(takeInner(registry, NAME, outer.session));
        assert.equal(inner.token, outer.token, which);
        const [first, last] = isNested ? [inner, outer] : [outer, inner];
        await time.until(first.end());
        await time.advance(30_000);
        assert.equal(await time.until(holderOf(other)), outer.token, which);
        assert.notEqual(last.signal?.aborted, true, which);
        await time.until(last.end());
        assert.equal(await time.until(holderOf(other)), undefined, which);
        await time.advance(100);
        const labels = (await time.until(other.sessions())).map(({ label }) => label);
        assert.deepEqual(
          labels.filter((label) => label.includes(NAME)),
          [],
          which,
        );
      }
    }
  });
}

test('[LOCK-171] holds that end together release the lock', async () => {
  const { time, registry } = harness();
  const outer = await time.until(registry.acquire(NAME));
  const take = () => registry.lock(NAME, { session: outer.session });
  const holds = [outer, ...(await time.until(Promise.all([take(), take()])))];
  await time.until(Promise.all(holds.map((hold) => hold.unlock())));
  await time.advance(100);
  assert.equal(await time.until(holderOf(registry)), undefined);
  assert.equal(await time.until(registry.session(outer.session)), undefined);
});

test('[LOCK-171] a hold that ends while another call is on its way keeps the lock', async () => {
  const { time, registry } = harness();
  const first = await time.until(registry.lock(NAME));
  const taking = registry.lock(NAME);
  await time.advance(0);
  await time.until(first.unlock());
  const second = await time.until(taking);
  await time.advance(1_000);
  assert.equal(await time.until(holderOf(registry)), second.token);
  await time.until(second.unlock());
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-171] a put with lock inside withLock does not keep the lock', async () => {
  const { time, registry } = harness();
  await time.until(
    registry.withLock(NAME, {}, ({ session }) => registry.put(NAME, 'v', { session, lock: true })),
  );
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-171] a function keeps its lock in the session of a lock that has ended', async () => {
  const { time, registry } = harness();
  const outer = await time.until(running(registry, NAME, {}));
  const inner = await time.until(running(registry, 'other', { session: outer.session }));
  await time.until(outer.end());
  await time.advance(30_000);
  assert.equal(await time.until(holderOf(registry)), undefined);
  assert.equal(await time.until(holderOf(registry, 'other')), inner.token);
  await time.until(inner.end());
  assert.equal(await time.until(registry.session(outer.session)), undefined);
});

test('[LOCK-171] a hold that was broken does not count for the next grant', async () => {
  const { time, registry, another } = harness();
  const broken = await time.until(registry.lock(NAME));
  await time.until(another().breakLock(NAME, broken.token, 'test'));
  const next = await time.until(registry.lock(NAME, { session: broken.session }));
  assert.equal((await failure(time.until(broken.unlock()))).code, 'not-held');
  assert.equal(await time.until(holderOf(registry)), next.token);
  await time.until(next.unlock());
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-172] unlock ends the hold of a handle, and all holds of a token', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession());
  const take = () => time.until(registry.lock(NAME, { session }));
  const [first, second, third] = [await take(), await take(), await take()];
  await time.until(registry.unlock(NAME, first));
  assert.equal(await time.until(holderOf(registry)), first.token);
  const unlocking = registry.unlock(NAME, { session: first.session, token: first.token });
  // The signals abort before the release is sent.
  for (const { signal } of [second, third]) {
    assert.equal((signal.reason as HoldfastError | undefined)?.code, 'not-held');
  }
  await time.until(unlocking);
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-172] unlock with a handle keeps the lock for a call in flight', async () => {
  const { time, registry } = harness();
  const first = await time.until(registry.lock(NAME));
  const taking = registry.lock(NAME);
  await time.advance(0);
  await time.until(registry.unlock(NAME, first));
  const second = await time.until(taking);
  await time.advance(1_000);
  assert.equal(await time.until(holderOf(registry)), second.token);
  await time.until(registry.unlock(NAME, second));
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-172] unlock with the handle of an ended hold ends no other hold', async () => {
  const { time, registry } = harness();
  const outer = await time.until(running(registry, NAME, {}));
  const inner = await time.until(registry.lock(NAME, { session: outer.session }));
  await time.until(inner.unlock());
  assert.equal((await failure(time.until(registry.unlock(NAME, inner)))).code, 'not-held');
  assert.equal(await time.until(holderOf(registry)), outer.token);
  assert.equal(outer.signal?.aborted, false);
});

test('[LOCK-172] unlock with a token rejects a call in flight that gets this token', async () => {
  for (const [kind, take] of Object.entries(HOLDS_IN_SESSION)) {
    if (kind === 'put') continue;
    const { time, registry } = harness();
    const { session, token } = await time.until(registry.lock(NAME));
    const taking = failure(take(registry, NAME, session));
    await time.advance(0);
    await time.until(registry.unlock(NAME, { session, token }));
    assert.equal((await time.until(taking)).code, 'not-held', kind);
    assert.equal(await time.until(holderOf(registry)), undefined, kind);
  }
});

test('[LOCK-172] unlock with a token ends a put in flight, not the hold around it', async () => {
  const { time, registry } = harness();
  const outer = await time.until(registry.lock(NAME));
  const { session, token } = outer;
  const putting = registry.put(NAME, 'v', { session, lock: true });
  await time.advance(0);
  await time.until(Promise.all([putting, registry.unlock(NAME, { session, token })]));
  assert.equal(await time.until(holderOf(registry)), token);
  await time.until(outer.unlock());
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-172] unlock with a token leaves the lock to a function until it returns', async () => {
  const { time, registry } = harness();
  const outer = await time.until(running(registry, NAME, {}));
  const { session, token, signal } = outer;
  await time.until(registry.unlock(NAME, { session, token }));
  assert.equal((signal!.reason as HoldfastError).code, 'not-held');
  await time.until((await time.until(registry.lock(NAME, { session }))).unlock());
  await time.advance(1_000);
  assert.equal(await time.until(holderOf(registry)), token);
  assert.equal((await time.until(failure(outer.end()))).code, 'not-held');
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-172] a function that was aborted ends the fence of no later hold', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const { id: session } = await time.until(registry.openSession());
  const first = await time.until(running(registry, NAME, { session }));
  await time.until(registry.unlock(NAME, { session, token: first.token }));
  const later = await time.until(registry.lock(NAME, { session }));
  await time.until(failure(first.end()));
  await time.until(another().breakLock(NAME, later.token, 'test'));
  const stale = registry.put(NAME, 'stale', { session });
  assert.equal((await time.until(failure(stale))).code, 'not-held');
});

test('[LOCK-172] a function in a session of another client only delays an unlock', async () => {
  const { time, registry, another } = harness();
  const { id: session } = await time.until(another().openSession());
  const { lock } = await time.until(registry.put(NAME, 'v', { session, lock: true }));
  const inner = await time.until(running(registry, NAME, { session }));
  await time.until(registry.unlock(NAME, lock!));
  assert.equal(await time.until(holderOf(registry)), inner.token);
  await time.until(failure(inner.end()));
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-205] the repeated unlock of a put ends no hold that was in flight', async () => {
  for (const isGranted of [true, false]) {
    const { time, registry } = harness();
    const { lock } = await time.until(registry.put(NAME, 'v', { lock: true }));
    const taking = registry.lock(NAME, { session: lock!.session });
    await time.advance(0);
    await registry.unlock(NAME, lock!);
    if (isGranted) await time.until(taking);
    await time.until(registry.unlock(NAME, lock!));
    assert.equal((await time.until(taking)).signal.aborted, false);
    assert.equal(await time.until(holderOf(registry)), lock!.token);
  }
});

test('[LOCK-175] a put with lock keeps the lock if the last hold ends meanwhile', async () => {
  for (const isPutFirst of [true, false]) {
    const { time, registry } = harness();
    const first = await time.until(registry.lock(NAME));
    const early = isPutFirst ? undefined : first.unlock();
    const putting = registry.put(NAME, 'v', { session: first.session, lock: true });
    await time.until(early ?? first.unlock());
    const { lock } = await time.until(putting);
    await time.advance(1_000);
    assert.equal(await time.until(holderOf(registry)), lock!.token);
    await time.until(registry.unlock(NAME, lock!));
    assert.equal(await time.until(holderOf(registry)), undefined);
  }
});

test('[LOCK-175] a put with lock that fails does not keep the lock', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession());
  const first = await time.until(registry.lock(NAME, { session, mode: 'shared' }));
  const putting = failure(registry.put(NAME, 'v', { session, lock: true }));
  await time.until(first.unlock());
  assert.equal((await time.until(putting)).code, 'locked');
  await time.advance(100);
  assert.equal(await time.until(holderOf(registry)), undefined);
});

test('[LOCK-176] a session that the client has given up takes no lock', async () => {
  const { time, cluster, registry } = harness();
  const outer = await time.until(running(registry, NAME, { ttl: '4s' }));
  cluster.elect('');
  await time.advance(4_100);
  cluster.elect('a:1');
  assert.equal(outer.signal?.aborted, true);
  for (const [kind, take] of Object.entries(HOLDS_IN_SESSION)) {
    const { code } = await failure(time.until(take(registry, NAME, outer.session)));
    assert.equal(code, 'session-expired', kind);
  }
  assert.equal(await time.until(holderOf(registry)), outer.token);
});

test('[LOCK-177] the value stays until the last campaign of a session resigns', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession());
  const campaign = () => time.until(registry.election(NAME).campaign('me', { session }));
  const [first, second] = [await campaign(), await campaign()];
  await time.until(first.resign());
  assert.equal((await time.until(registry.election(NAME).leader()))?.text(), 'me');
  await time.until(second.resign());
  assert.equal(await time.until(registry.get(NAME)), undefined);
});

test('[LOCK-186] a second client in the session of the holder leaves the lock to it', async () => {
  for (const kind of ['withLock', 'lock', 'campaign']) {
    for (const hasPut of [false, true]) {
      const { time, cluster, registry, another } = harness();
      cluster.raise();
      const [child, which] = [another(), `${kind}, with a put: ${hasPut}`];
      const outer = await time.until(HOLDS_WITH_SESSION['campaign']!(registry, NAME));
      const { session } = outer;
      const put = hasPut && child.put(NAME, 'me', { session, lock: true, ephemeral: true });
      const inner = await time.until(HOLDS_IN_SESSION[kind]!(child, NAME, session));
      await time.until(Promise.all([put, inner.end()]));
      await time.advance(30_000);
      assert.equal(await time.until(holderOf(registry)), outer.token, which);
      assert.equal((await time.until(child.election(NAME).leader()))?.text(), 'me', which);
      await time.until(outer.end());
      const own = await time.until(registry.openSession());
      await time.until((await time.until(HOLDS_IN_SESSION[kind]!(child, NAME, own.id))).end());
      assert.equal(await time.until(holderOf(registry)), undefined, which);
    }
  }
});

test('[API-960] null is no session', async () => {
  const { time, registry } = harness();
  const error = await time.until(failure(registry.lock(NAME, { session: null as never })));
  assert.equal(error.code, 'invalid-argument');
});

test('[LOCK-186] the `Session` of another client counts as its id', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const session = await time.until(registry.openSession());
  const outer = await time.until(registry.lock(NAME, { session }));
  await time.until(another().withLock(NAME, { session }, async () => {}));
  await time.advance(30_000);
  assert.equal(await time.until(holderOf(registry)), outer.token);
});

test('[LOCK-186] a failed call of a second client leaves a later hold alone', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const { id: session } = await time.until(registry.openSession({ ttl: '10m' }));
  const first = await time.until(registry.lock(NAME, { session }));
  cluster.fateOf = ({ type }) => (type === 'propose' ? { type: 'lost' } : { type: 'served' });
  const error = await time.until(failure(another().lock(NAME, { session, timeout: '100ms' })));
  assert.equal(error.outcome, 'unknown');
  await time.advance(10);
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(first.unlock());
  const second = await time.until(registry.lock(NAME, { session }));
  await time.advance(60_000);
  assert.equal(await time.until(holderOf(registry)), second.token);
});
