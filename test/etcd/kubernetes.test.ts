/** The calls that Kubernetes' API server makes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Draft, Message } from '../../src/gateways/etcd/api/index.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

const PODS = { key: bytes('/registry/pods/'), range_end: bytes('/registry/pods0') };
const MOD = 2;
const DELETE = 1;

/** Does something if the key is still as of `revision`, and reads it otherwise. */
function ifUnchanged(
  key: Uint8Array,
  revision: number,
  change: Draft<'RequestOp'>,
): Promise<Message<'TxnResponse'>> {
  return both().etcd.call('Txn', {
    compare: [{ key, target: MOD, mod_revision: revision }],
    success: [change],
    failure: [{ request_range: { key } }],
  });
}

async function create(name: string, value: string): Promise<Message<'TxnResponse'>> {
  const key = bytes(`/registry/pods/${name}`);
  return ifUnchanged(key, 0, { request_put: { key, value: bytes(value) } });
}

test('[ETCD-49] objects are created, changed and deleted only as they were last seen', async () => {
  const key = bytes('/registry/pods/one');
  const created = await create('one', 'v1');
  assert.equal(created.succeeded, true);
  const { revision } = created.header!;
  const again = await create('one', 'v1');
  const [found] = again.responses[0]!.response_range!.kvs;
  assert.deepEqual([again.succeeded, found?.mod_revision], [false, revision]);
  const put = { request_put: { key, value: bytes('v2') } };
  const changed = await ifUnchanged(key, revision, put);
  assert.equal(changed.succeeded, true);
  const stale = await ifUnchanged(key, revision, { request_delete_range: { key } });
  assert.equal(text(stale.responses[0]?.response_range?.kvs[0]?.value), 'v2');
  const gone = await ifUnchanged(key, changed.header!.revision, { request_delete_range: { key } });
  assert.equal(gone.responses[0]?.response_delete_range?.deleted, 1);
});

test('[ETCD-49] a list comes in pages of one revision, with the number that is left', async () => {
  const { etcd } = both();
  for (let i = 0; i < 7; i++) await create(`p${i}`, 'x');
  const first = await etcd.call('Range', { ...PODS, limit: 3 });
  assert.deepEqual([first.kvs.length, first.more, first.count], [3, true, 7]);
  const { revision } = first.header!;
  await create('p1a', 'too late');
  const names = first.kvs.map((kv) => text(kv.key));
  for (let page = first; page.more;) {
    const key = bytes(`${names.at(-1)}\0`);
    page = await etcd.call('Range', { ...PODS, key, limit: 3, revision });
    assert.equal(page.count, 7 - names.length);
    names.push(...page.kvs.map((kv) => text(kv.key)));
  }
  assert.deepEqual(
    names,
    [0, 1, 2, 3, 4, 5, 6].map((i) => `/registry/pods/p${i}`),
  );
  const counted = await etcd.call('Range', { ...PODS, count_only: true });
  assert.equal(counted.count, 8);
});

test('[ETCD-49] a watch continues from a list, and reports progress on request', async () => {
  const { etcd } = both();
  await create('w', 'v1');
  const { header, kvs } = await etcd.call('Range', PODS);
  const last = kvs.at(-1)!;
  const { key } = last;
  const start = { start_revision: header!.revision + 1, prev_kv: true, progress_notify: true };
  const watches = etcd.open('Watch', { hasleader: 'true' });
  watches.send({ create_request: { ...PODS, ...start } });
  assert.equal((await watches.next()).created, true);
  const put = { request_put: { key, value: bytes('v2') } };
  const { header: changed } = await ifUnchanged(key, last.mod_revision, put);
  await ifUnchanged(key, changed!.revision, { request_delete_range: { key } });
  const events = [...(await watches.next()).events];
  if (events.length < 2) events.push(...(await watches.next()).events);
  const shown = events.map(({ type, prev_kv: before }) => [type, text(before?.value)]);
  assert.deepEqual(shown, [
    [0, 'v1'],
    [DELETE, 'v2'],
  ]);
  const other = await etcd.call('Put', { key: bytes('/registry/nodes/n') });
  watches.send({ progress_request: {} });
  const received: Message<'WatchResponse'>[] = [];
  do received.push(await watches.next());
  while (received.at(-1)!.watch_id !== -1n);
  assert.equal(received.at(-1)!.header?.revision, other.header!.revision);
  assert.ok(received.every((message) => message.events.length === 0));
  watches.cancel();
});

test('[ETCD-49] compaction is agreed on in a key, and events have leases', async () => {
  const { etcd } = both();
  const key = bytes('compact_rev_key');
  const agree = (version: number, value: string): Promise<Message<'TxnResponse'>> =>
    etcd.call('Txn', {
      compare: [{ key, target: 0, version }],
      success: [{ request_put: { key, value: bytes(value) } }],
      failure: [{ request_range: { key } }],
    });
  assert.equal((await agree(0, '0')).succeeded, true);
  const late = await agree(0, '0');
  const [kv] = late.responses[0]!.response_range!.kvs;
  assert.deepEqual([late.succeeded, kv?.version, text(kv?.value)], [false, 1, '0']);
  const { revision } = late.header!;
  assert.equal((await agree(1, String(revision))).succeeded, true);
  await etcd.call('Compact', { revision });
  const { ID } = await etcd.call('LeaseGrant', { TTL: 3_660 });
  const event = bytes('/registry/events/e');
  const put = { request_put: { key: event, value: bytes('e'), lease: ID } };
  assert.equal((await ifUnchanged(event, 0, put)).succeeded, true);
  const [major = 0, minor = 0, patch = 0] = (await etcd.call('Status', {})).version
    .split('.')
    .map(Number);
  // From this version on, progress requests are used.
  assert.ok(major * 10_000 + minor * 100 + patch >= 30_513);
});
