/** Arguments of the wrong type, as programs without TypeScript pass them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allocateShortLived } from '../../src/base/index.ts';
import { compare, HoldfastError } from '../../src/client/index.ts';
import { failure, harness } from './support/harness.ts';

const body = (): Promise<void> => Promise.resolve();

test('[LOCK-197] breakLock rejects a reason that is not a string', async () => {
  const { time, registry } = harness();
  const { token } = await time.until(registry.acquire('k'));
  for (const reason of [new Error('it hangs'), 7, undefined]) {
    const error = await time.until(failure(registry.breakLock('k', token, reason as never)));
    assert.deepEqual([error.code, error.outcome], ['invalid-argument', 'not-applied']);
  }
  await time.until(registry.breakLock('k', token, ''));
});

test('[LOCK-197] invalid options end no hold and no session', async () => {
  const { time, registry } = harness();
  const lock = await time.until(registry.acquire('k'));
  const leadership = await time.until(registry.election('e').campaign('me'));
  const session = await time.until(registry.openSession());
  const bad = { timeout: true } as never;
  for (const ending of [lock.unlock(bad), leadership.resign(bad), session.close(bad)].map(
    failure,
  )) {
    assert.equal((await time.until(ending)).code, 'invalid-argument');
  }
  await time.advance(1_000);
  for (const { signal } of [lock, leadership, session]) assert.equal(signal.aborted, false);
});

test('[LOCK-197] a bad size does not affect later allocations', () => {
  for (const count of [NaN, undefined, -8, 0.5, '8']) {
    const before = allocateShortLived(8).fill(1);
    try {
      allocateShortLived(count as number);
    } catch (error) {
      assert.ok(error instanceof RangeError);
    }
    assert.deepEqual(allocateShortLived(8), new Uint8Array(8), String(count));
    assert.deepEqual(before, new Uint8Array(8).fill(1));
  }
});

test('[LOCK-197] names and lists of the wrong type are invalid arguments', async () => {
  const { time, cluster, registry } = harness();
  cluster.raise();
  const { access } = registry;
  const calls: ((bad: never) => Promise<unknown>)[] = [
    (bad) => registry.authors(bad),
    (bad) => registry.grantDates(bad),
    (bad) => access.ownersOf(bad),
    (bad) => access.authorsOf(bad),
    (bad) => access.addUser('ann', { roles: bad }),
    (bad) => access.enableAuth({ guestRoles: bad }),
    (bad) => access.removeUser(bad),
    (bad) => access.removeRole(bad),
    (bad) => access.createToken(bad),
  ];
  for (const call of calls) {
    for (const bad of [7, {}, [null], null]) {
      const error = await time.until(failure(call(bad as never)));
      assert.equal(error.code, 'invalid-argument', String(call));
    }
  }
});

test('[API-960] a ttl of the wrong type is rejected beside a session', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession());
  const run = (ttl: unknown): Promise<void> =>
    registry.withLock('k', { session, ttl: ttl as never }, () => Promise.resolve());
  for (const ttl of ['banana', {}]) {
    assert.equal((await time.until(failure(run(ttl)))).code, 'invalid-argument');
  }
  for (const ttl of ['5s', 0, null]) await time.until(run(ttl));
});

test('[LOCK-197] no argument of a lock call causes a bare TypeError', async () => {
  const { time, registry } = harness();
  const held = await time.until(registry.lock('held'));
  const election = registry.election('e');
  const leadership = await time.until(election.campaign('me'));
  const options = 'session ttl wait try mode limit permits lockDelay metadata timeout signal';
  const calls: ((bad: never) => Promise<unknown>)[] = [
    (bad) => registry.lock(bad),
    (bad) => registry.lock('k', bad),
    (bad) => registry.acquire('a', bad),
    (bad) => registry.withLock('w', bad, body),
    (bad) => registry.withLock('w', {}, bad),
    (bad) => registry.put('p', '', bad),
    (bad) => registry.put('p', '', { lock: true, session: bad }),
    (bad) => registry.unlock(bad, held),
    (bad) => registry.unlock('k', bad),
    (bad) => registry.unlock('k', { session: bad, token: bad }),
    (bad) => registry.unlock('k', { session: 1, token: 1 }, bad),
    (bad) => registry.breakLock('k', bad, ''),
    (bad) => registry.breakLock('k', 1, '', bad),
    (bad) => registry.lockQueue('k', bad),
    (bad) => registry.locks(bad),
    (bad) => registry.sessions(bad),
    (bad) => election.campaign('me', bad),
    (bad) => election.leader(bad),
    (bad) => election.observe(bad)[Symbol.asyncIterator]().next(),
    (bad) => leadership.proclaim(bad),
    (bad) => leadership.proclaim('me', bad),
    async (bad) => (await registry.lock('u')).unlock(bad),
    async (bad) => (await registry.election('r').campaign('me', { try: true })).resign(bad),
    async (bad) => registry.txn().if(compare.held(bad)).commit(),
    ...options
      .split(' ')
      .map((name) => (bad: never) => registry.withLock('w', { [name]: bad }, body)),
  ];
  const faults: string[] = [];
  for (const call of calls) {
    for (const bad of [null, 7n, 'text', Symbol('s'), [null], Object.create(null)]) {
      const settled = call(bad as never).catch((error: unknown) => {
        if (!(error instanceof HoldfastError)) faults.push(`${String(call)}: ${String(error)}`);
      });
      await time.until(
        Promise.race([settled, new Promise<void>((done) => time.setTimer(100, done))]),
      );
    }
  }
  assert.deepEqual(faults, []);
});
