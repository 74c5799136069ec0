/** Authentication is enabled only where it keeps out everyone without a login. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';
import type { HoldfastNode, RegistryNodeOptions, ServerTls } from '../../src/index.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

const secret = 'a secret that has at least 32 characters';
const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const tlsOf = (name: string): ServerTls => ({ ca: pem('ca'), cert: pem(name), key: pem(name) });
const STRICT = { insecure: false, log: (): void => undefined };

function startAlone(more: Partial<RegistryNodeOptions> = {}): Promise<HoldfastNode> {
  const own = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), settings: SETTINGS };
  return Holdfast.start({ ...own, ...STRICT, ...more });
}

async function enable({ registry: { access } }: HoldfastNode): Promise<void> {
  await access.addUser('root', { roles: ['root'], password: 'r' });
  await access.enableAuth();
}

async function isRejected(node: HoldfastNode, message: RegExp): Promise<void> {
  await assert.rejects(enable(node), { code: 'invalid-argument', message });
  assert.equal((await node.registry.access.status()).isOpen, true);
}

test('[API-1520] nodes without certificates reject it, through every interface', async () => {
  await using cluster = await startCluster(() => ({ ...STRICT, etcd: true }));
  const message = /without TLS certificates.*--tls-ca.*HOLDFAST_INSECURE=true/;
  await isRejected(await cluster.leader(), message);
  for (const { registry } of cluster.nodes) {
    await assert.rejects(registry.access.enableAuth(), message);
  }
  await using client = await connect({ endpoints: cluster.endpoints });
  await assert.rejects(client.registry.access.enableAuth(), message);
  const url = `http://${cluster.endpoints[0]}/v3/auth/enable`;
  assert.match(await (await fetch(url, { method: 'POST', body: '{}' })).text(), message);
  await client.registry.access.disableAuth();
});

test('[API-1520] a node with a secret rejects it', async () => {
  await using node = await startAlone({ secret });
  await isRejected(node, /whoever has the secret needs no login/);
});

test('[API-1520] a node that lets any certificate join rejects it', async () => {
  await using node = await startAlone({ tls: { ...tlsOf('a'), peerCertificates: 'any' } });
  await isRejected(node, /any certificate of the CA.*--peer-certificates/);
});

test('[API-1520] one node on loopback accepts it, and so do nodes with certificates', async () => {
  await using alone = await startAlone();
  await enable(alone);
  await using cluster = await startCluster((id) => ({ ...STRICT, tls: tlsOf(id) }));
  await enable(await cluster.leader());
});

test('[API-1520] an insecure node accepts it, and its status names the way in', async () => {
  await using node = await startAlone({ secret, insecure: true });
  await enable(node);
  await using client = await connect({ endpoints: [node.address], secret });
  const [first] = await client.status();
  assert.equal(first?.status?.open, 'whoever has the secret needs no login');
});
