/** Invalid values of options, from programs that no compiler checks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { failure } from './support/failure.ts';

const NODE = { id: 'a', listen: '127.0.0.1:0' };
const REPLICA = { discover: ['127.0.0.1:7400'] };
const OF_REGISTRY = [
  { registry: { requestTimeout: 'soon' } },
  { registry: { sessionTTL: '5s' } },
  { etcd: 'on' },
  { etcdVersion: '3' },
];

test('[API-958] Holdfast.check rejects what start rejects, in the same words', async () => {
  const cases = [
    ...OF_REGISTRY.flatMap((wrong) => [NODE, REPLICA].map((base) => ({ ...base, ...wrong }))),
    { ...NODE, stateMachine: {} },
  ];
  for (const wrong of cases) {
    const options = { ...wrong, store: new MemoryLogStore() } as never;
    const { code, message } = await failure(Holdfast.start(options));
    assert.equal(code, 'invalid-argument');
    assert.match(message, /^(?:registry options|etcd|etcdVersion|stateMachine): /);
    assert.throws(() => Holdfast.check(options), { code, message }, JSON.stringify(wrong));
  }
});

const create = (synchronous: unknown) => () =>
  new SqliteLogStore({ path: 'never-opened.db', synchronous: synchronous as never });

test('[API-959] SqliteLogStore takes only those values of synchronous that sync each write', () => {
  for (const safe of [undefined, 'full', 'extra', 'FULL', 2, 3]) assert.doesNotThrow(create(safe));
  for (const unsafe of ['off', 'normal', 'ful', '', 0, 1, false, true, null]) {
    const error = { code: 'invalid-argument', message: /synchronous must be full or extra/ };
    assert.throws(create(unsafe), error, String(unsafe));
  }
});
