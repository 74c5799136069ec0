/** Every route responds in HTTP/2 as it does in HTTP/1.1. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import {
  connect,
  type ClientHttp2Session,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { test, type TestContext } from 'node:test';
import { Holdfast, MemoryLogStore, type RegistryNodeOptions } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const TLS = { ca: pem('ca'), cert: pem('a'), key: pem('a') };

function optionsWith(more: Partial<RegistryNodeOptions>): RegistryNodeOptions {
  const common = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS, log: () => undefined };
  return { ...common, store: new MemoryLogStore(), http: true, ...more };
}

function sessionTo(t: TestContext, url: string, more: object = {}): ClientHttp2Session {
  const session = connect(url, { ca: TLS.ca, checkServerIdentity: () => undefined, ...more });
  t.after(() => session.destroy());
  return session.on('error', () => undefined);
}

async function ask(
  session: ClientHttp2Session,
  path: string,
  more: OutgoingHttpHeaders = {},
  body?: string,
): Promise<{ status: number; headers: IncomingHttpHeaders; text: string }> {
  const method = body === undefined ? 'GET' : 'POST';
  const stream = session.request({ ':path': path, ':method': method, ...more }).end(body);
  const headers = await new Promise<IncomingHttpHeaders>((resolve, reject) => {
    stream.on('response', resolve).on('error', reject);
    stream.on('close', () => reject(new Error(`no response for ${path}`)));
  });
  const text = Buffer.concat(await stream.toArray()).toString();
  return { status: Number(headers[':status']), headers, text };
}

for (const etcd of [true, false]) {
  test(`[HTTP-90] routes respond alike in both versions, with etcd: ${etcd}`, async (t) => {
    await using node = await Holdfast.start(optionsWith({ etcd }));
    await node.registry.put('k', 'v');
    const url = `http://${node.address}`;
    const session = sessionTo(t, url);
    for (const [path, body] of [
      ['/'],
      ['/livez'],
      ['/readyz?verbose'],
      ['/health'],
      ['/version'],
      ['/nothing'],
      ['/v3/kv/range'],
      ['/livez', ''],
      ['/v3/kv/range', `{"key":"aw=="${' '.repeat(600_000)}}`],
    ] as const) {
      const method = body === undefined ? 'GET' : 'POST';
      const old = await fetch(url + path, { method, body: body ?? null });
      const { status, headers, text } = await ask(session, path, {}, body);
      assert.deepEqual([status, text], [old.status, await old.text()], path);
      for (const name of ['content-type', 'content-security-policy', 'allow']) {
        assert.equal(headers[name] ?? null, old.headers.get(name), `${name} of ${path}`);
      }
    }
    assert.match((await ask(session, '/metrics')).text, /holdfast_/);
    assert.equal((await ask(session, '/ui/keys')).status, 200);
    const head = await ask(session, '/livez', { ':method': 'HEAD' });
    assert.deepEqual([head.headers['content-length'], head.text], ['3', '']);
    assert.equal((await ask(session, '/ui/keys', { ':authority': 'other.example' })).status, 421);
    assert.equal((await ask(session, '/ui/keys', { 'x-forwarded-for': '10.0.0.1' })).status, 403);
  });
}

test('[HTTP-90] probes in HTTP/2 reach a node that starts, and are no clients', async (t) => {
  const [a = '', b = ''] = await freeAddresses(2);
  const stop = new AbortController();
  const early = optionsWith({ listen: a, peers: { a, b }, etcd: true, signal: stop.signal });
  const aborted = assert.rejects(Holdfast.start(early), { code: 'aborted' });
  const statusAt = async (address: string, path: string): Promise<number> =>
    (await ask(sessionTo(t, `http://${address}`), path)).status;
  try {
    await until('it lives', async () => (await statusAt(a, '/livez').catch(() => 0)) === 200);
    assert.equal(await statusAt(a, '/readyz'), 503);
  } finally {
    stop.abort();
    await aborted;
  }
  const full = optionsWith({ etcd: true, serviceLimits: { maxClients: 1 } });
  await using node = await Holdfast.start(full);
  await node.registry.put('k', 'v');
  for (let i = 0; i < 3; i++) assert.equal(await statusAt(node.address, '/livez'), 200);
  const session = sessionTo(t, `http://${node.address}`);
  assert.equal((await ask(session, '/v3/kv/range', {}, '{"key":"aw=="}')).status, 200);
});

test('[HTTP-90] with TLS both ports prefer HTTP/2, and name a missing certificate', async (t) => {
  const [listen = ''] = await freeAddresses(1);
  await using node = await Holdfast.start(optionsWith({ tls: TLS, http: { listen }, etcd: true }));
  const offer = { ALPNProtocols: ['http/1.1', 'h2'] };
  for (const address of [listen, node.address]) {
    const session = sessionTo(t, `https://${address}`, { ...TLS, ...offer });
    assert.equal((await ask(session, '/version')).status, 200);
  }
  const { status, text } = await ask(sessionTo(t, `https://${node.address}`), '/');
  assert.equal(status, 403);
  assert.match(text, /your certificate .*\nInstall a client certificate/);
});

test('[HTTP-90] the cookie of a login may arrive in a header of its own', async (t) => {
  await using node = await Holdfast.start(optionsWith({}));
  const { access } = node.registry;
  await access.addUser('ada', { password: 'a long password', roles: ['root'] });
  await access.enableAuth();
  const session = sessionTo(t, `http://${node.address}`);
  assert.equal((await ask(session, '/ui/cluster')).status, 401);
  const login = JSON.stringify({ user: 'ada', password: 'a long password' });
  const { headers } = await ask(session, '/login', { 'content-type': 'application/json' }, login);
  const [own = ''] = headers['set-cookie']![0]!.split(';');
  assert.equal((await ask(session, '/ui/cluster', { cookie: ['a=b', own, 'c=d'] })).status, 200);
});

test('[HTTP2-1] a client may lower the size of its table of headers', async (t) => {
  await using node = await Holdfast.start(optionsWith({}));
  const session = sessionTo(t, `http://${node.address}`, { settings: { headerTableSize: 100 } });
  await once(session, 'localSettings');
  assert.equal((await ask(session, '/livez')).status, 200);
  session.settings({ headerTableSize: 0 });
  await once(session, 'localSettings');
  assert.equal((await ask(session, '/livez')).status, 200);
});
