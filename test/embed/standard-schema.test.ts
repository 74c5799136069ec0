/** Schemas of other libraries than zod 4, in codecs and maps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod/v3';
import { codecs, Holdfast, MemoryLogStore, type StandardSchema } from '../../src/index.ts';

const order = z.object({ item: z.string(), count: z.number().default(1) });
const WRONG = { item: 7, count: 1 } as never;
const ISSUES = [{ path: ['item'], message: 'Expected string, received number' }];

/** A function, as in ArkType, with objects in its paths, as in valibot. */
const even: StandardSchema<number, number> = Object.assign(() => undefined, {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value: unknown) =>
      Number(value) % 2 === 0
        ? { value: Number(value) }
        : { issues: [{ message: 'odd', path: [{ key: 'n' }] }] },
  } as const,
});

test('[API-772] a codec takes any Standard Schema', () => {
  for (const codec of [codecs.schema(order), codecs.zod(order)]) {
    const { count }: { count: number } = codec.decode(codec.encode({ item: 'rope', count: 2 }));
    assert.equal(count, 2);
    assert.throws(() => codec.encode(WRONG), { code: 'invalid-value', issues: ISSUES });
    assert.throws(() => codec.decode(codecs.json.encode(WRONG)), { issues: ISSUES });
  }
  assert.throws(() => codecs.schema(even).encode(1), { code: 'invalid-value', message: 'n: odd' });
});

test('[API-772] a schema that cannot work is rejected with the reason', () => {
  const doubling = codecs.schema(z.number().transform((n) => 2 * n));
  assert.throws(() => doubling.encode(1), { code: 'invalid-argument', message: /on each read/ });
  const waiting = codecs.schema(z.number().refine(() => Promise.resolve(true)));
  assert.throws(() => waiting.encode(1), { code: 'invalid-argument', message: /promise/ });
  const older = { _def: {}, parse: String } as never;
  assert.throws(() => codecs.zod(older), {
    code: 'invalid-argument',
    message: /zod 3\.24 or later/,
  });
});

test('[API-772] a map takes any Standard Schema, and has its types', async () => {
  const peers = { a: '127.0.0.1:0' };
  await using node = await Holdfast.start({ id: 'a', peers, store: new MemoryLogStore() });
  const orders = await node.registry.map('orders', { schema: order });
  await orders.put('1', { item: 'rope' });
  const count: number | undefined = orders.get('1')?.count;
  assert.equal(count, 1);
  await assert.rejects(orders.put('2', WRONG), { code: 'invalid-value', issues: ISSUES });
  const numbers = await node.registry.map('numbers', { schema: even });
  await assert.rejects(numbers.put('1', 1), /n: odd/);
  assert.throws(() => node.registry.as(order as never), /codecs\.schema\(schema\)/);
});
