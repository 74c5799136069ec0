/** Calls at a follower whose leader is frozen with its connections open. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommittedCommands } from '../../src/node/calls/committed-commands.ts';
import type { LeaderSide } from '../../src/node/index.ts';
import type { Entry } from '../../src/raft/index.ts';
import { Cluster, resultOf, type Instance } from './support/cluster.ts';
import { bytes } from './support/machine.ts';

const FROZEN_MS = 4_000;

/** Returns each query as its own result. */
function leaderSide(): LeaderSide {
  return {
    elected: () => undefined,
    deposed: () => undefined,
    due: () => undefined,
    query: (request) => request,
  };
}

function entry(index: number, text: string): Entry {
  return { index, data: bytes(text) } as Entry;
}

async function started(seed: number): Promise<[Cluster, leader: Instance, follower: Instance]> {
  const cluster = new Cluster(['a', 'b', 'c'], { seed, leaderSide });
  const leader = await cluster.startAll();
  const follower = cluster.follower();
  await cluster.write(follower, 'x');
  await cluster.converged();
  return [cluster, leader, follower];
}

/** Resolves once the frozen node has resumed, and all nodes have applied the same entries. */
async function thawed(cluster: Cluster): Promise<void> {
  await cluster.world.run(FROZEN_MS);
  await cluster.converged();
}

for (const seed of [1, 2, 3]) {
  test(`[NODE-541] calls go on as soon as a frozen leader is replaced (seed ${seed})`, async () => {
    const [cluster, leader, follower] = await started(seed);
    const { world } = cluster;
    leader.life.pause(world.now + FROZEN_MS, false);
    const write = cluster.propose(follower, 'x');
    const read = cluster.read(follower, 'y', 'linearizable');
    let queried: string | undefined;
    follower.node.leaderQuery(bytes('renew'), ({ type }) => (queried = type));
    await world.until('a new leader', () => cluster.currentLeader() !== leader);
    await world.run(100);
    assert.match(resultOf(write), /^x#2@/);
    assert.deepEqual([resultOf(read), queried], ['0', 'ok']);
    await thawed(cluster);
    assert.equal(leader.machine.counts.get('x'), 2);
  });
}

/** The leader commits a forwarded command, and holds its response back. */
async function withHeldResponse() {
  const [cluster, leader, follower] = await started(1);
  const send = leader.transport.send.bind(leader.transport);
  const held: (() => void)[] = [];
  leader.transport.send = (message) => {
    if (message.type === 'forwardResponse') held.push(() => send(message));
    else send(message);
  };
  const write = cluster.propose(follower, 'once');
  await cluster.world.until('it is applied', () => follower.machine.counts.has('once'));
  return { cluster, leader, follower, write, held };
}

test('[NODE-541] a command that the frozen leader has committed is not sent again', async () => {
  const { cluster, leader, write } = await withHeldResponse();
  leader.life.pause(cluster.world.now + FROZEN_MS, false);
  await cluster.world.until('a new leader', () => cluster.currentLeader() !== leader);
  await cluster.world.run(100);
  assert.equal(resultOf(write), 'not-leader unknown');
  await thawed(cluster);
  assert.equal(leader.machine.counts.get('once'), 1);
});

test('[NODE-541] a follower waits for the result from a leader that has handed over', async () => {
  const { cluster, leader, follower, write, held } = await withHeldResponse();
  void leader.node.transfer(follower.id);
  await cluster.world.run(1_000);
  assert.equal(cluster.currentLeader(), follower);
  for (const send of held) send();
  leader.transport.flush();
  await cluster.settled(write);
  assert.match(resultOf(write), /^once#1@/);
});

test('[NODE-541] a command whose entry a snapshot replaced is not sent again', async () => {
  const settings = { snapshotEveryEntries: 10, trailingEntries: 0 };
  const cluster = new Cluster(['a', 'b', 'c'], { settings });
  const old = await cluster.startAll();
  const [follower, other] = cluster.running().filter((one) => one !== old);
  for (const { id } of [old, other!]) cluster.network.cut(id, follower!.id);
  const write = cluster.propose(follower!, 'once', 60_000);
  for (let i = 0; i < 30; i++) await cluster.write(old, `w${i}`);
  old.life.pause(cluster.world.now + FROZEN_MS, false);
  cluster.heal();
  await cluster.settled(write);
  assert.equal(resultOf(write), 'not-leader unknown');
  await thawed(cluster);
  assert.equal(old.machine.counts.get('once'), 1);
});

test('[NODE-541] a command may be among committed entries that a node has not seen', () => {
  const long = 'l'.repeat(1_000);
  const committed = new CommittedCommands();
  committed.add([entry(5, 'a'), entry(6, long)]);
  const found = (text: string, after: number): boolean => committed.search()(bytes(text), after);
  assert.deepEqual([found('a', 4), found(long, 5), found('b', 3)], [true, true, true]);
  assert.deepEqual([found('a', 5), found(`${long}l`, 4), found('b', 4)], [false, false, false]);
  committed.dropThrough(5);
  assert.deepEqual([found('b', 4), found('b', 5), found(long, 5)], [true, false, true]);
  committed.add([entry(9, 'c')]);
  assert.deepEqual([found('b', 7), found('b', 8)], [true, false]);
});
