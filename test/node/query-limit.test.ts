/** Leader queries are limited wherever they wait, not only in the queue of a loop iteration. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaderSide } from '../../src/node/index.ts';
import { Cluster, resultOf } from './support/cluster.ts';
import type { Call, Instance } from './support/cluster.ts';
import { bytes } from './support/machine.ts';

const echo: LeaderSide = {
  elected: () => {},
  deposed: () => {},
  query: (request) => request,
  due: () => undefined,
};

function ask(instance: Instance, timeoutMs: number): Call {
  const call: Call = { result: undefined, results: 0 };
  instance.node.leaderQuery(
    bytes('q'),
    (result) => {
      call.result = result;
      call.results += 1;
    },
    { timeoutMs },
  );
  return call;
}

for (const asked of ['leader', 'follower'] as const) {
  test(`[NODE-10] pending queries of a ${asked} are bounded, in every iteration`, async () => {
    const settings = { maxPendingReads: 10 };
    const cluster = new Cluster(['a', 'b', 'c'], { settings, leaderSide: () => echo });
    const leader = await cluster.startAll();
    const instance = asked === 'leader' ? leader : cluster.follower();
    const first = ask(instance, 5_000);
    await cluster.settled(first);
    assert.equal(resultOf(first), 'q');
    // The leader is cut off from all followers, in both directions.
    for (const { id } of cluster.running()) {
      if (id !== leader.id) cluster.network.cut(id, leader.id);
      if (id !== leader.id) cluster.network.cut(leader.id, id);
    }
    const calls: Call[] = [];
    for (let i = 0; i < 15; i++) {
      calls.push(ask(instance, 200));
      await cluster.world.run(1);
    }
    await cluster.settled(...calls);
    const overloaded = calls.filter((call) => resultOf(call) === 'overloaded not-applied');
    assert.equal(overloaded.length, 5);
    cluster.heal();
    await cluster.leader();
    // All the waiting queries have released their slots.
    const again = Array.from({ length: 10 }, () => ask(instance, 5_000));
    await cluster.settled(...again);
    for (const call of again) assert.equal(resultOf(call), 'q');
  });
}
