/** A Worker that dies or sticks is a fault like any other. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
  type ThreadOptions,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { counter } from './support/counter.ts';
import { nodeWorker } from './support/thread-parts.ts';
import { withInit } from './support/init.ts';

type Nodes = readonly [HoldfastNode, HoldfastNode, HoldfastNode];

/** Starts three nodes, of which the first runs in a Worker. */
async function start(t: TestContext, all: readonly object[]) {
  const thread = nodeWorker({ ...all[0], settings: { stopTimeoutMs: 500 } });
  const options = all.map((one, i) =>
    i === 0 ? { thread } : { ...one, store: new MemoryLogStore(), machines: { counter } },
  );
  const nodes = await Promise.all(
    options.map((one) => Holdfast.start({ ...one, log() {} } as ThreadOptions)),
  );
  t.after(() => Promise.all(nodes.map((node) => node.stop({ handOver: 0 }))));
  return { thread, nodes: nodes as unknown as Nodes };
}

async function fixedPeers(ids: readonly string[]): Promise<object[]> {
  const addresses = await freeAddresses(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, addresses[i]]));
  return ids.map((id) => ({ id, peers }));
}

async function lead(node: HoldfastNode): Promise<void> {
  while (node.status().role !== 'leader') await node.transfer(node.id).catch(() => sleep(100));
}

const cases = new Map<string, (t: TestContext) => Promise<void>>();

cases.set('[REPLICA-57] a stuck Worker ends leadership, effects, calls and stop', async (t) => {
  const { thread, nodes } = await start(t, await fixedPeers(['a', 'b', 'c']));
  const [a] = nodes;
  await lead(a);
  const leadership = (await a.leaderships().next()).value;
  let effect: AbortSignal | undefined;
  const handling = a.machine(counter).effects(async (_count, { signal }) => {
    await once((effect = signal), 'abort');
  });
  await a.machine(counter).propose(null, { timeout: '30s' });
  await until('the handler runs', () => effect !== undefined);
  const signals = [leadership.signal, effect!];
  const aborted = Promise.all(signals.map((signal) => signal.aborted || once(signal, 'abort')));
  thread.cause('stick');
  await aborted;
  assert.notEqual(a.status().role, 'leader');
  const timeout = 200;
  const calls = [
    a.waitForLeader({ timeout }),
    a.transfer('b', { timeout }),
    a.raiseLevel({ timeout }),
  ];
  await Promise.all(calls.map((call) => assert.rejects(call, { code: 'timeout' })));
  await a.stop();
  assert.match((await a.stopped)?.message ?? '', /did not stop within 5500 ms, and was terminated/);
  await handling;
});

cases.set('[REPLICA-57] a sole voter leads on while its Worker is stuck', async (t) => {
  const { thread, nodes } = await start(t, await fixedPeers(['a']));
  const { signal } = (await nodes[0].leaderships().next()).value;
  thread.cause('block');
  await sleep(1_200);
  assert.equal(signal.aborted, false);
});

cases.set('[REPLICA-58] the lock-delay follows the death of a replica in a Worker', async (t) => {
  const discover = await freeAddresses(3);
  const replicas = discover.map((listen) => ({ discover, listen }));
  const { thread, nodes } = await withInit(start(t, replicas), discover);
  const [a, b] = nodes;
  const options = { lockDelay: '1m', timeout: '30s' } as const;
  const locks = [await a.registry.lock('own', options), await a.registry.acquire('new', options)];
  thread.cause('throw');
  assert.equal((await a.stopped)?.code, 'internal');
  for (const { name, token, signal } of locks) {
    assert.equal(signal.aborted, true);
    const queue = await b.registry.lockQueue(name, { timeout: '30s' });
    assert.deepEqual(
      queue.map((entry) => entry.token),
      [token],
    );
  }
});

cases.set('[REPLICA-59] other listeners neither block the start nor get messages', async () => {
  const thread = nodeWorker({ id: 'a', listen: '127.0.0.1:0', listensFirst: true });
  const messages: unknown[] = [];
  thread.on('message', (message) => messages.push(message));
  const exited = once(thread, 'exit');
  const node = await Holdfast.start({ thread, log() {} });
  await node.registry.put('k', 'v', { timeout: '30s' });
  await node.stop();
  await exited;
  assert.deepEqual(messages, []);
});

cases.set('[REPLICA-70] the signal ends a start during which the Worker sticks', async () => {
  const thread = nodeWorker({ id: 'a', listen: '127.0.0.1:0', sticksAtOpen: true });
  const abort = new AbortController();
  thread.once('message', () => abort.abort());
  const starting = Holdfast.start({ thread, signal: abort.signal, log() {} });
  await assert.rejects(starting, { code: 'aborted' });
});

describe('a Worker that fails', { concurrency: 2 }, () => {
  for (const [name, run] of cases) test(name, run);
});
