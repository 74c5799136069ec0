/** What a node's own registry returns is a copy: the state is in the same process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, op, type Registry } from '../../src/index.ts';

/** Overwrites all bytes in a value. */
function spoil(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Uint8Array) {
    value.fill(0x7a);
    return value.length;
  }
  return Object.values(value).reduce<number>((sum, part) => sum + spoil(part), 0);
}

async function first(items: AsyncIterable<unknown>): Promise<unknown> {
  for await (const item of items) return item;
  return undefined;
}

const reads: Readonly<Record<string, (registry: Registry) => unknown>> = {
  put: (registry) => registry.put('put', 'value'),
  get: (registry) => registry.get('key', { consistency: 'local' }),
  list: (registry) => registry.list({ prefix: 'key', consistency: 'local' }),
  txn: (registry) =>
    registry
      .txn()
      .then(op.get('key'), op.list({ prefix: 'key' }))
      .commit(),
  compareAndSwap: (registry) => registry.compareAndSwap('key', 'another', 'value'),
  delete: async (registry) => {
    await registry.put('deleted', 'value');
    return await registry.delete('deleted');
  },
  lockQueue: (registry) => registry.lockQueue('lock', { consistency: 'local' }),
  locks: (registry) => registry.locks({ consistency: 'local' }),
  sessions: (registry) => registry.sessions({ consistency: 'local' }),
  changes: (registry) => registry.changes({ consistency: 'local' }),
  watch: (registry) => first(registry.watch({ key: 'key', from: 1 })),
  leader: (registry) => registry.election('office').leader(),
  'entries of a table': async (registry) => (await registry.table('t')).toList(),
  'an entry of a map': (registry) => registry.rawMap('m').get('k', { consistency: 'local' }),
  'a subscription of a map': (registry) => first(registry.rawMap('m').subscribe({ initial: true })),
};

test('[API-165] overwriting what a read returned changes nothing in the registry', async (t) => {
  const node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
  });
  t.after(() => node.stop());
  const { registry } = node;
  const session = await registry.openSession({ metadata: 'metadata' });
  await registry.put('key', 'value');
  await registry.put('key', 'value');
  await registry.lock('lock', { session, metadata: 'metadata' });
  await registry.election('office').campaign('value', { session });
  await (await registry.table('t')).store('k', 'value');
  await (await registry.map('m')).put('k', 'value');
  for (const [name, read] of Object.entries(reads)) {
    assert.ok(spoil(await read(registry)) > 0, name);
    for (const again of Object.values(reads)) {
      const shown = JSON.stringify(await again(registry), (_, value: unknown) =>
        value instanceof Uint8Array ? Buffer.from(value).toString() : value,
      );
      assert.doesNotMatch(shown ?? '', /zzzz/, name);
    }
  }
});
