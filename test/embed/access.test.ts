/** Users, roles and access, changed through an embedded node and through network clients. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  compare,
  connect,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  type ConnectOptions,
  type HoldfastClient,
  type HoldfastNode,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

/** A cluster that all tests of this file share. Every call requires a login. */
let nodes: readonly HoldfastNode[] = [];
let endpoints: readonly string[] = [];

before(async () => {
  const ids = ['a', 'b', 'c'];
  endpoints = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, endpoints[i]!]));
  nodes = await Promise.all(
    ids.map((id) =>
      Holdfast.start({
        id,
        peers,
        store: new MemoryLogStore(),
        settings: SETTINGS,
        insecure: true,
      }),
    ),
  );
  await until('users can be added', async () => {
    return await node()
      .registry.access.addUser('ops', { roles: ['root'], password: 'o' })
      .then(
        () => true,
        () => false,
      );
  });
  await node().registry.access.enableAuth();
});

after(() => Promise.all(nodes.map((one) => one.stop())));

function node(): HoldfastNode {
  return nodes[0]!;
}

function client(options: Partial<ConnectOptions> = {}): Promise<HoldfastClient> {
  return connect({ endpoints, requestTimeout: '20s', ...options });
}

/** A node checks a login against the state that it has applied. */
function untilApplied(): Promise<unknown> {
  return Promise.all(nodes.map(({ registry }) => registry.revision()));
}

async function codeOf(call: Promise<unknown>): Promise<string> {
  const error: unknown = await call.then(
    () => 'it succeeded',
    (thrown: unknown) => thrown,
  );
  return error instanceof HoldfastError ? error.code : String(error);
}

test('[API-530] a role gives its users the rights that it has, until it loses them', async () => {
  const { access } = node().registry;
  await access.addRole('billing');
  await access.grant('billing', { to: ['read', 'write'], prefix: 'billing/' });
  await access.grant('billing', { to: 'read', key: 'rate' });
  await access.addUser('ada', { password: 'a', roles: ['billing'] });
  await node().registry.put('rate', '7');
  await using ada = await client({ user: 'ada', password: 'a' });
  await ada.registry.put('billing/1', 'x');
  assert.equal((await ada.registry.get('rate'))?.text(), '7');
  assert.equal(await codeOf(ada.registry.put('rate', '8')), 'denied');
  assert.equal(await codeOf(ada.registry.get('rates')), 'denied');
  const watch = ada.registry.watch({ prefix: 'billing/' });
  const ended = (async () => {
    for await (const _ of watch);
  })();
  await access.revoke('billing', { to: 'read', prefix: 'billing/' });
  assert.equal(await codeOf(ended), 'denied');
  await ada.registry.put('billing/1', 'y');
  await access.revokeRole('ada', 'billing');
  assert.equal(await codeOf(ada.registry.put('billing/1', 'z')), 'denied');
});

test('[LOCK-89] the permission for the key of an election is enough to observe it', async () => {
  const { access } = node().registry;
  await access.addRole('candidates');
  await access.grant('candidates', { to: ['read', 'write'], key: 'jobs/leader' });
  await access.addUser('candidate', { password: 'c', roles: ['candidates'] });
  await using user = await client({ user: 'candidate', password: 'c' });
  const election = user.registry.election('jobs/leader');
  const leadership = await election.campaign('first');
  const events = election.observe()[Symbol.asyncIterator]();
  assert.equal((await events.next()).value?.type, 'elected');
  await leadership.proclaim('second');
  assert.equal((await events.next()).value?.type, 'proclaimed');
  await events.return?.();
});

test('[LOCK-206] the permission to read the key of a lock is enough to compare it', async () => {
  const { registry } = node();
  await registry.access.addRole('onlookers');
  await registry.access.grant('onlookers', { to: 'read', key: 'seen' });
  await registry.access.addUser('onlooker', { password: 'o', roles: ['onlookers'] });
  await using user = await client({ user: 'onlooker', password: 'o' });
  await using seen = await registry.acquire('seen');
  await using unseen = await registry.acquire('unseen');
  assert.equal((await user.registry.txn().if(compare.held(seen)).commit()).succeeded, true);
  await assert.rejects(user.registry.txn().if(compare.held(unseen)).commit(), { code: 'denied' });
});

