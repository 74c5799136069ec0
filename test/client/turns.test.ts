/** Callers of one client that name no session take turns at `lock`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { workMetrics } from '../../src/client/calls/work-metrics.ts';
import type { Lock, LockOptions, Registry } from '../../src/client/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { failure, harness } from './support/harness.ts';

function callers() {
  const one = harness();
  one.cluster.raise();
  const holders: string[] = [];
  const lock = async (who: string, options?: LockOptions, registry = one.registry) => {
    const held = await registry.lock('k', options);
    holders.push(who);
    return held;
  };
  const unlock = async () => {
    await one.time.until(one.registry.unlock('k'));
    await one.time.advance(100);
  };
  return { ...one, holders, lock, unlock };
}

const waiters = () =>
  Number(/^holdfast_process_lock_waiters (\d+)/m.exec(formatMetrics(workMetrics()))![1]);

test('[LOCK-341] turns follow the calls, and a waiting process goes first', async () => {
  const { time, registry, another, holders, lock, unlock } = callers();
  const [other, before] = [another(), waiters()];
  const locks = ['a', 'b', 'c'].map((who) => lock(who));
  await time.advance(100);
  const ofOther = lock('other', {}, other);
  await time.advance(100);
  assert.deepEqual([holders, waiters() - before], [['a'], 3]);
  assert.equal((await time.until(registry.lockQueue('k'))).length, 2);
  await unlock();
  await time.until((await ofOther).unlock());
  for (const one of locks.slice(1)) await time.until(one).then(unlock);
  assert.deepEqual([holders, waiters() - before], [['a', 'other', 'b', 'c'], 0]);
  const tokens = (await Promise.all(locks)).map(({ token }) => token);
  assert.ok(tokens[0]! < tokens[1]! && tokens[1]! < tokens[2]!);
});

test('[LOCK-341] try, wait, timeout, signal and close end a wait for the turn', async () => {
  const { time, registry, holders, lock, unlock } = callers();
  const first = lock('first');
  const codeOf = async (call: Promise<unknown>) => (await time.until(failure(call))).code;
  assert.equal(await codeOf(lock('try', { try: true })), 'locked');
  await time.until(first);
  assert.equal(await codeOf(registry.put('k', 'v', { lock: true })), 'locked');
  for (const limit of [{ wait: 300 }, { timeout: 300 }]) {
    const sinceMs = time.now();
    assert.equal(await codeOf(lock('late', limit)), 'lock-timeout');
    assert.equal(time.now() - sinceMs, 300);
  }
  const controller = new AbortController();
  const aborted = lock('aborted', { signal: controller.signal });
  const [second, third] = [lock('second'), failure(lock('third'))];
  controller.abort();
  assert.equal(await codeOf(aborted), 'aborted');
  await unlock();
  await second;
  await time.until(registry.close());
  assert.deepEqual([holders, (await third).code], [['first', 'second'], 'closed']);
});

test('[LOCK-341] a caller that gives up in the cluster passes its turn on', async () => {
  const { time, another, holders, lock } = callers();
  const held = await time.until(lock('other', {}, another()));
  const [late, patient] = [failure(lock('late', { wait: 100 })), lock('patient')];
  assert.equal((await time.until(late)).code, 'lock-timeout');
  await time.until(held.unlock());
  await time.until(patient);
  assert.deepEqual(holders, ['other', 'patient']);
});

test('[LOCK-341] a handle ends only its own turn, however often it is unlocked', async () => {
  const { time, registry, holders, lock } = callers();
  const [first, second] = [lock('first'), lock('second'), lock('third').catch(() => undefined)];
  await time.until((await time.until(first)).unlock());
  const { token } = await time.until(second);
  await time.until((await first).unlock());
  await time.advance(100);
  assert.deepEqual(holders, ['first', 'second']);
  assert.equal((await time.until(registry.lockQueue('k')))[0]!.token, token);
  await time.until(registry.close());
});

/** Runs a function in an async context of its own, like the handler of a request. */
const apart = async <T>(run: () => Promise<T>): Promise<T> => {
  await Promise.resolve();
  return await run();
};

