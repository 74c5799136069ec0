/** One and two replicas on one machine, and replicas that must not join. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  copyLogStore,
  FileLogStore,
  MemoryLogStore,
  saveBackup,
  type ReplicaOptions,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeRange } from '../support/ports.ts';
import { Service } from './support/replicas.ts';
import { startWithInit } from './support/init.ts';

/** Its disposal waits for no successor. */
async function start(discover: string, more: Partial<ReplicaOptions> = {}) {
  const store = new MemoryLogStore();
  const node = await startWithInit({ discover, voters: 1, store, log: () => {}, ...more });
  return Object.assign(node, { [Symbol.asyncDispose]: () => node.stop({ handOver: 0 }) });
}

const cases = new Map<string, () => Promise<void>>();

cases.set('[REPLICA-76] a lone replica does not wait for a successor', async () => {
  const node = await start(await freeRange(), { handOver: '1h' });
  await node.registry.put('k', 'v');
  await node.stop();
});

cases.set('[REPLICA-76] of replicas that stop together, the last awaits a successor', async () => {
  const discover = await freeRange();
  const first = await start(discover);
  await first.registry.put('k', 'v');
  const last = await start(discover, { handOver: '1h' });
  const firstStop = first.stop();
  await until('one voter', () => last.members().length === 1);
  const stopping = last.stop();
  await firstStop;
  await sleep(1_000);
  await using next = await start(discover);
  await stopping;
  assert.equal((await next.registry.get('k'))?.text(), 'v');
});

cases.set('[REPLICA-76] services with different names share a range', async () => {
  const discover = await freeRange();
  await using shop = await start(discover, { clusterName: 'shop' });
  await using blog = await start(discover, { clusterName: 'blog' });
  await shop.registry.put('k', 'v');
  assert.equal(await blog.registry.get('k'), undefined);
});

cases.set('[REPLICA-76] local rejects a bad range', async () => {
  for (const discover of ['local:7529-7521', 'local:7521']) {
    await assert.rejects(start(discover), {
      code: 'invalid-argument',
      message: /local:7521-7529/,
    });
  }
});

cases.set('[REPLICA-15] a store is locked while its replica waits for discovery', async () => {
  const path = mkdtempSync(join(tmpdir(), 'holdfast-'));
  const discover = await freeRange();
  const own = () => ({ store: new FileLogStore({ path }) });
  const first = await start(discover, own());
  await first.stop();
  const asked = new EventTarget();
  const hangs = () => (asked.dispatchEvent(new Event('call')), new Promise<string[]>(() => {}));
  const resuming = start(discover, { ...own(), discover: hangs, listen: first.address });
  await once(asked, 'call');
  await assert.rejects(start(discover, own()), { code: 'data-in-use' });
  await (await resuming.catch(() => undefined))?.stop({ handOver: 0 });
  await (await start(discover, own())).stop();
  rmSync(path, { recursive: true });
});

cases.set('[REPLICA-72] a restore that does not list the cluster leaves it running', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-'));
  const restore = join(directory, 'backup');
  const discover = await freeRange();
  await using node = await start(discover);
  await saveBackup(node.backup(), restore);
  const listen = `127.0.0.1:${discover.split('-')[1]}`;
  const rehearsal = await start(discover, { discover: [listen], restore });
  await until('the alarm', () => node.status().replica!.otherCluster !== '');
  await rehearsal.stop();
  await node.registry.put('k', 'v');
  rmSync(directory, { recursive: true });
});

cases.set(
  '[REPLICA-74] an old copy of a lone replica does not lead beside its cluster',
  async () => {
    const discover = await freeRange();
    const [store, copy] = [new MemoryLogStore(), new MemoryLogStore()];
    await (await start(discover, { store })).stop();
    await copyLogStore(store, copy);
    const original = await start(discover, { store });
    await original.registry.put('k', 'new');
    await using successor = await start(discover);
    await original.stop();
    const lines: string[] = [];
    const late = await start(discover, { store: copy, log: (_, line) => lines.push(line) });
    assert.equal((await late.registry.get('k'))?.text(), 'new');
    assert.ok(!lines.some((line) => line.startsWith(`${late.id} leads`)), lines.join('\n'));
    await late.stop();
    assert.equal((await successor.registry.get('k'))?.text(), 'new');
  },
);

cases.set('[REPLICA-71] a stale record joins nothing, and raises no alarm', async () => {
  await using other = new Service();
  await using service = new Service();
  const foreign = await other.start();
  service.listed.add(foreign.address);
  const starting = service.start();
  starting.catch(() => {});
  const reason = /not ready.*its leader's discovery does not list/;
  await until('the reason', () => service.log.some((line) => reason.test(line)));
  const { replicas, otherCluster } = foreign.status().replica!;
  assert.deepEqual([replicas.length, otherCluster], [1, '']);
});

cases.set('[REPLICA-75] a replica with too little memory fails, and writes go on', async () => {
  const discover = await freeRange();
  await using node = await start(discover);
  for (let i = 0; i < 6; i++) await node.registry.put(`k${i}`, 'x'.repeat(500_000));
  const small = start(discover, { settings: { maxStateBytes: 2_000_000 } });
  await assert.rejects(small, { code: 'state-full' });
  await node.registry.put('after', 'v');
});

cases.set('[REPLICA-75] the smallest member stays when the state exceeds its limit', async () => {
  const discover = await freeRange();
  await using leader = await start(discover, {
    settings: { maxStateBytes: 3_000_000, voteDelayMs: 1 },
  });
  await using small = await start(discover, { settings: { maxStateBytes: 2_000_000 } });
  const { registry } = leader;
  let key = 0;
  const put = (bytes: number) => registry.put(`k${key++}`, 'x'.repeat(bytes));
  for (const bytes of [100_000, 5_000, 200]) {
    await assert.rejects(
      async () => {
        for (;;) await put(bytes);
      },
      { code: 'state-full' },
    );
  }
  for (let i = 0; i < 20; i++) await registry.openSession({ ttl: '10m' });
  await sleep(3_000);
  assert.equal(small.status().replica!.role, 'standby');
});

void describe('few replicas', { concurrency: true, timeout: 120_000 }, () => {
  for (const [name, run] of cases) void test(name, run);
});

test('[REPLICA-76] a replica starts although another one tried its port just then', async (t) => {
  const discover = await freeRange();
  const listen = t.mock.method(Server.prototype, 'listen');
  // The first call tries the port, and the second one takes it.
  listen.mock.mockImplementationOnce(failToListen, 1);
  await using node = await start(discover);
  assert.equal(Number(node.address.split(':')[1]), Number(/\d+/.exec(discover)![0]) + 1);
});

function failToListen(this: Server): Server {
  const error = Object.assign(new Error('in use'), { code: 'EADDRINUSE' });
  process.nextTick(() => this.emit('error', error));
  return this;
}
