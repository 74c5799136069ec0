/** The election timeout of a cluster, and how it follows the settings of its nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChangingCluster } from './support/changing-cluster.ts';
import { resultOf } from './support/cluster.ts';

const NAMES = ['a', 'b', 'c'];

function timeoutOf(cluster: ChangingCluster, name: string): number | undefined {
  return cluster.status(name).membership?.electionTimeoutMs;
}

async function reaches(cluster: ChangingCluster, timeoutMs: number): Promise<void> {
  await cluster.world.until(`all have ${timeoutMs} ms`, () =>
    [...cluster.instances.keys()].every((name) => timeoutOf(cluster, name) === timeoutMs),
  );
}

test('[NODE-530] nodes follow the timeout of the cluster, and say how to change it', async () => {
  const lines: string[] = [];
  const cluster = new ChangingCluster(NAMES, 2_000, { lines });
  await cluster.startAll();
  await reaches(cluster, 2_000);
  await cluster.lead('a');
  lines.length = 0;
  await cluster.change('b', 100);
  await cluster.leader();
  await cluster.world.run(10_000);
  assert.equal(timeoutOf(cluster, 'b'), 2_000);
  const reported = lines.filter((line) => line.includes('electionTimeoutMs'));
  assert.deepEqual(reported, [
    'warn electionTimeoutMs is 2000 in this cluster, not 100 as in the settings of this node: ' +
      'to change it, restart all nodes with 100',
  ]);
  assert.equal(cluster.status('a').role, 'leader');
  cluster.isolate('a');
  await cluster.world.run(1_800);
  assert.notEqual(cluster.status('b').role, 'leader', 'b waits for 2,000 ms, too');
});

test('[NODE-531] the cluster follows once a majority agrees, and no node objects', async () => {
  const lines: string[] = [];
  const cluster = new ChangingCluster(NAMES, 400, { lines });
  await cluster.startAll();
  for (const name of ['a', 'b']) {
    await cluster.change(name, 1_500);
    await cluster.leader();
    await cluster.world.run(3_000);
    assert.equal(timeoutOf(cluster, name), 400);
  }
  await cluster.crash('c');
  await cluster.leader();
  await reaches(cluster, 1_500);
  cluster.start('c');
  await cluster.leader();
  await cluster.world.run(3_000);
  assert.equal(timeoutOf(cluster, 'c'), 1_500, 'c alone changes nothing');
  assert.ok(lines.includes('info electionTimeoutMs is 1500 in this cluster from now on'));
});

test('[NODE-531] a majority that is restarted at once keeps what it has promised', async () => {
  for (const shorterMs of [100, 400, 3_000]) {
    const cluster = new ChangingCluster(NAMES, 5_000);
    await cluster.startAll();
    const a = await cluster.lead('a');
    await cluster.write(a, 'x');
    await cluster.world.run(500);
    cluster.isolate('a');
    await Promise.all(['b', 'c'].map((name) => cluster.change(name, shorterMs)));
    const read = await cluster.readAfterNextWrite(a);
    assert.match(read, /^(timeout|no-quorum)/, `${shorterMs} ms`);
  }
});

test('[NODE-531] with the new timeout a lease has its full length', async () => {
  const cluster = new ChangingCluster(NAMES, 400);
  await cluster.startAll();
  for (const name of NAMES) await cluster.change(name, 4_000);
  await cluster.leader();
  await reaches(cluster, 4_000);
  const leader = await cluster.leader();
  await cluster.write(leader, 'x');
  await cluster.world.run(1_000);
  cluster.isolate(leader.id);
  await cluster.world.run(2_000);
  const read = cluster.read(leader, 'x', 'lease', 100);
  await cluster.settled(read);
  assert.match(resultOf(read), /^1/);
});
