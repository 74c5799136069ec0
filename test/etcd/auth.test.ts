/** Users, roles and permissions as etcd's tools manage them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UserDetails } from '../../src/index.ts';
import { bytes, served, text } from './support/node.ts';

const both = served();
const READ = 0;
const BOTH = 2;
const PREFIX = { key: bytes('app/'), range_end: bytes('app0') };
const ALL = { key: bytes('\0'), range_end: bytes('\0') };

function rejection(code: number, message: string): { code: number; message: string } {
  return { code, message: `etcdserver: ${message}` };
}

function waysOf(user: UserDetails | undefined): unknown {
  return user?.logins.map(({ type, certificate }) => certificate ?? type);
}

test('[ETCD-31] users and their roles are those of the registry', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await etcd.call('UserAdd', { name: 'ada', password: 'a' });
  await etcd.call('UserAdd', { name: 'bot', options: { no_password: true } });
  await etcd.call('RoleAdd', { name: 'app' });
  await etcd.call('UserGrantRole', { user: 'ada', role: 'app' });
  await etcd.call('UserGrantRole', { user: 'ada', role: 'app' });
  const [ada, bot] = await access.users();
  assert.deepEqual([ada?.name, ada?.roles, waysOf(ada)], ['ada', ['app'], ['password', 'CN=ada']]);
  assert.deepEqual([bot?.name, waysOf(bot)], ['bot', ['CN=bot']]);
  assert.deepEqual((await etcd.call('UserGet', { name: 'ada' })).roles, ['app']);
  assert.deepEqual((await etcd.call('UserList', {})).users, ['ada', 'bot']);

  await assert.rejects(etcd.call('UserAdd', {}), rejection(3, 'user name is empty'));
  const exists = rejection(9, 'user name already exists');
  await assert.rejects(etcd.call('UserAdd', { name: 'ada', password: 'b' }), exists);
  const noUser = rejection(9, 'user name not found');
  await assert.rejects(etcd.call('UserGet', { name: 'eve' }), noUser);
  await assert.rejects(etcd.call('UserDelete', { name: 'eve' }), noUser);
  await assert.rejects(etcd.call('UserChangePassword', { name: 'eve' }), noUser);
  await assert.rejects(etcd.call('UserGrantRole', { user: 'eve', role: 'app' }), noUser);
  const noRole = rejection(9, 'role name not found');
  await assert.rejects(etcd.call('UserGrantRole', { user: 'ada', role: 'x' }), noRole);
  const notGranted = rejection(9, 'role is not granted to the user');
  await assert.rejects(etcd.call('UserRevokeRole', { name: 'bot', role: 'app' }), notGranted);

  await etcd.call('UserRevokeRole', { name: 'ada', role: 'app' });
  await etcd.call('UserDelete', { name: 'bot' });
  assert.deepEqual(
    (await access.users()).map(({ name, roles }) => [name, roles]),
    [['ada', []]],
  );
});

test('[ETCD-766] a user is added with its logins in one write, and only once', async () => {
  const { node, etcd } = both();
  const before = await node.registry.revision();
  const calls = [1, 2].map(() => etcd.call('UserAdd', { name: 'once', password: 'a' }));
  const results = await Promise.all(calls.map((call) => call.then(() => 'added', String)));
  assert.deepEqual(
    results.filter((one) => !one.includes('user name already exists')),
    ['added'],
  );
  assert.equal(await node.registry.revision(), before + 1);
  await etcd.call('UserDelete', { name: 'once' });
});

test('[ETCD-31] permissions are the rights of a role on keys', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  const rights = async (): Promise<unknown> => (await access.roles()).at(-1)?.grants;
  const permit = (perm: object): Promise<unknown> =>
    etcd.call('RoleGrantPermission', { name: 'ops', perm });
  await etcd.call('RoleAdd', { name: 'ops' });
  await access.grant('ops', { to: 'read', prefix: 'm/', kind: 'maps' });
  await permit({ ...PREFIX, permType: READ });
  await permit({ ...PREFIX, permType: BOTH });
  await permit({ key: bytes('one'), permType: READ });
  await permit({ ...ALL, permType: READ });
  assert.deepEqual(await rights(), [
    { kind: 'keys', to: ['read', 'write'], prefix: 'app/' },
    { kind: 'keys', to: ['read'], key: 'one' },
    { kind: 'keys', to: ['read'], prefix: '' },
    { kind: 'maps', to: ['read'], prefix: 'm/' },
  ]);
  const { perm } = await etcd.call('RoleGet', { role: 'ops' });
  const shown = perm.map(({ permType, key, range_end: end }) => [permType, text(key), text(end)]);
  assert.deepEqual(shown, [
    [READ, '\0', '\0'],
    [BOTH, 'app/', 'app0'],
    [READ, 'one', ''],
  ]);

  await etcd.call('RoleRevokePermission', { role: 'ops', ...PREFIX });
  const notGranted = rejection(9, 'permission is not granted to the role');
  const again = etcd.call('RoleRevokePermission', { role: 'ops', ...PREFIX });
  await assert.rejects(again, notGranted);
  await assert.rejects(
    etcd.call('RoleAdd', { name: 'ops' }),
    rejection(9, 'role name already exists'),
  );
  const noRole = rejection(9, 'role name not found');
  await assert.rejects(etcd.call('RoleGet', { role: 'x' }), noRole);
  await assert.rejects(etcd.call('RoleDelete', { role: 'x' }), noRole);
  await etcd.call('RoleDelete', { role: 'ops' });
  assert.equal((await etcd.call('RoleList', {})).roles.includes('ops'), false);
});

test('[ETCD-32] access closes once there is a user root with the role root', async () => {
  const { node, etcd } = both();
  await assert.rejects(etcd.call('AuthEnable', {}), rejection(9, 'root user does not exist'));
  await etcd.call('UserAdd', { name: 'root', password: 'r' });
  const noRole = rejection(9, 'root user does not have root role');
  await assert.rejects(etcd.call('AuthEnable', {}), noRole);
  await etcd.call('RoleAdd', { name: 'root' });
  await etcd.call('RoleGrantPermission', { name: 'root', perm: ALL });
  await etcd.call('UserGrantRole', { user: 'root', role: 'root' });
  await etcd.call('UserAdd', { name: 'eve', password: 'e' });
  assert.equal((await etcd.call('AuthStatus', {})).enabled, false);
  await etcd.call('AuthEnable', {});
  assert.equal((await node.registry.access.status()).isOpen, false);
  assert.equal((await etcd.call('AuthStatus', {})).enabled, true);

  const as = async (name: string, password: string): Promise<{ token: string }> => {
    const { token } = await etcd.call('Authenticate', { name, password });
    return { token };
  };
  const eve = await as('eve', 'e');
  const denied = rejection(7, 'permission denied');
  await assert.rejects(etcd.call('UserList', {}, eve), denied);
  await assert.rejects(etcd.call('UserAdd', { name: 'x', password: 'x' }, eve), denied);
  await assert.rejects(etcd.call('UserChangePassword', { name: 'root' }, eve), denied);
  await assert.rejects(etcd.call('UserGet', { name: 'root' }, eve), denied);
  await assert.rejects(etcd.call('AuthDisable', {}, eve), denied);
  assert.deepEqual((await etcd.call('UserGet', { name: 'eve' }, eve)).roles, []);
  await etcd.call('UserChangePassword', { name: 'eve', password: 'own' }, eve);
  await as('eve', 'own');

  const root = await as('root', 'r');
  const kept = rejection(3, 'invalid auth management');
  await assert.rejects(etcd.call('UserDelete', { name: 'root' }, root), kept);
  const revoked = etcd.call('UserRevokeRole', { name: 'root', role: 'root' }, root);
  await assert.rejects(revoked, kept);
  await etcd.call('AuthEnable', {}, root);
  await etcd.call('AuthDisable', {}, root);
  await etcd.call('Put', { key: bytes('k') });
});

test('[ETCD-31] no user gets an empty password, as from a client-hashed one', async () => {
  const { node, etcd } = both();
  const empty = { code: 3, message: /the field password is empty/ };
  await assert.rejects(etcd.call('UserAdd', { name: 'anybody', hashedPassword: 'h' }), empty);
  await etcd.call('UserAdd', { name: 'anybody' });
  assert.deepEqual(waysOf((await node.registry.access.users()).at(-1)), ['CN=anybody']);
  await node.registry.access.addUser('kim', { password: 'k' });
  await assert.rejects(etcd.call('UserChangePassword', { name: 'kim' }), empty);
  await assert.rejects(node.registry.access.setPassword('kim', ''), { code: 'invalid-argument' });
});
