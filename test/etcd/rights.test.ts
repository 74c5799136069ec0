/** What clients of etcd may do once access is closed, and what they learn without a leader. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { SETTINGS, startCluster } from '../embed/support/cluster.ts';
import { Holdfast, MemoryLogStore, type Permission } from '../../src/index.ts';
import { idOf } from '../../src/gateways/etcd/node/index.ts';
import type { StatusError } from '../../src/gateways/etcd/grpc/index.ts';
import { until } from '../support/until.ts';
import { EtcdClient, statusOf, type AnyCall } from './support/client.ts';
import { bytes, served } from './support/node.ts';

const both = served();

test('[ETCD-7] clients of etcd have the rights of guests', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.addUser('ada', { roles: ['root'], password: 'a' });
  await access.addRole('readers');
  await access.grant('readers', { to: 'read', prefix: 'open/' });
  const watches = etcd.open('Watch');
  watches.send({ create_request: { key: bytes('secret') } });
  assert.equal((await watches.next()).created, true);

  await access.enableAuth({ guestRoles: ['readers'] });
  // Clients that have a name and a password log in when they read this.
  const denied = { code: 3, message: 'etcdserver: user name is empty' };
  await assert.rejects(etcd.call('Put', { key: bytes('open/1') }), denied);
  await assert.rejects(etcd.call('Range', { key: bytes('secret') }), denied);
  assert.equal((await etcd.call('Range', { key: bytes('open/1') })).count, 0);
  // Clients then open the watch again, and learn why it has ended.
  await assert.rejects(watches.next(), { code: 14, message: /may no longer read/ });
  const again = etcd.open('Watch');
  again.send({ create_request: { key: bytes('secret') } });
  const end = await again.next();
  const reason = `rpc error: code = InvalidArgument desc = ${denied.message}`;
  assert.deepEqual([end.canceled, end.cancel_reason], [true, reason]);

  await access.enableAuth();
  await assert.rejects(etcd.call('Put', { key: bytes('open/1') }), denied);
});

/** The users for which the table lists the status of each call. */
const USERS = ['nobody', 'reader', 'writer', 'both', 'operator'] as const;
const OWN = { key: bytes('a/1') };
const RANGE = { request_range: OWN };
const compare = { ...OWN, target: 3 };
const NEEDS: readonly (readonly [AnyCall, ...codes: number[]])[] = [
  [{ name: 'Range', request: OWN }, 7, 0, 7, 0, 7],
  [{ name: 'Range', request: { ...OWN, count_only: true } }, 7, 0, 7, 0, 7],
  [{ name: 'Range', request: { key: bytes('\0'), range_end: bytes('\0') } }, 7, 7, 7, 7, 7],
  [{ name: 'Put', request: OWN }, 7, 7, 0, 0, 7],
  [{ name: 'Put', request: { ...OWN, prev_kv: true } }, 7, 7, 7, 0, 7],
  [{ name: 'Put', request: { ...OWN, ignore_value: true } }, 7, 7, 7, 0, 7],
  [{ name: 'DeleteRange', request: { ...OWN, prev_kv: true } }, 7, 7, 7, 0, 7],
  [{ name: 'DeleteRange', request: OWN }, 7, 7, 0, 0, 7],
  [{ name: 'Txn', request: { compare: [compare] } }, 7, 0, 7, 0, 7],
  [{ name: 'Txn', request: { success: [{ request_put: OWN }] } }, 7, 7, 0, 0, 7],
  // The branch that is not taken counts, too, and so does a nested one.
  [{ name: 'Txn', request: { failure: [RANGE] } }, 7, 0, 7, 0, 7],
  [{ name: 'Txn', request: { success: [{ request_txn: { failure: [RANGE] } }] } }, 7, 0, 7, 0, 7],
  [{ name: 'LeaseGrant', request: { TTL: 60 } }, 0, 0, 0, 0, 0],
  [{ name: 'LeaseLeases', request: {} }, 7, 7, 7, 7, 7],
  [{ name: 'Compact', request: { revision: 3 } }, 7, 7, 7, 7, 0],
  [{ name: 'RoleList', request: {} }, 7, 7, 7, 7, 7],
  [{ name: 'RoleGet', request: { role: 'root' } }, 7, 7, 7, 7, 7],
  [{ name: 'MemberList', request: { linearizable: true } }, 0, 0, 0, 0, 0],
  [{ name: 'Status', request: {} }, 0, 0, 0, 0, 0],
  [{ name: 'Alarm', request: {} }, 0, 0, 0, 0, 0],
  [{ name: 'Alarm', request: { action: 2 } }, 7, 7, 7, 7, 0],
  [{ name: 'Defragment', request: {} }, 7, 7, 7, 7, 0],
  [{ name: 'HashKV', request: {} }, 7, 7, 7, 7, 7],
  [{ name: 'Snapshot', request: {} }, 7, 7, 7, 7, 7],
  [{ name: 'MemberRemove', request: { ID: idOf('a') } }, 7, 7, 7, 7, 7],
];

test('[ETCD-33] each method takes the rights that it takes of other clients', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  const give = async (name: (typeof USERS)[number], right?: Permission): Promise<void> => {
    await access.addRole(name);
    if (right !== undefined) await access.grant(name, right);
    await access.addUser(name, { roles: [name] });
  };
  await give('nobody');
  await give('reader', { to: 'read', prefix: 'a/' });
  await give('writer', { to: 'write', prefix: 'a/' });
  await give('both', { to: ['read', 'write'], prefix: 'a/' });
  await give('operator', 'operate');
  for (let i = 0; i < 3; i++) await node.registry.put('a/1', '');
  await access.enableAuth();
  for (const [i, user] of USERS.entries()) {
    const { token } = await access.createToken(user);
    for (const [{ name, request }, ...codes] of NEEDS) {
      await node.registry.put('a/1', '');
      const code = await etcd.call(name, request, { token }).then(
        () => 0,
        (error: unknown) => (error as StatusError).code,
      );
      assert.equal(code, codes[i], `${name} ${inspect(request)} by ${user}`);
    }
  }
  await access.disableAuth();
});

