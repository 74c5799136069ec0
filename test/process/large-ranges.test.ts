/** How long the largest reads hold the thread of a node, and what memory they take. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { codec, type Draft, type MessageName } from '../../src/gateways/etcd/api/index.ts';
import { frameMessage } from '../../src/gateways/etcd/grpc/messages.ts';
import { jsonCodec } from '../../src/gateways/etcd/json/index.ts';
import { statusOf } from '../etcd/support/client.ts';
import { SmallNode } from './greedy-clients.ts';

const MIB = 1024 * 1024;
const MAX_STALL_MS = 100;
/** With the default of 64 KiB, a large response takes thousands of round trips. */
const WINDOW_BYTES = 16 * MIB;
const KEYS = 100_000;
const BATCH = 2_000;
const MANY = { key: Buffer.from('m/'), range_end: Buffer.from('m0') };
const LARGE = { key: Buffer.from('l/'), range_end: Buffer.from('l0') };
const BY_VALUE = { sort_target: 4, sort_order: 1 };

const CALLS = {
  range: ['KV/Range', 'kv/range', 'RangeRequest'],
  txn: ['KV/Txn', 'kv/txn', 'TxnRequest'],
  delete: ['KV/DeleteRange', 'kv/deleterange', 'DeleteRangeRequest'],
  watch: ['Watch/Watch', 'watch', 'WatchRequest'],
} as const satisfies Record<string, readonly [string, string, MessageName]>;

/** Resolves to the length of the response, or as soon as `enough` bytes have arrived. */
type Call = <Name extends keyof typeof CALLS>(
  name: Name,
  draft: Draft<(typeof CALLS)[Name][2]>,
  enough?: number,
) => Promise<number>;

function grpcOf(address: string): Call {
  return async (name, draft, enough = Infinity) => {
    const [path, , message] = CALLS[name];
    const settings = { initialWindowSize: WINDOW_BYTES };
    const session = connectHttp2(`http://${address}`, { settings }, () =>
      session.setLocalWindowSize(WINDOW_BYTES),
    );
    const headers = { ':method': 'POST', 'content-type': 'application/grpc' };
    const stream = session.request({ ...headers, ':path': `/etcdserverpb.${path}` });
    stream.end(frameMessage(codec.encode(message, draft)));
    let length = 0;
    await new Promise<void>((resolve, reject) => {
      stream.on('data', (chunk: Buffer) => (length += chunk.length) >= enough && resolve());
      statusOf(stream).then(resolve, reject);
    }).finally(() => session.destroy());
    return length;
  };
}

function jsonOf(address: string): Call {
  return (name, draft, enough = Infinity) =>
    new Promise((resolve, reject) => {
      const [, path, message] = CALLS[name];
      const options = { method: 'POST', agent: false };
      const sent = request(`http://${address}/v3/${path}`, options, (response) => {
        let length = 0;
        response.on(
          'data',
          (chunk: Buffer) => (length += chunk.length) >= enough && sent.destroy(),
        );
        response.on('error', () => undefined).on('close', () => resolve(length));
      });
      sent.on('error', reject).end(jsonCodec.encode(message, draft));
    });
}

async function withoutStall(node: SmallNode, what: string, work: () => Promise<void>) {
  await node.report('time');
  await work();
  const { stallMs } = await node.report();
  assert.ok(stallMs < MAX_STALL_MS, `${what}: ${stallMs} ms`);
}

test('[ETCD-91] no read of very many keys holds the thread for 100 ms', async () => {
  await using node = await SmallNode.start(1024, [{ etcd: true }]);
  await using client = await connect({ endpoints: [node.address], requestTimeout: '60s' });
  const { registry } = client;
  for (let from = 0; from < KEYS; from += BATCH) {
    const numbers = Array.from({ length: BATCH }, (_, i) => from + i);
    await Promise.all(numbers.map((i) => registry.put(`m/${i}`, `${(i * 7919) % KEYS}`)));
  }
  const sorted = (limit: number) => registry.list({ prefix: 'm/', sortBy: 'value', limit });
  await withoutStall(node, 'native', async () => {
    const [[first]] = await Promise.all([
      Promise.all([2, 1, 1].map(sorted)),
      assert.rejects(sorted(KEYS), { code: 'too-large' }),
      ...Array.from({ length: 30 }, () => registry.count({ maxModRevision: 1 })),
    ]);
    assert.deepEqual(
      first!.records.map((record) => record.text()),
      ['0', '1'],
    );
  });
  const gateways = Object.entries({ gRPC: grpcOf(node.address), JSON: jsonOf(node.address) });
  const writing = [{ request_put: { key: Buffer.from('other') } }, { request_range: MANY }];
  for (const [name, call] of gateways) {
    await withoutStall(node, name, async () => {
      const lengths = await Promise.all([
        call('range', { ...MANY, ...BY_VALUE }),
        call('txn', { success: [{ request_range: MANY }] }),
      ]);
      assert.ok(lengths.every((length) => length > 20 * KEYS));
      assert.ok((await call('txn', { success: writing })) > 5 * KEYS);
    });
  }
  await gateways[0]![1]('delete', MANY);
  const { revision } = await registry.list({ prefix: 'm/' });
  const watch = { create_request: { ...MANY, start_revision: revision, prev_kv: true } };
  for (const [name, call] of gateways) {
    await withoutStall(node, `a watch in ${name}`, async () => {
      assert.ok((await call('watch', watch, 30 * KEYS)) >= 30 * KEYS);
    });
  }
});

test('[ETCD-90] [ETCD-91] a range above 256 MiB is served from a few MiB', async () => {
  await using node = await SmallNode.start(1024, [{ etcd: true }]);
  await using client = await connect({ endpoints: [node.address], requestTimeout: '60s' });
  const values = 270;
  for (let i = 0; i < values; i++) {
    await client.registry.put(`l/${i}`, new Uint8Array(MIB).fill(i % 100));
  }
  await withoutStall(node, 'large values', async () => {
    const lengths = await Promise.all([
      grpcOf(node.address)('range', LARGE),
      jsonOf(node.address)('range', LARGE),
      grpcOf(node.address)('range', { ...LARGE, ...BY_VALUE, limit: 3 }),
    ]);
    assert.deepEqual(
      lengths.map((length) => Math.floor(length / MIB)),
      [values, (4 / 3) * values, 3],
    );
  });
  const { peaks } = await node.report();
  assert.ok(peaks['holdfast_connection_memory_bytes backlog']! < 8 * MIB);
});
