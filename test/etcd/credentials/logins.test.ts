/** Which names in a certificate log in, and what the audit log has of logins that fail. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../src/index.ts';
import { certify } from '../../embed/support/certificates.ts';
import { until } from '../../support/until.ts';
import { ADA, OWN, ROOT, Site } from './site.ts';
import { WAYS_IN, type Credential, type WayName } from './ways-in.ts';

const ALL = Object.keys(WAYS_IN) as WayName[];
/** Failed logins are slowed down. */

/** The entry points at which the credential is accepted. */
async function accepting(site: Site, credential: Credential, ways = ALL): Promise<WayName[]> {
  const found: WayName[] = [];
  for (const name of ways) {
    const way = WAYS_IN[name](site, credential);
    if (await way.read()) found.push(name);
    await way.disconnect();
  }
  return found;
}

async function named(commonName: string, dnsName: string): Promise<Credential> {
  const { cert, key } = await certify(commonName, { by: ROOT, alternativeNames: `DNS:${dnsName}` });
  return { certificate: { cert, key } };
}

async function addByEtcd(site: Site, name: string): Promise<void> {
  await site.access.disableAuth();
  assert.equal((await site.post('/v3/auth/user/add', { name })).status, 200);
  await site.access.grantRole(name, 'root');
  await site.access.enableAuth();
}

test("[ETCD-850] a user of etcd's API logs in by the common name only", async () => {
  await using site = await Site.start();
  await addByEtcd(site, 'root');
  assert.deepEqual(await accepting(site, await named('root', 'web')), ALL);
  assert.deepEqual(await accepting(site, await named('web', 'root')), []);
  assert.deepEqual(await accepting(site, await named('web', 'CN=root')), []);
});

test('[ETCD-850] a user of level 3 logs in by a DNS name until it moves over', async () => {
  const lines: string[] = [];
  const log = (_: string, line: string): void => void lines.push(line);
  await using site = await Site.start(['a'], () => ({ holdLevel: true, log }));
  await addByEtcd(site, 'root');
  const [common, alternative] = await Promise.all([named('root', 'web'), named('web', 'root')]);
  const warnings = (): string[] => lines.filter((line) => line.includes('by a DNS name'));
  assert.deepEqual(await accepting(site, common), ALL);
  assert.deepEqual(warnings(), []);
  assert.deepEqual(await accepting(site, alternative), ALL);
  assert.equal(warnings().length, 1);
  const remedy = /`holdfast user certificate (\S+) (\S+)` and `holdfast user remove-login (\d+)`/;
  const [, user = '', name = '', id] = remedy.exec(warnings()[0]!)!;
  await site.access.addCertificate(user, name);
  await site.access.removeLogin(Number(id));
  assert.deepEqual(await accepting(site, common), ALL);
  assert.deepEqual(await accepting(site, alternative), []);
});

test('[SM-850] at level 3 a token cannot create one that outlasts it', async () => {
  await using site = await Site.start(['a'], () => ({ holdLevel: true }));
  const { token } = await site.access.createToken('ada', { expires: '1h' });
  await using client = await connect({ endpoints: [site.address], tls: { ca: site.ca }, token });
  const { access } = client.registry;
  await assert.rejects(access.createToken('ada'), { code: 'denied' });
  await assert.rejects(access.createToken('admin', { expires: '2h' }), { code: 'denied' });
  await access.createToken('ada', { expires: '59m' });
});

test('[WHO-850] each failed login is in the audit log, without its secret', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-audit-'));
  t.after(() => rm(directory, { recursive: true }));
  const audit = join(directory, 'audit.jsonl');
  await using site = await Site.start(['a'], () => ({ audit }));
  await site.access.setPassword('ada', ADA.password);
  const { id, token } = await site.access.createToken('ada');
  const pass = await site.etcdToken();
  const cookie = await site.pageCookie();
  await site.access.removeUser('ada');
  const { cert, key } = await certify('stranger', { by: OWN['b']! });
  const failures = async (): Promise<Record<string, string>[]> => {
    const lines = (await readFile(audit, 'utf8')).split('\n').slice(0, -1);
    return lines.filter((line) => line.includes('"request":"login"')).map((one) => JSON.parse(one));
  };
  const leavesLine = async (attempt: () => Promise<unknown>, way: string, name?: string) => {
    const before = (await failures()).length;
    await attempt();
    await until(`a line of a ${way}`, async () =>
      (await failures()).slice(before).some((one) => one['way'] === way && one['name'] === name),
    );
  };
  const attempts: readonly (readonly [Credential, WayName[], string, string?])[] = [
    [{ login: ADA }, ['page', 'native'], 'password', 'ada'],
    [{ login: { user: token, password: 'x' } }, ['native'], 'password', `hf1.${id}....`],
    [{ token }, ALL, 'token', `${id}`],
    [{ token: pass }, ['gRPC', 'JSON'], 'token'],
    [{ token: token.slice(0, -1) }, ['gRPC', 'JSON', 'page'], 'token'],
    [{ certificate: { cert, key } }, ALL, 'certificate', 'stranger'],
  ];
  const user = { name: ADA.user, password: ADA.password };
  await leavesLine(() => site.post('/v3/auth/authenticate', user), 'password', 'ada');
  await leavesLine(() => site.post('/login', ADA), 'password', 'ada');
  for (const [credential, ways, way, name] of attempts) {
    for (const one of ways) await leavesLine(() => accepting(site, credential, [one]), way, name);
  }
  const before = (await failures()).length;
  await accepting(site, { cookie }, ['page']);
  await site.node.stop();
  assert.equal((await failures()).slice(before).at(-1)?.['way'], 'token');

  for (const { address } of await failures()) assert.match(address!, /^127\.0\.0\.1/);
  const text = await readFile(audit, 'utf8');
  for (const secret of [ADA.password, token.slice(-30, -1), pass.slice(-30), cookie.slice(-30)]) {
    assert.ok(!text.includes(secret));
  }
});
