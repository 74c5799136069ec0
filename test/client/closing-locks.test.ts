/** A client that closes leaves no lock and no queue entry behind, and cuts no function short. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { failure, harness } from './support/harness.ts';
import { HOLDS_IN_SESSION, HOLDS_WITH_SESSION, running } from './support/holds.ts';

test('[LOCK-173] close aborts the signals of all handles, and releases their locks', async () => {
  const { time, registry, another } = harness();
  const { id } = await time.until(registry.openSession());
  const { acquire, campaign } = HOLDS_WITH_SESSION;
  const holds = await time.until(
    Promise.all([
      acquire!(registry, 'acquire'),
      campaign!(registry, 'campaign'),
      registry.lock('own'),
      ...['lock', 'campaign', 'put'].map((kind) =>
        HOLDS_IN_SESSION[kind]!(registry, `in/${kind}`, id),
      ),
    ]),
  );
  const closing = registry.close();
  for (const { signal } of holds) assert.notEqual(signal?.aborted, false);
  await time.until(closing);
  const other = another();
  assert.deepEqual((await time.until(other.locks())).locks, []);
  assert.deepEqual(
    (await time.until(other.sessions())).map((session) => session.id),
    [id],
  );
});

test('[LOCK-173] close removes waiting calls from the queue, however far they got', async () => {
  for (const afterMs of [0, 1, 2, 3, 4, 5, 6, 1_000]) {
    const { time, registry, another } = harness();
    const other = another();
    const { token } = await time.until(other.lock('n'));
    const session = await time.until(registry.openSession());
    const foreign = (await time.until(other.openSession())).id;
    const waits = [
      registry.lock('n'),
      registry.lock('n', { session }),
      registry.lock('n', { session: foreign }),
      registry.acquire('n'),
      registry.withLock('n', {}, () => assert.fail('it ran')),
      registry.election('n').campaign('me'),
    ].map(failure);
    await time.advance(afterMs);
    await time.until(registry.close());
    for (const { code } of await time.until(Promise.all(waits))) assert.equal(code, 'closed');
    await time.advance(100);
    const queue = await time.until(other.lockQueue('n'));
    assert.deepEqual(
      queue.map((entry) => entry.token),
      [token],
      `after ${afterMs} ms`,
    );
  }
});

test('[LOCK-173] a function that ends soon after its signal keeps its lock so long', async () => {
  const { time, registry, another } = harness();
  const other = another();
  let isRunning = false;
  const call = registry.withLock('n', { lockDelay: '1m' }, async ({ signal, session }) => {
    isRunning = true;
    await once(signal, 'abort');
    await new Promise<void>((resolve) => time.setTimer(1_500, resolve));
    await registry.put('n', 'saved', { session });
    isRunning = false;
  });
  const failed = failure(call);
  await time.advance(100);
  const next = other.withLock('n', {}, () => Promise.resolve(isRunning));
  const begunAt = time.now();
  await time.until(registry.close());
  assert.equal(await time.until(next), false);
  assert.ok(time.now() - begunAt < 1_600);
  assert.equal((await failed).code, 'closed');
  assert.equal((await time.until(other.get('n')))?.text(), 'saved');
});

test('[LOCK-173] the lock of a function that ignores its signal is left to expire', async () => {
  for (const where of ['new', 'given', 'own'] as const) {
    const { time, registry, another } = harness({ sessionTtl: '9s' });
    const other = another();
    const { session: own } = await time.until(registry.lock('first'));
    const { id: given } = await time.until(registry.openSession());
    const session = where === 'new' ? {} : { session: { own, given }[where] };
    const held = await time.until(running(registry, 'n', { ...session, lockDelay: '5s' }));
    await time.until(registry.acquire('idle'));
    const begunAt = time.now();
    await time.until(registry.close());
    assert.ok(time.now() - begunAt < 2_100, where);
    assert.equal(held.signal?.aborted, true);
    assert.deepEqual(await time.until(other.lockQueue('idle')), [], where);
    await time.until(other.lock('n'));
    assert.ok(time.now() - begunAt >= 13_000, where);
  }
});

test('[LOCK-173] close keeps the locks of sessions that it does not renew', async () => {
  const { time, registry, another } = harness();
  const other = another();
  const manual = await time.until(registry.openSession({ keepAlive: false }));
  await time.until(registry.lock('manual', { session: manual }));
  const foreign = await time.until(other.openSession());
  await time.until(registry.lock('foreign', { session: foreign.id }));
  await time.until(registry.close());
  const { locks } = await time.until(other.locks());
  assert.deepEqual(
    locks.map(({ name }) => name),
    ['foreign', 'manual'],
  );
});

test('[LOCK-173] close returns soon without a cluster, and takes no new lock', async () => {
  const { time, cluster, registry } = harness();
  await time.until(registry.acquire('n'));
  await time.until(registry.lock('m'));
  cluster.fateOf = () => ({ type: 'lost' });
  const begunAt = time.now();
  const closing = registry.close();
  assert.equal((await failure(registry.acquire('late'))).code, 'closed');
  await time.until(closing);
  assert.ok(time.now() - begunAt <= 1_050);
});

test('[LOCK-175] close releases the lock of a put that is in flight', async () => {
  for (const afterMs of [0, 1, 2]) {
    const { time, registry, another } = harness();
    const session = await time.until(registry.openSession());
    const putting = registry.put('n', 'v', { session, lock: true });
    await time.advance(afterMs);
    await time.until(Promise.all([registry.close(), putting]));
    assert.deepEqual(await time.until(another().lockQueue('n')), [], `after ${afterMs} ms`);
  }
});

test('[API-63] a write that needs a session fails at once after the node has failed', async (t) => {
  const { time, registry, link } = harness();
  // The registry itself closes only when the functions of `withLock` have ended.
  link.giveUp('its node stopped: a test');
  const begin = t.mock.method(link, 'begin');
  // Retries would never yield to a timer, so a second attempt must end the test.
  begin.mock.mockImplementationOnce(() => assert.fail('it tried again'), 1);
  const { code, outcome, message } = await time.until(failure(registry.put('k', 'v')));
  assert.deepEqual([code, outcome], ['closed', 'not-applied']);
  assert.match(message, /its node stopped: a test/);
});

test('[LOCK-173] close leaves no lock of acquire whose unlock has failed', async () => {
  const { time, cluster, registry, another } = harness({ requestTimeout: 500 });
  const lock = await time.until(registry.acquire('n'));
  const { fateOf } = cluster;
  cluster.fateOf = () => ({ type: 'lost' });
  await time.until(failure(lock.unlock()));
  cluster.fateOf = fateOf;
  await time.until(registry.close());
  assert.deepEqual((await time.until(another().locks())).locks, []);
});

test('[LOCK-211] a put with lock that is called during a close takes no lock', async () => {
  const { time, registry, another } = harness();
  await time.until(registry.put('opens', 'the own session'));
  const session = await time.until(registry.openSession());
  const closing = registry.close();
  const put = failure(registry.put('k', 'v', { session, lock: true }));
  await time.until(closing);
  const { code, outcome } = await time.until(put);
  await time.advance(100);
  assert.deepEqual([code, outcome], ['closed', 'not-applied']);
  assert.deepEqual(await time.until(another().lockQueue('k')), []);
});
