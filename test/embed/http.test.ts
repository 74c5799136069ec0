/** HTTP on a node's port and on a port of its own: probes, their rights, and their end. */
import assert from 'node:assert/strict';
import { connect as connectSocket } from 'node:net';
import { afterEach, test } from 'node:test';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../src/index.ts';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { connect, statusOf } from '../../src/client/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const nodes: HoldfastNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function start(options: Partial<RegistryNodeOptions> = {}): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  const listen = '127.0.0.1:0';
  const node = await Holdfast.start({ id: 'a', listen, store, settings: SETTINGS, ...options });
  nodes.push(node);
  return node;
}

/** `gate` resolves when `go` is called. */
function closedGate(): { readonly gate: Promise<void>; readonly go: () => void } {
  let open: (() => void) | undefined;
  const gate = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { gate, go: () => open?.() };
}

async function get(address: string, path: string): Promise<[number, string]> {
  const response = await fetch(`http://${address}${path}`, { headers: { connection: 'close' } });
  return [response.status, await response.text()];
}

test('[HTTP-1] a node serves probes on its own port, beside its peers and clients', async () => {
  const { address, registry } = await start({ http: true });
  await registry.put('k', 'v');
  assert.deepEqual(await get(address, '/livez'), [200, 'ok\n']);
  assert.deepEqual(await get(address, '/readyz'), [200, 'ok\n']);
  assert.match((await get(address, '/readyz?verbose'))[1], /^\[\+\]member ok\n\[\+\]leader ok\n/);
  assert.deepEqual(await get(address, '/health'), [200, '{"health":"true","reason":""}']);
  const version = JSON.parse((await get(address, '/version'))[1]) as Record<string, unknown>;
  assert.match(String(version['etcdcluster']), /^3\.\d+\.\d+$/);
  assert.equal(version['level'], NEWEST_LEVEL);
  assert.deepEqual(await get(address, '/nothing'), [404, 'there is no /nothing here\n']);
  assert.match((await get(address, '/v3/kv/put'))[1], /clients of etcd use .* `etcd` is on/);
});

test('[HTTP-26] probes and metrics are there without the live page', async () => {
  const own = { listen: (await freeAddresses(1))[0]!, page: false };
  for (const http of [{ page: false }, own]) {
    const node = await start({ http });
    await node.registry.put('k', 'v');
    const address = 'listen' in http ? http.listen : node.address;
    for (const path of ['/livez', '/readyz', '/metrics']) {
      assert.equal((await get(address, path))[0], 200, path);
    }
    for (const path of ['/', '/ui/cluster', '/ui/keys']) {
      const [status, reason] = await get(address, path);
      assert.equal(status, 404, path);
      assert.match(reason, /live page is turned off by --http-page/);
    }
  }
  const { address } = await start({ http: { page: true } });
  assert.equal((await get(address, '/'))[0], 200);
  await assert.rejects(start({ http: {} }), /http: .*or { page: false }/);
});

test('[HTTP-2] a node that waits for the initial members is live, but not ready', async () => {
  const [listen = '', other = ''] = await freeAddresses(2);
  const abort = new AbortController();
  const peers = { a: listen, b: other };
  const starting = start({ listen, peers, http: true, signal: abort.signal });
  const isUp = (): Promise<boolean> => get(listen, '/livez').then(Boolean, () => false);
  await until('it answers', isUp);
  assert.deepEqual(await get(listen, '/livez'), [200, 'ok\n']);
  const [status, reason] = await get(listen, '/readyz');
  assert.equal(status, 503);
  assert.match(reason, /waits for the other initial members/);
  abort.abort();
  await assert.rejects(starting, { code: 'aborted' });
  await assert.rejects(get(listen, '/livez'));
});

test('[HTTP-2] a start can be aborted while the port for HTTP opens', async () => {
  const [listen = '', other = '', http = ''] = await freeAddresses(3);
  const abort = new AbortController();
  const machine = defineStateMachine({
    command: ofType<number>(),
    state: () => ({}),
    apply: (_state, command) => command,
  });
  const starting = Holdfast.start({
    id: 'a',
    listen,
    peers: { a: listen, b: other },
    store: new MemoryLogStore(),
    stateMachine: machine.create(),
    http: { listen: http },
    signal: abort.signal,
    log: (_level, line) => {
      if (line.includes('serves HTTP')) abort.abort();
    },
  });
  await assert.rejects(starting, { code: 'aborted' });
  await assert.rejects(get(http, '/livez'));
});

test('[HTTP-2] a node whose store takes long to open lives, and says so', async () => {
  const [listen = ''] = await freeAddresses(1);
  const store = new MemoryLogStore();
  const open = store.open.bind(store);
  const { gate, go } = closedGate();
  store.open = (options) => gate.then(() => open(options));
  const starting = start({ listen, store, http: true });
  await until('it answers', () => get(listen, '/livez').then(Boolean, () => false));
  const [status, reason] = await get(listen, '/readyz');
  assert.equal(status, 503);
  assert.match(reason, /it is opening its store and reading its log/);
  const [reported] = await statusOf({ endpoints: [listen] });
  assert.match(String(reported?.error), /still opening its store/);
  const connecting = connect({ endpoints: [listen] });
  go();
  const node = await starting;
  assert.equal(node.status().unhealthy, undefined);
  const client = await connecting;
  assert.equal((await client.registry.put('k', 'v')).text(), 'v');
  await client.close();
});

