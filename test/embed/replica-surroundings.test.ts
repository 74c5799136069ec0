/** Replicas with late DNS, and DNS servers of their own. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { describe, test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type ReplicaOptions } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { startDnsServer } from './support/dns-server.ts';
import { nodeWorker } from './support/thread-parts.ts';
import { withInit } from './support/init.ts';

/** Stands in for the system resolver, so that no query leaves this machine. */
const SYSTEM_HOSTS = new Map([
  ['m1.node.test', '127.0.1.1'],
  ['system.test', '127.0.0.1'],
]);
Reflect.set(dns.promises, 'lookup', async (host: string) => {
  const address = SYSTEM_HOSTS.get(host);
  if (address === undefined) throw new Error(`getaddrinfo ENOTFOUND ${host}`);
  return [{ address, family: 4 }];
});
syncBuiltinESMExports();

const FIXTURE = new URL('../../../test/transport/fixtures/names/target.pem', import.meta.url);
const pem = readFileSync(FIXTURE, 'utf8');
const freePort = async () => (await freeAddresses(1))[0]!.split(':')[1]!;

function start(options: Partial<ReplicaOptions> & Pick<ReplicaOptions, 'discover'>) {
  const store = new MemoryLogStore();
  // To a node, the names of these tests are beyond loopback.
  const common = { voters: 1, store, handOver: 0, insecure: true, log: () => {} };
  return Holdfast.start({ ...common, ...options });
}

async function probe(address: string, path: string): Promise<string> {
  const response = await fetch(`http://${address}${path}`).catch(() => undefined);
  return response === undefined ? 'no response' : `${response.status} ${await response.text()}`;
}

async function resolvesTargets(): Promise<void> {
  using server = await startDnsServer();
  const port = await freePort();
  server.hosts.set('m1.node.test', '127.0.0.1').set('alias.node.test', '127.0.0.1');
  server.targets.push(`m1.node.test:${port}`);
  const discover = `srv://${server.address}/app.service.test`;
  const tls = { ca: pem, cert: pem, key: pem };
  await using node = await withInit(start({ discover, tls }), [`m1.node.test:${port}`], { tls });
  assert.equal(node.address, `m1.node.test:${port}`);
  await node.registry.put('k', 'v');
  await using client = await connect({ discover, tls });
  assert.equal((await client.registry.get('k'))?.text(), 'v');
  await assert.rejects(connect({ endpoints: [`alias.node.test:${port}`], tls }), {
    code: 'wrong-certificate',
  });
}

void describe('with real replicas', { concurrency: true }, () => {
  for (const port of ['separate', "replica's"]) {
    void test(`[REPLICA-111] probes on the ${port} port respond before discovery`, async () => {
      const [own = '', separate = ''] = await freeAddresses(2);
      const listen = own.replace('127.0.0.1', '0.0.0.0');
      const probes = port === 'separate' ? separate : own;
      const options = port === 'separate' ? { http: { listen: separate } } : { http: true, listen };
      let list!: (addresses: string[]) => void;
      let listed = new Promise<string[]>((resolve) => (list = resolve));
      const starting = start({ discover: () => listed, ...options });
      const gives = (path: string, pattern: RegExp) =>
        until(String(pattern), async () => pattern.test(await probe(probes, path)));
      try {
        await gives('/livez', /^200/);
        await gives('/readyz', /^503 .*discovery has no result yet/);
        list(['nowhere.test:' + own.split(':')[1]]);
        await gives('/readyz', /^503 .*nowhere\.test:\d+ does not resolve/);
      } finally {
        list([]);
        listed = Promise.resolve([own]);
        await using _ = await withInit(starting, [own]);
        await gives('/readyz', /^200/);
      }
    });
  }

  void test('[REPLICA-111] a start that fails closes the port of the probes', async () => {
    const [listen = ''] = await freeAddresses(1);
    const starting = start({ discover: () => ['127.0.0.1:0'], http: { listen } });
    await assert.rejects(starting, { code: 'invalid-argument' });
    assert.equal(await probe(listen, '/livez'), 'no response');
  });

  void test(
    '[REPLICA-112] the server resolves targets, and TLS verifies their names',
    resolvesTargets,
  );

  void test('[REPLICA-112] the system resolves what the server does not', async () => {
    using server = await startDnsServer();
    const port = await freePort();
    server.targets.push(`system.test:${port}`);
    const starting = start({ discover: `srv://${server.address}/app.service.test` });
    await using node = await withInit(starting, [`127.0.0.1:${port}`]);
    server.isSilent = true;
    await using client = await connect({ endpoints: [node.address] });
    await client.registry.put('k', 'v');
  });

  void test('[REPLICA-112] a program reaches its Worker by the name of a target', async () => {
    using server = await startDnsServer();
    server.hosts.set('worker.node.test', '127.0.0.1');
    const port = await freePort();
    server.targets.push(`worker.node.test:${port}`);
    const discover = `srv://${server.address}/app.service.test`;
    const thread = nodeWorker({ discover, voters: 1, handOver: 0, insecure: true });
    await using node = await withInit(Holdfast.start({ thread, log: () => {} }), [
      `127.0.0.1:${port}`,
    ]);
    await node.registry.put('k', 'v');
  });
});
