/** Network clients log in at real nodes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import {
  connect,
  HoldfastError,
  type ConnectOptions,
  type HoldfastClient,
} from '../../src/client/index.ts';
import { passwordLogin, tokenLogin } from '../../src/client/auth/new-login.ts';
import { systemClientEnvironment } from '../../src/client/time/environment.ts';
import { decodeResult } from '../../src/protocol/index.ts';
import type { LoginMethod, Revision, RightsCommand } from '../../src/registry/index.ts';
import { until } from '../support/until.ts';
import { Asker, TestCluster } from './support/cluster.ts';
import { encoded } from './support/registry.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const ca = pem('ca');
const ANY = 0 as Revision;
const ROOT_ROLE = 1;

/** Nodes with a certificate each, where only users and nodes may do anything. */
let cluster: TestCluster;
let user = 0;
let password = 0;

before(async () => {
  cluster = await TestCluster.start((id) => ({
    tls: { ca, cert: pem(id), key: pem(id), clientCertificates: 'optional' },
  }));
  const { registry } = await cluster.leader();
  await until('the level is the newest', () => registry.view.level === NEWEST_LEVEL);
  const ops = { id: 0, name: 'ops', roles: [ROOT_ROLE], maxSessions: 0, writesPerSecond: 0 };
  user = await change({ type: 'putUser', at: ANY, user: ops });
  password = await putLogin(await passwordLogin('first'));
  await putLogin({ type: 'certificate', name: 'web' });
  await change({ type: 'setGuest', at: ANY, roles: [], secret: new Uint8Array(16) });
});

after(() => cluster[Symbol.asyncDispose]());

async function change(command: RightsCommand): Promise<number> {
  const asker = new Asker(await cluster.leader());
  const request = { type: 'propose', timeoutMs: 5_000, command: encoded(command) } as const;
  const response = await asker.ask(request);
  assert.ok(response.type === 'ok', JSON.stringify(response));
  const result = decodeResult(response.payload);
  assert.ok(result.type === 'rights', JSON.stringify(result));
  return result.id;
}

/** Makes a login of `ops`, in place of the one with the id `replaced`. */
function putLogin(method: LoginMethod, replaced = 0): Promise<number> {
  return change({ type: 'putLogin', at: ANY, login: { id: replaced, user, endsAt: 0, method } });
}

/** @param certificate the name of its file; '' to come without one */
function client(options: Partial<ConnectOptions>, certificate = ''): Promise<HoldfastClient> {
  const pair = certificate === '' ? {} : { cert: pem(certificate), key: pem(certificate) };
  const endpoints = [...cluster.servers.values()].map((server) => server.address);
  return connect({ endpoints, tls: { ca, ...pair }, requestTimeout: '20s', ...options });
}

async function textOf({ registry }: HoldfastClient, key: string): Promise<string | undefined> {
  return (await registry.get(key))?.text();
}

async function failure(call: Promise<unknown>): Promise<HoldfastError> {
  const error: unknown = await call.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof HoldfastError, `it should fail: ${String(error)}`);
  return error;
}

test('[API-526] a client logs in at each leader, and hashes its password once', async () => {
  let asked = 0;
  const secret = async (): Promise<string> => {
    asked += 1;
    return await Promise.resolve('first');
  };
  await using one = await client({ user: 'ops', password: secret });
  await one.registry.put('a', '1');
  const first = (await cluster.leader()).node.id;
  await one.transfer();
  await until('another node leads', () => {
    const leaders = [...cluster.servers.values()].map(({ node }) => node.status().leader);
    return leaders.every((id) => id !== undefined && id !== first);
  });
  await one.registry.put('a', '2');
  assert.equal(await textOf(one, 'a'), '2');
  assert.equal(asked, 1);
});

test('[API-527] a client whose login has ended logs in with the new password', async () => {
  let present = 'first';
  await using one = await client({ user: 'ops', password: () => present });
  await using fixed = await client({ user: 'ops', password: 'first' });
  await one.registry.put('b', '1');
  await fixed.registry.put('b', '2');
  present = 'second';
  password = await putLogin(await passwordLogin('second'), password);
  await one.registry.put('b', '3');
  const error = await failure(fixed.registry.put('b', '4'));
  assert.deepEqual([error.code, error.outcome], ['not-logged-in', 'not-applied']);
  assert.equal(await textOf(one, 'b'), '3');
});

test('[API-528] who cannot log in learns why at once, and what to do', async () => {
  const { method, textFor } = tokenLogin(systemClientEnvironment);
  const login = await putLogin(method);
  const token = textFor(login);
  {
    await using one = await client({ token });
    await one.registry.put('c', '1');
  }
  await change({ type: 'dropLogin', at: ANY, id: login });
  const cases: readonly (readonly [Partial<ConnectOptions>, RegExp])[] = [
    [{ user: 'ops', password: 'wrong' }, /no user 'ops' with this password.*holdfast user/],
    [{ user: 'nobody', password: 'first' }, /no user 'nobody' with this password/],
    [{ token }, /token \d+ is unknown, expired or revoked: create a new one/],
  ];
  for (const [options, why] of cases) {
    const error = await failure(client(options));
    assert.deepEqual([error.code, error.outcome], ['not-logged-in', 'not-applied']);
    assert.match(error.message, why);
  }
  const damaged = await failure(client({ token: token.slice(0, -1) }));
  assert.equal(damaged.code, 'invalid-argument');
  assert.ok(!damaged.message.includes(token.slice(10, -1)));
});

test('[API-529] certificates of users and of members log in, others do not', async () => {
  for (const name of ['web', 'a']) {
    await using one = await client({}, name);
    await one.registry.put('d', name);
    assert.equal(await textOf(one, 'd'), name);
  }
  for (const name of ['d', '']) {
    await using guest = await client({}, name);
    assert.match((await failure(guest.registry.get('d'))).code, /denied|not-logged-in/);
    assert.match((await failure(guest.registry.put('d', '1'))).code, /denied|not-logged-in/);
  }
});

test('[SM-152] a node that was removed loses its rights on open connections, too', async () => {
  const leader = await cluster.leader();
  const id = leader.node.id === 'c' ? 'b' : 'c';
  const { address } = leader;
  await using one = await client({ endpoints: [address] }, id);
  await one.registry.put('m', '1');
  const watching = (async (): Promise<void> => {
    for await (const _ of one.registry.watch({ prefix: 'm' }));
  })();
  await leader.node.changeMembership({ type: 'remove', id: id as typeof leader.node.id });
  assert.match((await failure(watching)).code, /denied|not-logged-in/);
  assert.match((await failure(one.registry.put('m', '2'))).code, /denied|not-logged-in/);
});
