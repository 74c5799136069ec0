/** A lock call that is aborted while its write waits for the disk. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';

type Batch = Parameters<MemoryLogStore['write']>[0];

test('[LOCK-184] an aborted call in the session of another client leaves no lock', async () => {
  const events = new EventTarget();
  let beforeWrite: (() => Promise<unknown>) | undefined;
  class Store extends MemoryLogStore {
    override async write(batch: Batch): Promise<void> {
      await Promise.all([super.write(batch), beforeWrite?.()]);
    }
  }
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store: new Store() });
  await using child = await connect({ endpoints: [node.address] });
  const { id: session } = await node.registry.openSession({ ttl: '10m' });
  await child.registry.put('first', '');
  const aborting = new AbortController();
  beforeWrite = () => {
    beforeWrite = undefined;
    aborting.abort();
    return once(events, 'written');
  };
  const { signal } = aborting;
  await assert.rejects(child.registry.lock('job', { session, signal }), { code: 'aborted' });
  // The cleanup has begun, and reads do not see the lock yet.
  assert.deepEqual(await child.registry.lockQueue('job'), []);
  events.dispatchEvent(new Event('written'));
  await node.registry.withLock('job', { wait: '30s' }, async () => {});
});