test('[HTTP-2] a node that restores its state lives, and says how far it is', async () => {
  const [listen = ''] = await freeAddresses(1);
  const store = new MemoryLogStore();
  const options = { listen, store, http: true, settings: { ...SETTINGS, snapshotEveryEntries: 5 } };
  const before = await start(options);
  for (let i = 0; i < 10; i++) await before.registry.put('k', `${i}`);
  await until('it has a snapshot', () => before.status().snapshotIndex > 0);
  await before.stop();
  const open = store.openSnapshot.bind(store);
  const { gate, go } = closedGate();
  store.openSnapshot = () => gate.then(open);
  const starting = start(options);
  await until('it answers', () => get(listen, '/livez').then(Boolean, () => false));
  const [status, reason] = await get(listen, '/readyz');
  assert.equal(status, 503);
  assert.match(reason, /it is restoring its state from a snapshot: 0%/);
  go();
  const after = await starting;
  assert.equal((await after.registry.get('k'))?.text(), '9');
});

test('[HTTP-7] a probe can leave out a condition', async () => {
  const [listen = '', other = ''] = await freeAddresses(2);
  const peers = { a: listen, b: other };
  const pair = [start({ listen, peers, http: true }), start({ id: 'b', listen: other, peers })];
  const [, second] = await Promise.all(pair);
  await until('it is ready', async () => (await get(listen, '/readyz'))[0] === 200);
  await second!.stop();
  await until('the leader is missed', async () => (await get(listen, '/readyz'))[0] === 503);
  assert.deepEqual(await get(listen, '/readyz?exclude=leader'), [200, 'ok\n']);
  assert.equal((await get(listen, '/health?serializable=false'))[0], 503);
  assert.equal((await get(listen, '/health?exclude=NOSPACE&serializable=true'))[0], 200);
});

test('[HTTP-3] HTTP can have a port of its own, and is off unless asked for', async () => {
  const [listen = ''] = await freeAddresses(1);
  const { address, registry } = await start({ http: { listen } });
  await registry.put('k', 'v');
  assert.deepEqual(await get(listen, '/readyz'), [200, 'ok\n']);
  await assert.rejects(get(address, '/readyz'));
  await nodes.pop()!.stop();
  await assert.rejects(get(listen, '/readyz'));
  await assert.rejects(start({ http: { listen: 'nowhere' } }), { code: 'invalid-argument' });
  for (const same of [listen, listen.replace('127.0.0.1', '0.0.0.0')]) {
    await assert.rejects(start({ listen, http: { listen: same } }), /for HTTP on the same port/);
  }
});

test('[HTTP-4] a request may arrive byte by byte', async () => {
  const { address } = await start({ http: true });
  const port = Number(address.split(':')[1]);
  const request = 'HEAD /livez HTTP/1.1\r\nhost: here\r\nconnection: close\r\n\r\n';
  const socket = connectSocket({ port, host: '127.0.0.1', noDelay: true });
  let response = '';
  socket.on('data', (chunk) => (response += String(chunk)));
  for (const byte of request) {
    await new Promise<void>((resolve) => socket.write(byte, () => setImmediate(resolve)));
  }
  await new Promise((resolve) => socket.once('close', resolve));
  assert.match(response, /^HTTP\/1\.1 200 OK\r\n/);
});

test('[HTTP-25] methods and addresses are taken as balancers and proxies send them', async () => {
  const { address } = await start({ http: true });
  const ask = async (line: string): Promise<string> => {
    const socket = connectSocket(Number(address.split(':')[1]), '127.0.0.1');
    socket.end(`${line} HTTP/1.1\r\nHost: ${address}\r\nConnection: close\r\n\r\n`);
    const pieces: Buffer[] = [];
    for await (const piece of socket) pieces.push(piece as Buffer);
    return Buffer.concat(pieces).toString();
  };
  assert.match(await ask(`GET http://${address}/livez`), /^HTTP\/1\.1 200 [^]*\r\n\r\nok\n$/);
  assert.match(await ask('OPTIONS *'), /^HTTP\/1\.1 200 [^]*\r\nallow: GET, HEAD, /);
  assert.match(await ask('OPTIONS /readyz'), /^HTTP\/1\.1 200 [^]*\r\nallow: GET, HEAD, OPTIONS\r/);
  assert.match(await ask('PUT /livez'), /^HTTP\/1\.1 405 [^]*\r\nallow: GET, HEAD, OPTIONS\r/);
  assert.match(await ask('GET ftp://x/livez'), /^HTTP\/1\.1 400 /);
});