test('[API-530] rights are shown as they were given', async () => {
  const { access } = node().registry;
  await access.addRole('shown');
  await access.grant('shown', { to: 'lock', prefix: '', kind: 'keys' });
  await access.grant('shown', { to: 'read', prefix: '' });
  await access.grant('shown', { to: 'read', key: 'prices', kind: 'maps' });
  await access.grant('shown', { to: 'write', start: 'a', end: 'c', kind: 'tables' });
  await access.grant('shown', 'backup');
  const role = (await access.roles()).find(({ name }) => name === 'shown');
  assert.deepEqual(role, {
    name: 'shown',
    powers: ['backup'],
    grants: [
      { kind: 'keys', to: ['read', 'lock'], prefix: '' },
      { kind: 'maps', to: ['read'], key: 'prices' },
      { kind: 'tables', to: ['write'], start: 'a', end: 'c' },
    ],
    auditsReads: false,
  });
  await access.revoke('shown', { to: ['read', 'lock'], prefix: '' });
  await access.revoke('shown', 'backup');
  assert.equal(await codeOf(access.revoke('shown', 'backup')), 'not-found');
  assert.equal(await codeOf(access.revoke('shown', { to: 'read', key: 'rate' })), 'not-found');
  const left = (await access.roles()).find(({ name }) => name === 'shown');
  assert.deepEqual([left?.powers, left?.grants.length], [[], 2]);
  await access.removeRole('shown');
  assert.equal(await codeOf(access.grant('shown', 'backup')), 'not-found');
});

test('[API-531] users log in by password, token or certificate, and each can end', async () => {
  const { access } = node().registry;
  await access.addUser('eve', { password: 'e', certificate: 'eve.example.com' });
  const { id, token } = await access.createToken('eve', { expires: '30d' });
  const logins = (await access.users()).find(({ name }) => name === 'eve')?.logins ?? [];
  assert.deepEqual(
    logins.map(({ type, certificate }) => certificate ?? type),
    ['password', 'eve.example.com', 'token'],
  );
  const days = (logins[2]?.endsInMs ?? 0) / 86_400_000;
  assert.ok(days > 29.9 && days <= 30, `${days} days`);
  {
    await using eve = await client({ token });
    const { user, login, roles } = await eve.registry.access.whoami();
    assert.deepEqual([user, login, roles], ['eve', 'token', []]);
    assert.equal(await codeOf(eve.registry.access.users()), 'denied');
    await eve.registry.access.setPassword('eve', 'new');
    const own = await eve.registry.access.createToken('eve');
    await eve.registry.access.removeLogin(own.id);
    assert.equal(await codeOf(eve.registry.access.setPassword('ops', 'mine')), 'denied');
  }
  await access.removeLogin(id);
  await untilApplied();
  assert.equal(await codeOf(client({ token })), 'not-logged-in');
  assert.equal(await codeOf(client({ user: 'eve', password: 'e' })), 'not-logged-in');
  await (await client({ user: 'eve', password: 'new' })).close();
  await access.removeUser('eve');
  await untilApplied();
  assert.equal(await codeOf(client({ user: 'eve', password: 'new' })), 'not-logged-in');
});

test('[API-532] changes that are made at the same time all count', async () => {
  await using ops = await client({ user: 'ops', password: 'o' });
  await node().registry.access.addRole('shared');
  const all = [...nodes, ops].map(({ registry }) => registry.access);
  await Promise.all(all.map((access, i) => access.grant('shared', { to: 'read', key: `k${i}` })));
  const role = (await ops.registry.access.roles()).find(({ name }) => name === 'shared');
  const keys = role?.grants.map(({ key }) => key) ?? [];
  assert.deepEqual(
    keys.toSorted((one, other) => String(one).localeCompare(String(other))),
    ['k0', 'k1', 'k2', 'k3'],
  );
});

