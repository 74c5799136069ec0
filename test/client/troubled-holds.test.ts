/** Holds whose calls fail or end in doubt, and holds in a session of another client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Registry } from '../../src/client/index.ts';
import { decodeLeaseQuery } from '../../src/registry/schema/index.ts';
import type { Fate } from './support/fake-cluster.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { running } from './support/holds.ts';

const SERVED: Fate = { type: 'served' };

function isRenewal(request: Parameters<Harness['cluster']['fateOf']>[0]): boolean {
  return request.type === 'leaderQuery' && decodeLeaseQuery(request.query).type === 'keepAlive';
}

async function tokensOf(registry: Registry): Promise<number[]> {
  return (await registry.lockQueue('k')).map(({ token }) => token);
}

/** Runs a call that fails, while all proposals have this fate. */
async function failing(one: Harness, fate: Fate, call: () => Promise<unknown>): Promise<void> {
  one.cluster.fateOf = (request) => (request.type === 'propose' ? fate : SERVED);
  await one.time.until(failure(call()));
  one.cluster.fateOf = () => SERVED;
}

test('[LOCK-184] a hold whose unlock failed does not keep a later one from releasing', async () => {
  const one = harness();
  const { time, registry } = one;
  const first = await time.until(registry.lock('k'));
  await failing(one, { type: 'lost' }, () => first.unlock({ timeout: 100 }));
  const second = await time.until(registry.lock('k'));
  await time.until(second.unlock());
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test('[LOCK-184] a hold whose signal has aborted does not keep the lock', async () => {
  const { time, cluster, registry } = harness();
  const first = await time.until(registry.lock('k'));
  cluster.fateOf = () => ({ type: 'refused', code: 'denied' });
  void first.signal;
  await time.advance(3_000);
  assert.equal(first.signal.reason?.code, 'denied');
  cluster.fateOf = () => SERVED;
  const second = await time.until(registry.lock('k', { session: first.session }));
  await time.until(second.unlock());
  assert.deepEqual(await time.until(tokensOf(registry)), [first.token]);
  await time.advance(15_000);
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test('[LOCK-184] the end of an aborted hold does not release a later one', async () => {
  const one = harness();
  const { time, cluster, registry } = one;
  cluster.raise();
  const old = await time.until(registry.lock('k'));
  const { session, token } = old;
  const byToken = () => registry.unlock('k', { session, token }, { timeout: 100 });
  await failing(one, { type: 'lost' }, byToken);
  const later = await time.until(running(registry, 'k', { session }));
  assert.equal((await time.until(failure(old.unlock()))).code, 'not-held');
  await time.advance(1_000);
  assert.deepEqual(await time.until(tokensOf(registry)), [later.token]);
  await time.until(later.end());
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test('[LOCK-184] a nested lock that ends in doubt frees its sequence number', async () => {
  const one = harness();
  const { time, registry } = one;
  const outer = await time.until(registry.lock('k'));
  await failing(one, { type: 'held' }, () => registry.lock('k', { timeout: 100 }));
  const puts = Array.from({ length: 4_200 }, () => registry.put('other', ''));
  await time.until(Promise.all(puts));
  assert.deepEqual(await time.until(tokensOf(registry)), [outer.token]);
  await time.until(outer.unlock());
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test('[LOCK-184] a lock call in doubt leaves the queue beside a hold that was broken', async () => {
  const one = harness();
  const { time, registry, another } = one;
  const { lock } = await time.until(registry.put('k', '', { lock: true }));
  await time.until(another().breakLock('k', lock!.token, 'test'));
  await failing(one, { type: 'held' }, () => registry.lock('k', { timeout: 100 }));
  await time.advance(1_000);
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test('[LOCK-171] the unlock of each of several puts leaves the hold around them', async () => {
  const { time, registry } = harness();
  const { session, token, signal } = await time.until(running(registry, 'k', {}));
  const put = () => registry.put('k', '', { session, lock: true });
  for (const { lock } of await time.until(Promise.all([put(), put()]))) {
    await time.until(registry.unlock('k', lock!));
  }
  assert.deepEqual([await time.until(tokensOf(registry)), signal!.aborted], [[token], false]);
});

test('[LOCK-171] after a session is lost, its last function releases the lock', async () => {
  const { time, cluster, registry, another } = harness();
  const outer = await time.until(running(registry, 'k', { ttl: '6s' }));
  const inner = await time.until(running(registry, 'k', { session: outer.session }));
  // The renewals arrive, and their responses do not.
  cluster.fateOf = () => ({ type: 'held' });
  await time.advance(6_000);
  assert.equal(inner.signal!.aborted, true);
  cluster.fateOf = () => SERVED;
  await time.until(failure(inner.end()));
  await time.advance(1_000);
  assert.deepEqual(await time.until(tokensOf(another())), [outer.token]);
  await time.until(failure(outer.end()));
  await time.advance(500);
  assert.deepEqual(await time.until(tokensOf(another())), []);
});

test("[LOCK-173] close aborts a session's signal before it releases a lock in it", async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession());
  await time.until(registry.put('k', '', { session, lock: true }));
  const wasAborted: boolean[] = [];
  cluster.fateOf = () => (wasAborted.push(session.signal.aborted), SERVED);
  await time.until(registry.close());
  assert.deepEqual([cluster.count('unlock'), new Set(wasAborted)], [1, new Set([true])]);
});

test('[LOCK-181] unlock by token leaves the key of acquire fenced', async () => {
  const { time, registry } = harness();
  const { session, token } = await time.until(registry.acquire('k'));
  await time.until(registry.unlock('k', { session, token }));
  assert.equal((await time.until(failure(registry.put('k', '', { session })))).code, 'not-held');
});

test('[LOCK-178] a put with lock takes a broken lock again only after a rejection', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const session = await time.until(registry.openSession());
  const put = (value: string) => registry.put('k', value, { session, lock: true });
  const { lock } = await time.until(put('first'));
  assert.deepEqual((await time.until(put('second'))).lock, lock);
  await time.until(another().breakLock('k', lock!.token, 'test'));
  assert.equal((await time.until(failure(put('stale')))).code, 'not-held');
  assert.equal((await time.until(registry.get('k')))?.text(), 'second');
  assert.ok((await time.until(put('again'))).lock!.token > lock!.token);
});

test('[LOCK-173] close withdraws the value of a campaign whose lock it releases', async () => {
  for (const keepAlive of [true, false]) {
    const { time, registry, another } = harness();
    const session = await time.until(registry.openSession({ keepAlive }));
    await time.until(registry.election('k').campaign('me', { session }));
    await time.until(registry.close());
    assert.equal((await time.until(another().get('k')))?.text(), keepAlive ? undefined : 'me');
  }
});

test('[LOCK-184] a failed resign does not keep a later campaign from releasing', async () => {
  const one = harness();
  const { time, registry } = one;
  const session = await time.until(registry.openSession());
  const first = await time.until(registry.election('k').campaign('one', { session }));
  await failing(one, { type: 'lost' }, () => first.resign({ timeout: 100 }));
  const second = await time.until(registry.election('k').campaign('two', { session }));
  await time.until(second.resign());
  assert.deepEqual(await time.until(tokensOf(registry)), []);
});

test("[LOCK-185] a hold lost in another client's session is released after its delay", async () => {
  for (const kind of ['withLock', 'campaign']) {
    for (const lockDelay of [0, 20_000]) {
      const { time, cluster, registry, another } = harness({ requestTimeout: 500 });
      cluster.raise();
      const owner = another();
      const { id: session } = await time.until(owner.openSession({ ttl: '3s' }));
      const options = { session, ...(lockDelay > 0 && { lockDelay }) };
      const held = await time.until<{ signal: AbortSignal | undefined; end?(): Promise<unknown> }>(
        kind === 'withLock'
          ? running(registry, 'k', options)
          : registry.election('k').campaign('me', options),
      );
      // Renewals arrive, and no other request does.
      cluster.fateOf = (request) => (isRenewal(request) ? SERVED : { type: 'lost' });
      await time.advance(3_000);
      assert.equal(held.signal!.aborted, true);
      if (kind === 'withLock') await time.until(failure(held.end!()));
      await time.advance(1_000);
      cluster.fateOf = () => SERVED;
      await time.advance(10_000);
      const which = `${kind}, ${lockDelay} ms`;
      assert.equal((await time.until(tokensOf(owner))).length, lockDelay > 0 ? 1 : 0, which);
      await time.advance(lockDelay);
      assert.deepEqual(await time.until(tokensOf(owner)), [], which);
      assert.equal(await time.until(owner.get('k')), undefined, which);
      assert.notEqual(await time.until(owner.session(session)), undefined, which);
    }
  }
});

test('[LOCK-185] a hold in a session of another client ends before that session', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.raise();
  const session = await time.until(another().openSession({ ttl: '3s' }));
  const held = await time.until(running(registry, 'k', { session: session.id }));
  await time.advance(20_000);
  assert.equal(held.signal!.aborted, false);
  cluster.fateOf = () => ({ type: 'lost' });
  let wasOpen: boolean | undefined;
  held.signal!.addEventListener('abort', () => (wasOpen = cluster.count('expireSessions') === 0));
  await time.advance(3_000);
  assert.equal(wasOpen, true);
  assert.equal((await time.until(failure(held.end()))).code, 'session-expired');
});
