/** etcd's services Lock and Election, which keep their queues in keys. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import type { Message } from '../../src/gateways/etcd/api/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { EtcdClient, type EtcdStream } from './support/client.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

/** Begins a call, which may wait. */
function begin<Name extends 'Lock' | 'Campaign'>(
  name: Name,
  request: Parameters<EtcdStream<Name>['send']>[0],
  client: EtcdClient = both().etcd,
): EtcdStream<Name> {
  const call = client.open(name);
  call.send(request);
  call.halfClose();
  return call;
}

async function newLease(): Promise<bigint> {
  return (await both().etcd.call('LeaseGrant', { TTL: 60 })).ID;
}

async function keysUnder(name: string): Promise<readonly string[]> {
  const range = { key: bytes(`${name}/`), range_end: bytes(`${name}0`) };
  const { kvs } = await both().etcd.call('Range', range);
  return kvs.map(({ key }) => text(key));
}

async function hasPlaces(name: string, count: number): Promise<void> {
  await until(`${count} places`, async () => (await keysUnder(name)).length === count);
}

test('[ETCD-40] a lock goes from lease to lease in the order of their calls', async () => {
  const { etcd } = both();
  const name = bytes('l');
  const leases = [await newLease(), await newLease(), await newLease()];
  const first = await etcd.call('Lock', { name, lease: leases[0]! });
  assert.equal(text(first.key), `l/${leases[0]!.toString(16)}`);
  const again = await etcd.call('Lock', { name, lease: leases[0]! });
  assert.deepEqual(again.key, first.key);
  const second = begin('Lock', { name, lease: leases[1]! });
  await hasPlaces('l', 2);
  const third = begin('Lock', { name, lease: leases[2]! });
  await hasPlaces('l', 3);
  const order: string[] = [];
  const noted = [second, third].map(async (call) => {
    const { key } = await call.next();
    order.push(text(key));
    await call.ended;
    await etcd.call('Unlock', { key });
  });
  await etcd.call('Unlock', { key: first.key });
  await Promise.all(noted);
  assert.deepEqual(
    order,
    [leases[1], leases[2]].map((lease) => `l/${lease!.toString(16)}`),
  );
  assert.deepEqual(await keysUnder('l'), []);
});

test('[ETCD-40] a lock without a lease gets one of a minute', async () => {
  const { etcd } = both();
  const { key } = await etcd.call('Lock', { name: bytes('own') });
  const { kvs } = await etcd.call('Range', { key });
  const { grantedTTL, TTL } = await etcd.call('LeaseTimeToLive', { ID: kvs[0]!.lease });
  assert.equal(grantedTTL, 60);
  assert.ok(TTL > 50);
  await etcd.call('LeaseRevoke', { ID: kvs[0]!.lease });
});

test('[ETCD-41] a call that its client gives up leaves nothing behind', async () => {
  const { etcd, node } = both();
  const name = bytes('g');
  const held = await etcd.call('Lock', { name, lease: await newLease() });
  const { leases } = await etcd.call('LeaseLeases', {});
  const other = new EtcdClient(node.address);
  const cancelled = begin('Lock', { name, lease: await newLease() });
  begin('Lock', { name, lease: await newLease() }, other);
  begin('Campaign', { name }, other);
  await hasPlaces('g', 4);
  cancelled.cancel();
  other.close();
  await hasPlaces('g', 1);
  const left = await etcd.call('LeaseLeases', {});
  // Their own two leases stay.
  assert.equal(left.leases.length, leases.length + 2);
  const late = etcd.open('Lock', { 'grpc-timeout': '50m' });
  late.send({ name, lease: await newLease() });
  late.halfClose();
  await assert.rejects(late.next(), { code: 4, message: 'context deadline exceeded' });
  await hasPlaces('g', 1);
  await etcd.call('Unlock', { key: held.key });
});

test('[ETCD-41] a wait ends when its own key vanishes', async () => {
  const { etcd } = both();
  const name = bytes('v');
  const held = await etcd.call('Lock', { name, lease: await newLease() });
  const lease = await newLease();
  const lock = begin('Lock', { name, lease });
  await hasPlaces('v', 2);
  await etcd.call('LeaseRevoke', { ID: lease });
  await assert.rejects(lock.next(), { code: 2, message: 'mutex: session is expired' });
  const key = bytes(`v/${(await newLease()).toString(16)}`);
  const campaign = begin('Campaign', { name, lease: BigInt(`0x${text(key).slice(2)}`) });
  await hasPlaces('v', 2);
  await etcd.call('DeleteRange', { key });
  await assert.rejects(campaign.next(), { code: 2, message: 'election: not leader' });
  await etcd.call('Unlock', { key: held.key });
  const gone = { code: 5, message: 'etcdserver: requested lease not found' };
  await assert.rejects(etcd.call('Lock', { name, lease }), gone);
});

const seen = ({ kv }: Message<'LeaderResponse'>): string => text(kv?.value);

test('[ETCD-41] a call that was given up does not take the lock from the next one', async () => {
  const { etcd } = both();
  const lease = await newLease();
  for (let i = 0; i < 20; i++) {
    const name = bytes(`n${i}`);
    const first = begin('Lock', { name, lease });
    // Cancel at different stages of the call.
    await sleep(i % 4);
    first.cancel();
    const { key } = await etcd.call('Lock', { name, lease });
    await sleep(5);
    assert.equal((await etcd.call('Range', { key })).count, 1, `lock ${i}`);
  }
  await etcd.call('LeaseRevoke', { ID: lease });
});

