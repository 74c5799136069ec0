/** When followers learn of a commit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, type Instance } from './support/cluster.ts';

/** Writes through `via`, and returns by how many ms each node applied that after the leader. */
async function delays(
  isObserved: boolean,
  via: 'leader' | 'follower',
): Promise<{ own: number; others: number[] }> {
  const appliedAt = new Map<string, number>();
  const cluster = new Cluster(['a', 'b', 'c'], {
    isObserved: () => isObserved,
    onApply: (name) => appliedAt.set(name, cluster.world.now),
  });
  const leader = await cluster.startAll();
  await cluster.write(leader, 'first');
  await cluster.world.run(500);
  const followers = cluster.running().filter((one) => one !== leader);
  const writer = via === 'leader' ? leader : followers[0]!;
  await cluster.write(writer, 'second');
  await cluster.world.run(100);
  const delay = ({ id }: Instance): number => appliedAt.get(id)! - appliedAt.get(leader.id)!;
  return { own: delay(writer), others: followers.filter((one) => one !== writer).map(delay) };
}

test('[NODE-641] followers on which nothing waits learn of a commit 3 ms later', async () => {
  const observed = (await delays(true, 'leader')).others;
  const unobserved = (await delays(false, 'leader')).others;
  assert.deepEqual(
    unobserved.map((ms, i) => Math.round(ms - observed[i]!)),
    [3, 3],
  );
});

test('[NODE-642] a follower learns of the commit of its own call at once', async () => {
  const observed = await delays(true, 'follower');
  const unobserved = await delays(false, 'follower');
  assert.ok(unobserved.own < unobserved.others[0]!, JSON.stringify(unobserved));
  assert.equal(unobserved.own, observed.own);
});
