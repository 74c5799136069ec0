import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';

const SAVING_AT_STOP = {
  ...SETTINGS,
  // On a busy machine, a snapshot would otherwise become due before the stop.
  snapshotEveryEntries: 1e6,
  snapshotEveryBytes: 1e9,
  // A timer of Node.js that is this long would go off at once.
  stopTimeoutMs: 2 ** 32,
};

function start(store: MemoryLogStore): Promise<HoldfastNode> {
  return Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, settings: SAVING_AT_STOP });
}

async function write(node: HoldfastNode, count: number): Promise<void> {
  const value = new Uint8Array(500_000);
  for (let i = 0; i < count; i++) await node.registry.put(`k${i % 20}`, value);
}

/** Writes a log that a restart would apply for more than a moment. */
async function fillLog({ registry }: HoldfastNode): Promise<void> {
  for (let i = 0; i < 60; i++) {
    await Promise.all(Array.from({ length: 1_000 }, (_, at) => registry.put(`small/${at}`, 'x')));
  }
}

test('[NODE-88] a node that saves a large state before it stops serves clients', async () => {
  const store = new MemoryLogStore();
  const node = await start(store);
  await write(node, 20);
  await node.saveSnapshot();
  await fillLog(node);
  const { lastIndex } = node.status();
  const job = await node.registry.lock('job');
  await using client = await connect({ endpoints: [node.address], requestTimeout: '10s' });
  const next = client.registry.lock('job', { wait: '10s' });
  await client.registry.put('early', '');
  const stopping = node.stop();
  const { token } = await next;
  assert.ok(token > job.token, 'the lock of the program that stops is free at once');
  await client.registry.put('late', 'but not too late');
  await stopping;
  await using again = await start(store);
  assert.ok(again.status().snapshotIndex >= lastIndex);
  assert.equal((await again.registry.get('late'))?.text(), 'but not too late');
});

test('[NODE-88] a node with a small state takes no calls once it is asked to stop', async () => {
  const node = await start(new MemoryLogStore());
  const stopping = node.stop();
  const rejected = await failure(node.registry.put('late', 'too late'));
  assert.equal(rejected.outcome, 'not-applied');
  await stopping;
});
