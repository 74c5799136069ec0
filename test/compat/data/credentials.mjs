/** Tokens with dates and parents, names with colons, common names, and leases in history. */
import { connect } from 'holdfast';
import { deepEqual, equal, refused } from '../checks.mjs';
import { base64, etcdAt } from '../etcd.mjs';
import { as, readAccess } from './access.mjs';

const MASTER = { user: 'system:master', password: 'the password of the master' };
const BRIEF_USER = 'brief';

/** Leaves a lease in the history of a key, and has a client of etcd take compaction over. */
async function fillEtcd(node) {
  const etcd = etcdAt(node.address);
  await etcd('/auth/user/add', { name: 'kubelet', password: 'the password of kubelet' });
  const { header } = await etcd('/kv/put', { key: base64('compacted') });
  await etcd('/kv/compaction', { revision: header.revision });
  const { ID: lease } = await etcd('/lease/grant', { ID: '4711', TTL: 600 });
  const leased = await etcd('/kv/put', { key: base64('leased'), lease });
  await etcd('/lease/revoke', { ID: lease });
  return leased.header.revision;
}

/** Returns the tokens and ids that cannot be read back. Access stays open. */
export async function fillCredentials(node) {
  const { access } = node.registry;
  await access.addUser(MASTER.user, { password: MASTER.password, roles: ['root'] });
  await access.addCertificate(MASTER.user, 'CN=master');
  const parent = await access.createToken(MASTER.user, { expires: '300d' });
  const client = await connect({ endpoints: [node.address], token: parent.token });
  const child = await client.registry.access.createToken(MASTER.user);
  await client.close();
  return { parent, child, leasedAt: await fillEtcd(node) };
}

/** A token that expires while the cluster is down, and so while cluster time stands still. */
export async function addBriefToken({ registry: { access } }) {
  await access.addUser(BRIEF_USER, { roles: ['root'] });
  const { token } = await access.createToken(BRIEF_USER, { expires: '30m' });
  return token;
}

export async function readCredentials(node) {
  const { users, ...rest } = await readAccess(node);
  return { ...rest, users: users.filter(({ name }) => name !== BRIEF_USER) };
}

export async function leaseStaysInHistory(node, { leasedAt }) {
  const range = { key: base64('leased'), revision: leasedAt };
  const { kvs } = await etcdAt(node.address)('/kv/range', range);
  deepEqual(
    kvs.map(({ lease }) => lease),
    ['4711'],
  );
}

/** Tokens end at their date, and with the token that created them. */
export async function credentialsGoOn(node, { parent, child, brief }) {
  const read = (login) => as(node, login, (registry) => registry.get('absent'));
  await node.registry.access.enableAuth();
  await refused('not-logged-in', () => read({ token: brief }));
  for (const login of [MASTER, { token: child.token }]) equal(await read(login), undefined);
  await node.registry.access.removeLogin(parent.id);
  await refused('not-logged-in', () => read({ token: child.token }));
}
