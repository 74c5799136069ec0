/** Errors about a session that is not the caller's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { branches, op, type Operation } from '../../src/client/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';

/** A client, and a put for a session that has ended. */
async function withEndedOwner(): Promise<Harness & { readonly put: Operation<unknown> }> {
  const one = harness();
  one.cluster.raise();
  const worker = await one.time.until(one.another().openSession());
  await one.time.until(worker.close());
  return { ...one, put: op.put('task', 'work', { owner: worker.id }) };
}

test('[API-541] a put for an ended owner leaves the caller its session and its locks', async () => {
  const { time, cluster, registry, put } = await withEndedOwner();
  const lock = await time.until(registry.lock('scheduler'));
  await time.until(registry.put('member', 'here', { ephemeral: true }));
  const nested = op.txn(branches().then(op.txn(branches().then(put))));
  for (const operation of [put, nested]) {
    const error = await time.until(failure(registry.txn().then(operation).commit()));
    assert.deepEqual([error.code, error.outcome], ['session-expired', 'not-applied']);
  }
  await time.advance(60_000);
  assert.equal(lock.signal.aborted, false);
  assert.equal((await time.until(registry.get('member')))?.session, lock.session);
  assert.equal(cluster.count('txn'), 2);
});

test('[API-541] the caller keeps its session if the leader cannot be asked about it', async () => {
  const { time, cluster, registry, put } = await withEndedOwner();
  const session = await time.until(registry.openSession({ ttl: '60s' }));
  cluster.fateOf = ({ type }) => ({ type: type === 'leaderQuery' ? 'lost' : 'served' });
  const error = await time.until(failure(registry.txn().then(put).commit({ session })));
  assert.deepEqual([error.code, session.signal.aborted], ['session-expired', false]);
});

test('[API-541] a session that its user renews is not extended by the error', async () => {
  const { time, registry, put } = await withEndedOwner();
  const session = await time.until(registry.openSession({ ttl: '3s', keepAlive: false }));
  await time.advance(2_000);
  await time.until(failure(registry.txn().then(put).commit({ session })));
  assert.equal(session.signal.aborted, false);
  await time.advance(1_500);
  assert.deepEqual(await time.until(registry.session(session.id)), undefined);
});

test('[API-541] a put for an open owner shows that the acting session has ended', async () => {
  const { time, registry, another } = await withEndedOwner();
  const owner = await time.until(another().openSession({ ttl: '60s' }));
  const txn = registry.txn().then(op.put('task', 'work', { owner }));
  for (const keepAlive of [true, false]) {
    const session = await time.until(registry.openSession({ ttl: '60s', keepAlive }));
    await time.until(another().closeSession(session.id));
    await time.until(failure(txn.commit({ session })));
    assert.ok(session.signal.aborted);
  }
  // The registry's own session is replaced, since nothing depends on it.
  await time.until(registry.put('first', 'v'));
  const own = (await time.until(registry.sessions())).at(-1)!;
  await time.until(another().closeSession(own.id));
  assert.ok((await time.until(txn.commit())).succeeded);
});
