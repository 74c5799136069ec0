/** A stop waits for running effect handlers, on every kind of node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';
import { Service } from './support/replicas.ts';
import { counter } from './support/counter.ts';
import { nodeWorker } from './support/thread-parts.ts';

const LONE = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS };
const machines = { counter };

/** Resolves to the signal of a handler that has begun, and that ends with `work`. */
async function begin(node: HoldfastNode, work: (signal: AbortSignal) => Promise<unknown>) {
  let begun: AbortSignal | undefined;
  void node.machine(counter).effects((_count, { signal }) => work((begun = signal)));
  await node.machine(counter).propose(null);
  await until('the handler', () => begun !== undefined);
  return begun!;
}

async function outlastsStop(node: HoldfastNode): Promise<void> {
  let wasAborted: boolean | undefined;
  await begin(node, async (signal) => {
    await sleep(3000);
    wasAborted = signal.aborted;
  });
  const stopping = node.stop();
  await until('the end of the handler', () => wasAborted !== undefined);
  await Promise.all([stopping, node.stop({ handOver: 0 })]);
  assert.equal(wasAborted, false);
}

test('[SM-84] a handler of 3 s ends before its node, its Worker or its replica stops', async () => {
  await using service = new Service({ machines, voters: 1 });
  await Promise.all([
    Holdfast.start({ ...LONE, store: new MemoryLogStore(), machines }).then(outlastsStop),
    Holdfast.start({ thread: nodeWorker(LONE) }).then(outlastsStop),
    service.start().then(outlastsStop),
  ]);
});

test('[SM-84] a second stop shortens the wait for a hung handler, and aborts it', async () => {
  await using service = new Service({ machines, voters: 1, handOver: '1h' });
  const node = await service.start();
  const signal = await begin(node, () => new Promise(() => undefined));
  await Promise.all([node.stop(), node.stop({ handOver: 0 })]);
  assert.ok(signal.aborted);
});
