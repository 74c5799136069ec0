/** `npm run docs:screenshot`: takes the manual's picture of the live page, from a real cluster. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ProcessCluster } from '../../jepsen-lite/real/process-cluster.ts';
import type { HoldfastClient, Registry } from '../../src/client/index.ts';
import { startBrowser } from './chromium.ts';

const FILE = 'docs/images/live-page.png';
/** The plots show only what has happened, so the cluster works for a while first. */
const LOAD_MS = 60_000;
/** The locks that each client requests. */
const LOCKS = {
  'report.js': ['jobs/nightly-report', 'leader/scheduler'],
  'worker.js': ['jobs/nightly-report', 'jobs/reindex', 'leader/scheduler'],
  'retry.js': ['jobs/nightly-report'],
};

/** Holds the lock, or waits for it, until the client closes. */
function requestLock(registry: Registry, name: string): void {
  const holding = registry.withLock(name, { ttl: '30s' }, ({ signal }) => once(signal, 'abort'));
  holding.catch(() => undefined);
}

async function applyLoad(registry: Registry, signal: AbortSignal): Promise<void> {
  for (let i = 0; !signal.aborted; i++) {
    await registry.put(`orders/${i % 500}`, 'paid');
    await registry.get(`orders/${i % 500}`);
    await setTimeout(40);
  }
}

async function takeScreenshot(client: HoldfastClient): Promise<void> {
  await setTimeout(LOAD_MS);
  // Clients call the leader, so only its page shows their latencies.
  const [first] = await client.status();
  await using browser = await startBrowser();
  const page = await browser.newPage({ viewport: { width: 1200, height: 1080 } });
  await page.goto(`http://${first?.status?.leaderAddress}/`);
  await page.locator('.row').filter({ hasText: 'jobs/nightly-report' }).first().click();
  await page.locator('#details ol li').first().waitFor();
  // A click scrolls the details into view.
  await page.evaluate('scrollTo(0, 0)');
  await page.screenshot({ path: FILE });
  // On a busy machine the headline may report a slow node. Such a picture should be taken again.
  console.log(`wrote ${FILE}, with the headline: ${await page.locator('h1').innerText()}`);
}

// The picture should not name this machine. The client reads its host name when it is loaded.
os.hostname = () => 'app-1';
syncBuiltinESMExports();
const { connect } = await import('../../src/client/index.ts');

const directory = mkdtempSync(join(os.tmpdir(), 'holdfast-screenshot-'));
const cluster = await ProcessCluster.start({ nodes: 3, store: 'file', directory });
const clients: HoldfastClient[] = [];
try {
  for (const [name, locks] of Object.entries(LOCKS)) {
    const client = await connect({ endpoints: cluster.endpoints, name, requestTimeout: '60s' });
    clients.push(client);
    for (const lock of locks) requestLock(client.registry, lock);
  }
  const done = new AbortController();
  await Promise.all([
    applyLoad(clients[0]!.registry, done.signal),
    takeScreenshot(clients[0]!).finally(() => done.abort()),
  ]);
} finally {
  for (const client of clients) await client.close();
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
}
