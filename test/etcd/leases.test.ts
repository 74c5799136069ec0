/** Leases as etcd's clients use them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();

test('[ETCD-5] a lease has the id that its client chose, and takes its keys with it', async () => {
  const { etcd, node } = both();
  const ID = -7_000_000_000_000_000_007n;
  assert.deepEqual((await etcd.call('LeaseGrant', { ID, TTL: 60 })).ID, ID);
  const taken = { code: 9, message: 'etcdserver: lease already exists' };
  await assert.rejects(etcd.call('LeaseGrant', { ID, TTL: 60 }), taken);
  await etcd.call('Put', { key: bytes('k/1'), lease: ID });
  await etcd.call('Put', { key: bytes('k/2'), lease: ID });
  const { kvs } = await etcd.call('Range', { key: bytes('k/1') });
  assert.equal(kvs[0]?.lease, ID);
  const shown = await etcd.call('LeaseTimeToLive', { ID, keys: true });
  assert.deepEqual([shown.grantedTTL, shown.keys.map(text)], [60, ['k/1', 'k/2']]);
  assert.ok(shown.TTL >= 50 && shown.TTL <= 60);
  await etcd.call('LeaseRevoke', { ID });
  assert.equal(await node.registry.get('k/1'), undefined);
  assert.equal((await etcd.call('LeaseTimeToLive', { ID })).TTL, -1);
  const gone = { code: 5, message: 'etcdserver: requested lease not found' };
  await assert.rejects(etcd.call('LeaseRevoke', { ID }), gone);
});

test('[ETCD-5] without a choice the node gives out an id, and lists the leases', async () => {
  const { etcd, node } = both();
  const { ID, TTL } = await etcd.call('LeaseGrant', { TTL: 0 });
  assert.ok(ID > 0n);
  assert.equal(TTL, 2);
  // Sessions of other clients are not leases.
  await using session = await node.registry.openSession({ ttl: '10s' });
  assert.ok(session.id > 0);
  const { leases } = await etcd.call('LeaseLeases', {});
  assert.deepEqual(leases, [{ ID }]);
  const labels = (await node.registry.sessions()).map(({ label }) => label);
  assert.ok(labels.includes(`etcd lease ${ID.toString(16).padStart(16, '0')}`), labels.join());
  await etcd.call('LeaseRevoke', { ID });
});

test('[ETCD-5] an id that a client chose is given to no other lease', async () => {
  const { etcd, node } = both();
  await using session = await node.registry.openSession({ ttl: '10s' });
  // Sessions are numbered as the entries of the log.
  const chosen = Array.from({ length: 4 }, (_, i) => BigInt(session.id + 5 + i));
  for (const ID of chosen) await etcd.call('LeaseGrant', { ID, TTL: 60 });
  const given: bigint[] = [];
  for (let i = 0; i < 8; i++) given.push((await etcd.call('LeaseGrant', { TTL: 60 })).ID);
  assert.equal(new Set([...chosen, ...given]).size, chosen.length + given.length);
  for (const ID of [...chosen, ...given]) await etcd.call('LeaseRevoke', { ID });
});

test('[ETCD-5] history keeps the lease of a key beyond its end', async () => {
  const { etcd } = both();
  const { ID } = await etcd.call('LeaseGrant', { TTL: 60 });
  const { header } = await etcd.call('Put', { key: bytes('brief'), lease: ID });
  await etcd.call('LeaseRevoke', { ID });
  const watch = etcd.open('Watch');
  const from = { key: bytes('brief'), start_revision: header!.revision, prev_kv: true };
  watch.send({ create_request: from });
  assert.equal((await watch.next()).created, true);
  const { events } = await watch.next();
  assert.deepEqual([events[0]?.kv?.lease, events[1]?.prev_kv?.lease], [ID, ID]);
  watch.cancel();
});

test('[ETCD-5] a lease may last for years, unlike other sessions', async () => {
  const { etcd } = both();
  const years = 2 * 365 * 86_400;
  const { ID, TTL } = await etcd.call('LeaseGrant', { TTL: years });
  assert.equal(TTL, years);
  const { leases } = await etcd.call('LeaseLeases', {});
  assert.deepEqual(leases, [{ ID }]);
  await etcd.call('LeaseRevoke', { ID });
});

test('[ETCD-5] a lease lives while it is renewed, and each renewal gets a response', async () => {
  const { etcd, node } = both();
  const { ID } = await etcd.call('LeaseGrant', { TTL: 2 });
  await etcd.call('Put', { key: bytes('short'), lease: ID });
  const renewals = etcd.open('LeaseKeepAlive');
  renewals.send({ ID });
  renewals.send({ ID: 99_999n });
  renewals.send({ ID });
  const responses = [await renewals.next(), await renewals.next(), await renewals.next()];
  assert.deepEqual(
    responses.map((response) => [response.ID, response.TTL]),
    [
      [ID, 2],
      [99_999n, 0],
      [ID, 2],
    ],
  );
  const many = Array.from({ length: 2_500 }, (_, i) => BigInt(i + 1_000_000));
  for (const one of many) renewals.send({ ID: one });
  for (const one of many) assert.equal((await renewals.next()).ID, one);
  renewals.halfClose();
  await renewals.ended;
  await until('the lease ends', async () => (await node.registry.get('short')) === undefined);
});
