/** What HTTP gives a request without the secret: probes, and metrics for their token. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { request as requestWithTls } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { serveAdvice } from '../../src/gateways/http/index.ts';
import { Holdfast, MemoryLogStore, type RegistryNodeOptions } from '../../src/index.ts';
import { metricsTokensOf, parseAddress } from '../../src/wire/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';

const [OLD, NEW] = ['o'.repeat(32), 'n'.repeat(32)];
const tokenOf = (secret: string) => metricsTokensOf(secret)[0]!;
const bearerOf = (secret: string) => `Bearer ${tokenOf(secret)}`;
const PROBES = ['/livez', '/readyz', '/health', '/version'];
const DATA = ['/', '/ui/keys', '/ui/key?key=k', '/ui/cluster', '/v3/kv/range'];

async function startNode(options: Partial<RegistryNodeOptions> = {}) {
  const [http = ''] = await freeAddresses(1);
  const own = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), log() {} };
  const access = { secret: OLD, etcd: true, http: { listen: http } };
  const node = await Holdfast.start({ ...own, ...access, ...options });
  await node.registry.put('k', 'v', { timeout: '30s' });
  return Object.assign(node, { http });
}

async function statusOf(address: string, path: string, authorization?: string): Promise<number> {
  const headers = authorization === undefined ? {} : { authorization };
  const response = await fetch(`http://${address}${path}`, { headers });
  await response.text();
  return response.status;
}

test('[SECRET-9] an own HTTP port has plain probes, and no page even on loopback', async () => {
  await using node = await startNode();
  for (const path of PROBES) assert.equal(await statusOf(node.http, path), 200, path);
  for (const path of DATA) assert.equal(await statusOf(node.http, path), 404, path);
  const body = JSON.stringify({ key: 'k', value: 'changed' });
  const headers = { 'content-type': 'application/json' };
  const put = await fetch(`http://${node.http}/ui/key`, { method: 'PUT', headers, body });
  assert.equal(put.status, 404);
});

test("[SECRET-9] a replica's port has only probes while it looks for its address", async () => {
  const [own = ''] = await freeAddresses(1);
  const { port } = parseAddress(own);
  const abort = new AbortController();
  const starting = Holdfast.start({
    discover: () => [],
    listen: `0.0.0.0:${port}`,
    store: new MemoryLogStore(),
    secret: OLD,
    http: true,
    etcd: true,
    log() {},
    signal: abort.signal,
  });
  const anonymous = (method: string, path: string) =>
    new Promise<number | undefined>((resolve) => {
      const options = { method, agent: false, rejectUnauthorized: false };
      requestWithTls(`https://${own}${path}`, options, (one) => resolve(one.resume().statusCode))
        .on('error', () => resolve(undefined))
        .end();
    });
  try {
    await until('the probe', async () => (await anonymous('GET', '/livez')) === 200);
    assert.equal(await anonymous('GET', '/metrics'), 401);
    assert.equal(await anonymous('GET', '/ui/keys'), 404);
    assert.equal(await anonymous('POST', '/v3/kv/range'), 404);
  } finally {
    abort.abort();
    await assert.rejects(starting, { code: 'aborted' });
  }
});

test('[SECRET-1400] /metrics needs the token of one of the secrets', async () => {
  await using node = await startNode({ secret: `${OLD},${NEW}` });
  const refused = await fetch(`http://${node.http}/metrics`);
  assert.deepEqual([refused.status, refused.headers.get('www-authenticate')], [401, 'Bearer']);
  assert.match(await refused.text(), /holdfast metrics-token.*HOLDFAST_PUBLIC_METRICS=true/);
  for (const right of [bearerOf(OLD), bearerOf(NEW), `bearer  ${tokenOf(OLD)}`])
    assert.equal(await statusOf(node.http, '/metrics', right), 200, right);
  const similar = [bearerOf(OLD).slice(0, -1), `${bearerOf(OLD)}0`, `Basic ${tokenOf(OLD)}`];
  for (const wrong of [...similar, bearerOf('x'.repeat(32)), `Bearer ${OLD}`, 'Bearer'])
    assert.equal(await statusOf(node.http, '/metrics', wrong), 401, wrong);
});

test('[SECRET-1400] the token gives no other right', async () => {
  await using node = await startNode();
  for (const path of DATA) assert.equal(await statusOf(node.http, path, bearerOf(OLD)), 404, path);
  const asSecret = connect({ endpoints: [node.address], secret: tokenOf(OLD) });
  await assert.rejects(asSecret, /another secret/);
});

test('[SECRET-1400] a process that waits for a person requires the token too', async (t) => {
  const [http = ''] = await freeAddresses(1);
  t.after(serveAdvice(parseAddress(http), 'advice', 'metrics', [tokenOf(OLD)]));
  await until('the probe', () => statusOf(http, '/livez').catch(() => undefined));
  assert.equal(await statusOf(http, '/metrics'), 401);
  assert.equal(await statusOf(http, '/metrics', bearerOf(OLD)), 200);
});

test('[SECRET-1401] `publicMetrics` opens the metrics, and nothing else', async () => {
  await using node = await startNode({ publicMetrics: true });
  assert.equal(await statusOf(node.http, '/metrics'), 200);
  for (const path of DATA) assert.equal(await statusOf(node.http, path), 404, path);
});

test('[SECRET-1400] [SECRET-1401] both hold for a service, also on a thread', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [thread, publicMetrics] of [
    [false, false],
    [true, false],
    [true, true],
  ] as const) {
    const [listen = ''] = await freeAddresses(1);
    const data = join(folder, `${thread}-${publicMetrics}`);
    const options = { discover: 'local', data, secret: OLD, http: { listen }, log() {} };
    await using service = Holdfast.service('metrics', { ...options, thread, publicMetrics });
    await service.start();
    assert.equal(await statusOf(listen, '/metrics'), publicMetrics ? 200 : 401);
    assert.equal(await statusOf(listen, '/metrics', bearerOf(OLD)), 200);
  }
});
