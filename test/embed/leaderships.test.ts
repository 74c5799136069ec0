import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type NodeLeadership } from '../../src/index.ts';
import { startCluster } from './support/cluster.ts';
import { startMachines, Texts } from './support/machines.ts';

test('[OWN-1] leaderships gives the term, and a signal for its end', async () => {
  await using cluster = await startMachines(() => new Texts());
  const leader = await cluster.leader();
  const { value: first } = await leader.leaderships().next();
  assert.equal(first?.term, leader.status().term);
  assert.equal(first.signal.aborted, false);
  const next = cluster.nodes.find(({ id }) => id !== leader.id)!;
  const awaited = next.leaderships().next();
  await leader.transfer(next.id);
  const { value: second } = await awaited;
  assert.ok(second !== undefined && second.term > first.term);
  assert.equal(first.signal.aborted, true);
  assert.match(String(first.signal.reason), /no longer leads term/);
  await next.stop();
  assert.equal(second.signal.aborted, true);
});

test('[OWN-13] a program may listen to the signal of a leadership many times', async () => {
  await using cluster = await startCluster();
  const { value } = await (await cluster.leader()).leaderships().next();
  const warnings: Error[] = [];
  const listen = (warning: Error): void => void warnings.push(warning);
  process.on('warning', listen);
  for (let i = 0; i < 20; i++) value!.signal.addEventListener('abort', () => undefined);
  await turn();
  process.off('warning', listen);
  assert.deepEqual(warnings, []);
});

test('[OWN-2] leaderships ends with the node, its signal, and the loop that reads it', async () => {
  await using cluster = await startCluster();
  const leader = await cluster.leader();
  const seen: NodeLeadership[] = [];
  const reading = (async () => {
    for await (const leadership of leader.leaderships()) seen.push(leadership);
  })();
  for await (const { term } of leader.leaderships()) {
    assert.equal(term, leader.status().term);
    break;
  }
  const ending = new AbortController();
  const follower = cluster.nodes.find(({ id }) => id !== leader.id)!;
  const waiting = follower.leaderships({ signal: ending.signal }).next();
  ending.abort();
  assert.deepEqual(await waiting, { done: true, value: undefined });
  await leader.stop();
  await reading;
  assert.deepEqual(
    seen.map(({ signal }) => signal.aborted),
    [true],
  );
  assert.equal((await leader.leaderships().next()).done, true);
});

test('[LOCK-173] stop ends a leadership before it closes the registry', async () => {
  const node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
  });
  const { value: leadership } = await node.leaderships().next();
  const stopping = node.stop();
  assert.equal(leadership.signal.aborted, true);
  await stopping;
});
