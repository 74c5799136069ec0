/** Leadership while a node still applies the log that was in its store when it was started. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '../../src/base/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { Cluster, resultOf } from './support/cluster.ts';
import type { Instance } from './support/cluster.ts';
import { fillLog, LONG_LOG, restartSlow } from './support/slow-applying.ts';

const ELECTION_MS = 1_000;

interface Scene {
  readonly cluster: Cluster;
  readonly leader: Instance;
  /** A node that takes seconds to apply its log. */
  readonly late: Instance;
  readonly ready: Instance;
}

async function sceneOf(seed: number): Promise<Scene> {
  const cluster = new Cluster(['a', 'b', 'c'], { seed, logsDebug: false, ...LONG_LOG });
  const leader = await cluster.startAll();
  await fillLog(cluster, leader);
  const followers = cluster.running().filter((one) => one !== leader);
  const [late, ready] = seed % 2 === 0 ? followers : followers.toReversed();
  return { cluster, leader, ready: ready!, late: await restartSlow(cluster, late!.id) };
}

/** The time from now until a new leader has completed a write. */
async function standstill(cluster: Cluster): Promise<number> {
  const begun = cluster.world.now;
  await cluster.world.until('somebody leads', () => cluster.currentLeader() !== undefined);
  const call = cluster.propose(cluster.currentLeader()!, 'after');
  await cluster.settled(call);
  assert.equal(call.result?.type, 'ok');
  return cluster.world.now - begun;
}

test('[NODE-137] a node that applies its log is not elected while another can lead', async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const { cluster, leader, ready, late } = await sceneOf(seed);
    await cluster.crash(leader.id);
    const tookMs = await standstill(cluster);
    assert.equal(cluster.currentLeader()?.id, ready.id, `seed ${seed}`);
    assert.ok(tookMs < ELECTION_MS, `seed ${seed}: writes stood still for ${tookMs} ms`);
    assert.ok(late.node.appliedIndex < 400, 'it still applies its log');
  }
});

test('[NODE-137] a leader that stops hands over to a node that has applied its log', async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const { cluster, leader, ready } = await sceneOf(seed);
    await cluster.stop(leader.id);
    assert.ok((await standstill(cluster)) < 200, `seed ${seed}`);
    assert.equal(cluster.currentLeader()?.id, ready.id, `seed ${seed}`);
  }
});

test('[NODE-137] a node that alone has the whole log leads until another has it too', async () => {
  const { cluster, leader, ready, late } = await sceneOf(1);
  cluster.cut(leader.id, ready.id);
  const last = cluster.propose(leader, 'last');
  const { lastIndex } = ready.node.status();
  await cluster.world.until('it has the entry', () => late.node.status().lastIndex > lastIndex);
  await cluster.crash(leader.id);
  assert.ok((await standstill(cluster)) < 2 * ELECTION_MS);
  assert.equal(cluster.currentLeader()?.id, ready.id);
  assert.equal(ready.machine.counts.get('last'), 1);
  assert.equal(resultOf(last), 'pending');
});

test('[NODE-137] if all nodes apply their logs, one of them leads all the same', async () => {
  const { cluster, leader, ready } = await sceneOf(2);
  await restartSlow(cluster, ready.id);
  await cluster.crash(leader.id);
  const begun = cluster.world.now;
  await cluster.leader();
  assert.ok(cluster.world.now - begun < 3 * ELECTION_MS);
  await cluster.write(cluster.currentLeader()!, 'in the end');
});

test('[NODE-137] leadership is handed to a chosen node once it has applied its log', async () => {
  const { cluster, leader, late } = await sceneOf(3);
  const { world } = cluster;
  const outcomes: string[] = [];
  const handOver = async (timeoutMs: number): Promise<void> => {
    try {
      await leader.node.transfer(late.id, { timeoutMs });
      outcomes.push('done');
    } catch (error) {
      outcomes.push(messageOf(error));
    }
  };
  void handOver(500);
  await world.until('it is refused', () => outcomes.length === 1);
  assert.match(
    outcomes[0]!,
    new RegExp(`^${late.id} is still applying its log: transfer leadership once`),
  );
  assert.equal(cluster.currentLeader(), leader);
  await cluster.write(leader, 'meanwhile');
  void handOver(30_000);
  await world.until('it leads', () => outcomes.length === 2);
  assert.equal(outcomes[1], 'done');
  assert.equal(cluster.currentLeader(), late);
  assert.ok(late.node.appliedIndex > 500);
});

async function rejection(cluster: Cluster, { node }: Instance, to: NodeId): Promise<string> {
  let text = '';
  node.transfer(to, { timeoutMs: 3_000 }).catch((error: unknown) => {
    text = messageOf(error);
  });
  await cluster.world.until('it is refused', () => text !== '');
  return text;
}

test('[NODE-137] a node that no longer leads does not blame the chosen node', async () => {
  const { cluster, leader, late } = await sceneOf(3);
  cluster.world.after(100, () => cluster.isolate(leader.id));
  assert.doesNotMatch(await rejection(cluster, leader, late.id), /is still applying its log/);
});

test('[NODE-137] a chosen node that is down is not said to apply its log', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { logsDebug: false });
  const leader = await cluster.startAll();
  const { id } = cluster.follower();
  await cluster.crash(id);
  await cluster.world.run(2_000);
  assert.match(
    await rejection(cluster, leader, id),
    new RegExp(`^${id} does not respond to this leader`),
  );
});
