/** What each user sees over HTTP once guests have no rights. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent, request as tlsRequest } from 'node:https';
import { after, before, test } from 'node:test';
import { ROUTES } from '../../src/gateways/http/routes.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { startCluster, type TestCluster } from './support/cluster.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const CA = pem('ca');
/** The header of a request from another machine that comes through a proxy. */
const ELSEWHERE = { 'x-forwarded-for': '192.0.2.1' };
const PASSWORD = 'päss';

let cluster: TestCluster;
/** A follower, which has to ask the leader for some of the data. */
let follower: HoldfastNode;
let leader: HoldfastNode;

before(async () => {
  cluster = await startCluster((id) => ({
    http: true,
    settings: {},
    tls: {
      ca: CA,
      cert: pem(id),
      key: pem(id),
      peerCertificates: 'id',
      clientCertificates: 'optional',
    },
  }));
  leader = await cluster.leader();
  follower = cluster.nodes.find((node) => node !== leader)!;
  const { access } = leader.registry;
  await until('all members know users', async () =>
    access.addUser('ops', { roles: ['root'], password: PASSWORD }).then(
      () => true,
      () => false,
    ),
  );
  await access.addRole('jobs');
  await access.grant('jobs', { to: ['read', 'write'], prefix: 'jobs/' });
  await access.grant('jobs', { to: 'read', prefix: 'teams/a/' });
  await access.grant('jobs', { to: 'read', key: 'rate' });
  await access.addUser('ada', { roles: ['jobs'], password: PASSWORD, certificate: 'web' });
  await access.addUser('nobody', { password: PASSWORD });
  for (const key of ['jobs/1', 'jobs/2', 'rate', 'secret/1', 'teams/a/1', 'teams/b/1']) {
    await leader.registry.put(key, `value of ${key}`);
  }
});

/** Saves most handshakes. */
const agent = new Agent({ keepAlive: true });

after(async () => {
  agent.destroy();
  await cluster[Symbol.asyncDispose]();
});

// The responses are compared with values, so their types would add nothing.
// oxlint-disable-next-line typescript/no-explicit-any
type Json = any;

interface Reply {
  readonly status: number;
  readonly text: string;
  /** The cookie as a browser would send it back. */
  readonly cookie: string;
  readonly setCookie: string;
  readonly json: Json;
}

interface Asked {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly certificate?: string;
  readonly node?: HoldfastNode;
}

function ask(route: string, { headers = {}, body, certificate, node }: Asked = {}): Promise<Reply> {
  const [method = '', path = ''] = route.split(' ');
  const [host = '', port = ''] = (node ?? follower).address.split(':');
  const shown = certificate === undefined ? {} : { cert: pem(certificate), key: pem(certificate) };
  const options = { method, host, port, path, headers, agent, ...shown };
  return new Promise((resolve, reject) => {
    const sent = tlsRequest({ ...options, rejectUnauthorized: false }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => {
        const { statusCode: status = 0, headers: received } = response;
        const [setCookie = ''] = received['set-cookie'] ?? [];
        const json: unknown = text.startsWith('{') ? JSON.parse(text) : undefined;
        resolve({ status, text, setCookie, cookie: setCookie.split(';')[0]!, json });
      });
    });
    sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
  });
}

function basic(user: string, password = PASSWORD): Readonly<Record<string, string>> {
  const text = Buffer.from(`${user}:${password}`).toString('base64');
  return { authorization: `Basic ${text}` };
}

async function enter(user: string, password = PASSWORD, node = follower): Promise<Reply> {
  return await ask('POST /login', { body: { user, password }, node });
}

test('[HTTP-30] while guests have all rights, no client has to log in', async () => {
  assert.equal((await ask('GET /ui/key?key=secret/1')).status, 200);
  assert.equal((await ask('GET /ui/key?key=secret/1', { headers: ELSEWHERE })).status, 403);
  // A header that is meant for another server, such as a proxy, causes no rejection.
  assert.equal((await ask('GET /ui/keys', { headers: basic('x', 'y') })).status, 200);
  assert.equal((await ask('GET /ui/cluster')).json.user, undefined);
  await leader.registry.access.enableAuth();
  await until('the follower knows that access is closed', async () => {
    return (await ask('GET /ui/cluster')).status === 401;
  });
});

