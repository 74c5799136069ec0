/** Clients of etcd that have logged in keep their leases and watches when access is closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonClient } from './support/json.ts';
import { bytes, served } from './support/node.ts';

const both = served();
const base64 = (text: string): string => Buffer.from(text).toString('base64');

test('[ETCD-30] a client that logged in before access was closed keeps its lock', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.addUser('root', { roles: ['root'], password: 'r' });
  await access.addRole('jobs');
  await access.grant('jobs', { to: ['read', 'write'], prefix: 'jobs/' });
  await access.addUser('ada', { roles: ['jobs'], password: 'a' });
  const login = async (password: string): Promise<string> =>
    (await etcd.call('Authenticate', { name: 'ada', password })).token;

  // While access is open, the token of a replaced password is ignored like any invalid one.
  const replaced = await login('a');
  await etcd.call('Put', { key: bytes('jobs/1') }, { token: replaced });
  await access.setPassword('ada', 'b');
  await etcd.call('Put', { key: bytes('jobs/1') }, { token: replaced });

  const token = await login('b');
  const json = jsonClient(node.address, token);
  try {
    const { ID } = await etcd.call('LeaseGrant', { TTL: 60 }, { token });
    const lease = String(ID);
    const held = await json.call('/v3/lock/lock', { name: base64('jobs/nightly'), lease });
    const watch = await json.open('/v3/watch', { create_request: { key: base64('jobs/2') } });
    await watch.next();

    await etcd.call('AuthEnable', {});
    const renewals = await json.open('/v3/lease/keepalive', { ID: lease });
    assert.equal((await renewals.next())['TTL'], '60');
    await etcd.call('Put', { key: bytes('jobs/2'), lease: ID }, { token });
    assert.equal(((await watch.next())['events'] as unknown[]).length, 1);
    assert.equal((await json.call('/v3/lock/unlock', held.body as object)).status, 200);
    await etcd.call('LeaseRevoke', { ID }, { token });
    await assert.rejects(etcd.call('Put', { key: bytes('jobs/1') }, { token: replaced }), {
      code: 16,
    });
  } finally {
    json.close();
  }
});
