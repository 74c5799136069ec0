/** Callers reuse their buffers while a call is still queued or in flight. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecs, compare, op, type Registry } from '../../src/client/index.ts';
import { harness } from './support/harness.ts';

/** Makes a buffer that is overwritten as soon as the call has returned. */
type Bytes = (text: string) => Uint8Array;
type Call = (registry: Registry, bytes: Bytes) => unknown;

async function all(records: AsyncIterable<{ readonly key: string }>): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of records) keys.push(key);
  return keys;
}

const writes: Readonly<Record<string, Call>> = {
  put: (registry, bytes) => registry.put(bytes('k'), bytes('v'), { lock: true }),
  putIfAbsent: (registry, bytes) => registry.putIfAbsent(bytes('k'), bytes('v')),
  compareAndSwap: (registry, bytes) =>
    registry.compareAndSwap(bytes('old'), bytes('value'), bytes('v')),
  'compareAndSwap of a record': (registry, bytes) =>
    registry.compareAndSwap(bytes('old'), { value: bytes('value') }, bytes('v')),
  delete: (registry, bytes) => registry.delete(bytes('old')),
  increment: (registry, bytes) => registry.increment(bytes('n')),
  deletePrefix: (registry, bytes) => registry.deletePrefix(bytes('ol')),
  'a transaction': (registry, bytes) =>
    registry
      .txn()
      .if(
        compare.value(bytes('old')).equals(bytes('value')),
        compare.absent({ prefix: bytes('x') }),
      )
      .then(op.put(bytes('a'), bytes('1')), op.delete(bytes('old')))
      .else(op.put(bytes('b'), bytes('2')))
      .commit(),
  'a typed registry': (registry, bytes) => registry.as(codecs.bytes).put(bytes('k'), bytes('v')),
  openSession: (registry, bytes) => registry.openSession({ metadata: bytes('m') }),
  lock: (registry, bytes) => registry.lock(bytes('l'), { metadata: bytes('m') }),
  acquire: (registry, bytes) => registry.acquire(bytes('l'), { metadata: bytes('m') }),
  withLock: (registry, bytes) =>
    registry.withLock(bytes('l'), { metadata: bytes('m') }, async () => {
      await registry.put('queue', (await registry.lockQueue('l'))[0]!.metadata);
    }),
  'an election': (registry, bytes) =>
    registry.election(bytes('e')).campaign(bytes('leader'), { metadata: bytes('m') }),
  'a table': (registry, bytes) => registry.table(bytes('t')),
};

const calls: Readonly<Record<string, Call>> = {
  get: (registry, bytes) => registry.get(bytes('old')),
  list: (registry, bytes) => registry.list({ prefix: bytes('ol'), after: bytes('a') }),
  'the pages of records': (registry, bytes) => all(registry.records({ prefix: bytes('many/') })),
  'typed records': (registry, bytes) =>
    all(registry.as(codecs.text).records({ prefix: bytes('many/') })),
  count: (registry, bytes) => registry.count({ prefix: bytes('many/') }),
  changes: async (registry, bytes) =>
    (await registry.changes({ prefix: bytes('ol') })).revisions.length,
  ...writes,
};

/** Calls that need an open table or map, which is awaited first. */
const opened: Readonly<Record<string, (registry: Registry) => Promise<(bytes: Bytes) => unknown>>> =
  {
    'an entry of a table': async (registry) => {
      const table = await registry.table('t');
      return (bytes) =>
        table.store(bytes('k'), bytes('v'), { connect: { type: 'link', peer: 'self' } });
    },
    'entries of a table': async (registry) => {
      const table = await registry.table('t');
      for (const key of ['a1', 'a2', 'b']) await table.store(key, '');
      return (bytes) => all(table.entries({ prefix: bytes('a') }));
    },
    'an entry of a map': async (registry) => {
      const map = await registry.map('m', { codec: codecs.bytes });
      return async (bytes: Bytes) => {
        await map.put('k', bytes('v'));
        return map.get('k');
      };
    },
    'an entry of a stored map': async (registry) => {
      await registry.map('m');
      return (bytes) => registry.rawMap('m').put('k', bytes('v'));
    },
  };

/** What a call returned, and the state of the cluster afterwards. */
async function outcome(
  prepare: (registry: Registry) => Promise<(bytes: Bytes) => unknown>,
  needsPages: boolean,
  isSpoiled: boolean,
): Promise<unknown> {
  const { time, cluster, registry, another } = harness({ seed: 7 });
  const first = another();
  await time.until(first.put('old', 'value'));
  if (needsPages) {
    for (const key of 'abc') await time.until(first.put(`many/${key}`, 'x'.repeat(700_000)));
  }
  const call = await time.until(prepare(registry));
  const buffers: Uint8Array[] = [];
  const made = call((text) => {
    const bytes = new Uint8Array(Buffer.from(text));
    buffers.push(bytes);
    return bytes;
  });
  assert.ok(buffers.length > 0);
  if (isSpoiled) for (const bytes of buffers) bytes.fill(0x7a);
  const result = JSON.stringify(await time.until(Promise.resolve(made)));
  await time.advance(100);
  const state: Uint8Array[] = [];
  for await (const chunk of cluster.registry.snapshot()) state.push(chunk.slice());
  return { result, state };
}

for (const [name, prepare] of [
  ...Object.entries(calls).map(
    ([what, call]) =>
      [what, async (registry: Registry) => (bytes: Bytes) => call(registry, bytes)] as const,
  ),
  ...Object.entries(opened),
]) {
  test(`[API-165] a buffer may be used again after the call: ${name}`, async () => {
    const needsPages = name.includes('records');
    const [spoiled, left] = [true, false].map((is) => outcome(prepare, needsPages, is));
    assert.deepEqual(await spoiled, await left);
  });
}
