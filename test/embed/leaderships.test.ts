import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type NodeLeadership } from '../../src/index.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { block } from './support/thread-parts.ts';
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
  assert.match(String(first.signal.reason), /no longer the leader of term/);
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
  // A slow machine may interrupt the lease, which yields the term again.
  assert.deepEqual(new Set(seen.map(({ signal }) => signal.aborted)), new Set([true]));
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

test('[OWN-23] a blocked event loop aborts the signal at once, and a leader leads on', async () => {
  await using cluster = await startCluster();
  const next = () => Promise.any(cluster.nodes.map((node) => node.leaderships().next()));
  const { value: first } = await next();
  block(SETTINGS.electionTimeoutMs);
  assert.equal(first.signal.aborted, true);
  const { value: second } = await next();
  assert.ok(second.term >= first.term);
});

test('[OWN-23] the only voter leads on through a blocked event loop', async () => {
  const store = new MemoryLogStore();
  const options = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS };
  await using node = await Holdfast.start(options);
  const { value } = await node.leaderships().next();
  block(2 * SETTINGS.electionTimeoutMs);
  await node.registry.put('k', 'v');
  assert.equal(value.signal.aborted, false);
  const signal = new AbortController() as never;
  assert.throws(() => node.leaderships({ signal }), { code: 'invalid-argument' });
});

test('[OWN-23] the longest tick and heartbeat leave a leader a lease', async () => {
  const settings = { tickMs: 200, heartbeatMs: 200, electionTimeoutMs: 400 };
  await using cluster = await startCluster(() => ({ settings }));
  const signal = AbortSignal.timeout(30_000);
  const first = await Promise.any(cluster.nodes.map((node) => node.leaderships({ signal }).next()));
  assert.ok(first.value?.term > 0);
});