test('[ETCD-40] a lock goes on to those who wait when the leader stops meanwhile', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const leader = await cluster.leader();
  await leader.registry.put('k', '');
  const nodes = cluster.nodes.filter((node) => node !== leader);
  const [one, other] = nodes.map((node) => new EtcdClient(node.address));
  const name = bytes('n');
  const held = await one!.call('Lock', { name });
  const waiting = begin('Lock', { name }, other);
  const range = { key: bytes('n/'), range_end: bytes('n0') };
  await until('a second place', async () => (await one!.call('Range', range)).count === 2);
  await leader.stop();
  const unlocked = (): Promise<boolean> =>
    one!.call('Unlock', { key: held.key }).then(
      () => true,
      () => false,
    );
  await until('there is a leader', unlocked);
  const { key } = await waiting.next();
  assert.notDeepEqual(key, held.key);
  one!.close();
  other!.close();
});

test('[ETCD-42] an election has one leader, who can speak and resign', async () => {
  const { etcd } = both();
  const name = bytes('e');
  const observed = etcd.open('Observe');
  observed.send({ name });
  const leader = async (): Promise<string> => text((await etcd.call('Leader', { name })).kv?.value);
  await assert.rejects(leader(), { code: 2, message: 'election: no leader' });
  const [lease, other] = [await newLease(), await newLease()];
  const won = await etcd.call('Campaign', { name, lease, value: bytes('ada') });
  assert.equal(seen(await observed.next()), 'ada');
  assert.deepEqual([won.leader?.lease, text(won.leader?.name)], [lease, 'e']);
  const next = begin('Campaign', { name, lease: other, value: bytes('bob') });
  await hasPlaces('e', 2);
  assert.equal(await leader(), 'ada');
  await etcd.call('Proclaim', { leader: won.leader, value: bytes('ada 2') });
  assert.equal(seen(await observed.next()), 'ada 2');
  await etcd.call('Resign', { leader: won.leader });
  const { leader: successor } = await next.next();
  assert.equal(seen(await observed.next()), 'bob');
  const late = etcd.call('Proclaim', { leader: won.leader, value: bytes('x') });
  await assert.rejects(late, { code: 2, message: 'election: not leader' });
  // A second campaign by the same lease only changes the value.
  const again = await etcd.call('Campaign', { name, lease: other, value: bytes('bob 2') });
  assert.deepEqual([again.leader?.rev, await leader()], [successor?.rev, 'bob 2']);
  const missing = { code: 2, message: '"leader" field must be provided' };
  await assert.rejects(etcd.call('Resign', {}), missing);
  observed.cancel();
  await sleep(1);
});

test('[ETCD-42] a leader that proclaims without its lease still ends with it', async () => {
  const { etcd } = both();
  const lease = await newLease();
  const { leader } = await etcd.call('Campaign', { name: bytes('p'), lease });
  await etcd.call('Proclaim', { leader: { ...leader, lease: 0n }, value: bytes('new') });
  await etcd.call('LeaseRevoke', { ID: lease });
  assert.deepEqual(await keysUnder('p'), []);
});

/** Cancels a second call of a waiting lease, and returns the keys in queue order. */
async function turnsAfterCancel(
  name: Uint8Array,
  one: EtcdClient,
  other: EtcdClient,
): Promise<string[]> {
  const grant = async (ID: bigint): Promise<bigint> =>
    (await one.call('LeaseGrant', { ID, TTL: 60 })).ID;
  const versionOf = async (lease: bigint): Promise<number> =>
    (await one.call('Range', { key: bytes(`${text(name)}/${lease}`) })).kvs[0]?.version ?? 0;
  const held = await one.call('Lock', { name, lease: await grant(1n) });
  const calls: EtcdStream<'Lock'>[] = [];
  for (const lease of [2n, 3n]) {
    calls.push(begin('Lock', { name, lease: await grant(lease) }, one));
    await until('it waits', async () => (await versionOf(lease)) === 1);
  }
  const second = begin('Lock', { name, lease: 2n }, other);
  await until('it waits, too', async () => (await versionOf(2n)) === 2);
  second.cancel();
  if (one === other) await sleep(50);
  else await until('the first call waits again', async () => (await versionOf(2n)) === 1);
  const order: string[] = [];
  const turns = calls.map(async (call) => {
    const { key } = await call.next();
    order.push(text(key));
    await one.call('Unlock', { key });
  });
  await one.call('Unlock', { key: held.key });
  await Promise.all(turns);
  return order;
}

test('[ETCD-765] a cancelled second call leaves the first one its place', async () => {
  const { etcd } = both();
  assert.deepEqual(await turnsAfterCancel(bytes('two'), etcd, etcd), ['two/2', 'two/3']);
});

test('[ETCD-765] after a cancelled call at another node, the first one waits on', async (t) => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  await cluster.leader();
  const [one, other] = cluster.nodes.slice(0, 2).map(({ address }) => new EtcdClient(address));
  t.after(() => [one, other].forEach((client) => client!.close()));
  assert.deepEqual(await turnsAfterCancel(bytes('two'), one!, other!), ['two/3', 'two/2']);
});
