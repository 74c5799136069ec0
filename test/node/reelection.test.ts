/** What a node does in its second term as the leader, or for a second duty. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterClock } from '../../src/node/runtime/cluster-clock.ts';
import type { Raft } from '../../src/raft/index.ts';
import { Cluster } from './support/cluster.ts';
import { bytes } from './support/machine.ts';

/** The part of raft that the clock uses. */
class Log {
  term = 1;
  lastIndex = 1;
  lastTime = 0;
  reached = 0;

  termAt(): number {
    return this.term;
  }

  timeReached(time: number): void {
    this.reached = time;
  }
}

test('[NODE-18] cluster time does not jump when a node leads again', () => {
  const log = new Log();
  let now = 1_000;
  const clock = new ClusterClock(
    log as unknown as Raft,
    () => now,
    () => 1_000,
  );
  assert.equal(clock.stamp(), 0);
  now += 500;
  assert.equal(clock.stamp(), 500);
  // Another node led for a while, and then there was no leader for a long time.
  now += 60_000;
  Object.assign(log, { term: 3, lastTime: 700 });
  assert.equal(clock.stamp(), 700);
  now += 10;
  assert.equal(clock.stamp(), 710);
});

test('[NODE-18] a leader whose clock leaps counts no more than an election timeout', () => {
  let now = 1_000;
  const clock = new ClusterClock(
    new Log() as unknown as Raft,
    () => now,
    () => 1_000,
  );
  clock.stamp();
  now += 7 * 3_600_000;
  assert.equal(clock.stamp(), 1_000);
});

test('[NODE-18] a follower counts from its last entry until it last heard the leader', () => {
  const log = new Log();
  let now = 1_000;
  const clock = new ClusterClock(
    log as unknown as Raft,
    () => now,
    () => 1_000,
  );
  log.lastTime = 5_000;
  clock.heardLeader();
  for (let i = 0; i < 6; i++) {
    now += 500;
    clock.heardLeader();
  }
  assert.equal(log.reached, 8_000);
  now += 60_000;
  assert.equal(log.reached, 8_000, 'nobody leads');
  // An entry of another term has replaced the last one.
  Object.assign(log, { term: 2, lastTime: 5_100 });
  clock.heardLeader();
  assert.equal(log.reached, 5_100);
});

test('[NODE-18] quiet time counts, whichever nodes lead meanwhile', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const first = await cluster.startAll();
  await cluster.write(first, 'one');
  const began = cluster.world.now;
  for (let i = 0; i < 3; i++) {
    await cluster.world.run(3_000);
    const leader = await cluster.leader();
    leader.node.transfer(undefined).catch(() => undefined);
    await cluster.world.until('another node leads', () => leader.node.status().role !== 'leader');
  }
  const last = await cluster.leader();
  await cluster.write(last, 'two');
  const [one, two] = last.machine.applied;
  const missingMs = cluster.world.now - began - (two!.time - one!.time);
  assert.ok(missingMs >= 0 && missingMs < 1_000, `${missingMs} ms are missing`);
});

test('[NODE-19] a leader proposes due commands repeatedly', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], {
    leaderSide: () => ({
      elected: () => undefined,
      deposed: () => undefined,
      query: (request) => request,
      due: () => bytes('due'),
    }),
  });
  const leader = await cluster.startAll();
  await cluster.world.until('it was due a few times', () => {
    return (leader.machine.counts.get('due') ?? 0) >= 3;
  });
});
