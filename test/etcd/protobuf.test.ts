/** The codec for protobuf, and what it does with bytes that no client should send. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MalformedBytesError } from '../../src/base/index.ts';
import { codec } from '../../src/gateways/etcd/api/index.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const hex = (text: string): Uint8Array =>
  new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'));

const plain = { noNullPrototype: true };
const keyValue = fc.record(
  {
    key: fc.uint8Array(),
    create_revision: fc.maxSafeInteger(),
    mod_revision: fc.maxSafeNat(),
    version: fc.integer(),
    value: fc.uint8Array({ maxLength: 2000 }),
    lease: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  },
  plain,
);

test('[ETCD-20] messages are read as they were written', async () => {
  const response = fc.record(
    { kvs: fc.array(keyValue), more: fc.boolean(), count: fc.nat() },
    plain,
  );
  await fc.assert(
    fc.property(response, (given) => {
      const read = codec.decode('RangeResponse', codec.encode('RangeResponse', given));
      assert.deepEqual(read, { header: undefined, ...given });
    }),
  );
});

test('[ETCD-20] bytes are those that other programs write', () => {
  const request = { key: bytes('k'), value: bytes('v'), lease: 300n, prev_kv: true };
  assert.deepEqual(codec.encode('PutRequest', request), hex('0a016b 120176 18ac02 2001'));
  assert.deepEqual(
    codec.encode('LeaseKeepAliveRequest', { ID: -1n }),
    hex('08ffffffffffffffffff01'),
  );
  assert.deepEqual(codec.encode('PutRequest', { key: new Uint8Array(0), lease: 0n }), hex(''));
});

test('[ETCD-20] unknown fields are skipped, and of repeated ones the last value counts', () => {
  // Fields 100 to 103: a number, eight bytes, four bytes and a text.
  const unknown = 'a00605 a9060102030405060708 b50601020304 ba060161';
  const request = codec.decode('PutRequest', hex(`0a0161 ${unknown} 0a0162 1801 1802`));
  assert.deepEqual([request.key, request.lease], [bytes('b'), 2n]);
});

test('[ETCD-20] repeated numbers may come packed or one by one', () => {
  const { filters } = codec.decode('WatchCreateRequest', hex('2a020001 2801'));
  assert.deepEqual(filters, [0, 1, 1]);
});

test('[ETCD-21] bytes that are no message are rejected at once', async () => {
  for (const broken of [
    '0a',
    '0a05 61',
    '0affffffffffffffffff01',
    '08',
    '0bff',
    '18ffffffffffffffffffff01',
  ]) {
    assert.throws(() => codec.decode('PutRequest', hex(broken)), MalformedBytesError, broken);
  }
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (random) => {
      try {
        codec.decode('TxnRequest', random);
      } catch (error) {
        assert.ok(error instanceof MalformedBytesError);
      }
    }),
  );
});

test('[ETCD-21] messages may not be nested without end', () => {
  let txn = codec.encode('TxnRequest', {});
  for (let depth = 0; depth < 60; depth++) {
    txn = wrapped(0x12, wrapped(0x22, txn));
  }
  assert.throws(() => codec.decode('TxnRequest', txn), /nested over 100 deep/);
});

function wrapped(tag: number, message: Uint8Array): Uint8Array {
  const { length } = message;
  const size = length < 128 ? [length] : [(length & 127) | 128, length >>> 7];
  return new Uint8Array([tag, ...size, ...message]);
}
