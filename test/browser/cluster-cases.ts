/** The live page of a cluster of three processes, with real faults. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { DiskShim, setShimFault } from '../../jepsen-lite/real/disk-shim/shim.ts';
import { ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import { connect, type Registry } from '../../src/client/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { runInit } from '../support/init.ts';
import { freePorts } from '../support/ports.ts';
import { browser, shows } from './browser.ts';

const NIGHTLY = fileURLToPath(new URL('nightly.js', import.meta.url));
const WAITING = 10;

/** Starts a job that takes the lock, and ends it like a host that loses power. */
async function killedJob(endpoints: readonly string[]): Promise<number> {
  const job = spawn(process.execPath, [NIGHTLY, ...endpoints], { stdio: ['ignore', 'pipe', 2] });
  await once(job.stdout!, 'data');
  job.kill('SIGKILL');
  return job.pid!;
}

/** Queues several waiters. The first one to get the lock keeps it. */
function queueUp(registry: Registry): void {
  for (let i = 0; i < WAITING; i++) {
    const waiting = registry.withLock('nightly-report', { ttl: '20s' }, async ({ signal }) => {
      await once(signal, 'abort');
    });
    // The wait fails when the client closes.
    waiting.catch(() => undefined);
  }
}

test('[PAGE-2] [PAGE-3] [PAGE-8] [PAGE-11] a real cluster is shown as it is and was', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-page-'));
  const cluster = await ProcessCluster.start({ nodes: 3, store: 'sqlite', directory });
  const [a = '', b = '', c = ''] = cluster.ids;
  const endpoints = [a, b, c].map((id) => cluster.endpoint(id));
  const client = await connect({ endpoints, name: 'report.js', requestTimeout: '60s' });
  const { registry } = client;
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  page.setDefaultTimeout(30_000);
  try {
    await registry.put('config/mail', 'off');
    await page.goto(`http://${cluster.endpoint(a)}/`);
    await shows(page, 'h1', 'All 3 nodes are healthy');

    // The page is loaded first, since the lock of the killed job lasts only for its TTL.
    const pid = await killedJob(endpoints);
    queueUp(registry);
    const holder = `nightly.js on host ${hostname()}, pid ${pid}`;
    await shows(page, '#notes', `${WAITING} sessions wait for session`);
    await shows(page, '#notes', holder);
    await page.getByRole('link', { name: 'nightly-report' }).first().click();
    await shows(page, '#details .reason', /not renewed for \d+ s, ends in \d+ s unless renewed/);
    assert.equal(await page.locator('#details ol li').count(), WAITING);
    const lockedAt = new Date().toTimeString().slice(0, 8);

    await shows(page, '#details .reason', 'report.js');
    await page.getByRole('textbox', { name: /Go to a time/ }).fill(lockedAt);
    await page.keyboard.press('Enter');
    await shows(page, '#details .reason', holder);
    await page.getByRole('button', { name: 'Now' }).click();

    await registry.put('config/mail', 'on');
    await page.getByRole('tab', { name: 'Changes' }).click();
    const changes = page.locator('.row').filter({ hasText: 'config/mail' });
    await changes.nth(1).waitFor();
    await changes.first().click();
    await shows(page, '#details pre', 'off');
    await shows(page, '#details pre', 'on');
    await page.getByRole('link', { name: /See it as of/ }).click();
    await page.getByRole('button', { name: 'Now' }).click();
    await page.getByRole('textbox', { name: 'Value' }).fill('perhaps');
    await page.getByRole('button', { name: 'Save' }).click();
    await shows(page, '#details', 'Saved as revision');
    assert.equal((await registry.get('config/mail'))?.text(), 'perhaps');

    await cluster.signal(c, 'SIGSTOP');
    await shows(page, 'h1', `${c} does not respond`);
    await cluster.signal(c, 'SIGCONT');
    await shows(page, 'h1', 'All 3 nodes are healthy');
  } finally {
    await page.close();
    await client.close();
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});

test('[NODE-403] the live page names the node whose disk is slow, and what it costs', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-page-'));
  const shim = DiskShim.build(directory);
  if (typeof shim === 'string') throw new Error(shim);
  const troubleFile = (id: string): string => join(directory, `trouble-${id}`);
  const cluster = await ProcessCluster.start({
    nodes: 3,
    store: 'sqlite',
    directory,
    environmentOf: (id) => {
      return shim.environment({ directory: join(directory, id), troubleFile: troubleFile(id) });
    },
  });
  const client = await connect({ endpoints: cluster.endpoints, requestTimeout: '60s' });
  const page = await browser.newPage();
  page.setDefaultTimeout(30_000);
  try {
    const write = async (): Promise<void> => {
      for (let i = 0; i < 30; i++) await client.registry.put('config/mail', String(i));
    };
    await write();
    const { leader } = (await client.status())[0]!.status!;
    const other = cluster.ids.find((id) => id !== leader)!;
    await page.goto(`http://${cluster.endpoint(other)}/`);
    await shows(page, 'h1', 'All 3 nodes are healthy');
    setShimFault(troubleFile(leader), { type: 'slow', latencyMs: 300 });
    await write();
    await shows(page, 'h1', `${leader} needs attention`);
    await shows(page, '#notes', `${leader}: slow disk: every write of the cluster waits`);
    setShimFault(troubleFile(leader), undefined);
    await write();
    await shows(page, 'h1', 'All 3 nodes are healthy');
  } finally {
    await page.close();
    await client.close();
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});

test('[REPLICA-54] the page of a spare leads to a member, which lists all replicas', async () => {
  const discover = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const common = { discover, voters: 1, http: true, log: () => undefined };
  const starting = Promise.all(
    discover.map((listen, i) =>
      Holdfast.start({ ...common, listen, zone: `zone-${i}`, store: new MemoryLogStore() }),
    ),
  );
  const [nodes] = await Promise.all([starting, runInit({ discover })]);
  const page = await browser.newPage();
  try {
    const spare = nodes.find((node) => node.status().role === 'spare')!;
    await page.goto(`http://${spare.address}/`);
    await shows(page, '#title', `${spare.id} is a spare`);
    assert.equal(await page.locator('#tabs').isVisible(), false);
    await page.locator('#replica-rows a').first().click();
    await shows(page, '#title', 'All 2 nodes are healthy');
    await shows(page, '#replica-rows tr', new RegExp(`${spare.id}.*spare.*zone-\\d`));
    assert.equal(await page.locator('#tabs').isVisible(), true);
  } finally {
    await page.close();
    await Promise.all(nodes.map((node) => node.stop({ handOver: 0 })));
  }
});
