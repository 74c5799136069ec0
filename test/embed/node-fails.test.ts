/** A node that stops itself, and the registry that was used within its process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  type OpenOptions,
  type RecoveredLog,
  type WriteBatch,
} from '../../src/index.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';

/** Once broken, it rejects a write, and has lost its log when it is reopened. */
class ForgetfulStore extends MemoryLogStore {
  breaks = false;

  override write(batch: WriteBatch): Promise<void> {
    if (!this.breaks) return super.write(batch);
    return Promise.reject(new HoldfastError('disk-failed', 'no answer'));
  }

  override async open(options: OpenOptions): Promise<RecoveredLog> {
    const recovered = await super.open(options);
    return this.breaks ? { ...recovered, lastIndex: 0 as RecoveredLog['lastIndex'] } : recovered;
  }
}

test('[API-63] calls to a node that stopped itself fail at once, with its reason', async () => {
  const store = new ForgetfulStore();
  const listen = '127.0.0.1:0';
  const node = await Holdfast.start({ id: 'a', listen, store, settings: SETTINGS });
  await node.registry.put('k', 'v');
  store.breaks = true;
  const why = /this registry is closed: its node stopped: the store reopened with entries up to 0/;
  await failure(node.registry.put('k', 'w'));
  const waiting = await failure(node.registry.get('k', { timeout: '1m' }));
  assert.match(waiting.message, why);
  assert.equal((await node.stopped)?.code, 'corrupt-data');
  const later = await failure(node.registry.put('k', 'w'));
  assert.match(later.message, why);
  assert.equal(later.outcome, 'not-applied');
  await node.stop();
});
