/** Accented names in their two Unicode forms, through the client and through etcd's API. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8ToByteString } from '../../src/base/index.ts';
import { connect } from '../../src/index.ts';
import { isOwnName } from '../../src/registry/schema/index.ts';
import { matchCertificate } from '../../src/server/auth/certificate-logins.ts';
import { unknownUserHash } from '../../src/wire/index.ts';
import { resultOf } from '../registry/rig.ts';
import { RightsRig, ROOT_ROLE } from '../registry/rights-rig.ts';
import { served } from './support/node.ts';

const both = served();
const COMPOSED = 'j\u00fcrgen';
const DECOMPOSED = 'ju\u0308rgen';

test('[API-770] both forms of a name are one user and one role', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.addUser(COMPOSED, { password: 'a' });
  await access.addRole(DECOMPOSED);
  await assert.rejects(access.addUser(DECOMPOSED), /already, in another Unicode form/);
  await assert.rejects(access.addRole(COMPOSED), /already, in another Unicode form/);
  await assert.rejects(etcd.call('UserAdd', { name: DECOMPOSED }), /user name already exists/);
  await assert.rejects(etcd.call('RoleAdd', { name: COMPOSED }), /role name already exists/);
  await access.grantRole(DECOMPOSED, COMPOSED);
  assert.deepEqual((await etcd.call('UserGet', { name: DECOMPOSED })).roles, [DECOMPOSED]);

  await access.addUser('ops', { password: 'o', roles: ['root'] });
  await access.enableAuth();
  await using client = await connect({
    endpoints: [node.address],
    user: DECOMPOSED,
    password: 'a',
  });
  assert.equal((await client.registry.access.whoami()).user, COMPOSED);
  await client.registry.access.setPassword(DECOMPOSED, 'b');
  const { token } = await etcd.call('Authenticate', { name: DECOMPOSED, password: 'b' });
  assert.notEqual(token, '');
  await access.disableAuth();
  await access.removeUser(DECOMPOSED);
  assert.deepEqual((await etcd.call('UserList', {})).users, ['ops']);
});

test('[API-770] two users who differ only in the form stay apart', () => {
  const rig = new RightsRig();
  const [composed, decomposed] = [utf8ToByteString(COMPOSED), utf8ToByteString(DECOMPOSED)];
  const admin = resultOf(rig.putUser({ name: composed, roles: [ROOT_ROLE] }), 'rights').id;
  const method = { type: 'certificate', name: composed } as const;
  rig.do({ type: 'putLogin', at: rig.rights.at, login: { id: 0, user: admin, endsAt: 0, method } });
  assert.equal(rig.rights.certificateLogin(decomposed)?.user, admin);
  const own = rig.rights.records;
  const other = resultOf(rig.putUser({ name: decomposed }), 'rights').id;
  rig.putUser({ name: 'j\xfcrgen' });
  for (const [user, name] of [
    [admin, `CN=${composed}`],
    [other, decomposed],
  ] as const) {
    const login = { id: 0, user, endsAt: 0, method: { ...method, name } };
    rig.do({ type: 'putLogin', at: rig.rights.at, login });
  }
  assert.equal(matchCertificate(rig.rights, [DECOMPOSED, `CN=${DECOMPOSED}`])?.login.user, other);
  assert.equal(rig.rights.userNamed(composed)?.id, admin);
  assert.equal(rig.rights.userNamed(decomposed)?.id, other);
  assert.equal(rig.rights.userNamed('j\xf6rgen'), undefined);
  assert.ok(isOwnName(own, admin, COMPOSED));
  assert.ok(!isOwnName(own, admin, DECOMPOSED), "the admin may mean the other user's password");
});

test('[SRV-72] an unknown user has one salt for both forms, as a known one has', () => {
  const secret = new Uint8Array(32);
  assert.deepEqual(unknownUserHash(secret, COMPOSED), unknownUserHash(secret, DECOMPOSED));
});

test("[API-771] etcd's API takes a colon in a name, and no text that is not UTF-8", async () => {
  const { etcd } = both();
  await etcd.call('UserAdd', { name: 'system:master', options: { no_password: true } });
  const damaged = 'Gr\ufffd\ufffde';
  const cause = { code: 3, message: /is not valid UTF-8/ };
  await assert.rejects(etcd.call('UserAdd', { name: damaged }), cause);
  await assert.rejects(etcd.call('RoleAdd', { name: damaged }), cause);
  await assert.rejects(etcd.call('UserAdd', { name: 'ada', password: damaged }), cause);
  const change = { name: 'system:master', password: damaged };
  await assert.rejects(etcd.call('UserChangePassword', change), cause);
});
