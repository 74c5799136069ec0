/** Responses that are larger than the memory for connections, or have very many keys. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { codec, type Draft, type Message } from '../../src/gateways/etcd/api/index.ts';
import { frameMessage } from '../../src/gateways/etcd/grpc/messages.ts';
import { jsonCodec } from '../../src/gateways/etcd/json/index.ts';
import { EtcdClient, statusOf } from './support/client.ts';
import { jsonClient } from './support/json.ts';
import { bytes, served, text, type Served } from './support/node.ts';

const LARGE = { key: bytes('l/'), range_end: bytes('l0') };
const MANY = { key: bytes('m/'), range_end: bytes('m0') };
const VALUE_BYTES = 600_000;
const FILLS = [3, 1, 4, 2, 5];

/** The budget is less than the range, and lets one large response begin at a time. */
const limited = served({ serviceLimits: { maxBacklogBytes: 2_500_000 } });

async function fillLarge({ node }: Served, fills: readonly number[] = FILLS): Promise<void> {
  for (const [i, fill] of fills.entries()) {
    await node.registry.put(`l/${i}`, new Uint8Array(VALUE_BYTES).fill(fill));
  }
}

function fillsIn({ kvs }: Message<'RangeResponse'>): readonly (number | undefined)[] {
  return kvs.map(({ value }) => (value.length === VALUE_BYTES ? value.at(-1) : undefined));
}

/** Resolves once the response has begun. Its client reads on only when it calls the function. */
async function begunRange(etcd: EtcdClient): Promise<() => Promise<Message<'RangeResponse'>>> {
  const stream = etcd.begin('/etcdserverpb.KV/Range');
  stream.on('error', () => undefined);
  stream.end(frameMessage(codec.encode('RangeRequest', LARGE)));
  await once(stream, 'response');
  return async () => {
    const chunks: Buffer[] = [];
    await statusOf(stream.on('data', (chunk: Buffer) => chunks.push(chunk)));
    return codec.decode('RangeResponse', Buffer.concat(chunks).subarray(5));
  };
}

test('[ETCD-90] responses beyond the memory budget are served, one after another', async () => {
  const { etcd, node } = limited();
  await fillLarge(limited());
  const json = jsonClient(node.address);
  const success = FILLS.map((_, i) => ({ request_range: { key: bytes(`l/${i}`) } }));
  const [plain, byValue, backwards, txn, inJson] = await Promise.all([
    etcd.call('Range', LARGE),
    etcd.call('Range', { ...LARGE, sort_target: 4, sort_order: 1 }),
    etcd.call('Range', { ...LARGE, sort_order: 2, limit: 4 }),
    etcd.call('Txn', { success }),
    json.call('/v3/kv/range', { key: btoa('l/'), range_end: btoa('l0') }),
  ]);
  json.close();
  assert.deepEqual([fillsIn(plain), plain.count, plain.more], [FILLS, 5, false]);
  assert.deepEqual(fillsIn(byValue), [1, 2, 3, 4, 5]);
  assert.deepEqual([fillsIn(backwards), backwards.count, backwards.more], [[5, 2, 4, 1], 5, true]);
  assert.deepEqual(
    txn.responses.flatMap(({ response_range: found }) => fillsIn(found!)),
    FILLS,
  );
  assert.deepEqual(inJson.body, JSON.parse(text(jsonCodec.encode('RangeResponse', plain))));
});

test('[ETCD-90] [REG-127] a slow response is of one revision, and the next one waits', async () => {
  const { etcd } = limited();
  await fillLarge(limited());
  const readFirst = await begunRange(etcd);
  const cancelled = etcd.open('Range');
  cancelled.send(LARGE);
  let hasSecond = false;
  const second = etcd.call('Range', LARGE).finally(() => (hasSecond = true));
  await fillLarge(limited(), [9, 9, 9, 9, 9]);
  cancelled.cancel();
  const { header } = await etcd.call('Put', { key: bytes('small') });
  await etcd.call('Compact', { revision: header!.revision });
  assert.equal((await etcd.call('Range', { key: bytes('small') })).count, 1);
  assert.equal(hasSecond, false);
  assert.deepEqual(fillsIn(await readFirst()), FILLS);
  assert.deepEqual(fillsIn(await second), [9, 9, 9, 9, 9]);
});

