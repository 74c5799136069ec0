/** The outcomes that callers get when calls fail, and that they are accurate. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { Cluster, resultOf } from './support/cluster.ts';

test('[NODE-5] after a crash of the leader the others have every acknowledged entry', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const first = await cluster.startAll();
  for (let i = 0; i < 20; i++) await cluster.write(first, `w${i}`);
  await cluster.crash(first.id);
  const crashedAt = cluster.world.now;
  const second = await cluster.leader();
  assert.ok(cluster.world.now - crashedAt < 1_500);
  assert.match(await cluster.write(second, 'after'), /^after#1@/);
  for (let i = 0; i < 20; i++) assert.equal(second.machine.counts.get(`w${i}`), 1);
  cluster.start(first.id);
  await cluster.converged();
  assert.equal(cluster.at(first.id).machine.counts.get('after'), 1);
});

test('[NODE-6] a command whose index has another entry is certainly not applied', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const old = await cluster.startAll();
  await cluster.write(old, 'before');
  cluster.isolate(old.id);
  // Appended to a log that no follower will replicate.
  const lost = cluster.propose(old, 'lost', 60_000);
  const others = cluster.running().filter((one) => one !== old);
  await cluster.world.until('another leads', () => {
    return others.some(({ node }) => node.status().role === 'leader');
  });
  const next = others.find(({ node }) => node.status().role === 'leader')!;
  await cluster.write(next, 'instead');
  assert.equal(resultOf(lost), 'pending');
  cluster.heal();
  await cluster.settled(lost);
  assert.equal(resultOf(lost), 'not-leader not-applied');
  await cluster.converged();
  assert.equal(next.machine.counts.get('lost'), undefined);
});

test('[NODE-7] a timeout after the append: unknown, and perhaps applied later', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  cluster.isolate(leader.id);
  const call = cluster.propose(leader, 'late', 100);
  await cluster.settled(call);
  assert.match(resultOf(call), / unknown$/);
  cluster.heal();
  await cluster.converged();
});

test('[NODE-7] a timeout before a leader accepts it: certainly not applied', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  await cluster.crash(leader.id);
  const [one] = cluster.running();
  await cluster.world.until('it knows', () => one!.node.status().leader === undefined);
  for (const { id } of cluster.running()) if (id !== one!.id) await cluster.crash(id);
  const call = cluster.propose(one!, 'never', 1_000);
  await cluster.settled(call);
  assert.equal(resultOf(call), 'no-quorum not-applied');
});

test('[NODE-8] without a quorum the error says how many voters can be reached', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await cluster.startAll();
  await cluster.crash('b');
  await cluster.crash('c');
  const read = cluster.read(cluster.at('a'), 'x', 'linearizable', 1_500);
  const write = cluster.propose(cluster.at('a'), 'x', 1_500);
  await cluster.settled(read, write);
  for (const { result } of [read, write]) {
    assert.ok(result?.type === 'error');
    assert.equal(result.error.code, 'no-quorum');
    assert.match(result.error.message, /a reaches 1 of 3 voters .* a quorum needs 2/);
  }
});

test('[NODE-9] calls wait for an election instead of failing', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  await cluster.crash(leader.id);
  const [one] = cluster.running();
  await cluster.world.until('it knows', () => one!.node.status().leader === undefined);
  const calls = [cluster.propose(one!, 'patient'), cluster.read(one!, 'patient', 'linearizable')];
  await cluster.settled(...calls);
  assert.match(resultOf(calls[0]!), /^patient#1@/);
  assert.equal(calls[1]!.result!.type, 'ok');
});

test('[NODE-14] a connection that breaks leaves a forwarded command unknown', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  cluster.network.cut(leader.id, follower.id);
  const call = cluster.propose(follower, 'once', 60_000);
  await cluster.world.until('it is applied', () => leader.machine.counts.has('once'));
  assert.equal(resultOf(call), 'pending');
  follower.transport.lose(leader.id);
  await cluster.settled(call);
  assert.equal(resultOf(call), 'connection-lost unknown');
  cluster.heal();
  await cluster.world.run(2_000);
  await cluster.converged();
  assert.equal(leader.machine.counts.get('once'), 1);
});

test('[NODE-14] a leader that stops amid a forwarded command leaves it unknown', async () => {
  let leading = '';
  const cluster = new Cluster(['a', 'b', 'c'], {
    onApply: (node, { command }) => {
      if (node === leading && command === 'once') throw new HoldfastError('internal', 'broken');
    },
  });
  const leader = await cluster.startAll();
  leading = leader.id;
  // Its last messages arrive before the connection closes.
  const { transport } = leader;
  const close = transport.close.bind(transport);
  transport.close = () => new Promise((resolve) => cluster.world.after(100, resolve));
  const follower = cluster.follower();
  const call = cluster.propose(follower, 'once', 60_000);
  await cluster.settled(call);
  assert.equal(resultOf(call), 'stopped unknown');
  await cluster.world.run(100);
  transport.close = close;
  await cluster.crash(leader.id);
  const next = await cluster.leader();
  assert.match(await cluster.write(next, 'after'), /^after#1@/);
  // If it were retried, as after a plain rejection, it would be applied twice.
  await cluster.world.run(2_000);
  assert.equal(next.machine.counts.get('once'), 1);
});

test('[NODE-14] nor is it sent again when a snapshot has replaced its entry', async () => {
  const settings = { snapshotEveryEntries: 10, trailingEntries: 0 };
  const cluster = new Cluster(['a', 'b', 'c'], { settings });
  const old = await cluster.startAll();
  const others = cluster.running().filter((one) => one !== old);
  const [follower] = others;
  const call = cluster.propose(follower!, 'once', 60_000);
  // The followers have the entry, but the leader never learns that.
  const last = cluster.status(old.id).lastIndex;
  await cluster.world.until('it is appended', () => cluster.status(old.id).lastIndex > last);
  for (const { id } of others) cluster.network.cut(id, old.id);
  await cluster.world.until('they have it', () => {
    return others.every(({ id }) => cluster.status(id).lastIndex > last);
  });
  cluster.isolate(old.id);
  const next = await cluster.leader(others.map(({ id }) => id));
  for (let i = 0; i < 30; i++) await cluster.write(next, `w${i}`);
  assert.equal(resultOf(call), 'not-leader unknown');
  cluster.heal();
  await cluster.converged();
  await cluster.world.run(2_000);
  assert.equal(call.results, 1);
  assert.equal(next.machine.counts.get('once'), 1);
});

test('[NODE-12] a command that reached a node without leadership is retried', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  // The follower still sends to the old leader while leadership moves on.
  const moving = leader.node.transfer(undefined);
  const calls = Array.from({ length: 30 }, (_, i) => cluster.propose(follower, `f${i}`));
  await cluster.settled(...calls);
  await moving;
  for (const [i, call] of calls.entries()) assert.match(resultOf(call), new RegExp(`^f${i}#1@`));
});

test('[NODE-12] repeated messages apply nothing twice', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { seed: 5 });
  await cluster.startAll();
  cluster.faults.repeat = 1;
  cluster.faults.delayMs = 5;
  const follower = cluster.follower();
  const calls = Array.from({ length: 30 }, (_, i) => cluster.propose(follower, `f${i}`));
  await cluster.settled(...calls);
  await cluster.world.run(1_000);
  for (const [i, call] of calls.entries()) assert.match(resultOf(call), new RegExp(`^f${i}#1@`));
  assert.ok([...follower.machine.counts.values()].every((count) => count === 1));
});