for (const [call, terms, fail] of [
  ['lock', {}, (one) => one.lock('k', { wait: 100 })],
  ['try', {}, (one) => one.lock('k', { try: true })],
  ['put', {}, (one) => one.put('k', 'v', { lock: true })],
  ['wait for a permit', { limit: 1 }, (one) => one.lock('k', { limit: 1, wait: 100 })],
] as [string, LockOptions, (one: Registry) => Promise<unknown>][]) {
  test(`[LOCK-348] an unlock after a failed ${call} leaves the holder`, async () => {
    const { time, registry, another, lock, unlock } = callers();
    const { token } = await time.until(apart(() => lock('holder', terms)));
    const late = apart(async () => {
      await failure(fail(registry));
      return await failure(registry.unlock('k'));
    });
    assert.match((await time.until(late)).message, /did not get lock 'k'.*before the `try`/);
    await time.advance(100);
    assert.equal((await time.until(another().lockQueue('k')))[0]!.token, token);
    await unlock();
    assert.deepEqual(await time.until(registry.lockQueue('k')), []);
  });

  test(`[LOCK-348] a holder can unlock after its own failed ${call}`, async () => {
    const { time, registry, lock, unlock } = callers();
    await time.until(lock('holder', terms));
    await time.until(failure(fail(registry)));
    await unlock();
    assert.deepEqual(await time.until(registry.lockQueue('k')), []);
  });
}

test('[LOCK-348] a holder is still known after many other locks', async () => {
  const { time, registry, lock, unlock } = callers();
  await time.until(lock('holder'));
  for (let at = 0; at < 40; at++) {
    await time.until(registry.lock(`other/${at}`));
    await time.until(registry.unlock(`other/${at}`));
  }
  await time.until(failure(registry.lock('k', { try: true })));
  await unlock();
  assert.deepEqual(await time.until(registry.lockQueue('k')), []);
});

for (const terms of [{}, { limit: 2 }]) {
  test(`[LOCK-348] a helper may retry for its caller, with ${JSON.stringify(terms)}`, async () => {
    const { time, registry, lock, unlock } = callers();
    const first = await time.until(apart(() => lock('first', terms)));
    if ('limit' in terms) await time.until(apart(() => lock('second', terms)));
    const retry = async () => {
      await failure(lock('early', { ...terms, wait: 100 }));
      await first.unlock();
      await lock('again', terms);
    };
    await time.until(retry());
    await unlock();
    assert.equal((await time.until(registry.lockQueue('k'))).length, 'limit' in terms ? 1 : 0);
  });
}

for (const how of ['a break', 'the end of the session']) {
  test(`[LOCK-342] after ${how}, the turn lasts until unlock`, async () => {
    const { time, registry, another, holders, lock } = callers();
    const warnings: string[] = [];
    time.warn = (text) => void warnings.push(text);
    const { session, token, signal } = await time.until(lock('lost'));
    const other = another();
    await time.until(
      how === 'a break' ? other.breakLock('k', token, '') : other.closeSession(session),
    );
    await time.advance(11_000);
    const next = lock('next');
    await time.advance(11_000);
    assert.deepEqual([holders, signal.aborted], [['lost'], true]);
    assert.match(warnings.join(), /has lost it, and must still call `unlock`/);
    assert.match((await time.until(failure(registry.put('k', 'late')))).code, /not-held|expired/);
    assert.match((await time.until(failure(registry.unlock('k')))).code, /not-held|expired/);
    assert.ok((await time.until(next)).token > token);
    await time.until(registry.put('k', 'next'));
  });
}

test('[LOCK-343] each caller counts towards a limit, and a writer waits for readers', async () => {
  for (const [terms, together] of [
    [{ limit: 2 }, 2],
    [{ mode: 'shared' }, 3],
  ] as const) {
    const { time, holders, lock, unlock } = callers();
    const all = ['a', 'b', 'c'].map((who) => lock(who, terms));
    await time.advance(100);
    assert.equal(holders.length, together);
    const writer = lock('writer');
    for (const _ of all) {
      await time.advance(100);
      assert.ok(!holders.includes('writer'));
      await unlock();
    }
    await time.until(writer);
  }
});

test('[LOCK-343] unlock by name gives back the fewest permits', async () => {
  const { time, registry, lock, unlock } = callers();
  for (const permits of [2, 1, 3]) await time.until(lock('', { limit: 6, permits }));
  await unlock();
  const queue = await time.until(registry.lockQueue('k'));
  assert.deepEqual(
    queue.map(({ permits }) => permits),
    [2, 3],
  );
});

