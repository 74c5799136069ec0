/** Every registry has put, get, lock, unlock and persist. `test/docs/readme` covers services. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type Registry, testService } from '../../src/index.ts';
import { nodeWorker } from './support/thread-parts.ts';

const ALONE = { id: 'a', listen: '127.0.0.1:0' };

async function useVerbs(registry: Registry): Promise<void> {
  await registry.lock('k');
  await registry.put('k', 'v', { ttl: '1h' });
  await registry.persist('k');
  await registry.unlock('k');
  const record = await registry.get('k');
  assert.deepEqual(
    [record?.text(), record?.untilClusterTime, record?.lock],
    ['v', undefined, undefined],
  );
  await registry.put('k', 'w', { lock: true });
  await registry.unlock('k');
  await registry.withLock('k', { try: true }, async () => {
    await assert.rejects(registry.unlock('k'), { code: 'not-held' });
  });
}

test('[LOCK-212] the five verbs work on a node, and through a client', async () => {
  await using node = await Holdfast.start({ ...ALONE, store: new MemoryLogStore() });
  await useVerbs(node.registry);
  await using client = await connect({ endpoints: [node.address] });
  await useVerbs(client.registry);
});

test('[LOCK-212] the five verbs work with a node on a thread', async () => {
  await using node = await Holdfast.start({ thread: nodeWorker(ALONE) });
  await useVerbs(node.registry);
});

test('[LOCK-212] the five verbs work with testService', async () => {
  await using node = testService();
  await useVerbs(node.registry);
});
