/** Arguments of the wrong type, as programs without TypeScript pass them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allocateShortLived } from '../../src/base/index.ts';
import { failure, harness } from './support/harness.ts';

test('[LOCK-197] breakLock rejects a reason that is not a string', async () => {
  const { time, registry } = harness();
  const { token } = await time.until(registry.acquire('k'));
  for (const reason of [new Error('it hangs'), 7, undefined]) {
    const error = await time.until(failure(registry.breakLock('k', token, reason as never)));
    assert.deepEqual([error.code, error.outcome], ['invalid-argument', 'not-applied']);
  }
  await time.until(registry.breakLock('k', token, ''));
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
    (bad) => access.ownersOf(bad),
    (bad) => access.authorsOf(bad),
    (bad) => access.addUser('ann', { roles: bad }),
    (bad) => access.close({ guestRoles: bad }),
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
