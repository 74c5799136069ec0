/** How operators see clients of etcd, and what limits these have as users. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Revision } from '../../src/registry/index.ts';
import { bytes, served } from './support/node.ts';

const home = mkdtempSync(join(tmpdir(), 'holdfast-etcd-audit-'));
after(() => rmSync(home, { recursive: true }));
const audit = join(home, 'audit');
const both = served({ audit });
const AGENT = { 'user-agent': 'grpc-go/1.60.1' };
const SOFTWARE = 'etcd client grpc-go/1.60.1';

test('[ETCD-34] a change by a client of etcd has its author', async () => {
  const { node, etcd } = both();
  const { registry } = node;
  await registry.access.addUser('ada', { roles: ['root'], password: 'a' });
  await registry.access.enableAuth();
  const login = await etcd.call('Authenticate', { name: 'ada', password: 'a' });
  const headers = { ...AGENT, token: login.token };
  const { header } = await etcd.call('Put', { key: bytes('k') }, headers);
  const revision = header!.revision as Revision;
  const again = await etcd.call('Put', { key: bytes('k') }, headers);
  assert.equal(again.header!.revision, revision + 1, 'its session makes no revision');

  const [author] = await registry.authors([revision]);
  assert.deepEqual(author?.client, { name: SOFTWARE, host: '127.0.0.1', pid: 0 });
  assert.deepEqual(await registry.access.ownersOf([author.id]), [{ isGuest: false, user: 'ada' }]);
  // Closing that session does not affect the client.
  await registry.closeSession(author.id);
  await etcd.call('Put', { key: bytes('k') }, headers);
  await etcd.call('Put', { key: bytes('k') }, headers);
  assert.deepEqual((await etcd.call('LeaseLeases', {}, headers)).leases, []);
  await registry.access.disableAuth();
});

test('[ETCD-34] a user has the same quotas and writes in a second with any client', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.setQuota('few/', { keys: 1 });
  await etcd.call('Put', { key: bytes('few/1') });
  const full = { code: 8, message: 'etcdserver: mvcc: database space exceeded' };
  await assert.rejects(etcd.call('Put', { key: bytes('few/2') }), full);

  await access.addUser('bob', { roles: ['root'], writesPerSecond: 5 });
  const { token } = await access.createToken('bob');
  await access.addUser('ops', { roles: ['root'], password: 'o' });
  await access.enableAuth();
  const begunAt = performance.now();
  const writes = Array.from({ length: 8 }, () => etcd.call('Put', { key: bytes('k') }, { token }));
  await Promise.all(writes);
  assert.ok(performance.now() - begunAt > 300, 'the last ones have waited');
  await access.disableAuth();
});

test('[ETCD-34] writes leave a user all sessions that it may have', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.addUser('eve', { roles: ['root'], maxSessions: 1 });
  const { token } = await access.createToken('eve');
  await access.enableAuth();
  const { header } = await etcd.call('Put', { key: bytes('k') }, { token });
  await etcd.call('LeaseGrant', { TTL: 60 }, { token });
  assert.deepEqual(await access.authorsOf([header!.revision]), [{ isGuest: false, user: 'eve' }]);
  await etcd.call('DeleteRange', { key: bytes('k') }, { token });
  await access.disableAuth();
});

test('[ETCD-34] the audit file names clients of etcd, their users and addresses', async () => {
  await both().node.stop();
  const lines = readFileSync(audit, 'utf8').trimEnd().split('\n');
  const all = lines.map((line) => JSON.parse(line) as Record<string, string>);
  const written = all.find(({ client, request }) => client === SOFTWARE && request === 'put');
  assert.deepEqual([written?.['user'], written?.['result']], ['ada', 'done']);
  const deleted = all.find(({ request }) => request === 'delete');
  assert.deepEqual([deleted?.['user'], deleted?.['keys']], ['eve', ['k']]);
  assert.match(written?.['address'] ?? '', /^127\.0\.0\.1:\d+$/);
});
