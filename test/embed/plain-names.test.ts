/** `session.lock`, `removeTtl`, `enableAuth` and `disableAuth` on an embedded node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';

const start = (): Promise<HoldfastNode> =>
  Holdfast.start({ id: 'a', peers: { a: '127.0.0.1:0' }, store: new MemoryLogStore() });

test('[LOCK-230] session.lock excludes another session of the same client', async () => {
  await using node = await start();
  await using one = await node.registry.openSession();
  await using other = await node.registry.openSession();
  const lock = await one.lock('report');
  assert.equal(lock.session, one.id);
  await assert.rejects(other.lock('report', { try: true }), { code: 'locked' });
  await assert.rejects(other.lock('report', 5 as never), { code: 'invalid-argument' });
  const foreign = { session: other } as never;
  await assert.rejects(one.lock('other', foreign), { code: 'invalid-argument' });
  await one.close();
  assert.ok(lock.signal.aborted);
  assert.equal((await other.lock('report', { wait: '10s' })).session, other.id);
});

test('[REG-4] removeTtl keeps a key for ever', async () => {
  await using node = await start();
  await node.registry.put('key', 'value', { ttl: '1h' });
  assert.equal((await node.registry.removeTtl('key'))?.untilClusterTime, undefined);
  assert.equal(await node.registry.removeTtl('absent'), undefined);
});

test('[CLI-521] enableAuth and disableAuth switch authentication', async () => {
  await using node = await start();
  const { access } = node.registry;
  await access.addUser('ops', { roles: ['root'], certificate: 'ops' });
  await access.enableAuth();
  assert.equal((await access.status()).isOpen, false);
  await access.disableAuth();
  assert.equal((await access.status()).isOpen, true);
});
