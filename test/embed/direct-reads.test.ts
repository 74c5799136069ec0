/** Reads of the state in the caller's own thread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, Holdfast, MemoryLogStore } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { isDirect, localService, warm } from './support/holder.ts';

function single(store = new MemoryLogStore()) {
  // A tick that is due would hide the other reasons for which a read is not direct.
  const settings = { tickMs: 100, heartbeatMs: 100, electionTimeoutMs: 2_000 };
  const options = { id: 'a', listen: '127.0.0.1:0', settings };
  return Holdfast.start({ ...options, store, log: () => undefined });
}

test('[SRV-110] [SERVICE-63] a holder reads directly, and gets copies', async (t) => {
  const { registry } = localService(t).node;
  for (const value of ['v', 'v'.repeat(300), 'v'.repeat(100_000)]) {
    await registry.put('a', value);
    const spoilers = [
      async () => (await registry.get('a'))!.value.fill(0),
      async () => (await registry.list()).records[0]!.value.fill(0),
    ];
    for (const spoil of spoilers) await until('a direct read', () => isDirect(spoil));
    assert.equal((await registry.get('a'))?.text(), value);
  }
  await warm(registry);
  await assert.rejects(registry.get('a', { signal: AbortSignal.abort() }), { code: 'aborted' });
});

test('[SRV-110] a direct get of a past revision is a copy of that version', async (t) => {
  const { registry } = localService(t).node;
  const before = (await registry.put('ab', '')).modRevision;
  const values = Array.from({ length: 20 }, (_, at) => `${at}`.repeat(300));
  const records = await Promise.all(values.map((value) => registry.put('a', value)));
  const revision = records[3]!.modRevision;
  const spoil = async () => (await registry.get('a', { revision }))!.value.fill(0);
  await until('a direct read', () => isDirect(spoil));
  assert.equal((await registry.get('a', { revision }))?.text(), values[3]);
  assert.equal(await registry.get('a', { revision: before }), undefined);
  await assert.rejects(registry.get('a', { revision: revision + 100 }), /is yet to come/);
  await registry.compact(revision + 1);
  await assert.rejects(registry.get('a', { revision }), { code: 'compacted' });
});

test('[SERVICE-63] a loop of reads yields long before the next tick', async () => {
  await using node = await single();
  await node.registry.put('a', '1');
  await warm(node.registry);
  const endsAt = performance.now() + 6;
  const loop = async (): Promise<void> => {
    while (performance.now() < endsAt) await node.registry.get('a');
    await node.registry.get('a');
  };
  let hasYielded = false;
  setImmediate(() => (hasYielded = true));
  await loop();
  assert.ok(hasYielded);
});

test('[SRV-110] a read after unawaited writes is queued behind them', async () => {
  await using node = await single();
  const { registry } = node;
  await registry.put('a', '1');
  await warm(registry);
  const written = registry.put('a', '2');
  assert.equal((await registry.get('a'))?.text(), '2');
  await written;
});

test('[SRV-110] a sole voter that has lost its store serves no read', async () => {
  let loss: HoldfastError | undefined = undefined;
  await using node = await single(
    Object.assign(new MemoryLogStore(), { ownershipLost: () => loss }),
  );
  await node.registry.put('a', '1');
  await warm(node.registry);
  await new Promise((resolve) => process.nextTick(resolve));
  loss = new HoldfastError('data-in-use', 'another process has taken the store');
  await assert.rejects(node.registry.get('a'), /has taken the store/);
});
