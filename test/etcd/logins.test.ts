/** How clients of etcd log in, and as whom their calls act. */
import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { AUTH } from '../../src/gateways/etcd/auth/auth.ts';
import {
  type CallScope,
  Callers,
  type Client,
  type SharedByClients,
  type AdmittedConnection,
} from '../../src/gateways/etcd/node/index.ts';
import type { UnaryMethod } from '../../src/gateways/etcd/services/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { EtcdClient } from './support/client.ts';
import { bytes, served } from './support/node.ts';

const both = served();
const EMPTY = { code: 3, message: 'etcdserver: user name is empty' };
const INVALID = { code: 16, message: 'etcdserver: invalid auth token' };
const DENIED = { code: 7, message: 'etcdserver: permission denied' };

test('[ETCD-30] a token gives each call the rights of its user', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  const login = async (name: string, password: string): Promise<string> =>
    (await etcd.call('Authenticate', { name, password })).token;
  await access.addUser('root', { roles: ['root'] });
  const { token: root } = await access.createToken('root');
  await access.addRole('team');
  await access.grant('team', { to: ['read', 'write'], prefix: 'team/' });
  await access.addUser('ada', { roles: ['team'], password: 'a' });

  // On this error clients continue without a token. An old token is ignored.
  const notEnabled = { code: 9, message: 'etcdserver: authentication is not enabled' };
  await assert.rejects(login('ada', 'b'), notEnabled);
  await assert.rejects(login('bob', 'a'), notEnabled);
  await etcd.call('Put', { key: bytes('other') }, { token: 'old' });

  await access.enableAuth();
  const wrong = 'etcdserver: authentication failed, invalid user ID or password';
  await assert.rejects(login('ada', 'b'), { code: 3, message: wrong });
  const token = await login('ada', 'a');
  const put = (key: string, headers: Record<string, string>): Promise<unknown> =>
    etcd.call('Put', { key: bytes(key) }, headers);
  // One connection serves all of them at once.
  await Promise.all([
    put('team/1', { token }),
    put('team/2', { authorization: token }),
    put('team/2', { token: `${token}, ${token}` }),
    put('team/3', { authorization: `Bearer ${token}` }),
    put('other', { token: root }),
    assert.rejects(put('other', { token }), DENIED),
    assert.rejects(put('team/4', {}), EMPTY),
    assert.rejects(put('team/4', { token: 'x' }), INVALID),
    assert.rejects(put('team/4', { token: `${token.slice(0, -2)}AA` }), INVALID),
  ]);

  // A new password revokes all tokens that were issued for the old one.
  await access.setPassword('ada', 'new');
  await assert.rejects(put('team/1', { token }), INVALID);
  await assert.rejects(login('ada', 'a'), { code: 3, message: wrong });
  await put('team/1', { token: await login('ada', 'new') });
  await access.disableAuth();
});

test('[ETCD-30] a token is good at all nodes', async () => {
  await using cluster = await startCluster(() => ({ etcd: true }));
  const { access } = (await cluster.leader()).registry;
  await until('all members know users', async () =>
    access.addUser('root', { roles: ['root'], password: 'r' }).then(
      () => true,
      () => false,
    ),
  );
  await access.enableAuth();
  const clients = cluster.nodes.map((node) => new EtcdClient(node.address));
  const { token } = await clients[0]!.call('Authenticate', { name: 'root', password: 'r' });
  for (const client of clients) {
    await client.call('Put', { key: bytes('k') }, { token });
    client.close();
  }
});

test('[ETCD-30] a watch whose user has lost the right sends clients the reason', async () => {
  const { node, etcd } = both();
  const { access } = node.registry;
  await access.addUser('eve', { password: 'e' });
  await access.enableAuth();
  const { token } = await etcd.call('Authenticate', { name: 'eve', password: 'e' });
  const watch = async (headers: Record<string, string>): Promise<string> => {
    const watches = etcd.open('Watch', headers);
    watches.send({ create_request: { key: bytes('k') } });
    const { created, canceled, cancel_reason: reason } = await watches.next();
    assert.deepEqual([created, canceled], [true, true]);
    watches.cancel();
    return reason;
  };
  assert.match(await watch({ token }), /etcdserver: permission denied$/);
  assert.match(await watch({ token: 'x' }), /etcdserver: invalid auth token$/);
  assert.match(await watch({}), /etcdserver: user name is empty$/);
  await access.disableAuth();
});

test('[ETCD-30] a login waits while many passwords are being checked', async () => {
  const busy = new HoldfastError('overloaded', 'try again');
  const responses = [() => Promise.reject(busy), () => Promise.resolve('token')];
  const logins = { issueToken: () => responses.shift()!() };
  const client = { node: { logins }, headers: { at: () => ({}) } } as unknown as Client;
  const method = AUTH['Authenticate'] as UnaryMethod;
  const scope = {} as CallScope;
  assert.deepEqual(await method.handle(client, {}, 7_000, scope), { header: {}, token: 'token' });
  responses.push(() => Promise.reject(busy));
  await assert.rejects(method.handle(client, {}, 100, scope), { code: 'overloaded' });
});

test('[ETCD-30] who is gone before the token was checked gets no channel', async () => {
  const logins = { byToken: () => sleep(1, 7), msLeft: () => Infinity };
  const node = { logins, status: () => ({ id: 'a' }) };
  const visit = {
    channelsFor: () => assert.fail,
    left: () => undefined,
  } as unknown as AdmittedConnection;
  const common = { node, authors: { find: () => undefined } } as unknown as SharedByClients;
  const callers = new Callers(visit, new Socket(), common);
  const found = callers.find({ token: 'x' });
  callers.close();
  const { calls } = await found;
  await assert.rejects(
    calls.query('stats', { type: 'stats' }, 'local', 0),
    /the client has disconnected/,
  );
});
