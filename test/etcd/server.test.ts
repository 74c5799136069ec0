/** How etcd's clients reach a node, and what the node does with calls that it does not know. */
import assert from 'node:assert/strict';
import { connect as connectSocket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { connect } from '../../src/client/index.ts';
import { SETTINGS, startCluster } from '../embed/support/cluster.ts';
import { frameMessage } from '../../src/gateways/etcd/grpc/messages.ts';
import { encodeHeaders } from '../../src/gateways/http2/index.ts';
import { END_HEADERS, END_STREAM, frame, RawClient, Type } from '../http2/support/raw-client.ts';
import { until } from '../support/until.ts';
import { EtcdClient, statusOf } from './support/client.ts';
import { bytes, served } from './support/node.ts';

/** Early etcd clients send the whole URL of the endpoint as the host. */
const STATUS_CALL = encodeHeaders({
  ':method': 'POST',
  ':scheme': 'http',
  ':path': '/etcdserverpb.Maintenance/Status',
  ':authority': 'http://127.0.0.1:2379/#a',
  'content-type': 'application/grpc',
});
const both = served({ http: true, serviceLimits: { maxClients: 3 } });

test('[ETCD-1] one port serves etcd, HTTP/1.1 and the clients of the registry', async () => {
  const { node, etcd } = both();
  await etcd.call('Put', { key: bytes('k'), value: bytes('v') });
  await using client = await connect({ endpoints: [node.address] });
  assert.equal((await client.registry.get('k'))?.text(), 'v');
  const live = await fetch(`http://${node.address}/livez`, { headers: { connection: 'close' } });
  assert.equal(await live.text(), 'ok\n');
});

test('[ETCD-1] a node serves no clients of etcd unless it was asked to', async () => {
  const store = new MemoryLogStore();
  const listen = '127.0.0.1:0';
  await using node = await Holdfast.start({ id: 'a', listen, store, settings: SETTINGS });
  const etcd = new EtcdClient(node.address);
  await assert.rejects(etcd.call('Status', {}));
  etcd.close();
  const wrong = { id: 'a', listen, store: new MemoryLogStore(), etcd: 'yes' as unknown as boolean };
  await assert.rejects(Holdfast.start(wrong), /etcd: true or false is expected/);
});

test('[ETCD-1] calls wait while a new cluster elects its first leader', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const etcd = new EtcdClient(cluster.nodes[0]!.address);
  const { header } = await etcd.call('Put', { key: bytes('first') });
  etcd.close();
  assert.equal(header?.revision, 2);
});

test('[ETCD-7] a client of etcd counts as a client of the node', async () => {
  const { node, etcd } = both();
  await etcd.call('Status', {});
  const others = [new EtcdClient(node.address), new EtcdClient(node.address)];
  for (const other of others) await other.call('Status', {});
  const last = new EtcdClient(node.address);
  await assert.rejects(last.call('Status', {}), { code: 8, message: /limit \(maxClients\)/ });
  await until('the refused connection ends', () => last.isClosed);
  others[0]!.close();
  await until('there is room', async () => {
    const next = new EtcdClient(node.address);
    const hasCapacity = await next.call('Status', {}).then(
      () => true,
      () => false,
    );
    next.close();
    return hasCapacity;
  });
  others[1]!.close();
  last.close();
});

test('[ETCD-8] the state of the cluster is reported as etcd reports it', async () => {
  const { node, etcd } = both();
  const { members, header } = await etcd.call('MemberList', { linearizable: true });
  const [member] = members;
  const url = `http://${node.address}`;
  assert.deepEqual([member?.name, member?.clientURLs, member?.isLearner], ['a', [url], false]);
  const status = await etcd.call('Status', {});
  assert.deepEqual([status.leader, header?.member_id], [member?.ID, member?.ID]);
  assert.match(status.version, /^3\.\d+\.\d+$/);
  assert.ok(status.raftIndex > 0 && status.dbSize > 0 && status.errors.length === 0);
  assert.deepEqual((await etcd.call('Alarm', {})).alarms, []);
});

test('[ETCD-4] a call that the node does not know, or cannot read, ends alone', async () => {
  const { etcd } = both();
  const end = (path: string, body: Uint8Array): Promise<void> => {
    const call = etcd.begin(path);
    call.end(body);
    return statusOf(call);
  };
  const unknown = { code: 12, message: 'unknown service x.Y' };
  await assert.rejects(end('/x.Y/Z', bytes('')), unknown);
  const noMethod = { code: 12, message: 'unknown method toString for service etcdserverpb.KV' };
  await assert.rejects(end('/etcdserverpb.KV/toString', bytes('')), noMethod);
  const range = '/etcdserverpb.KV/Range';
  const malformed = { code: 13, message: /error unmarshalling request/ };
  await assert.rejects(end(range, new Uint8Array([0, 0, 0, 0, 1, 0x0a])), malformed);
  await assert.rejects(end(range, new Uint8Array([1, 0, 0, 0, 0])), { code: 12 });
  await assert.rejects(end(range, new Uint8Array([0, 255, 0, 0, 0])), { code: 8 });
  await assert.rejects(end(range, new Uint8Array([0, 0])), { code: 13 });
  const compare = Array.from({ length: 40_000 }, () => ({}));
  await assert.rejects(etcd.call('Txn', { compare }), { code: 13, message: /over \d+ values/ });
  // The whole name would not fit into a frame.
  await assert.rejects(end(`/${'%'.repeat(6_000)}/Z`, bytes('')), { code: 12 });
  assert.equal((await etcd.call('Range', { key: bytes('absent') })).count, 0);
});

test('[HTTP2-8] the first call of a connection may be large', async () => {
  const { node } = both();
  const fresh = new EtcdClient(node.address);
  const value = new Uint8Array(1_000_000).fill(7);
  await fresh.call('Put', { key: bytes('large'), value });
  const { kvs } = await fresh.call('Range', { key: bytes('large') });
  assert.deepEqual(kvs[0]?.value, value);
  fresh.close();
});

test('[HTTP2-3] a client may send much at once, and any name of the host', async () => {
  const client = new RawClient(Number(both().node.address.split(':')[1]), Buffer.alloc(0));
  const calls = Array.from({ length: 200 }, (_, i) => [
    frame(Type.headers, END_HEADERS, 2 * i + 1, STATUS_CALL),
    frame(Type.data, END_STREAM, 2 * i + 1, frameMessage(new Uint8Array(0))),
  ]);
  // Together these frames exceed a socket's buffer.
  const padding = Array.from({ length: 200 }, () => frame(99, 0, 0, new Uint8Array(100)));
  client.send(RawClient.opening(), ...padding, ...calls.flat());
  for (let i = 0; i < 200; i++) await client.next(Type.data, 2 * i + 1);
  client.close();
});

test('[ETCD-21] bytes that are no HTTP/2 end their connection only', async () => {
  const { node, etcd } = both();
  const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
  for (const rest of ['garbage that is no frame', '\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\0\0', '']) {
    const [host = '', port = ''] = node.address.split(':');
    const socket = connectSocket(Number(port), host).on('error', () => undefined);
    socket.resume().write(preface + rest, 'latin1');
    if (rest === '') setTimeout(() => socket.destroy(), 20);
    await new Promise((resolve) => socket.once('close', resolve));
  }
  await sleep(1);
  await etcd.call('Status', {});
});
