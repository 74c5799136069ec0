/**
 * An initial member that all others met, and that crashed before it stored its bootstrap record.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './support/cluster.ts';

test('[NODE-30] a member that crashed during bootstrap may return at any time', async () => {
  const settings = { snapshotEveryEntries: 10, trailingEntries: 1_000 };
  const cluster = new Cluster(['a', 'b', 'c'], { settings });
  const { inner } = cluster.disk('c');
  const save = inner.saveSnapshot.bind(inner);
  inner.saveSnapshot = () => new Promise(() => {});
  for (const name of ['a', 'b', 'c']) cluster.start(name);
  const leader = await cluster.leader(['a', 'b']);
  await cluster.crash('c');
  inner.saveSnapshot = save;
  // A snapshot has replaced the bootstrap record, and the log is still complete.
  for (let i = 0; i < 25; i++) await cluster.write(leader, `w${i}`);
  await cluster.converged();
  for (const name of ['a', 'b']) assert.equal(cluster.status(name).snapshotIndex, 20);
  const { clusterId } = cluster.status('a');
  cluster.start('c');
  await cluster.converged();
  assert.equal(cluster.status('c').clusterId, clusterId);
  await cluster.crash(leader.id);
  const next = await cluster.leader();
  assert.match(await cluster.write(next, 'after'), /^after#1@/);
});
