/** Keys and transactions as etcd's clients use them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Draft, Message } from '../../src/gateways/etcd/api/index.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

const ALL = { key: bytes('\0'), range_end: bytes('\0') };
const SORT_BY = { key: 0, version: 1, create: 2, mod: 3, value: 4 };
const DESCEND = 2;

function put(key: string, value: string): Promise<Message<'PutResponse'>> {
  return both().etcd.call('Put', { key: bytes(key), value: bytes(value) });
}

/** All keys that begin with `prefix`. */
function under(prefix: string): { readonly key: Uint8Array; readonly range_end: Uint8Array } {
  return { key: bytes(prefix), range_end: bytes(`${prefix.slice(0, -1)}0`) };
}

async function keysIn(request: Draft<'RangeRequest'>): Promise<string> {
  const { kvs } = await both().etcd.call('Range', request);
  return kvs.map(({ key }) => text(key)).join(' ');
}

function rejected(
  code: number,
  message: string,
): { readonly code: number; readonly message: string } {
  return { code, message: `etcdserver: ${message}` };
}

test('[ETCD-1] clients of etcd and those of the registry see the same keys', async () => {
  const { node, etcd } = both();
  const first = await put('shared', 'one');
  assert.equal((await node.registry.get('shared'))?.text(), 'one');
  await node.registry.put('shared', 'two');
  const { kvs, count, header } = await etcd.call('Range', { key: bytes('shared') });
  const created = first.header?.revision ?? 0;
  const { key, value, ...numbers } = kvs[0]!;
  assert.deepEqual([text(key), text(value), count], ['shared', 'two', 1]);
  assert.deepEqual(numbers, {
    create_revision: created,
    mod_revision: created + 1,
    version: 2,
    lease: 0n,
  });
  assert.equal(header?.revision, created + 1);
  assert.ok(header.cluster_id > 0 && header.member_id > 0 && header.raft_term > 0);
});

test('[ETCD-2] a range has limits, orders, bounds and a count of all its keys', async () => {
  const { etcd } = both();
  const revisions: number[] = [];
  for (const [key, value] of ['b 3', 'a 1', 'c 2', 'a 0'].map((one) => one.split(' '))) {
    revisions.push((await put(`r/${key}`, value!)).header!.revision);
  }
  const range = under('r/');
  assert.equal(await keysIn(range), 'r/a r/b r/c');
  const limited = await etcd.call('Range', { ...range, limit: 2 });
  assert.deepEqual([limited.kvs.length, limited.more, limited.count], [2, true, 3]);
  assert.equal(await keysIn({ ...range, sort_order: DESCEND }), 'r/c r/b r/a');
  assert.equal(await keysIn({ ...range, sort_target: SORT_BY.create }), 'r/b r/a r/c');
  assert.equal(await keysIn({ ...range, sort_target: SORT_BY.value, limit: 1 }), 'r/a');
  assert.equal(await keysIn({ ...range, sort_target: SORT_BY.value }), 'r/a r/c r/b');
  const bounded = await etcd.call('Range', { ...range, max_mod_revision: revisions[2]! });
  assert.deepEqual([bounded.kvs.length, bounded.more, bounded.count], [2, false, 3]);
  // Programs write such numbers for "no limit".
  const most = await etcd.call('Range', { ...range, limit: 2 ** 62, max_mod_revision: 2 ** 62 });
  assert.equal(most.kvs.length, 3);
  const counted = await etcd.call('Range', { ...range, count_only: true });
  assert.deepEqual([counted.kvs.length, counted.count], [0, 3]);
  const [a] = (await etcd.call('Range', { ...range, revision: revisions[1]! })).kvs;
  assert.deepEqual([text(a?.key), text(a?.value)], ['r/a', '1']);
  const named = await etcd.call('Range', { ...range, keys_only: true });
  assert.deepEqual(new Set(named.kvs.map(({ value }) => text(value))), new Set(['']));
  assert.equal(await keysIn({ key: bytes('r/c'), range_end: bytes('r/a') }), '');
});

test("[ETCD-2] a range of everything has no key of the registry's own", async () => {
  const keys = await keysIn({ ...ALL, keys_only: true });
  assert.match(keys, /^began /);
  assert.equal(await keysIn({ key: bytes('\0L') }), '');
});

test('[ETCD-2] a large range arrives whole', async () => {
  const { etcd } = both();
  const value = new Uint8Array(600_000).fill(7);
  for (const key of ['l/1', 'l/2', 'l/3']) await etcd.call('Put', { key: bytes(key), value });
  for (const sort_target of [SORT_BY.key, SORT_BY.mod]) {
    const { kvs, more } = await etcd.call('Range', { ...under('l/'), sort_target });
    assert.deepEqual(
      kvs.map((kv) => kv.value.length),
      [600_000, 600_000, 600_000],
    );
    assert.equal(more, false);
  }
  await etcd.call('DeleteRange', under('l/'));
});

