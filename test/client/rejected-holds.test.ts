/** Holds whose watch or release the cluster rejects, and holds that a third party ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Registry, WithLockOptions } from '../../src/client/index.ts';
import type { Request } from '../../src/protocol/index.ts';
import { decodeCommand } from '../../src/registry/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { type Held, running } from './support/holds.ts';

type Take = (registry: Registry, options: WithLockOptions) => Promise<Held>;

/** Holds that end by a release in the background, if the first attempt fails. */
const HOLDS: Record<string, Take> = {
  withLock: (registry, options) => running(registry, 'k', options),
  lock: async (registry, options) => {
    const lock = await ('session' in options
      ? registry.lock('k', options)
      : registry.acquire('k', options));
    return disposed(lock);
  },
  campaign: async (registry, options) =>
    disposed(await registry.election('k').campaign('me', options)),
};

function disposed(handle: Omit<Held, 'end'> & AsyncDisposable): Held {
  const { session, token, signal } = handle;
  return { session, token, signal, end: async () => await handle[Symbol.asyncDispose]() };
}

function typeOf(request: Request): string {
  return request.type === 'propose' ? decodeCommand(request.command).command.type : request.type;
}

/** Rejects the requests of these types, and the commands of these types, from now on. */
function reject({ cluster }: Harness, code: string, ...types: string[]): void {
  cluster.fateOf = (request) =>
    types.includes(typeOf(request)) ? { type: 'refused', code } : { type: 'served' };
}

async function isTaken({ time, another }: Harness, name = 'k'): Promise<boolean> {
  return (await time.until(another().lockQueue(name))).length > 0;
}

/** Returns the options of a hold with a TTL of 3 s, in each kind of session. */
const SESSIONS: Record<string, (one: Harness) => Promise<WithLockOptions>> = {
  'its own': () => Promise.resolve({ ttl: '3s' }),
  'a given': async ({ registry }) => ({ session: await registry.openSession({ ttl: '3s' }) }),
  "another client's": async ({ another }) => ({
    session: (await another().openSession({ ttl: '3s' })).id,
  }),
};

for (const [call, take] of Object.entries(HOLDS)) {
  for (const [kind, optionsOf] of Object.entries(SESSIONS)) {
    test(`[LOCK-190] ${call} in ${kind} session waits out a failed watch`, async () => {
      for (const code of ['denied', 'not-logged-in', 'internal']) {
        const one = harness();
        const { time, registry } = one;
        const options = await time.until(optionsOf(one));
        reject(one, code, 'watch');
        const held = await time.until(take(registry, { ...options, lockDelay: '4s' }).catch(noop));
        await time.advance(100);
        // A campaign may fail instead, if the loss precedes its first value.
        if (held !== undefined) {
          assert.equal(held.signal!.reason.code, code);
          await time.until(failure(registry.put('k', 'stale', { session: held.session })));
          await time.until(held.end().catch(noop));
        }
        await time.advance(6_000);
        assert.equal(await isTaken(one), true, code);
        await time.advance(1_500);
        assert.equal(await isTaken(one), false, code);
      }
    });
  }

  test(`[LOCK-191] ${call} lasts without room for its watch, and learns of a break`, async () => {
    const one = harness();
    const { time, registry, another } = one;
    reject(one, 'overloaded', 'watch');
    const { signal, token } = await time.until(take(registry, {}));
    await time.advance(30_000);
    assert.equal(signal!.aborted, false);
    await time.until(another().breakLock('k', token, 'test'));
    await time.advance(1_500);
    assert.equal(signal!.reason.code, 'not-held');
  });

  test(`[LOCK-192] the release of ${call} outlasts a rejection`, async () => {
    for (const code of ['denied', 'not-logged-in', 'internal']) {
      const one = harness();
      const { time, registry } = one;
      const session = await time.until(registry.openSession());
      const held = await time.until(take(registry, { session }));
      reject(one, code, 'txn', 'unlock', 'query');
      await time.until(held.end());
      await time.advance(4_000);
      reject(one, code);
      await time.advance(2_000);
      assert.deepEqual([await isTaken(one), session.signal.aborted], [false, false], code);
    }
  });
}

function noop(): undefined {
  return undefined;
}

test('[LOCK-190] the close of a session or client leaves an unwatched lock to expire', async () => {
  for (const closes of ['session', 'registry'] as const) {
    const one = harness();
    const { time, registry } = one;
    const session = await time.until(registry.openSession({ ttl: '3s' }));
    reject(one, 'denied', 'watch');
    await time.until(registry.lock('k', { session, lockDelay: '4s' }));
    await time.advance(100);
    await time.until({ session, registry }[closes].close());
    await time.advance(6_000);
    assert.equal(await isTaken(one), true, closes);
    await time.advance(1_500);
    assert.equal(await isTaken(one), false, closes);
  }
});

test('[LOCK-190] a function that outlasts its failed watch keeps the lock', async () => {
  const one = harness();
  const { time, registry } = one;
  reject(one, 'denied', 'watch');
  const held = await time.until(running(registry, 'k', { ttl: '3s' }));
  await time.advance(10_000);
  assert.equal(await isTaken(one), true);
  await time.until(failure(held.end()));
  assert.equal(await isTaken(one), false);
});

test('[LOCK-192] a wait that is aborted leaves the queue after a failed login', async () => {
  for (const isInDoubt of [false, true]) {
    const one = harness();
    const { time, cluster, registry, another } = one;
    await time.until(another().lock('k'));
    const session = await time.until(registry.openSession());
    const controller = new AbortController();
    if (isInDoubt) cluster.fateOf = () => ({ type: 'held' });
    const waiting = failure(registry.lock('k', { session, signal: controller.signal }));
    await time.advance(100);
    reject(one, 'not-logged-in', 'lock', 'unlock', 'query');
    controller.abort();
    await time.until(waiting);
    await time.advance(4_000);
    reject(one, 'not-logged-in');
    await time.advance(2_000);
    assert.equal((await time.until(registry.lockQueue('k'))).length, 1);
  }
});

