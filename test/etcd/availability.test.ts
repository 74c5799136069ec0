/** gRPC clients send calls to every node that has greeted them, and retry no failed write. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { connect, type ClientHttp2Session } from 'node:http2';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { SETTINGS, startCluster } from '../embed/support/cluster.ts';
import { Service } from '../embed/support/replicas.ts';
import { RawClient, Type } from '../http2/support/raw-client.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { EtcdClient } from './support/client.ts';
import { bytes } from './support/node.ts';

const NOT_PROCESSED = /NGHTTP2_REFUSED_STREAM/;
/** Longer than the interval at which a node rechecks its connections. */
const QUIET_MS = 150;

async function putAt(address: string): Promise<void> {
  const etcd = new EtcdClient(address);
  try {
    await etcd.call('Put', { key: bytes('k') }, { hasleader: 'true' });
  } finally {
    etcd.close();
  }
}

/** Returns the status of the response. */
function putInJson(address: string, agent: Agent): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request(`http://${address}/v3/kv/put`, { method: 'POST', agent }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode));
    })
      .on('error', reject)
      .end('{"key":"aw=="}');
  });
}

async function connectOnceListening(address: string): Promise<ClientHttp2Session> {
  for (;;) {
    const session = connect(`http://${address}`).on('error', () => undefined);
    if (await once(session, 'connect').then(Boolean, () => false)) return session;
  }
}

/** Returns a connection that has got no greeting for a while. */
async function ungreeted(address: string): Promise<RawClient> {
  const client = new RawClient(Number(address.split(':')[1]));
  await sleep(QUIET_MS);
  assert.deepEqual(client.frames, []);
  return client;
}

test('[ETCD-100] a node that starts greets its clients once it can serve them', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  const start = (id: 'a' | 'b'): Promise<HoldfastNode> => {
    const common = { peers: { a, b }, settings: SETTINGS, etcd: true };
    return Holdfast.start({ ...common, id, store: new MemoryLogStore() });
  };
  const starting = start('a');
  (await connectOnceListening(a)).destroy();
  const waiting = await ungreeted(a);
  // This client does not wait for the greeting.
  await assert.rejects(putAt(a), NOT_PROCESSED);
  const nodes = Promise.all([starting, start('b')]);
  try {
    await waiting.next(Type.settings);
    await putAt(a);
  } finally {
    waiting.close();
    await Promise.all((await nodes).map((node) => node.stop()));
  }
});

test('[ETCD-100] a node in quarantine, or a removed one, sends its clients away', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const leader = await cluster.leader();
  const node = cluster.nodes.find((one) => one !== leader)!;
  const { address, id } = node;
  await leader.registry.put('began', '');
  const watching = async (): Promise<{ etcd: EtcdClient; ended: Promise<void> }> => {
    const etcd = new EtcdClient(address);
    const watch = etcd.open('Watch');
    watch.send({ create_request: { key: bytes('w') } });
    await watch.next();
    return { etcd, ended: watch.ended };
  };

  const first = await watching();
  await leader.quarantine(id);
  await assert.rejects(putAt(address), NOT_PROCESSED);
  await assert.rejects(first.ended, { code: 14 });
  await until('the connection ends', () => first.etcd.isClosed);
  const status = await fetch(`http://${address}/v3/maintenance/status`, { method: 'POST' });
  assert.match(
    await status.text(),
    /"errors":\[.*"etcdserver: the member is in quarantine: it rejects/,
  );
  // A liveness probe that failed would have the node restarted, which ends the quarantine.
  assert.equal((await fetch(`http://${address}/health?serializable=true`)).status, 200);
  assert.equal((await fetch(`http://${address}/health`)).status, 503);
  const waiting = await ungreeted(address);
  await leader.endQuarantine(id);
  await waiting.next(Type.settings);
  waiting.close();
  await putAt(address);

  const second = await watching();
  await leader.removeMember(id);
  await assert.rejects(second.ended, { code: 14 });
  await until('the connection ends', () => second.etcd.isClosed);
  await assert.rejects(putAt(address), /REFUSED/);
});

test('[ETCD-100] a node that stops takes no new clients', async () => {
  const common = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS, etcd: true };
  await using node = await Holdfast.start({ ...common, store: new MemoryLogStore() });
  // The node waits for this client, which does not reply to its last ping.
  const slow = new RawClient(Number(node.address.split(':')[1]));
  await slow.next(Type.settings);
  void node.stop();
  await slow.next(Type.goAway);
  const inJson = fetch(`http://${node.address}/v3/kv/put`, { method: 'POST', body: '{}' });
  await assert.rejects(putAt(node.address), NOT_PROCESSED);
  assert.equal((await inJson).status, 503);
  slow.close();
});

test('[ETCD-100] a node that restarts without a majority greets its clients at last', async () => {
  const store = new MemoryLogStore();
  const cluster = await startCluster((id) => (id === 'a' ? { store } : {}));
  await cluster.nodes[0]!.registry.put('k', '');
  await cluster[Symbol.asyncDispose]();
  const [a = '', b = '', c = ''] = cluster.endpoints;
  const common = { id: 'a', peers: { a, b, c }, settings: SETTINGS, etcd: true };
  await using node = await Holdfast.start({ ...common, store });
  const session = connect(`http://${node.address}`).on('error', () => undefined);
  const greeted = once(session, 'remoteSettings', { signal: AbortSignal.timeout(10_000) });
  await greeted.finally(() => session.destroy());
  assert.equal(node.status().leader, undefined);
});

test('[ETCD-100] a replica that was a spare for a while serves its clients again', async (t) => {
  await using service = new Service({ etcd: true, settings: { voteDelayMs: 1 } });
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const first = await service.startMany(4, () => ({ zone: 'x' }));
  const areReady = (): boolean =>
    first.every((node) => node.status().role !== 'spare' && node.status().ready);
  await until('all are members', areReady);
  for (const { address } of first) assert.equal(await putInJson(address, agent), 200);

  // Replicas in other zones become members instead.
  const others = await service.startMany(2, (i) => ({ zone: 'yz'[i]! }));
  const findSpare = (): HoldfastNode | undefined =>
    first.find((node) => node.status().role === 'spare');
  await until('one is a spare', () => findSpare() !== undefined);
  const { address } = findSpare()!;
  await assert.rejects(putAt(address), NOT_PROCESSED);

  await service.stop(others);
  await until('all are members again', areReady);
  const client = new RawClient(Number(address.split(':')[1]));
  await client.next(Type.settings).finally(() => client.close());
  await putAt(address);
  // This connection was admitted by the replica's earlier node.
  assert.equal(await putInJson(address, agent), 200);
});
