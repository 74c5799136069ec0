/** etcd's API in JSON over HTTP/1.1. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { jsonClient, type JsonStream } from './support/json.ts';
import { served } from './support/node.ts';

const both = served({ serviceLimits: { maxClients: 30 } });
const on = (): ReturnType<typeof jsonClient> => jsonClient(both().node.address);
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const ALL = { key: 'AA==', range_end: 'AA==' };

test('[ETCD-22] a call in JSON has the body that etcd returns', async () => {
  const { call, close } = on();
  const [key, value] = [base64('json/1'), base64('one')];
  const put = await call('/v3/kv/put', { key, value, prev_kv: true, unknown: [1] });
  const { header } = put.body as { header: Record<string, string> };
  assert.deepEqual([put.status, Object.keys(put.body)], [200, ['header']]);
  assert.deepEqual(Object.keys(header), ['cluster_id', 'member_id', 'revision', 'raft_term']);
  for (const one of Object.values(header)) assert.match(one, /^[1-9]\d*$/);

  const revision = header['revision']!;
  const kv = { key, create_revision: revision, mod_revision: revision, version: '1', value };
  const asked = { key, serializable: false, limit: 1, sort_order: 'DESCEND', sort_target: 1 };
  assert.deepEqual((await call('/v3beta/kv/range', asked)).body, { header, kvs: [kv], count: '1' });
  assert.deepEqual((await call('/v3/kv/range', { key: base64('none') })).body, { header });

  const compare = [{ key, result: 'GREATER', target: 'VERSION', version: 0 }];
  const remove = { requestDeleteRange: { key, prevKv: true } };
  const txn = await call('/v3/kv/txn', { compare, success: [remove], failure: null });
  const { succeeded, responses } = txn.body as { succeeded: boolean; responses: object[] };
  const next = { revision: String(Number(revision) + 1) };
  const removed = { header: next, deleted: '1', prev_kvs: [kv] };
  assert.deepEqual([succeeded, responses], [true, [{ response_delete_range: removed }]]);
  close();
});

test('[ETCD-22] ids beyond 2^53 stay exact, as strings and as numbers', async () => {
  const { call, callText, close } = on();
  const id = '7587869134875624449';
  const granted = await callText('/v3/lease/grant', `{"TTL": 100, "ID": ${id}}`);
  assert.deepEqual((granted.body as { ID: string }).ID, id);
  const key = base64(`json/, ${id}`);
  assert.equal((await call('/v3/kv/put', { key, lease: id })).status, 200);
  const left = await callText('/v3/kv/lease/timetolive', `{"ID":${id},"keys":true}`);
  assert.deepEqual((left.body as { keys: string[] }).keys, [key]);
  const alive = await callText('/v3/lease/keepalive', `{"ID":${id}}`);
  const { result } = alive.body as { result: { ID: string; TTL: string } };
  assert.deepEqual([result.ID, result.TTL], [id, '100']);
  assert.equal((await call('/v3/lease/revoke', { ID: id })).status, 200);
  close();
});

test('[ETCD-22] a long malformed body is rejected as quickly as a short one', async () => {
  const { callText, close } = on();
  const many = 1_000_000;
  for (const body of [
    `{"key": "1234567890123456${String.raw`\"`.repeat(many)}`,
    `{"ID": "${'9'.repeat(many)}"}`,
  ]) {
    assert.equal((await callText('/v3/lease/revoke', body)).status, 400);
  }
  close();
});

test('[ETCD-22] what is rejected has the code and text of etcd, and a status of HTTP', async () => {
  const { call, callText, close } = on();
  const rejected = async (path: string, body: object): Promise<unknown[]> => {
    const { status, body: said } = await call(path, body);
    const { code, message, error } = said as { code: number; message: string; error: string };
    assert.equal(error, message);
    return [status, code, message.replace('etcdserver: ', '')];
  };
  assert.deepEqual(await rejected('/v3/kv/put', {}), [400, 3, 'key is not provided']);
  const noLease = [404, 5, 'requested lease not found'];
  assert.deepEqual(await rejected('/v3/lease/revoke', { ID: '7000' }), noLease);
  const future = [400, 11, 'mvcc: required revision is a future revision'];
  assert.deepEqual(await rejected('/v3/kv/range', { ...ALL, revision: '999999' }), future);
  const wrong: readonly [object, RegExp][] = [
    [{ key: 7 }, /key has to be bytes in base64/],
    [{ key: '#' }, /key has to be bytes in base64/],
    [{ limit: 'x' }, /limit has to be a whole number/],
    [{ sort_order: 'UP' }, /sort_order has to be one of NONE, ASCEND, DESCEND/],
    [{ keys_only: 1 }, /keys_only has to be true or false/],
    [[], /RangeRequest has to be an object/],
  ];
  for (const [body, text] of wrong) {
    const [status, code, message] = await rejected('/v3/kv/range', body);
    assert.deepEqual([status, code], [400, 3]);
    assert.match(String(message), text);
  }
  assert.match(JSON.stringify(await callText('/v3/kv/range', '{')), /the body is not valid JSON/);
  const none = await call('/v3/kv/none', {});
  assert.equal(none.status, 404);
  close();
});

test('[ETCD-23] a watch sends a line for each message until its client has gone', async () => {
  const { call, open, close } = on();
  const key = base64('json/watched');
  const watch = await open('/v3/watch', { create_request: { key, prev_kv: true } });
  assert.equal((await watch.next())['created'], true);
  await call('/v3/kv/put', { key, value: base64('x') });
  await call('/v3/kv/deleterange', { key });
  const [put] = (await watch.next())['events'] as Record<string, unknown>[];
  assert.deepEqual(Object.keys(put!), ['kv']);
  const [deletion] = (await watch.next())['events'] as Record<string, unknown>[];
  assert.deepEqual(Object.keys(deletion!), ['type', 'kv', 'prev_kv']);
  assert.equal(deletion!['type'], 'DELETE');
  watch.close();
  close();
});

test('[ETCD-23] one request can begin several watches', async () => {
  const { open, close } = on();
  const two = [ALL, { key: base64('b'), range_end: base64('a') }].map((create_request) =>
    JSON.stringify({ create_request }),
  );
  const watch = await open('/v3/watch', two.join('\n'));
  assert.equal((await watch.next())['created'], true);
  assert.equal((await watch.next())['cancel_reason'], 'mvcc: watcher range is empty');
  watch.close();
  close();
});

test('[ETCD-24] a body of very many messages leaves time for other clients', async () => {
  const { open, close } = on();
  let turns = 0;
  let counting = true;
  const count = (): void => {
    turns++;
    if (counting) setImmediate(count);
  };
  count();
  const many = 100_000;
  const last = JSON.stringify({ create_request: ALL });
  const watch = await open('/v3/watch', `${'{}'.repeat(many)}${last}`);
  assert.equal((await watch.next())['created'], true);
  counting = false;
  assert.ok(turns >= many / 200, `${turns} turns`);
  watch.close();
  close();
});

test('[ETCD-24] many watches leave slots for others, and count as clients', async () => {
  const { node } = both();
  const watches: JsonStream[] = [];
  const clients = Array.from({ length: 31 }, () => jsonClient(node.address));
  let rejected = 0;
  for (const { open } of clients) {
    const watch = await open('/v3/watch', { create_request: ALL });
    if (watch.status === 429) rejected += 1;
    watches.push(watch);
  }
  assert.ok(rejected >= 1 && rejected < 5, `${rejected} refused`);
  const { call, close } = on();
  assert.equal((await call('/version', undefined)).status, 200);
  for (const watch of watches) watch.close();
  await until('there is room again', async () => (await call('/v3/kv/range', ALL)).status === 200);
  for (const client of clients) client.close();
  close();
});

test('[ETCD-24] a client that reads nothing cannot fill the memory of its node', async () => {
  const store = new MemoryLogStore();
  const common = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS, etcd: true };
  const serviceLimits = { maxBacklogBytes: 4 * 1024 * 1024 };
  await using node = await Holdfast.start({ ...common, serviceLimits });
  await node.registry.put('watched', '');
  const [host = '', port = ''] = node.address.split(':');
  const watch = JSON.stringify({ create_request: { key: base64('watched') } }).repeat(20);
  const socket = connect(Number(port), host).on('error', () => undefined);
  const head = `POST /v3/watch HTTP/1.1\r\nhost: ${host}\r\ncontent-length: ${watch.length}`;
  socket.write(`${head}\r\n\r\n${watch}`);
  await once(socket, 'readable');
  const value = Buffer.alloc(500_000, 'x');
  const isGone = once(socket, 'close');
  for (let i = 0; i < 20; i++) await node.registry.put('watched', value);
  // What has reached this process has to be read, or the end would not be noticed.
  socket.resume();
  await isGone;
});

test('[ETCD-25] pages of other sites cannot use the API', async () => {
  const { node } = both();
  const ask = (headers: Record<string, string>): Promise<number> =>
    new Promise((resolve, reject) => {
      const url = `http://${node.address}/v3/kv/range`;
      const sent = request(url, { method: 'POST', headers, agent: false }, (response) => {
        response.resume().on('end', () => resolve(response.statusCode ?? 0));
      });
      sent.on('error', reject).end(JSON.stringify(ALL));
    });
  assert.equal(await ask({}), 200);
  assert.equal(await ask({ origin: `http://${node.address}` }), 200);
  assert.equal(await ask({ origin: 'http://site.example' }), 403);
  assert.equal(await ask({ 'sec-fetch-site': 'cross-site' }), 403);
  const rebound = { host: 'site.example', origin: 'http://site.example' };
  assert.equal(await ask(rebound), 421);
});

test('[ETCD-24] without the option http, only clients of etcd are served', async () => {
  const { call, close } = on();
  assert.equal((await call('/health', undefined)).status, 200);
  const metrics = await call('/metrics', undefined);
  assert.equal(metrics.status, 404);
  assert.match(JSON.stringify(metrics.body), /this port serves etcd clients only/);
  close();
});

test('[ETCD-30] a client in JSON logs in with a token', async () => {
  const { node } = both();
  const { call, close } = on();
  const root = { name: 'root', password: 'secret' };
  const early = await call('/v3/auth/authenticate', root);
  assert.deepEqual([early.status, (early.body as { code: number }).code], [412, 9]);
  await call('/v3/auth/user/add', root);
  await call('/v3/auth/user/grant', { user: 'root', role: 'root' });
  assert.equal((await call('/v3/auth/enable', {})).status, 200);
  assert.equal((await call('/v3/kv/range', ALL)).status, 400);
  const { token } = (await call('/v3/auth/authenticate', root)).body as { token: string };
  const known = jsonClient(node.address, token);
  assert.equal((await known.call('/v3/kv/range', ALL)).status, 200);
  assert.equal((await known.call('/v3/auth/disable', {})).status, 200);
  known.close();
  close();
});
