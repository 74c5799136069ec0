/** Long messages, which are encoded a chunk at a time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { finish } from '../../src/base/index.ts';
import { protobufFormat, type Draft } from '../../src/gateways/etcd/api/index.ts';
import { jsonCodec } from '../../src/gateways/etcd/json/index.ts';

const keyValue = fc.record({
  key: fc.uint8Array(),
  create_revision: fc.maxSafeInteger(),
  version: fc.nat(),
  value: fc.uint8Array({ maxLength: 200 }),
  lease: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
});
const keyValues = fc
  .tuple(fc.array(keyValue, { minLength: 1 }), fc.constantFrom(0, 1, 256, 257, 600), fc.boolean())
  .map(([some, length, isArray]) => {
    const at = (index: number): Draft<'KeyValue'> => some[index % some.length]!;
    return isArray ? Array.from({ length }, (_, index) => at(index)) : { length, at };
  });
const header = fc.record({ revision: fc.nat() });
const range = fc.record({ header, kvs: keyValues, more: fc.boolean() }, { requiredKeys: [] });
const operation = fc.oneof(
  fc.record({ response_range: range }),
  fc.record({ response_delete_range: fc.record({ deleted: fc.nat(), prev_kvs: keyValues }) }),
  fc.record({ response_put: fc.record({ prev_kv: keyValue }) }),
);
const txnOf = (one: fc.Arbitrary<object>): fc.Arbitrary<object> =>
  fc.record({ header, succeeded: fc.boolean(), responses: fc.array(one, { maxLength: 4 }) });
const txn = txnOf(fc.oneof(operation, fc.record({ response_txn: txnOf(operation) })));

for (const [name, format] of Object.entries({ protobuf: protobufFormat, JSON: jsonCodec })) {
  test(`[ETCD-90] the chunks of a message in ${name} are the bytes of the whole`, async () => {
    const property = fc.property(txn, (draft) => {
      const whole = format.encode('TxnResponse', draft);
      const { length, chunks } = finish(format.encodeInChunks('TxnResponse', draft));
      assert.ok(Buffer.concat([...{ [Symbol.iterator]: () => chunks }]).equals(whole));
      assert.equal(length, format === jsonCodec ? undefined : whole.length);
    });
    await fc.assert(property, { numRuns: 60 });
  });

  test(`[ETCD-90] a step in ${name} reads few records, and few bytes of large ones`, () => {
    for (const [valueBytes, length, most] of [
      [1, 2000, 256],
      [100_000, 20, 2],
    ] as const) {
      const record = { value: new Uint8Array(valueBytes) };
      const reads = [0];
      const at = (): object => (reads[reads.length - 1]!++, record);
      const steps = format.encodeInChunks('RangeResponse', { kvs: { length, at } });
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) reads.push(0);
      while (step.value.chunks.next().done !== true) reads.push(0);
      assert.equal(Math.max(...reads), most);
    }
  });
}
