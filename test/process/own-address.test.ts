/** The addresses on which a node listens. `test:network` checks them with real routes. */
import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import dns from 'node:dns';
import { EventEmitter, once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { createConnection, isIP, type Socket } from 'node:net';
import os, { constants } from 'node:os';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, Holdfast, MemoryLogStore, type StateMachine } from '../../src/index.ts';
import { clientOn } from '../../src/server/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { skipFileWithout } from '../support/tools.ts';
import { until } from '../support/until.ts';

skipFileWithout('a second loopback address');
skipFileWithout('IPv6 on loopback');

/** Stands in for another machine: it is 127.0.0.9, in a form that a node does not take for that. */
const ELSEWHERE = '::ffff:7f00:9';
/** Stands in for the interface that leads there. */
const OUTWARD = '127.0.0.3';
/** A loopback address that this machine seems to lack. */
const ABSENT = '127.0.0.8';
const HOSTS = new Map([
  ['debian.test', ['127.0.1.1']],
  ['private.test', ['127.0.0.2']],
  ['other.test', [ELSEWHERE]],
  ['both.test', [ABSENT, '::1', '127.0.0.1']],
]);

async function lookup(host: string): Promise<dns.LookupAddress[]> {
  if (host === 'down.test' && !HOSTS.has(host)) {
    throw Object.assign(new Error('getaddrinfo EAI_AGAIN'), { code: 'EAI_AGAIN' });
  }
  const found = isIP(host) === 0 ? HOSTS.get(host) : [host];
  if (found === undefined) throw new Error(`getaddrinfo ENOTFOUND ${host}`);
  return found.map((address) => ({ address, family: isIP(address) }));
}
const systemLookup = dns.lookup;
Reflect.set(dns.promises, 'lookup', lookup);
Reflect.set(dns, 'lookup', (host: string, ...rest: unknown[]) => {
  if (isIP(host) !== 0) Reflect.apply(systemLookup, dns, [host, ...rest]);
});
Reflect.set(dgram, 'createSocket', () => {
  const socket = new EventEmitter();
  return Object.assign(socket, {
    connect: () => setImmediate(() => socket.emit('connect')),
    address: () => ({ address: OUTWARD }),
    close: () => {},
  });
});
/** Stands in for the machine's address in a private network. A port binds `OUTWARD` instead. */
const PRIVATE = '10.0.0.3';
let interfaces = {};
Reflect.set(os, 'networkInterfaces', () => interfaces);
syncBuiltinESMExports();

type Bind = (this: unknown, ip: string, ...rest: unknown[]) => number;
type Binding = (name: string) => { TCP: { prototype: { bind: Bind; bind6: Bind } } };
const tcp = (Reflect.get(process, 'binding') as Binding)('tcp_wrap').TCP.prototype;
const { bind } = tcp;
tcp.bind = function (ip, ...rest) {
  if (ip === ABSENT) return -constants.errno.EADDRNOTAVAIL;
  if (ip === PRIVATE) return bind.call(this, OUTWARD, ...rest);
  return bind.call(this, ip === '0.0.0.0' ? '127.0.0.1' : ip, ...rest);
};

const freePort = async () => Number((await freeAddresses(1))[0]!.split(':')[1]);

async function accepts(host: string, port: number): Promise<boolean> {
  const socket = createConnection({ host, port });
  const [result] = await Promise.allSettled([once(socket, 'connect')]);
  socket.destroy();
  return result.status === 'fulfilled';
}

const idle = (): Uint8Array => new Uint8Array();
async function* snapshot(): AsyncGenerator<Uint8Array> {
  yield idle();
}
const stateMachine = { apply: idle, query: idle, snapshot, restore: idle };
const KINDS = {
  'a fixed peer': (a: string, b: string) => ({ id: 'a', peers: { a, b } }),
  'a state machine node': (a: string, b: string) => ({
    id: 'a',
    peers: { a, b },
    stateMachine: stateMachine as unknown as StateMachine,
  }),
  'a replica': (a: string, b: string) => ({ discover: [a, b] }),
};

/** Begins a start that waits for a second node, and aborts it on disposal. */
async function waitingNode(host: string, other: string, kind: (a: string, b: string) => object) {
  const port = await freePort();
  const warnings: string[] = [];
  const abort = new AbortController();
  const starting = Holdfast.start({
    ...(kind(`${host}:${port}`, `${other}:${await freePort()}`) as { id: string }),
    store: new MemoryLogStore(),
    insecure: true,
    signal: abort.signal,
    log: (level, line) => void (level === 'warn' && /loopback/.test(line) && warnings.push(line)),
  }).then((node) => node.stop());
  await until('the port is open', () => accepts(HOSTS.get(host)!.at(-1)!, port));
  const stop = async (): Promise<void> => {
    abort.abort();
    await starting.catch(({ code }) => assert.equal(code, 'aborted'));
  };
  return { port, warnings, [Symbol.asyncDispose]: stop };
}

for (const [name, kind] of Object.entries(KINDS)) {
  void test(`[NET-70] ${name} on 127.0.1.1 also listens towards the others`, async () => {
    await using node = await waitingNode('debian.test', 'other.test', kind);
    await until('it listens there', () => accepts(OUTWARD, node.port));
    assert.equal(await accepts('127.0.0.4', node.port), false);
    assert.deepEqual(node.warnings, []);
    await node[Symbol.asyncDispose]();
    assert.equal(await accepts(OUTWARD, node.port), false);
  });

  void test(`[NET-70] ${name} stays on loopback if the others are there`, async () => {
    await using node = await waitingNode('debian.test', 'private.test', kind);
    await sleep(100);
    assert.deepEqual([await accepts(OUTWARD, node.port), node.warnings], [false, []]);
  });

  void test(`[REPLICA-113] ${name} with a name on other loopback addresses warns`, async () => {
    await using node = await waitingNode('private.test', 'other.test', kind);
    await until('it warns', () => node.warnings.length > 0);
    assert.match(node.warnings[0]!, /private\.test on the loopback address 127\.0\.0\.2.*\[::\]:/);
    assert.equal(await accepts(OUTWARD, node.port), false);
  });
}

