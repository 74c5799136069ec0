/** The same calls, stop and errors through every backend, with and without a Worker. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import v8 from 'node:v8';
import { RegistryClient } from '../../src/client/registry-client.ts';
import { Holdfast, type HoldfastNode, type HoldfastService } from '../../src/index.ts';
import type { ServiceOptions } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { startCluster } from './support/cluster.ts';
import { withInit } from './support/init.ts';
import { nodeWorker } from './support/thread-parts.ts';

const test = testInThirds();

type Handle = HoldfastNode | HoldfastService;

const log = (): void => undefined;
let services = 0;

function folder(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), 'holdfast-backends-'));
  t.after(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function fixed(t: TestContext) {
  return { id: 'a', listen: (await freeAddresses(1))[0]!, data: folder(t), store: 'file' as const };
}

async function replica(t: TestContext) {
  const discover = await freeAddresses(1);
  return { discover, voters: 1, handOver: 0, data: folder(t), store: 'file' as const };
}

async function service(options: ServiceOptions): Promise<HoldfastService> {
  const clusterName = options.endpoints ? 'holdfast' : `backends-${++services}`;
  const handle = Holdfast.service(clusterName, { ...options, shutdown: false, log });
  const { discover } = options;
  await (Array.isArray(discover)
    ? withInit(handle.start(), discover, { clusterName })
    : handle.start());
  return handle;
}

const BACKENDS: Record<string, (t: TestContext) => Promise<Handle>> = {
  'fixed peers': async (t) => Holdfast.start({ ...(await fixed(t)), log }),
  'fixed peers in a Worker': async (t) =>
    Holdfast.start({ thread: nodeWorker(await fixed(t)), log }),
  async 'a replica'(t) {
    const options = await replica(t);
    return withInit(Holdfast.start({ ...options, log }), options.discover);
  },
  async 'a replica in a Worker'(t) {
    const options = await replica(t);
    return withInit(Holdfast.start({ thread: nodeWorker(options), log }), options.discover);
  },
  'a service on one machine': (t) => service({ discover: 'local', data: folder(t) }),
  'a service on one machine with a thread': (t) =>
    service({ discover: 'local', data: folder(t), thread: true }),
  'a service as a replica': async (t) => service(await replica(t)),
  'a service as a replica with a thread': async (t) =>
    service({ ...(await replica(t)), thread: true }),
  async 'a service as a client'(t) {
    const cluster = await startCluster();
    t.after(() => cluster[Symbol.asyncDispose]());
    return service({ endpoints: cluster.endpoints });
  },
};

async function callsWork({ registry, jobs }: Handle): Promise<void> {
  await using watch = registry.watch({ key: 'k' });
  await registry.put('k', 'v');
  for (const consistency of ['linearizable', 'local'] as const) {
    assert.equal((await registry.get('k', { consistency }))?.text(), 'v');
    assert.equal((await registry.list({ prefix: 'k', consistency })).records.length, 1);
  }
  for await (const { type } of watch) {
    assert.equal(type, 'put');
    break;
  }
  await Promise.all([1, 2, 3].map(() => registry.withLock('l', () => registry.increment('n'))));
  assert.equal((await registry.get('n'))?.text(), '3');
  const queue = jobs.queue('mails');
  const ran = new Promise((resolve) => queue.work(resolve));
  await queue.add('hello');
  assert.equal(await ran, 'hello');
}

async function errorsStayWithTheirCall({ registry }: Handle): Promise<void> {
  await assert.rejects(registry.put('', 'v'), { code: 'invalid-key' });
  await assert.rejects(registry.unlock('free'), { code: 'not-held' });
  const watch = registry.watch({ key: 'k'.repeat(2 ** 20 + 1) });
  await assert.rejects(watch[Symbol.asyncIterator]().next(), {
    code: /too-large|invalid-argument/,
  });
  assert.equal((await registry.get('k'))?.text(), 'v');
}

async function stopEndsAll(handle: Handle): Promise<void> {
  const lock = await handle.registry.lock('held');
  const leaderships = (async () => {
    for await (const { signal } of handle.leaderships()) assert.ok(signal);
  })();
  await Promise.all([handle.stop(), handle.stop(), leaderships]);
  assert.equal(await handle.stopped, undefined);
  assert.ok(lock.signal.aborted);
  await assert.rejects(handle.registry.get('k'), { code: 'closed' });
}

const clients = (): number => v8.queryObjects(RegistryClient) as number;

for (const [name, open] of Object.entries(BACKENDS)) {
  test(`[START-9] ${name}: one client, and the same calls, errors and stop`, async (t) => {
    const before = clients();
    const handle = await open(t);
    try {
      const waits = t.mock.method(Atomics, 'wait');
      await callsWork(handle);
      await errorsStayWithTheirCall(handle);
      // Without a Worker, the file store may wait for a quick disk.
      if (/Worker|thread/.test(name)) assert.equal(waits.mock.callCount(), 0);
      assert.ok(clients() <= before + 1 + (name.endsWith('client') ? 3 : 0));
      assert.ok(handle.metrics().some((metric) => metric.name === 'holdfast_process_lock_waiters'));
      await stopEndsAll(handle);
    } finally {
      await handle.stop();
    }
  });
}
