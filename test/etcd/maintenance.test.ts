/** What operators and their tools ask of a node through etcd's API. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspectBackup } from '../../src/client/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { EtcdClient } from './support/client.ts';
import { bytes, served } from './support/node.ts';

const both = served();

test('[ETCD-43] a snapshot is a backup of the node, sealed as clients of etcd expect', async () => {
  const { etcd } = both();
  await etcd.call('Put', { key: bytes('small') });
  const value = new Uint8Array(1_400_000).fill(1);
  for (const key of ['s/1', 's/2']) await etcd.call('Put', { key: bytes(key), value });
  const stream = etcd.open('Snapshot');
  stream.send({});
  stream.halfClose();
  const blobs: Uint8Array[] = [];
  const all = (async () => {
    for (;;) blobs.push((await stream.next()).blob);
  })();
  all.catch(() => undefined);
  await stream.ended;
  const backup = Buffer.concat(blobs);
  const end = backup.length - 32;
  assert.equal(end % 512, 0);
  const digest = createHash('sha256').update(backup.subarray(0, end)).digest();
  assert.deepEqual(backup.subarray(end), digest);
  assert.ok(Math.max(...blobs.map(({ length }) => length)) <= 1024 * 1024);
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-etcd-'));
  const file = join(directory, 'backup');
  await writeFile(file, backup);
  const { keys } = await inspectBackup(file);
  assert.ok(keys >= 3);
  // Damage in the last byte is detected, too.
  backup[backup.length - 1]! ^= 1;
  await writeFile(file, backup);
  await assert.rejects(inspectBackup(file), { code: 'corrupt-data', message: /after the end/ });
  await rm(directory, { recursive: true });
});

test('[ETCD-44] all nodes have the same hash at a revision', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const leader = await cluster.leader();
  await leader.registry.put('k', 'v');
  const clients = cluster.nodes.map((node) => new EtcdClient(node.address));
  const put = await clients[0]!.call('Put', { key: bytes('k'), value: bytes('w') });
  const { revision } = put.header!;
  await leader.registry.put('k', 'x');
  const hashes = async (at: number): Promise<ReadonlySet<number>> => {
    const found = clients.map((client) => client.call('HashKV', { revision: at }));
    return new Set((await Promise.all(found)).map(({ hash }) => hash));
  };
  for (const client of clients) await client.call('Range', { key: bytes('k') });
  assert.equal((await hashes(revision)).size, 1);
  assert.notDeepEqual(await hashes(revision), await hashes(revision + 1));
  const future = { code: 11, message: 'etcdserver: mvcc: required revision is a future revision' };
  await assert.rejects(clients[0]!.call('HashKV', { revision: 1_000_000 }), future);
  const { hash } = await clients[0]!.call('Hash', {});
  assert.deepEqual(new Set([hash]), await hashes(revision + 1));
  for (const client of clients) client.close();
});

test('[ETCD-45] operators move the leader, and remove and promote members', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const leader = await cluster.leader();
  await leader.registry.put('k', '');
  const client = new EtcdClient(leader.address);
  const { members, header } = await client.call('MemberList', {});
  const own = members.find(({ ID }) => ID === header?.member_id)!;
  const target = members.find(({ ID }) => ID !== own.ID)!;
  const notLearner = { code: 9, message: 'etcdserver: can only promote a learner member' };
  await assert.rejects(client.call('MemberPromote', { ID: target.ID }), notLearner);
  const unknown = { code: 5, message: 'etcdserver: member not found' };
  await assert.rejects(client.call('MemberRemove', { ID: 1n }), unknown);
  await assert.rejects(client.call('MemberAdd', {}), { code: 9, message: /holdfast member add/ });
  await assert.rejects(client.call('MemberUpdate', {}), { code: 9, message: /--listen/ });
  const bad = { code: 9, message: 'etcdserver: bad leader transferee' };
  await assert.rejects(client.call('MoveLeader', { targetID: 1n }), bad);
  await client.call('MoveLeader', { targetID: target.ID });
  await until('the leader has moved', async () => {
    const { leader: now } = await client.call('Status', {});
    return now === target.ID;
  });
  const notLeader = { code: 9, message: 'etcdserver: not leader' };
  await assert.rejects(client.call('MoveLeader', { targetID: own.ID }), notLeader);
  const third = members.find(({ ID }) => ID !== own.ID && ID !== target.ID)!;
  const left = await client.call('MemberRemove', { ID: third.ID });
  assert.deepEqual(new Set(left.members.map(({ ID }) => ID)), new Set([own.ID, target.ID]));
  client.close();
});

test('[ETCD-45] requests that do not apply to a node get a clear response', async () => {
  const { etcd } = both();
  await etcd.call('Defragment', {});
  const [ACTIVATE, DEACTIVATE] = [1, 2];
  assert.deepEqual((await etcd.call('Alarm', { action: DEACTIVATE, alarm: 1 })).alarms, []);
  await assert.rejects(etcd.call('Alarm', { action: ACTIVATE, alarm: 1 }), { code: 9 });
  await assert.rejects(etcd.call('Downgrade', { action: 1, version: '3.5.0' }), { code: 9 });
  const none = { code: 9, message: 'etcdserver: no inflight downgrade job' };
  await assert.rejects(etcd.call('Downgrade', { action: 2 }), none);
});

test('[ETCD-46] health is reported as load balancers ask for it', async () => {
  const { etcd } = both();
  const [SERVING, UNKNOWN] = [1, 3];
  assert.equal((await etcd.call('Check', {})).status, SERVING);
  await assert.rejects(etcd.call('Check', { service: 'x' }), { code: 5 });
  const watch = etcd.open('HealthWatch');
  watch.send({ service: 'x' });
  assert.equal((await watch.next()).status, UNKNOWN);
  watch.cancel();
});

test('[ETCD-7] with closed access, maintenance is for operators only', async () => {
  const { etcd, node } = both();
  const { access } = node.registry;
  await access.addUser('ada', { roles: ['root'], password: 'a' });
  await access.addRole('readers');
  await access.grant('readers', { to: 'read', prefix: '' });
  await access.addUser('bob', { roles: ['readers'], password: 'b' });
  await access.enableAuth();
  const tokenOf = async (name: string, password: string): Promise<string> =>
    (await etcd.call('Authenticate', { name, password })).token;
  const [admin, reader] = [await tokenOf('ada', 'a'), await tokenOf('bob', 'b')];
  const { header } = await etcd.call('Status', {});
  const ID = header!.member_id;
  const denied = { code: 7, message: 'etcdserver: permission denied' };
  await assert.rejects(etcd.call('Defragment', {}, { token: reader }), denied);
  await assert.rejects(etcd.call('MemberRemove', { ID }, { token: reader }), denied);
  const snapshot = etcd.open('Snapshot', { token: reader });
  snapshot.send({});
  await assert.rejects(snapshot.next(), denied);
  await etcd.call('Alarm', {}, { token: reader });
  await etcd.call('Defragment', {}, { token: admin });
});
