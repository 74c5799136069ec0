/** Users, roles, logins, quotas and etcd's leases, with all that logs and snapshots hold. */
import { connect, op } from 'holdfast';
import { deepEqual, equal, refused } from '../checks.mjs';
import { base64, etcdAs } from '../etcd.mjs';

const ADA = { user: 'ada', password: 'the password of ada' };
const ROOT = { user: 'ops', password: 'the password of ops' };
/** Does not fit into a number of JavaScript. */
const CHOSEN_LEASE = '9007199254740993';
const YEAR_S = 365 * 86_400;

const etcdAsAda = (node) => etcdAs(node.address, ADA.user, ADA.password);

async function fillRoles(access) {
  await access.addRole('team', { auditsReads: true });
  await access.grant('team', { to: ['read', 'write'], prefix: 'team/' });
  await access.grant('team', { to: 'lock', key: 'one lock' });
  await access.grant('team', { to: 'read', start: 'a', end: 'c' });
  for (const kind of ['maps', 'tables', 'machines']) {
    await access.grant('team', { kind, to: 'read', prefix: '' });
  }
  for (const power of ['sessions', 'operate', 'backup']) await access.grant('team', power);
  await access.revoke('team', 'operate');
  await access.addRole('public');
  await access.grant('public', { to: 'read', prefix: 'public/' });
  await access.addRole('removed');
  await access.removeRole('removed');
}

async function fillUsers(access) {
  await access.addUser(ROOT.user, { password: ROOT.password, roles: ['root'] });
  await access.addUser(ADA.user, { password: 'replaced', roles: ['team'], maxSessions: 50 });
  await access.setPassword(ADA.user, ADA.password);
  await access.limitUser(ADA.user, { writesPerSecond: 5000 });
  await access.addCertificate(ADA.user, 'ada.example');
  await access.addUser('removed', { certificate: 'removed.example' });
  await access.removeUser('removed');
  await access.createToken(ADA.user, { expires: '300d' });
  const revoked = await access.createToken(ADA.user);
  await access.removeLogin(revoked.id);
  const { token } = await access.createToken(ADA.user);
  return { token, revokedToken: revoked.token };
}

async function fillLeases(node) {
  const etcd = await etcdAsAda(node);
  const leases = [];
  for (const ID of [CHOSEN_LEASE, '0', '77']) {
    const { ID: lease } = await etcd('/lease/grant', { ID, TTL: YEAR_S });
    await etcd('/kv/put', { key: base64(`team/leased/${lease}`), value: base64(ID), lease });
    leases.push(lease);
  }
  await etcd('/lease/revoke', { ID: leases.pop() });
  return leases;
}

/** Closes access. Returns the tokens and ids that cannot be read back. */
export async function fillAccess(node) {
  const { access } = node.registry;
  await fillRoles(access);
  const tokens = await fillUsers(access);
  await access.setQuota('team/few/', { keys: 2, bytes: 1000 });
  await access.setQuota('removed/', { keys: 1 });
  await access.removeQuota('removed/');
  await access.enableAuth({ guestRoles: ['public'] });
  const client = await connect({ endpoints: [node.address], ...ADA });
  const { registry } = client;
  const owner = await registry.openSession({ ttl: '1d', keepAlive: false });
  const puts = ['1', '2'].map((one) => op.put(`team/few/${one}`, one, { owner }));
  await registry
    .txn()
    .then(...puts)
    .commit();
  await client.close();
  return { ...tokens, session: owner.id, leases: await fillLeases(node) };
}

/** The named properties that the object has; a later release may add others. */
const pick = (object, names) =>
  Object.fromEntries(Object.entries(object).filter(([name]) => names.split(' ').includes(name)));

export async function readAccess({ registry: { access } }) {
  const grantOf = (grant) => pick(grant, 'kind to key prefix start end');
  const loginOf = (one) => ({ ...pick(one, 'id type certificate'), ends: one.endsInMs > 0 });
  const all = {
    status: pick(await access.status(), 'isOpen guestRoles'),
    roles: (await access.roles()).map((role) => ({
      ...pick(role, 'name powers auditsReads'),
      grants: role.grants.map(grantOf),
    })),
    users: (await access.users()).map((user) => ({
      ...pick(user, 'name roles maxSessions writesPerSecond'),
      logins: user.logins.map(loginOf),
    })),
    quotas: (await access.quotas()).map((one) => pick(one, 'prefix maxKeys maxBytes')),
  };
  return JSON.parse(JSON.stringify(all));
}

export async function as(node, login, use) {
  const client = await connect({ endpoints: [node.address], ...login });
  try {
    await use(client.registry);
  } finally {
    await client.close();
  }
}

/** Stored passwords and tokens log in, and stored permissions are enforced. */
export async function loginsGoOn(node, { token, revokedToken }) {
  for (const login of [ADA, { token }]) {
    await as(node, login, async (registry) => {
      await registry.put('team/new', 'allowed');
      await refused('denied', () => registry.put('other', 'not allowed'));
    });
  }
  await as(node, {}, async (registry) => {
    equal(await registry.get('public/a'), undefined);
    await refused('denied', () => registry.get('team/new'));
  });
  await refused('not-logged-in', () =>
    as(node, { token: revokedToken }, (one) => one.get('team/new')),
  );
}

/** Sessions and leases keep their ids, users and keys, and quotas count the stored keys. */
export async function ownershipGoesOn(node, { session, leases }) {
  const { registry } = node;
  const [owner] = await registry.access.ownersOf([session]);
  equal(owner.user, ADA.user);
  deepEqual((await registry.session(session)).keyNames, ['team/few/1', 'team/few/2']);
  await refused('state-full', () => registry.put('team/few/3', '3'));
  const etcd = await etcdAsAda(node);
  for (const ID of leases) {
    const key = `team/leased/${ID}`;
    const { grantedTTL, keys } = await etcd('/lease/timetolive', { ID, keys: true });
    deepEqual([Number(grantedTTL), keys], [YEAR_S, [base64(key)]]);
    await etcd('/lease/revoke', { ID });
    equal(await registry.get(key), undefined);
  }
}