test('[LOCK-343] a share that unlock by name has ended cannot be relied on', async () => {
  const { time, lock, unlock } = callers();
  const slow = await time.until(lock('slow', { mode: 'shared' }));
  const quick = await time.until(lock('quick', { mode: 'shared' }));
  await unlock();
  assert.match(slow.signal.reason.message, /one of several .* lock\.unlock\(\)$/);
  await unlock();
  assert.equal(quick.signal.aborted, false);
});

test('[LOCK-343] unlock by name reports the loss of a share', async () => {
  const { time, registry, another, lock } = callers();
  const { token } = await time.until(lock('', { limit: 2 }));
  await time.until(another().breakLock('k', token, ''));
  await time.advance(11_000);
  assert.equal((await time.until(failure(registry.unlock('k')))).code, 'not-held');
});

test('[LOCK-344] one unlock is enough, however it fails', async () => {
  type Unlock = (rig: ReturnType<typeof callers>, lock: Lock, options: object) => Promise<void>;
  const ways: Unlock[] = [
    (_, lock, options) => lock.unlock(options),
    ({ registry }, lock, options) => registry.unlock('k', lock, options),
    ({ registry }, { session, token }, options) =>
      registry.unlock('k', { session, token }, options),
  ];
  for (const unlock of ways) {
    for (const options of [{ timeout: 100 }, { signal: AbortSignal.abort() }]) {
      for (const isExplicit of [false, true]) {
        const rig = callers();
        const { time, cluster, registry, another } = rig;
        const terms = isExplicit ? { session: await time.until(registry.openSession()) } : {};
        const lock = await time.until(rig.lock('', terms));
        cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
        await time.until(failure(unlock(rig, lock, options)));
        await time.advance(6_000);
        cluster.fateOf = () => ({ type: 'served' });
        await time.until(another().lock('k', { wait: '8s' }));
      }
    }
  }
});

test('[LOCK-344] one resign is enough, too', async () => {
  const { time, registry, another } = callers();
  const session = await time.until(registry.openSession());
  const leadership = await time.until(registry.election('k').campaign('me', { session }));
  await time.until(failure(leadership.resign({ signal: AbortSignal.abort() })));
  await time.advance(100);
  assert.equal(await time.until(registry.get('k')), undefined);
  await time.until(another().lock('k', { try: true }));
});

test('[LOCK-345] a timeout limits the wait for a lock, but not that of a candidate', async () => {
  const { time, registry, another } = callers();
  const held = await time.until(another().acquire('k'));
  const [session, options] = [await time.until(registry.openSession()), { timeout: 500 }];
  const campaign = registry.election('k').campaign('me', options);
  for (const call of [
    () => registry.lock('k', options),
    () => session.lock('k', options),
    () => registry.acquire('k', options),
    () => registry.withLock(['a', 'k'], options, async () => undefined),
  ]) {
    const sinceMs = time.now();
    assert.equal((await time.until(failure(call()))).code, 'lock-timeout');
    assert.ok(time.now() - sinceMs < 600);
  }
  await time.until(held.unlock());
  await time.until(campaign);
  assert.equal((await time.until(registry.lockQueue('k'))).length, 1);
});

test('[LOCK-346] a session whose lock was released elsewhere ends after its TTL', async () => {
  for (const isBreak of [true, false]) {
    const { time, registry, another } = callers();
    const lock = await time.until(registry.acquire('k', { ttl: '4s' }));
    const [{ session, token }, other] = [lock, another()];
    await time.until(
      isBreak ? other.breakLock('k', token, '') : other.unlock('k', { session, token }),
    );
    while (!lock.signal.aborted && time.now() < 20_000) await time.advance(100);
    await time.advance(3_000);
    await time.until(registry.put('mounted', '', { session, ephemeral: true }));
    await time.advance(2_000);
    assert.equal(await time.until(other.session(session)), undefined);
    assert.equal(await time.until(other.get('mounted')), undefined);
    await time.until(failure(registry.put('k', 'late', { session })));
  }
});

test('[LOCK-347] a campaign leaves an ordinary key of its name alone', async () => {
  const { time, registry } = callers();
  await time.until(registry.put('k', 'settings'));
  const { code, message } = await time.until(failure(registry.election('k').campaign('me')));
  assert.deepEqual([code, /'k' is an ordinary key/.test(message)], ['invalid-argument', true]);
  const record = (await time.until(registry.get('k')))!;
  assert.deepEqual([record.text(), record.lock], ['settings', undefined]);
});
