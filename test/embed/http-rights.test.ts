/** Which HTTP requests see keys, and which change them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request as plainRequest, type RequestOptions } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const CA = pem('ca');
const FORWARDED = { 'x-forwarded-for': '192.0.2.1' };

let nodes: HoldfastNode[] = [];
let [plain, secure] = ['', ''];

before(async () => {
  [plain = '', secure = ''] = await freeAddresses(2);
  const tls = { ca: CA, cert: pem('a'), key: pem('a') };
  const options = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS };
  nodes = await Promise.all([
    Holdfast.start({
      ...options,
      advertise: 'Node-A.example:7400',
      store: new MemoryLogStore(),
      http: { listen: plain },
    }),
    Holdfast.start({ ...options, store: new MemoryLogStore(), http: { listen: secure }, tls }),
  ]);
  await Promise.all(nodes.map((node) => node.registry.put('k', 'v')));
});

after(() => Promise.all(nodes.map((node) => node.stop())));

type Headers = Readonly<Record<string, string>>;

/** Resolves to the status and the body. */
function ask(
  method: string,
  address: string,
  path: string,
  headers: Headers = {},
  more: RequestOptions & { readonly cert?: string; readonly key?: string } = {},
): Promise<[number, string]> {
  const [host = '', port = ''] = address.split(':');
  const options = { method, host, port, path, headers, agent: false, ...more };
  const send = address === secure ? tlsRequest : plainRequest;
  return new Promise((resolve, reject) => {
    const sent = send({ ...options, rejectUnauthorized: false }, (response) => {
      let body = '';
      response.on('data', (chunk) => (body += String(chunk)));
      response.on('end', () => resolve([response.statusCode ?? 0, body]));
    });
    sent.on('error', reject).end();
  });
}

const KEY = '/ui/key?key=k';

test('[HTTP-10] this machine sees keys, and a proxy on it does not', async () => {
  assert.match((await ask('GET', plain, KEY))[1], /"value":"v"/);
  const [status, reason] = await ask('GET', plain, KEY, FORWARDED);
  assert.equal(status, 403);
  assert.match(reason, /SSH tunnel/);
  for (const path of ['/livez', '/readyz', '/version', '/metrics']) {
    assert.equal((await ask('GET', plain, path, FORWARDED))[0], 200, path);
  }
});

test('[HTTP-10] proxies on this machine are recognised in several ways', async () => {
  const port = plain.split(':')[1];
  const foreign: readonly Headers[] = [
    { 'x-forwarded-proto': 'https' },
    { 'x-envoy-external-address': '192.0.2.1' },
    { host: `192.0.2.1:${port}` },
    { host: 'holdfast.example' },
  ];
  for (const headers of foreign) {
    const [status] = await ask('GET', plain, KEY, headers);
    assert.ok(status === 403 || status === 421, `${JSON.stringify(headers)}: ${status}`);
  }
  assert.match(await askOldStyle(KEY), /^HTTP\/1\.1 403 /);
  assert.match(await askOldStyle('/readyz'), /^HTTP\/1\.1 200 /);
});

/** Sends the request as nginx does by default. */
async function askOldStyle(path: string): Promise<string> {
  const [host, port] = plain.split(':');
  const socket = connect(Number(port), host);
  socket.write(`GET ${path} HTTP/1.0\r\nHost: ${plain}\r\nConnection: close\r\n\r\n`);
  return text(socket);
}

test('[HTTP-10] this machine may call the node by any of its names', async () => {
  const hosts = ['localhost', 'LOCALHOST.', '[::1]:7400', '0.0.0.0:7400', 'node-a.example.:7400'];
  for (const host of hosts) assert.equal((await ask('GET', plain, KEY, { host }))[0], 200, host);
});

test('[HTTP-11] a certificate of the authority sees keys from anywhere', async () => {
  const own = { cert: pem('web'), key: pem('web') };
  assert.equal((await ask('GET', secure, KEY, FORWARDED, own))[0], 200);
  assert.equal((await ask('GET', secure, KEY, { host: 'holdfast.service' }, own))[0], 200);
  assert.equal((await ask('GET', secure, KEY, FORWARDED))[0], 403);
  assert.equal((await ask('GET', secure, '/readyz', FORWARDED))[0], 200);
});

test('[HTTP-12] a page of another site neither sees nor changes keys', async () => {
  const foreign: readonly Headers[] = [
    { host: 'evil.example' },
    { host: plain, origin: 'http://evil.example' },
    { host: plain, origin: 'null' },
    { host: plain, 'sec-fetch-site': 'cross-site' },
  ];
  for (const headers of foreign) {
    for (const method of ['GET', 'DELETE']) {
      const [status] = await ask(method, plain, KEY, headers);
      assert.ok(
        status === 403 || status === 421,
        `${method} ${JSON.stringify(headers)}: ${status}`,
      );
    }
  }
  assert.equal((await nodes[0]!.registry.get('k'))?.text(), 'v');
  const own = { host: plain, origin: `http://${plain}`, 'sec-fetch-site': 'same-origin' };
  assert.equal((await ask('DELETE', plain, KEY, own))[0], 200);
  assert.equal(await nodes[0]!.registry.get('k'), undefined);
});