for (const code of ['disk-full', 'disk-failed', 'state-full']) {
  for (const [call, take] of Object.entries({
    lock: (registry: Registry, signal: AbortSignal) => registry.lock('k', { signal }),
    put: (registry: Registry, signal: AbortSignal) =>
      registry.put('k', 'v', { lock: true, signal }),
  })) {
    test(`[LOCK-192] a ${call} in doubt is given back after ${code}`, async () => {
      const one = harness();
      const { time, cluster, registry } = one;
      cluster.raise();
      await time.until(registry.put('opens the session', ''));
      const controller = new AbortController();
      cluster.fateOf = () => ({ type: 'held' });
      const taking = failure(take(registry, controller.signal));
      await time.advance(100);
      reject(one, code, call);
      controller.abort();
      await time.until(taking);
      await time.advance(2_000);
      assert.equal(await isTaken(one), true);
      reject(one, code);
      await time.advance(2_000);
      assert.equal(await isTaken(one), false);
    });
  }
}

test('[LOCK-192] a lock in doubt that a full state has not granted is given up', async () => {
  const one = harness();
  const { time, cluster, registry } = one;
  cluster.raise();
  await time.until(registry.put('opens the session', ''));
  cluster.fateOf = () => ({ type: 'lost' });
  const taking = failure(registry.lock('k', { timeout: 100 }));
  await time.advance(50);
  reject(one, 'state-full', 'lock');
  await time.until(taking);
  await time.advance(2_000);
  assert.equal((await time.until(failure(registry.lock('k')))).code, 'state-full');
});

test('[LOCK-192] `unlock(name)` and the close of a session outlast a full disk', async () => {
  const one = harness();
  const { time, registry } = one;
  await time.until(registry.lock('k'));
  const share = await time.until(registry.acquire('other', { ttl: '1m' }));
  reject(one, 'disk-full', 'unlock', 'closeSession');
  await time.until(registry.unlock('k'));
  await time.until(failure(share.unlock()));
  await time.advance(2_000);
  reject(one, 'disk-full');
  await time.advance(2_000);
  assert.deepEqual([await isTaken(one), await isTaken(one, 'other')], [false, false]);
});

test('[LOCK-192] a leader that may not delete its value resigns', async () => {
  const one = harness();
  const { time, registry } = one;
  const session = await time.until(registry.openSession());
  const leadership = await time.until(registry.election('k').campaign('me', { session }));
  reject(one, 'denied', 'txn');
  await time.until(leadership.resign());
  assert.equal(await isTaken(one), false);
  assert.equal(await time.until(registry.election('k').leader()), undefined);
});

test('[LOCK-192] a rejected release ends with its entry, or with its session', async () => {
  for (const ends of ['entry', 'session']) {
    const one = harness();
    const { time, cluster, registry, another } = one;
    const session = await time.until(registry.openSession({ ttl: '3s' }));
    const lock = await time.until(registry.lock('k', { session }));
    if (ends === 'entry') reject(one, 'denied', 'unlock');
    else reject(one, 'not-logged-in', 'unlock', 'query', 'leaderQuery');
    await time.until(disposed(lock).end());
    if (ends === 'entry') await time.until(another().breakLock('k', lock.token, 'test'));
    await time.advance(5_000);
    reject(one, 'denied');
    await time.advance(5_000);
    assert.equal(cluster.count('unlock'), 0, ends);
  }
});

test('[LOCK-193] a broken leadership leaves the other locks of its session to expire', async () => {
  const one = harness();
  const { time, registry, another } = one;
  const { session, token } = await time.until(registry.election('k').campaign('me', { ttl: '3s' }));
  const other = await time.until(registry.lock('other', { session, lockDelay: '4s' }));
  await time.until(another().breakLock('k', token, 'test'));
  await time.advance(6_000);
  assert.deepEqual([other.signal.aborted, await isTaken(one, 'other')], [true, true]);
  await time.advance(1_500);
  assert.equal(await isTaken(one, 'other'), false);
});

test('[LOCK-194] an exit notice takes a lock at once, or after its lock-delay', async () => {
  for (const [trapExits, delay, isKept] of [
    [false, {}, false],
    [false, { lockDelay: '3s' }, true],
    [true, {}, true],
  ] as const) {
    const one = harness();
    const { time, registry, another } = one;
    const session = await time.until(registry.openSession({ ttl: '3s', trapExits }));
    const { signal } = await time.until(registry.lock('k', { session, ...delay }));
    const table = await time.until(registry.table('t'));
    await time.until(table.storeConnect('link', session, 'entry', ''));
    await time.until((await time.until(another().table('t'))).erase('entry'));
    await time.advance(100);
    assert.deepEqual([await isTaken(one), signal.aborted], [isKept, !trapExits]);
    if (!trapExits) await time.until(failure(registry.put('k', 'stale', { session })));
  }
});

test('[LOCK-189] withLock rejects if its session is closed before the final read', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession());
  Object.assign(time, { stallSince: () => 200 });
  const held = await time.until(running(registry, 'k', { session }));
  cluster.latencyMs = () => 50;
  const ending = failure(held.end());
  await time.advance(1);
  cluster.latencyMs = () => 1;
  await time.until(session.close());
  assert.equal((await time.until(ending)).code, 'session-expired');
});