test('[ETCD-33] a lease serves the user who was granted it', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  const tokenOf = async (user: string): Promise<{ token: string }> => {
    await access.addUser(user, { roles: ['both'] });
    return { token: (await access.createToken(user)).token };
  };
  const [eve, bob] = [await tokenOf('eve'), await tokenOf('bob')];
  await access.enableAuth();
  const { ID } = await etcd.call('LeaseGrant', { TTL: 60 }, eve);
  await etcd.call('Put', { ...OWN, lease: ID }, eve);
  const denied = { code: 7 };
  await assert.rejects(etcd.call('Put', { ...OWN, lease: ID }, bob), denied);
  await assert.rejects(etcd.call('LeaseRevoke', { ID }, bob), denied);
  const renew = async (headers: Record<string, string>): Promise<number> => {
    const renewals = etcd.open('LeaseKeepAlive', headers);
    renewals.send({ ID });
    const { TTL } = await renewals.next();
    renewals.cancel();
    return TTL;
  };
  assert.deepEqual([await renew(bob), await renew(eve)], [0, 60]);
  assert.ok((await etcd.call('LeaseTimeToLive', { ID }, bob)).TTL > 50);
  await assert.rejects(etcd.call('LeaseTimeToLive', { ID, keys: true }, bob), denied);
  // A user who reads the key learns its lease, as with etcd.
  assert.equal((await etcd.call('Range', OWN, bob)).kvs[0]?.lease, ID);
  await etcd.call('LeaseRevoke', { ID }, eve);
  await access.disableAuth();
});

test('[ETCD-9] calls that ask for a leader end while there is none', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const leader = await cluster.leader();
  await leader.registry.put('k', '');
  const [first, ...others] = cluster.nodes;
  const etcd = new EtcdClient(first!.address);
  const begin = (): Promise<void> =>
    statusOf(etcd.begin('/etcdserverpb.Watch/Watch', { hasleader: 'true' }));
  const open = begin();
  const isOver = assert.rejects(open, { code: 14, message: 'etcdserver: no leader' });
  await Promise.all(others.map((node) => node.stop()));
  await isOver;
  await until('no leader', () => first!.status().leader === undefined);
  await assert.rejects(begin(), { code: 14 });
  etcd.close();
});

/** A store so slow that a client can disconnect before its write is done. */
class SlowStore extends MemoryLogStore {
  /** The leader also writes entries of its own, at any time. */
  onWriteOfLock = (): void => undefined;

  override async write(...batch: Parameters<MemoryLogStore['write']>): Promise<void> {
    const { entries = [] } = batch[0];
    if (entries.some(({ data }) => Buffer.from(data).includes('lock/'))) this.onWriteOfLock();
    // A single timer could fire, in a busy process, before the node has seen the connection end.
    for (let turn = 0; turn < 10; turn++) await sleep(3);
    await super.write(...batch);
  }
}

test('[ETCD-33] who gives up a wait for a lock removes no place of others', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS, etcd: true };
  await using node = await Holdfast.start({ ...options, store: new SlowStore() });
  const { access } = node.registry;
  await node.registry.put('began', '');
  await access.addUser('eve', { roles: ['root'] });
  await access.addUser('nobody');
  const tokenOf = async (user: string): Promise<{ token: string }> => {
    const { token } = await access.createToken(user);
    return { token };
  };
  const [eve, nobody] = [await tokenOf('eve'), await tokenOf('nobody')];
  await access.enableAuth();
  const [etcd, outsider] = [new EtcdClient(node.address), new EtcdClient(node.address)];
  const { ID: lease } = await etcd.call('LeaseGrant', { TTL: 60 }, eve);
  const lock = { name: bytes('lock'), lease };
  // Both have a session to write with after this.
  await etcd.call('Put', OWN, eve);
  await assert.rejects(outsider.call('Lock', lock, nobody), { code: 7 });

  outsider.open('Lock', nobody).send(lock);
  await sleep(5);
  const locking = etcd.call('Lock', lock, eve);
  await sleep(5);
  outsider.close();
  const { key } = await locking;
  await sleep(100);
  assert.equal((await etcd.call('Range', { key }, eve)).count, 1);
  etcd.close();
});

test('[ETCD-41] a lock is given back if the connection ends while it is taken', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS, etcd: true };
  const store = new SlowStore();
  await using node = await Holdfast.start({ ...options, store });
  const [etcd, leaving] = [new EtcdClient(node.address), new EtcdClient(node.address)];
  const { ID: lease } = await etcd.call('LeaseGrant', { TTL: 60 });
  // After this put, the client has a session to write with.
  const { revision } = (await leaving.call('Put', OWN)).header!;
  store.onWriteOfLock = () => leaving.close();
  leaving.open('Lock').send({ name: bytes('lock'), lease });
  const queue = { key: bytes('lock/'), range_end: bytes('lock0') };
  await until('the place was taken and left', async () => {
    const { header, count } = await etcd.call('Range', queue);
    return header!.revision > revision && count === 0;
  });
  etcd.close();
});
