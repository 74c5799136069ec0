/** Users, roles, logins and quotas, sessions with their keys, and the audit file. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, Holdfast, MemoryLogStore, op } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { check, deepEqual, equal, finish, has, ok, refused, scratch, until } from '../checks.mjs';

const PASSWORD = 'a long password';

const [listen] = await claimAddresses(1);
const audit = join(scratch(), 'audit.jsonl');
const store = new MemoryLogStore();
const node = await Holdfast.start({ id: 'a', peers: { a: listen }, store, audit });
const clients = [];
async function as(login) {
  const client = await connect({ endpoints: [listen], ...login });
  clients.push(client);
  return client.registry;
}
const { access } = node.registry;
const only = { timeout: '20s', signal: new AbortController().signal };
const auditLines = () => readFileSync(audit, 'utf8').split('\n').slice(0, -1);
const named = (all, name) => all.find((one) => one.name === name);

await check('roles', async () => {
  await access.addRole('team', { auditsReads: true, ...only });
  await access.grant('team', { to: ['read', 'write'], prefix: 'team/' }, only);
  await access.grant('team', { to: 'lock', key: 'job' });
  await access.grant('team', { kind: 'maps', to: 'read', start: 'a', end: 'c' });
  await access.grant('team', 'sessions');
  await access.grant('team', 'backup');
  await access.revoke('team', 'backup', only);
  await refused('not-found', () => access.revoke('team', { to: 'read', key: 'never' }));
  const { powers, grants, auditsReads } = named(await access.roles(only), 'team');
  deepEqual([powers, auditsReads], [['sessions'], true]);
  deepEqual(
    grants.map(({ kind, to, key, prefix, start, end }) => [kind, to, key ?? prefix ?? start + end]),
    [
      ['keys', ['read', 'write'], 'team/'],
      ['keys', ['lock'], 'job'],
      ['maps', ['read'], 'ac'],
    ],
  );
  await access.addRole('gone');
  await refused('invalid-argument', () => access.addRole('gone'));
  await access.removeRole('gone', only);
  await refused('not-found', () => access.removeRole('gone'));
});

await check('users', async () => {
  await access.addUser('ops', { roles: ['root'], certificate: 'ops.example', ...only });
  await access.addUser('ada', { password: 'first', maxSessions: 9, writesPerSecond: 1000 });
  await access.setPassword('ada', PASSWORD, only);
  await access.limitUser('ada', { maxSessions: 20 }, only);
  await access.grantRole('ada', 'root', only);
  await access.grantRole('ada', 'team');
  await access.revokeRole('ada', 'root', only);
  await access.addCertificate('ada', 'ada.example', only);
  const ada = named(await access.users(only), 'ada');
  deepEqual([ada.roles, ada.maxSessions, ada.writesPerSecond], [['team'], 20, 1000]);
  deepEqual([ada.sessions, ...ada.logins.map(({ type }) => type)], [0, 'password', 'certificate']);
  await access.addUser('gone');
  await access.removeUser('gone', only);
  await refused('not-found', () => access.removeUser('gone'));
});

await check('closed access', async () => {
  equal((await access.status(only)).isOpen, true);
  await access.enableAuth({ guestRoles: [], ...only });
  const guest = await as({});
  equal((await guest.access.whoami()).login, 'guest');
  await refused('not-logged-in', () => guest.get('team/a'));
  await refused('not-logged-in', async () => (await as({ user: 'ada', password: 'x' })).get('a'));
  const ada = await as({ user: 'ada', password: async () => PASSWORD });
  await refused('denied', () => ada.put('other', '1'), 'not-applied');
  const identity = await ada.access.whoami(only);
  deepEqual([identity.user, identity.login, identity.roles[0].name], ['ada', 'password', 'team']);
  deepEqual(identity.guestRoles, []);
});

await check('tokens', async () => {
  const { token, id } = await access.createToken('ada', { expires: '1h', ...only });
  const ada = await as({ token });
  ok((await ada.access.whoami()).endsInMs > 0);
  await access.removeLogin(id, only);
  await refused('not-logged-in', () => ada.get('team/a'));
});

await check('owners, authors and the audit file', async () => {
  const ada = await as({ user: 'ada', password: PASSWORD });
  const owner = await ada.openSession({ ttl: '1h' });
  const puts = ['a', 'b', 'c'].map((one) => op.put(`team/${one}`, one, { owner }));
  const { revision } = await ada
    .txn()
    .then(...puts)
    .commit();
  const { keyNames, remainingMs } = await ada.session(owner.id, { after: 'team/a', limit: 1 });
  deepEqual([keyNames, remainingMs > 0], [['team/b'], true]);
  const found = [...(await access.ownersOf([owner.id])), ...(await access.authorsOf([revision]))];
  for (const { user, isGuest } of found) deepEqual([user, isGuest], ['ada', false]);
  await owner.close();
  equal(await ada.session(owner.id), undefined);
  equal(await ada.get('team/a'), undefined);
  const isOfTxn = (line) => JSON.parse(line).revision === revision;
  const line = JSON.parse(await until('the line', () => auditLines().find(isOfTxn)));
  has(line, 'time user client host pid address request keys revision result');
});

await check('quotas, and open access', async () => {
  await access.setQuota('few/', { keys: 1, bytes: 100 }, only);
  await node.registry.put('few/a', '1');
  await refused('state-full', () => node.registry.put('few/b', '1'));
  const [{ prefix, keys, bytes, maxKeys, maxBytes }] = await access.quotas(only);
  deepEqual([prefix, keys, bytes, maxKeys, maxBytes], ['few/', 1, 6, 1, 100]);
  await access.removeQuota('few/', only);
  await access.disableAuth(only);
  await (await as({})).put('few/b', '1');
});

await Promise.all(clients.map((client) => client.close()));
await node.stop();
finish();