test('[ETCD-3] a transaction runs one branch, and reports what it did', async () => {
  const { etcd } = both();
  await put('t/old', 'before');
  const compare = [{ key: bytes('t/old'), target: SORT_BY.version, version: 1, result: 0 }];
  const success = [
    { request_put: { key: bytes('t/new'), value: bytes('x'), prev_kv: true } },
    { request_range: under('t/') },
    { request_delete_range: { key: bytes('t/old'), prev_kv: true } },
    { request_txn: { success: [{ request_range: { ...under('t/'), limit: 1 } }] } },
  ];
  const failure = [{ request_range: { key: bytes('t/new') } }];
  const txn = { compare: [{ ...compare[0]!, target: 0 }], success, failure };
  const done = await etcd.call('Txn', txn);
  assert.equal(done.succeeded, true);
  const [put1, range, deletion, inner] = done.responses;
  assert.equal(put1?.response_put?.prev_kv, undefined);
  assert.equal(range?.response_range?.count, 2);
  assert.equal(deletion?.response_delete_range?.deleted, 1);
  assert.equal(text(deletion?.response_delete_range?.prev_kvs[0]?.value), 'before');
  assert.equal(inner?.response_txn?.responses[0]?.response_range?.count, 1);
  const { revision } = done.header!;
  assert.deepEqual(put1?.response_put?.header?.revision, revision);
  const again = await etcd.call('Txn', txn);
  assert.equal(again.succeeded, false);
  assert.equal(text(again.responses[0]?.response_range?.kvs[0]?.value), 'x');
  assert.equal(again.header?.revision, revision);
});

test('[ETCD-3] a transaction that only reads ranges leaves the log as it is', async () => {
  const { etcd } = both();
  await put('o/1', 'a');
  await put('o/2', 'b');
  const { raftIndex } = await etcd.call('Status', {});
  const success = [
    { request_range: { ...under('o/'), limit: 1 } },
    { request_range: { key: bytes('o/2') } },
    { request_range: { ...under('o/'), count_only: true } },
  ];
  const { responses, header, succeeded } = await etcd.call('Txn', { success });
  const found = responses.map(({ response_range: one }) => [
    one?.kvs.map((kv) => text(kv.value)).join(),
    one?.more,
    one?.count,
    one?.header?.revision,
  ]);
  const { revision } = header!;
  assert.deepEqual(found, [
    ['a', true, 2, revision],
    ['b', false, 1, revision],
    ['', false, 2, revision],
  ]);
  assert.equal(succeeded, true);
  const more = 20;
  for (let i = 0; i < more; i++) await etcd.call('Txn', { success });
  // The leader may have written something by itself.
  assert.ok((await etcd.call('Status', {})).raftIndex < raftIndex + more);
});

test('[ETCD-3] compares know numbers below 0, and keys that cannot exist', async () => {
  const { etcd } = both();
  const holds = async (compare: Draft<'Compare'>): Promise<boolean> =>
    (await etcd.call('Txn', { compare: [compare] })).succeeded;
  const [EQUAL, GREATER, NOT_EQUAL, CREATE] = [0, 1, 3, 1];
  const released = { key: bytes('\0'), target: CREATE, create_revision: -1 };
  assert.equal(await holds({ ...released, result: EQUAL }), false);
  assert.equal(await holds({ ...released, result: NOT_EQUAL }), true);
  assert.equal(await holds({ ...released, result: GREATER }), true);
  assert.equal(await holds({ key: bytes('\0'), target: CREATE, result: EQUAL }), true);
});

test('[ETCD-3] a put can keep the value of its key, and return the one before', async () => {
  const { etcd } = both();
  await put('p', 'kept');
  const kept = await etcd.call('Put', { key: bytes('p'), ignore_value: true, prev_kv: true });
  assert.equal(text(kept.prev_kv?.value), 'kept');
  const { kvs } = await etcd.call('Range', { key: bytes('p') });
  assert.deepEqual([text(kvs[0]?.value), kvs[0]?.version], ['kept', 2]);
});

test("[ETCD-4] rejections have etcd's own codes and texts", async () => {
  const { etcd } = both();
  const key = bytes('e');
  const twice = [{ request_put: { key } }, { request_delete_range: { key } }];
  const many = Array.from({ length: 1025 }, () => ({ request_range: { key } }));
  const future = 1_000_000;
  const cases = [
    [() => etcd.call('Range', {}), 3, 'key is not provided'],
    [() => etcd.call('Put', {}), 3, 'key is not provided'],
    [() => etcd.call('Txn', { compare: [{}] }), 3, 'key is not provided'],
    [() => etcd.call('Txn', { success: [{}] }), 3, 'key not found'],
    [() => etcd.call('Txn', { success: twice }), 3, 'duplicate key given in txn request'],
    [() => etcd.call('Txn', { success: many }), 3, 'too many operations in txn request'],
    [() => etcd.call('Put', { key, ignore_value: true }), 3, 'key not found'],
    [() => etcd.call('Put', { key, value: key, ignore_value: true }), 3, 'value is provided'],
    [() => etcd.call('Put', { key, lease: 5n, ignore_lease: true }), 3, 'lease is provided'],
    [() => etcd.call('Put', { key, lease: 5000n }), 5, 'requested lease not found'],
    [() => etcd.call('Put', { key, value: new Uint8Array(1_600_000) }), 3, 'request is too large'],
    [() => etcd.call('Range', { key, sort_target: 9 }), 3, 'invalid sort option'],
    [
      () => etcd.call('Range', { key, revision: future }),
      11,
      'mvcc: required revision is a future revision',
    ],
    [
      () => etcd.call('Compact', { revision: future }),
      11,
      'mvcc: required revision is a future revision',
    ],
  ] as const;
  for (const [call, code, message] of cases) await assert.rejects(call(), rejected(code, message));
});

test('[ETCD-2] what was compacted cannot be read any more', async () => {
  const { etcd } = both();
  await put('c', 'one');
  const { revision } = (await put('c', 'two')).header!;
  await put('c', 'three');
  await etcd.call('Compact', { revision });
  const { kvs } = await etcd.call('Range', { key: bytes('c'), revision });
  assert.equal(text(kvs[0]?.value), 'two');
  const gone = rejected(11, 'mvcc: required revision has been compacted');
  await assert.rejects(etcd.call('Range', { key: bytes('c'), revision: revision - 1 }), gone);
  await assert.rejects(etcd.call('Compact', { revision }), gone);
});