/** The status for guests, for a user without rights, and for one who may read and write `jobs/`. */
const NEEDS: Readonly<Record<string, readonly [number, number, number]>> = {
  'GET /': [200, 200, 200],
  'GET /livez': [200, 200, 200],
  'GET /readyz': [200, 200, 200],
  'GET /health': [200, 200, 200],
  'GET /version': [200, 200, 200],
  'GET /metrics': [200, 200, 200],
  'POST /login': [400, 400, 400],
  'GET /ui/cluster': [401, 200, 200],
  'GET /ui/pulse': [401, 200, 200],
  'GET /ui/timeline': [200, 200, 200],
  'GET /ui/changes': [401, 403, 200],
  'GET /ui/locks': [401, 403, 200],
  'GET /ui/sessions': [401, 403, 403],
  'GET /ui/keys': [401, 403, 200],
  'GET /ui/key': [401, 403, 200],
  'GET /ui/machine': [401, 403, 403],
  'GET /ui/queue': [401, 403, 403],
  'PUT /ui/dead-letter': [401, 403, 403],
  'PUT /ui/broken-lock': [401, 403, 403],
  'PUT /ui/key': [401, 403, 200],
  'DELETE /ui/key': [401, 403, 200],
  'POST /logout': [200, 200, 200],
};

test('[HTTP-31] each route takes its rights once guests have none', async () => {
  assert.deepEqual(Object.keys(NEEDS).toSorted(), [...ROUTES.keys()].toSorted());
  const principals = [{}, { headers: basic('nobody') }, { headers: basic('ada') }];
  const found: Record<string, readonly number[]> = {};
  for (const route of Object.keys(NEEDS)) {
    const ofKey = route.endsWith('/key') && !route.startsWith('PUT') ? '?key=jobs/new' : '';
    const ofWork = route.endsWith('/queue') ? '?queue=jobs' : '?machine=jobs&part=timers';
    const query = /\/(?:machine|queue)$/.test(route) ? ofWork : ofKey;
    const letter = { machine: 'jobs', id: '1/0', action: 'retry' };
    const lock = { name: 'jobs/lock', token: 1, reason: '' };
    const body = route.startsWith('PUT') ? { key: 'jobs/new', value: '1', ...letter, ...lock } : {};
    const more = /^(?:GET|DELETE)/.test(route) ? {} : { body };
    const responses = principals.map((principal) =>
      ask(`${route}${query}`, { ...principal, ...more }),
    );
    found[route] = (await Promise.all(responses)).map(({ status }) => status);
  }
  assert.deepEqual(found, NEEDS);
});

test('[HTTP-32] a password gives a cookie that holds at all nodes, until logout', async () => {
  const wrong = await enter('ada', 'wrong');
  assert.equal(wrong.status, 401);
  assert.match(wrong.text, /there is no user 'ada' with this password/);
  const { status, cookie, setCookie } = await enter('ada');
  assert.equal(status, 200);
  assert.match(setCookie, /; Max-Age=43200; HttpOnly; SameSite=Strict; Secure$/);
  const headers = { cookie: `other=1; ${cookie}` };
  for (const node of cluster.nodes) {
    const { json } = await ask('GET /ui/cluster', { headers, node });
    assert.deepEqual(json.user, {
      name: 'ada',
      canLogOut: true,
      sees: ['jobs/', 'rate', 'teams/a/'],
    });
  }
  assert.equal((await enter('ada')).cookie, cookie);
  const left = await ask('POST /logout', { headers });
  assert.match(left.setCookie, /=; Path=\/; Max-Age=0;/);
  for (const node of cluster.nodes) {
    await until('the login has ended there', async () => {
      return (await ask('GET /ui/cluster', { headers, node })).status === 401;
    });
  }
  assert.notEqual((await enter('ada')).cookie, cookie);
  const stale = await ask('GET /ui/cluster', { headers });
  assert.match(stale.text, /your credential expired or was revoked/);
  assert.match(stale.setCookie, /Max-Age=0;/);
});

