/** An error says what happened, and an option means the same in every call. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { op } from '../../src/client/index.ts';
import { failure, harness } from './support/harness.ts';

test('[LOCK-174] a free lock is granted although the cluster is slower than `wait`', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.latencyMs = () => 100;
  await time.until(registry.acquire('n', { wait: 50 }));
  const late = await failure(time.until(another().acquire('n', { wait: 50 })));
  assert.equal(late.code, 'lock-timeout');
});

test('[LOCK-174] a cluster that is away is not reported as a lock that is taken', async () => {
  const { time, cluster, registry } = harness();
  const lock = await time.until(registry.lock('released'));
  cluster.fateOf = ({ type }) =>
    type === 'propose' ? { type: 'refused', code: 'no-leader' } : { type: 'served' };
  const options = { wait: 50, timeout: 500 };
  assert.equal((await failure(time.until(registry.lock('n', options)))).code, 'no-quorum');
  void lock[Symbol.asyncDispose]();
  assert.equal((await failure(time.until(registry.lock('released', options)))).code, 'timeout');
});

test('[API-163] a limit of 0 returns nothing, and says whether there is more', async () => {
  const { time, registry } = harness();
  const { modRevision } = await time.until(registry.put('jobs/1', 'v', { lock: true }));
  for (const [prefix, more] of [
    ['jobs/', true],
    ['none/', false],
  ] as const) {
    const options = { prefix, limit: 0 };
    const list = await time.until(registry.list(options));
    const { results } = await time.until(registry.txn().then(op.list(options)).commit());
    const locks = await time.until(registry.locks(options));
    const changes = await time.until(registry.changes(options));
    assert.deepEqual([list.records, list.more], [[], more]);
    assert.deepEqual(results[0], { records: [], more });
    assert.deepEqual([locks.locks, locks.more], [[], more]);
    assert.deepEqual([changes.revisions, changes.next], [[], more ? modRevision + 1 : undefined]);
  }
});

test('[API-960] an option of the wrong type is rejected, and nothing is written', async () => {
  const { time, registry } = harness();
  const calls: Record<string, (options: object) => unknown> = {
    try: (options) => registry.withLock('n', options, () => assert.fail('it ran')),
    lock: (options) => registry.put('n', 'v', options),
    ephemeral: (options) => op.put('n', 'v', options),
    keysOnly: (options) => registry.list(options),
    keepAlive: (options) => registry.openSession(options),
    link: (options) => registry.table('t', options),
    previous: (options) => registry.watch(options),
  };
  for (const [name, call] of Object.entries(calls)) {
    for (const value of ['true', 1]) {
      await assert.rejects(async () => await call({ [name]: value }), {
        code: 'invalid-argument',
        message: `${name} must be true or false, not a ${typeof value}`,
      });
    }
  }
  await assert.rejects(registry.openSession({ label: 7 as never }), /label must be a string/);
  assert.deepEqual(await time.until(registry.sessions()), []);
  await time.until(registry.lock('n', { try: undefined } as object));
});
