import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecs, op, type JsonValue, type TypedRegistry } from '../../src/index.ts';
import { testService } from '../../src/embed/testing/test-service.ts';

interface User {
  readonly name: string;
  readonly nickname?: string | undefined;
  readonly extra?: unknown;
}

class Point {
  readonly x = 1;
}

const ALTERED: readonly (readonly [extra: unknown, reason: string])[] = [
  [new Map(), "'extra' is of the type Map: convert it"],
  [new Point(), "'extra' is an instance of a class: convert it"],
  [NaN, "'extra' is NaN, which is no JSON number"],
  [1n, "'extra' is a BigInt"],
  [() => 1, "'extra' is a function"],
  [[1, undefined], '[1] is undefined'],
];

test('[API-164] keys, maps, tables and jobs accept and reject the same values', async (t) => {
  const service = testService();
  t.after(() => service.stop());
  const { registry, jobs } = service;
  const map = await registry.map('m');
  const table = await registry.table('t');
  const writes: readonly ((user: User) => Promise<unknown>)[] = [
    (user) => registry.put('put', user),
    (user) => registry.putIfAbsent('absent', user),
    (user) => registry.compareAndSwap('swap', undefined, user),
    async (user) => registry.txn().then(op.put('op', user)).commit(),
    (user) => registry.as(codecs.json).put('typed', user),
    (user) => map.put('k', user),
    (user) => table.store('k', user),
    (user) => jobs.queue('q').add(user),
  ];
  for (const write of writes) {
    await write({ name: 'x', nickname: undefined });
    for (const [extra, reason] of ALTERED)
      await assert.rejects(write({ name: 'y', extra }), (e: Error) => e.message.includes(reason));
  }
  const { records } = await registry.list();
  assert.deepEqual(
    records.map((one) => one.text()),
    Array(5).fill('{"name":"x"}'),
  );
  // What is read is still a `JsonValue`.
  const read: JsonValue | undefined = map.get('k');
  assert.deepEqual(read, { name: 'x' });
  // Other types accept no object, and can still be widened.
  const texts = registry.as(codecs.text);
  const takesUser: User extends Parameters<typeof texts.put>[1] ? true : false = false;
  const widened: TypedRegistry<unknown> = texts;
  assert.equal(takesUser, false);
  await assert.rejects(widened.put('k', {}), /must be text/);
});
