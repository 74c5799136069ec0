/** Without any setting, a service on one machine admits only those who read its data directory. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { resolvePorts } from '../../src/embed/setup/ports.ts';
import { withVariables } from './support/variables.ts';
import { connect, Holdfast, MemoryLogStore, type ServiceOptions } from '../../src/index.ts';
import { holderFolder, readHolder } from '../../src/log-store/lock/holder-file.ts';
import { newPortKey, openSocket, parseAddress, whenOpen } from '../../src/wire/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { localService } from './support/holder.ts';

const REJECTION = /admits only processes that read its data directory.*HOLDFAST_SECRET/;

async function running(t: TestContext, options: ServiceOptions = {}) {
  const { node, data } = localService(t, options);
  await node.start();
  await node.registry.put('k', 'private');
  return { data, ...readHolder(data)! };
}

/** Rejects unless both sides have the key. */
function knock(address: string, portKey: string | undefined): Promise<void> {
  const socket = openSocket({ ...parseAddress(address), portKey }, undefined);
  const opened = new Promise<void>((done, fail) => whenOpen(socket.on('error', fail), done));
  return opened.finally(() => socket.destroy());
}

test('[SERVICE-1520] a client without the key gets the remedy, and no data', async (t) => {
  const { address, data, portKey } = await running(t);
  await assert.rejects(connect({ endpoints: [address] }), REJECTION);
  await assert.rejects(knock(address, newPortKey()));
  await knock(address, portKey);
  assert.equal(statSync(join(holderFolder(data), 'address')).mode & 0o077, 0);
});

test('[SERVICE-1520] a node without the key cannot connect either', async (t) => {
  const { address, name: clusterName } = await running(t);
  const [listen = ''] = await freeAddresses(1);
  const lines: string[] = [];
  const stopping = new AbortController();
  const starting = Holdfast.start({
    id: 'other',
    clusterName,
    peers: { local: address, other: listen },
    store: new MemoryLogStore(),
    signal: stopping.signal,
    log: (_level, line) => void lines.push(line),
  }).catch(({ message }: Error) => void lines.push(message));
  t.after(() => starting);
  await until('the rejection', () => lines.some((line) => REJECTION.test(line))).finally(() =>
    stopping.abort(),
  );
});

test('[SERVICE-1520] a process does not trust whoever has taken the port', async (t) => {
  const echo = createServer((socket) => socket.on('error', () => undefined).pipe(socket));
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  t.after(() => echo.close());
  const address = `127.0.0.1:${(echo.address() as AddressInfo).port}`;
  await assert.rejects(knock(address, newPortKey()), /another process has taken its port/);
});

test('[SERVICE-1520] each holder has a new key', async (t) => {
  const first = localService(t);
  await first.node.start();
  const { portKey } = readHolder(first.data)!;
  await first.node.stop();
  await localService(t, { data: first.data }, first.node.name).node.start();
  assert.notEqual(readHolder(first.data)!.portKey, portKey);
});

test('[SERVICE-1520] insecure opens the port, and etcd needs that', async (t) => {
  await assert.rejects(localService(t, { etcd: true }).node.start(), /etcd: .*HOLDFAST_INSECURE/);
  const { address } = await running(t, { etcd: true, insecure: true });
  await using client = await connect({ endpoints: [address] });
  assert.equal((await client.registry.get('k'))?.text(), 'private');
});

const portsOf = (options: object, isOnOneMachine = true) =>
  resolvePorts(options, { listen: '127.0.0.1:0', advertise: undefined }, isOnOneMachine);

test('[SERVICE-1520] TLS without a CA drops neither the key nor a secret', () => {
  const tls = { cert: 'cert', key: 'key' };
  assert.throws(() => portsOf({ tls }), /without a CA/);
  assert.equal(portsOf({ tls: { ...tls, ca: 'ca' } }).hasPortKey, false);
  const variables = { HOLDFAST_DISCOVER: 'local', HOLDFAST_SECRET: 's'.repeat(32) };
  assert.equal(withVariables({ tls }, variables).secret, variables.HOLDFAST_SECRET);
});

test('[SERVICE-1521] HTTP serves probes and metrics to all, but no keys', async (t) => {
  const [listen = ''] = await freeAddresses(1);
  await running(t, { http: { listen } });
  const { address } = await running(t, { http: true });
  for (const port of [listen, address]) {
    const statusOf = async (path: string) => (await fetch(`http://${port}${path}`)).status;
    const paths = ['/livez', '/readyz', '/health', '/metrics', '/ui/key?key=k', '/'];
    assert.deepEqual(await Promise.all(paths.map(statusOf)), [200, 200, 200, 200, 404, 404]);
  }
  const withoutHttp = await running(t);
  await assert.rejects(fetch(`http://${withoutHttp.address}/ui/key?key=k`));
});

test('[SERVICE-1521] probes may listen on all addresses, since that port has no page', () => {
  const http = { listen: '0.0.0.0:9400' };
  assert.throws(() => portsOf({ http }, false), /secret/);
  assert.ok(portsOf({ http }).hasPortKey);
});
