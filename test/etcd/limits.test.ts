/** The limits of the cluster hold for etcd's clients, when they are raised and when lowered. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonClient } from './support/json.ts';
import { bytes, served } from './support/node.ts';

const on = served();
const TOO_MANY = { code: 3, message: 'etcdserver: too many operations in txn request' };
const keys = (length: number): Uint8Array[] => Array.from({ length }, (_, i) => bytes(`k${i}`));

test('[ETCD-7] a transaction has as many operations as maxTxnOps allows', async () => {
  const { node, etcd } = on();
  const puts = (count: number): Promise<unknown> => {
    const value = bytes('v');
    return etcd.call('Txn', {
      success: keys(count).map((key) => ({ request_put: { key, value } })),
    });
  };
  const reads = (count: number): Promise<unknown> =>
    etcd.call('Txn', { success: keys(count).map((key) => ({ request_range: { key } })) });
  await node.registry.limits.set({ maxTxnOps: 10 });
  for (const send of [puts, reads]) {
    await send(10);
    await assert.rejects(send(11), TOO_MANY);
  }
  // These puts have 36,000 values, more than a request may have by default.
  await node.registry.limits.set({ maxTxnOps: 9000 });
  await puts(9000);
  await assert.rejects(puts(9001), TOO_MANY);
});

test('[ETCD-7] a value is as large as maxValueBytes allows, in gRPC and in JSON', async () => {
  const { node, etcd } = on();
  const value = Buffer.alloc(5e6, 7);
  const put = (): Promise<unknown> => etcd.call('Put', { key: bytes('a'), value });
  await assert.rejects(put(), { code: 3, message: 'etcdserver: request is too large' });
  await node.registry.limits.set({ maxValueBytes: value.length });
  await put();
  const json = jsonClient(node.address);
  const { status } = await json.call('/v3/kv/put', {
    key: 'Yg==',
    value: value.toString('base64'),
  });
  json.close();
  assert.equal(status, 200);
  const { kvs } = await etcd.call('Range', { key: bytes('b') });
  assert.ok(value.equals(kvs[0]!.value));
});