test('[ETCD-90] a response that has waited is not sent if its permission has ended', async () => {
  const { etcd, node } = limited();
  await fillLarge(limited());
  const readFirst = await begunRange(etcd);
  const waiting = assert.rejects(etcd.call('Range', LARGE), { message: /user name is empty/ });
  // The first queries of the range are served before those of this call.
  await etcd.call('Txn', { success: [{ request_range: MANY }, { request_range: MANY }] });
  await node.registry.access.addUser('admin', { roles: ['root'], password: 'a long password' });
  await node.registry.access.enableAuth();
  await readFirst();
  await waiting;
  await node.registry.access.disableAuth();
});

const impatient = served({ serviceLimits: { maxBacklogBytes: 2_500_000, clientStallMs: 300 } });

test('[ETCD-90] [CONN-2] a client that does not read a large response loses its turn', async () => {
  const { node } = impatient();
  await fillLarge(impatient());
  const stalled = new EtcdClient(node.address);
  await begunRange(stalled);
  const json = jsonClient(node.address);
  const { body } = await json.call('/v3/kv/range', { key: btoa('l/'), range_end: btoa('l0') });
  assert.equal((body as { count: string }).count, '5');
  const cuts = node.metrics().find(({ name }) => name === 'holdfast_connections_cut_total');
  assert.deepEqual(cuts?.samples, [{ labels: { protocol: 'grpc', cause: 'response' }, value: 1 }]);
  json.close();
  stalled.close();
});

const both = served();
const KEYS = Array.from({ length: 1500 }, (_, i) => `m/${String(i).padStart(4, '0')}`);
const keysIn = (kvs: readonly Message<'KeyValue'>[]): string[] => kvs.map(({ key }) => text(key));

test('[ETCD-2] [ETCD-90] many keys are sorted, filtered, cut and counted like few', async () => {
  const { etcd, node } = both();
  await Promise.all(KEYS.map((key, i) => node.registry.put(key, `${9999 - i}`)));
  const { kvs, header } = await etcd.call('Range', MANY);
  await node.registry.delete(KEYS[0]!);
  const read = async (more: Draft<'RangeRequest'>): Promise<unknown> => {
    const found = await etcd.call('Range', { ...MANY, revision: header!.revision, ...more });
    assert.equal(found.count, KEYS.length);
    assert.equal(found.kvs[0]!.value.length, more.keys_only === true ? 0 : 4);
    return [keysIn(found.kvs), found.more];
  };
  const reversed = KEYS.toReversed();
  assert.deepEqual(await read({ limit: 500 }), [KEYS.slice(0, 500), true]);
  assert.deepEqual(await read({ limit: 1500, sort_order: 2 }), [reversed, false]);
  const byValue = { sort_target: 4, sort_order: 1, keys_only: true };
  assert.deepEqual(await read({ ...byValue, limit: 65 }), [reversed.slice(0, 65), true]);
  const since = { min_mod_revision: kvs[1000]!.mod_revision };
  assert.deepEqual(await read(since), [KEYS.slice(1000), false]);
  await assert.rejects(read({ revision: header!.revision + 9 }), { message: /future revision/ });
});

test('[ETCD-48] [ETCD-90] a deletion of many keys is returned, and watched as one', async () => {
  const { etcd, node } = both();
  const { header, prev_kvs: deleted } = await etcd.call('DeleteRange', { ...MANY, prev_kv: true });
  assert.deepEqual(keysIn(deleted), KEYS.slice(1));
  const request = { create_request: { ...MANY, start_revision: header!.revision, prev_kv: true } };
  const watches = etcd.open('Watch');
  watches.send(request);
  await watches.next();
  const message = await watches.next();
  watches.cancel();
  assert.deepEqual(
    message.events.map(({ prev_kv: before }) => before),
    deleted,
  );
  const json = jsonClient(node.address);
  const stream = await json.open('/v3/watch', text(jsonCodec.encode('WatchRequest', request)));
  await stream.next();
  assert.deepEqual(
    await stream.next(),
    JSON.parse(text(jsonCodec.encode('WatchResponse', message))),
  );
  json.close();
});