test('[HTTP-33] lists show what a user may read, and no result of another user', async () => {
  const headers = basic('ada');
  const [all, own] = await Promise.all([
    ask('GET /ui/keys?fold=/', { headers: basic('ops') }),
    ask('GET /ui/keys?fold=/', { headers }),
  ]);
  const folders = [
    { prefix: 'jobs/', count: 2 },
    { prefix: 'secret/', count: 1 },
    { prefix: 'teams/', count: 2 },
  ];
  assert.deepEqual(all.json.folders, folders);
  assert.deepEqual(own.json.folders, [folders[0], { prefix: 'teams/', count: 1 }]);
  assert.deepEqual(
    own.json.keys.map((one: { key: string }) => one.key),
    ['rate'],
  );
  const names = async (path: string): Promise<string[]> => {
    const { json } = await ask(`GET /ui/${path}`, { headers });
    return (json.keys ?? json.changes).map(({ key }: { key: string }) => key);
  };
  assert.deepEqual(await names('keys?search=1'), ['jobs/1', 'teams/a/1']);
  assert.deepEqual(await names('keys?prefix=teams/'), ['teams/a/1']);
  const first = await ask('GET /ui/keys?limit=2', { headers });
  assert.deepEqual(await names(`keys?limit=9&after=${first.json.next}`), ['rate', 'teams/a/1']);
  const changed = await names('changes');
  assert.ok(changed.includes('teams/a/1') && changed.includes('jobs/1'));
  assert.ok(!changed.some((key) => key.startsWith('secret') || key.startsWith('teams/b')));
  const rejected = await ask('GET /ui/keys?prefix=secret/', { headers });
  assert.equal(rejected.status, 403);
  assert.match(rejected.text, /read .*secret\//);
});

async function locksFor(user: string): Promise<Json> {
  return (await ask('GET /ui/locks', { headers: basic(user) })).json.locks;
}

test('[HTTP-33] a follower asks the leader for the user, and shows no more', async () => {
  await using own = await leader.registry.acquire('jobs/nightly');
  await using other = await leader.registry.acquire('secret/nightly');
  const [shown, ...others] = await locksFor('ada');
  assert.deepEqual([shown.name, others.length], [own.name, 0]);
  const [holder] = shown.holders;
  assert.ok(holder.remainingMs > 0);
  // Seeing the holder's client requires the right to see sessions.
  assert.equal(holder.client, undefined);
  // With a token the follower needs no rights of its own to ask.
  const { cookie } = await enter('ada');
  const { json } = await ask('GET /ui/locks', { headers: { cookie } });
  assert.ok(json.locks[0].holders[0].remainingMs > 0);
  const one = await ask(`GET /ui/locks?name=${other.name}`, { headers: basic('ada') });
  assert.equal(one.status, 403);
  const all = await locksFor('ops');
  assert.equal(all[1].name, other.name);
  assert.equal(typeof all[0].holders[0].client.name, 'string');
});

test('[HTTP-34] a certificate or a token logs in, too, and with TLS from anywhere', async () => {
  const path = 'GET /ui/key?key=jobs/1';
  const { token } = await leader.registry.access.createToken('ada');
  const bearer = { authorization: `Bearer ${token}` };
  assert.equal((await ask(path, { headers: { ...ELSEWHERE, ...bearer } })).status, 200);
  assert.equal((await ask(path, { headers: { ...ELSEWHERE, ...basic('ada') } })).status, 200);
  assert.equal((await ask(path, { headers: ELSEWHERE })).status, 401);
  assert.equal((await ask(path, { certificate: 'web' })).status, 200);
  assert.equal((await ask('GET /ui/key?key=secret/1', { certificate: 'web' })).status, 403);
  assert.equal((await ask('GET /ui/key?key=secret/1', { certificate: 'a' })).status, 200);
  for (const authorization of ['Bearer x', 'Digest x', 'Basic x']) {
    const { status } = await ask(path, { headers: { authorization } });
    assert.ok(status === 400 || status === 401, `${authorization}: ${status}`);
  }
  const foreign = { origin: 'https://evil.example' };
  const body = { user: 'ada', password: PASSWORD };
  assert.equal((await ask('POST /login', { headers: foreign, body })).status, 403);
});
