/** What the route of a web server does with the registry: take a lock, and respond with JSON. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';

const start = () => Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });

test('[FRAMEWORK-5] withLock needs no options, and rejects them after its function', async () => {
  await using node = await start();
  const { registry } = node;
  const holders = async () => (await registry.lockQueue('report')).length;
  assert.deepEqual([await registry.withLock('report', holders), await holders()], [1, 0]);
  const swapped = registry.withLock('report', holders as never, { try: true } as never);
  await assert.rejects(swapped, { code: 'invalid-argument', message: /needs a function last/ });
});

test('[FRAMEWORK-6] JSON.stringify shows bytes as text, or else as numbers', async () => {
  await using node = await start();
  const { registry } = node;
  const { modRevision } = await registry.put('name', 'Zoë');
  const session = await registry.openSession({ metadata: 'Zoë' });
  await registry.acquire('report', { metadata: 'Zoë' });
  await registry.election('chief').campaign('Zoë');
  const watch = registry.watch({ key: 'name', from: modRevision });
  const results = await Promise.all([
    registry.get('name'),
    registry.list(),
    watch[Symbol.asyncIterator]().next(),
    registry.changes(),
    registry.lockQueue('report'),
    registry.locks(),
    registry.sessions(),
    registry.session(session.id),
    registry.election('chief').leader(),
  ]);
  for (const json of results.map((result) => JSON.stringify(result))) {
    assert.match(json, /"(?:value|metadata)":"Zoë"/);
    assert.doesNotMatch(json, /\{"0":/);
  }
  const binary = await registry.put('icon', Uint8Array.of(255, 0));
  assert.match(JSON.stringify(binary), /^\{"key":"icon","value":\[255,0\],"createRevision"/);
});
