/** `withLock` with a list of names. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { pause } from '../../src/client/time/waiting.ts';
import { failure, raisedHarness } from './support/harness.ts';

const unreached = async (): Promise<void> => assert.fail('the function was called');

test('[LOCK-37] lists in opposite orders take turns, and get the token of each name', async () => {
  const { registry, another, run } = raisedHarness();
  const calls = [
    ['a', 'b'],
    ['b', 'a'],
    ['b', Buffer.from('a'), 'a'],
  ].map((names) =>
    another().withLock(names, { wait: '5s' }, async ({ session, tokens }) => {
      for (const [i, name] of names.entries()) {
        const [holder] = await registry.lockQueue(name);
        assert.deepEqual([holder!.session, holder!.token], [session, tokens[i]]);
      }
      return tokens.length;
    }),
  );
  assert.deepEqual(await run(Promise.all(calls)), [2, 2, 3]);
  assert.deepEqual(await run(registry.sessions()), []);
});

test('[LOCK-37] a list that fails keeps no lock, also in a given session', async () => {
  const { registry, run } = raisedHarness();
  await run(registry.acquire('c'));
  for (const options of [{}, { session: await run(registry.openSession()) }]) {
    const call = registry.withLock(['c', 'b', 'a'], { ...options, try: true }, unreached);
    assert.equal((await run(failure(call))).code, 'locked');
    await assert.rejects(run(registry.withLock(['a', 'b'], options, unreached)), /was called/);
    assert.deepEqual(
      (await run(registry.locks())).locks.map(({ name }) => name),
      ['c'],
    );
  }
});

test('[LOCK-37] wait limits the time for the whole list', async () => {
  const { time, registry, run } = raisedHarness();
  void registry.withLock('a', () => pause(3_000, time, undefined));
  await run(registry.acquire('b'));
  const sinceMs = time.now();
  const { message } = await run(failure(registry.withLock(['a', 'b'], { wait: '5s' }, unreached)));
  assert.equal(message, "lock 'b' was not free within 5000 ms");
  assert.equal(Math.round((time.now() - sinceMs) / 1_000), 5);
});

test('[LOCK-37] the loss of any lock aborts the signal, and the other stays held', async () => {
  for (const [i, name] of ['a', 'b'].entries()) {
    const { registry, another, run } = raisedHarness();
    const held: number[] = [];
    const call = registry.withLock(['a', 'b'], async ({ tokens, signal }) => {
      await Promise.all([once(signal, 'abort'), another().breakLock(name, tokens[i]!, 'stuck')]);
      held.push((await registry.locks()).locks.length);
    });
    assert.equal((await run(failure(call))).code, 'not-held');
    held.push((await run(registry.locks())).locks.length);
    assert.deepEqual(held, [1, 0]);
  }
});

test('[LOCK-37] the function is not called if a lock is lost during the wait', async () => {
  const { time, registry, another, run } = raisedHarness();
  const rival = await run(another().acquire('b'));
  const call = failure(registry.withLock(['a', 'b'], unreached));
  await time.advance(100);
  const [holder] = await run(registry.lockQueue('a'));
  await run(another().breakLock('a', holder!.token, 'stuck'));
  // The fake cluster sends no events of queue entries, so the next probe finds the loss.
  await time.advance(11_000);
  await run(rival.unlock());
  const { code, outcome } = await run(call);
  assert.deepEqual([code, outcome], ['not-held', 'not-applied']);
  assert.deepEqual((await run(registry.locks())).locks, []);
});

test('[LOCK-37] a close releases all locks, during the wait and during the function', async () => {
  for (const isGiven of [false, true]) {
    const { time, registry, another, run } = raisedHarness();
    await run(another().acquire('c'));
    const options = isGiven ? { session: await run(registry.openSession()) } : {};
    const calls = [
      registry.withLock(['a', 'b', 'c'], options, unreached),
      registry.withLock(['d', 'e'], options, ({ signal }) => once(signal, 'abort')),
    ].map(failure);
    await time.advance(100);
    await run(registry.close());
    for (const call of calls) assert.equal((await run(call)).code, 'closed');
    const { locks } = await run(another().locks());
    assert.deepEqual(
      locks.map(({ name, waiting }) => [name, waiting]),
      [['c', 0]],
    );
  }
});

test('[LOCK-37] an empty or invalid list is rejected before any lock is taken', async () => {
  const { cluster, registry, run } = raisedHarness();
  const codeOf = async (names: unknown[]) =>
    (await run(failure(registry.withLock(names as string[], unreached)))).code;
  assert.deepEqual([await codeOf([]), await codeOf(['a', 7])], ['invalid-argument', 'invalid-key']);
  assert.equal(cluster.count('lock'), 0);
});