void test('[REPLICA-113] a name that is not on loopback gives no warning', async () => {
  await using node = await waitingNode('other.test', 'debian.test', KINDS['a replica']);
  await sleep(100);
  assert.deepEqual(node.warnings, []);
});

const joining = (listen: string) => ({ id: 'a', listen, peers: {} });
const at = (...all: string[]) => all.map((address) => ({ address, family: 'IPv4' }));

void test('[REPLICA-113] a joining node on 127.0.1.1 guesses no address, and warns', async () => {
  // `OUTWARD` counts as a public address here.
  for (const eth0 of [at(OUTWARD), at(PRIVATE, OUTWARD)]) {
    interfaces = { eth0 };
    await using node = await waitingNode('debian.test', '', joining);
    await until('it warns', () => node.warnings.length > 0);
    assert.match(node.warnings[0]!, /and advertise to debian\.test:/);
    assert.equal(await accepts(OUTWARD, node.port), false);
  }
});

void test("[NET-70] a joining node listens on the machine's only, private address", async () => {
  interfaces = { eth0: at(PRIVATE), docker0: at(ABSENT) };
  await using node = await waitingNode('debian.test', '', joining);
  await until('it listens there', () => accepts(OUTWARD, node.port));
});

void test('[NET-70] the port opens before the names of the others resolve', async () => {
  await using node = await waitingNode('debian.test', 'late.test', KINDS['a fixed peer']);
  assert.equal(await accepts(OUTWARD, node.port), false);
  HOSTS.set('late.test', [ELSEWHERE]);
  await until('it listens towards them', () => accepts(OUTWARD, node.port));
});

function startAlone(options: { listen: string; advertise?: string; http?: { listen: string } }) {
  const store = new MemoryLogStore();
  return Holdfast.start({ id: 'a', store, insecure: true, log: () => {}, ...options });
}

void test('[NET-71] a port serves each local address of its name', async () => {
  const [port, probes] = [await freePort(), await freePort()];
  const http = { listen: `both.test:${probes}` };
  await using _ = await startAlone({ listen: `both.test:${port}`, http });
  for (const host of ['[::1]', '127.0.0.1']) {
    await using client = await connect({ endpoints: [`${host}:${port}`] });
    await client.registry.put('k', host);
    assert.equal((await fetch(`http://${host}:${probes}/livez`)).status, 200);
  }
  await assert.rejects(startAlone({ listen: `both.test:${port}` }), { code: 'address-in-use' });
});

void test('[NET-72] 0.0.0.0 gains IPv6 only if the node has no IPv4 address', async () => {
  const port = await freePort();
  const listen = `0.0.0.0:${port}`;
  HOSTS.set('dual.test', ['::1', '127.0.0.1']);
  {
    await using _ = await startAlone({ listen, advertise: `dual.test:${port}` });
    assert.equal(await accepts('::1', port), false);
  }
  await using _ = await startAlone({ listen, advertise: `[::1]:${port}` });
  await until('it listens on IPv6', () => accepts('::1', port));
});

void test('[NET-72] [::] serves IPv4 on a kernel without IPv6', async (t) => {
  t.mock.method(tcp, 'bind6', () => -constants.errno.EAFNOSUPPORT);
  await using node = await startAlone({ listen: '[::]:0', advertise: '127.0.0.1:0' });
  await using client = await connect({ endpoints: [node.address] });
  await client.registry.put('k', 'v');
});

void test('[NET-72] a client of [::] is recorded with its plain IPv4 address', () => {
  const socket = { remoteAddress: '::ffff:127.0.0.1', remotePort: 5 } as Socket;
  assert.equal(clientOn(socket).address, '127.0.0.1:5');
});

void test('[DIAL-9] a start waits while DNS does not respond for its own name', async () => {
  const [port, lines] = [await freePort(), [] as string[]];
  const log = (_level: string, line: string) => void lines.push(line);
  const start = (host: string, withinMs: number) => {
    const [store, signal] = [new MemoryLogStore(), AbortSignal.timeout(withinMs)];
    const listen = `${host}:${port}`;
    return Holdfast.start({ id: 'a', listen, store, insecure: true, log, signal });
  };
  await assert.rejects(start('mistyped.test', 20_000), { code: 'invalid-argument' });
  const starting = start('down.test', 20_000);
  await assert.rejects(start('down.test', 100), { code: 'aborted' });
  assert.match(lines.join(), /waits until DNS responds for down\.test/);
  HOSTS.set('down.test', ['127.0.0.1']);
  await using node = await starting;
  await node.registry.put('key', 'value');
});

void test("[NET-70] a fixed peer's port for HTTP also gets past Debian's hosts file", async () => {
  const [port, http, stop] = [await freePort(), await freePort(), new AbortController()];
  const starting = Holdfast.start({
    id: 'a',
    peers: { a: `debian.test:${port}`, b: `other.test:${port}` },
    http: { listen: `debian.test:${http}` },
    insecure: true,
    store: new MemoryLogStore(),
    log: () => {},
    signal: stop.signal,
  });
  await until('the outward address', () => accepts(OUTWARD, http)).finally(() => stop.abort());
  await assert.rejects(starting, { code: 'aborted' });
});
