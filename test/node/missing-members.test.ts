/** Missing members, and a node that no peer reaches: both are reported while writes continue. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, id } from './support/cluster.ts';

/** Longer ticks, so that ten simulated minutes pass sooner. */
const SLOW = { tickMs: 200, heartbeatMs: 400, electionTimeoutMs: 1_000 };

interface Watched {
  readonly cluster: Cluster;
  /** The matching warnings and notices that all nodes have logged so far. */
  readonly said: (pattern: RegExp) => string[];
}

function watched(): Watched {
  const lines: string[] = [];
  const log = (level: string, line: string): void => void lines.push(`${level} ${line}`);
  const cluster = new Cluster(['a', 'b', 'c'], { log, logsDebug: false, settings: SLOW });
  return { cluster, said: (pattern) => lines.filter((line) => pattern.test(line)) };
}

test('[NODE-94] the leader goes on warning of a member that is missing', async () => {
  const { cluster, said } = watched();
  const leader = await cluster.startAll();
  const missing = cluster.follower().id;
  await cluster.crash(missing);
  await cluster.world.run(5_000);
  assert.deepEqual(said(/has not responded/), [], 'a restart takes that long');
  await cluster.world.run(10_000);
  const [warning, ...others] = said(/has not responded/);
  assert.deepEqual(others, []);
  const expected = `warn ${missing} at ${missing}:1 has not responded for 1\\d s: 2 of 3 voters`;
  assert.match(
    warning!,
    new RegExp(`^${expected} are reachable, and if one more fails, the cluster`),
  );
  assert.match(leader.node.status().missing!, new RegExp(`^${missing} at .* not responded for`));
  await cluster.world.run(601_000);
  assert.equal(said(/has not responded/).length, 2);
  assert.match(await cluster.write(leader, 'x'), /^x#1/);
  const back = cluster.start(missing);
  const { node } = cluster.currentLeader()!;
  while (!back.node.status().ready) await cluster.world.run(10);
  assert.equal(node.status().missing, undefined, 'a node that is ready is not missing');
  await cluster.world.run(2_000);
  assert.deepEqual(said(/is responding again/), [`info ${missing} is responding again`]);
  assert.equal(cluster.currentLeader()!.node.status().missing, undefined);
});

test('[NODE-95] a node that stops says if it leaves no majority', async () => {
  const { cluster, said } = watched();
  await cluster.startAll();
  await cluster.stop('a');
  assert.deepEqual(said(/voters remain/), []);
  await cluster.world.run(1_000);
  await cluster.stop('b');
  assert.deepEqual(said(/voters remain/), [
    'warn without b, 1 of 3 voters remain: no writes are possible until 2 are running',
  ]);
});

test('[NODE-91] a node that no peer reaches says at which address', async () => {
  const { cluster, said } = watched();
  await cluster.startAll();
  const { id: lonely } = cluster.follower();
  for (const other of cluster.peers.keys()) {
    if (other !== lonely) cluster.network.cut(other, id(lonely));
  }
  await cluster.world.run(20_000);
  const expected = new RegExp(
    `no member can connect to ${lonely} at ${lonely}:1, although .*: correct its address`,
  );
  assert.equal(said(expected).length, 1);
  assert.match(cluster.at(lonely).node.status().missing ?? '', expected);
  const call = cluster.propose(cluster.at(lonely), 'x', 1_000);
  await cluster.settled(call);
  assert.ok(call.result?.type === 'error');
  assert.match(call.result.error.message, expected);
  cluster.heal();
  await cluster.leader();
  assert.match(await cluster.write(cluster.at(lonely), 'x'), /^x#1/);
});

test('[NODE-91] waiting long for an initial member makes no node unreachable', async () => {
  const { cluster, said } = watched();
  cluster.start('a');
  cluster.start('b');
  await cluster.world.run(60_000);
  assert.deepEqual(said(/connected to .*, waiting/).toSorted(), [
    'info connected to a, waiting for c',
    'info connected to b, waiting for c',
  ]);
  cluster.start('c');
  await cluster.leader();
  assert.deepEqual(said(/no member can connect to/), []);
});