test('[API-533] who asks, and whose sessions are open, can be read', async () => {
  await using ops = await client({ user: 'ops', password: 'o' });
  await using guest = await client();
  assert.equal((await node().registry.access.whoami()).login, 'node');
  assert.equal((await guest.registry.access.whoami()).login, 'guest');
  assert.deepEqual(await guest.registry.access.status(), { isOpen: false, guestRoles: [] });
  const mine = await ops.registry.openSession();
  const own = await node().registry.openSession();
  assert.deepEqual(await ops.registry.access.ownersOf([mine.id, own.id, 1]), [
    { isGuest: false, user: 'ops' },
    { isGuest: false },
    { isGuest: true },
  ]);
  const { modRevision } = await ops.registry.put('k0', '');
  assert.deepEqual(await ops.registry.access.authorsOf([modRevision]), [
    { isGuest: false, user: 'ops' },
  ]);
});

test('[API-534] wrong rights and names are rejected with the rule', async () => {
  const { access } = node().registry;
  await access.addRole('plain');
  const wrong: readonly (readonly [unknown, RegExp])[] = [
    ['everything', /unknown permission 'everything': use sessions, operate, backup, admin/],
    [{ to: 'read' }, /exactly one of key, prefix/],
    [{ to: 'read', key: 'a', prefix: 'b' }, /exactly one of key, prefix/],
    [{ to: 'delete', prefix: 'a' }, /`to` is 'delete': use read, write, lock/],
    [{ to: 'read', prefix: 'a', kind: 'files' }, /kind is 'files': use one of keys, maps/],
  ];
  for (const [right, why] of wrong) {
    await assert.rejects(access.grant('plain', right as 'admin'), (error: HoldfastError) => {
      assert.equal(error.code, 'invalid-argument');
      return why.test(error.message);
    });
  }
  assert.equal(await codeOf(access.addRole('plain')), 'invalid-argument');
  assert.equal(await codeOf(access.grantRole('nobody', 'plain')), 'not-found');
  assert.equal(await codeOf(access.grantRole('ops', 'nothing')), 'not-found');
  assert.equal(await codeOf(access.removeUser('ops')), 'invalid-argument');
});

test('[SRV-83] a client waits with the writes that come too soon', async () => {
  const { access } = node().registry;
  await access.addUser('max', { password: 'm', roles: ['root'], writesPerSecond: 20 });
  await using max = await client({ user: 'max', password: 'm' });
  const puts = Array.from({ length: 30 }, (_, i) => max.registry.put(`max/${i}`, 'x'));
  await Promise.all(puts);
  for (let i = 0; i < 5; i++) await max.registry.put('max/again', `${i}`);
  await access.limitUser('max', { writesPerSecond: 1 });
  await until('a write without time to wait is refused', async () => {
    return (await codeOf(max.registry.put('max', 'x', { timeout: 100 }))) === 'overloaded';
  });
});

test('[API-535] quotas and limits are set, shown and taken away', async () => {
  const { registry } = node();
  const { access } = registry;
  await access.setQuota('team/', { keys: 1 });
  await registry.put('team/a', 'x');
  assert.equal(await codeOf(registry.put('team/b', 'x')), 'state-full');
  assert.deepEqual(await access.quotas(), [{ prefix: 'team/', keys: 1, bytes: 7, maxKeys: 1 }]);
  await access.removeQuota('team/');
  await registry.put('team/b', 'x');
  assert.equal(await codeOf(access.removeQuota('team/')), 'not-found');
  assert.equal(await codeOf(access.setQuota('team/', {})), 'invalid-argument');
  await access.addUser('kim', { password: 'k', maxSessions: 1 });
  await access.limitUser('kim', { writesPerSecond: 9 });
  await using kim = await client({ user: 'kim', password: 'k' });
  await using session = await kim.registry.openSession();
  assert.ok(session.id > 0);
  assert.equal(await codeOf(kim.registry.openSession()), 'overloaded');
  const { sessions, maxSessions, writesPerSecond } = (await access.users()).at(-1)!;
  assert.deepEqual([sessions, maxSessions, writesPerSecond], [1, 1, 9]);
});
