/** Ranges and revisions of many megabytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../../src/gateways/etcd/api/index.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

const LARGE = { key: bytes('l/'), range_end: bytes('l0') };
const VALUE_BYTES = 1_400_000;
const KEYS = Array.from({ length: 13 }, (_, i) => `l/${String.fromCharCode(97 + i)}`);

test('[ETCD-47] a stream has the keys of a range, and sends their number at the end', async () => {
  const { etcd } = both();
  await etcd.call('Put', { key: bytes('small') });
  const value = new Uint8Array(VALUE_BYTES).fill(7);
  for (const key of KEYS) await etcd.call('Put', { key: bytes(key), value });
  const read = async (limit: number): Promise<readonly Message<'RangeResponse'>[]> => {
    const stream = etcd.open('RangeStream');
    stream.send({ ...LARGE, limit });
    stream.halfClose();
    const pieces: Message<'RangeResponse'>[] = [];
    do pieces.push((await stream.next()).range_response!);
    while (pieces.at(-1)!.header === undefined);
    await stream.ended;
    return pieces;
  };
  const all = await read(0);
  assert.ok(all.length > 5);
  assert.deepEqual(
    all.flatMap(({ kvs }) => kvs.map(({ key }) => text(key))),
    KEYS,
  );
  assert.deepEqual([all.at(-1)!.count, all.at(-1)!.more, all[0]!.count], [KEYS.length, false, 0]);
  const some = await read(3);
  assert.equal(some.flatMap(({ kvs }) => kvs).length, 3);
  assert.deepEqual([some.at(-1)!.count, some.at(-1)!.more], [KEYS.length, true]);
  const sorted = etcd.open('RangeStream');
  sorted.send({ ...LARGE, sort_order: 2 });
  await assert.rejects(sorted.next(), { code: 12 });
});

test('[ETCD-3] a range truncated in a transaction still reports its key count', async () => {
  const success = [{ request_put: { key: bytes('small') } }, { request_range: LARGE }];
  const { responses } = await both().etcd.call('Txn', { success });
  const { kvs, more, count } = responses[1]!.response_range!;
  assert.deepEqual([kvs.length < KEYS.length, more, count], [true, true, KEYS.length]);
});

test('[ETCD-48] a watch gets the previous values of a revision that is very large', async () => {
  const { etcd } = both();
  const { header } = await etcd.call('DeleteRange', LARGE);
  const start = { ...LARGE, start_revision: header!.revision, prev_kv: true };
  const watches = etcd.open('Watch');
  watches.send({ create_request: start });
  assert.equal((await watches.next()).created, true);
  const { events } = await watches.next();
  assert.deepEqual(
    events.map(({ prev_kv: before }) => before?.value.length),
    KEYS.map(() => VALUE_BYTES),
  );
  watches.send({ create_request: { ...start, fragment: true } });
  assert.equal((await watches.next()).created, true);
  const parts: Message<'WatchResponse'>[] = [];
  do parts.push(await watches.next());
  while (parts.at(-1)!.fragment);
  assert.ok(parts.length > 5);
  assert.equal(parts.flatMap((part) => part.events).length, KEYS.length);
  watches.cancel();
});
