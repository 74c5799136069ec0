/** Comparisons of replicas by marks in the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateEntry } from '../../src/base/index.ts';
import type { CompareOptions, StateVerification } from '../../src/node/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';

async function compare(
  cluster: Cluster,
  { node }: Instance,
  options?: CompareOptions,
): Promise<StateVerification> {
  let outcome: StateVerification | Error | undefined;
  node.compareStates(options).then(
    (verification) => (outcome = verification),
    (error: unknown) => (outcome = error as Error),
  );
  await cluster.world.until('states are compared', () => outcome !== undefined);
  if (outcome instanceof Error) throw outcome;
  return outcome!;
}

test('[OWN-11] a restarted node takes no snapshots for the marks in its log', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  for (let i = 0; i < 10; i++) await compare(cluster, leader);
  const { id: name, machine } = cluster.follower();
  assert.equal(machine.snapshotVersions.length, 10);
  await cluster.crash(name);
  const back = cluster.start(name);
  await cluster.leader();
  await cluster.converged();
  assert.deepEqual(back.machine.snapshotVersions, []);
  const { members } = await compare(cluster, back);
  assert.ok(members.every(({ hash }) => hash !== undefined));
});

test('[OWN-11] a node that was away hashes a few states at a time', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], { settings: { requestTimeoutMs: 100 } });
  const leader = await cluster.startAll();
  const { id: name, machine } = cluster.follower();
  cluster.isolate(name);
  await cluster.world.run(5_000);
  for (let i = 0; i < 10; i++) await compare(cluster, leader);
  cluster.heal();
  await cluster.leader();
  await cluster.converged();
  assert.equal(machine.snapshotVersions.length, 4);
});

test('[OWN-11] a comparison without a majority fails with the reason', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await cluster.startAll();
  for (const { id: name } of cluster.running()) if (name !== leader.id) await cluster.crash(name);
  // At first it still leads, and appends the mark.
  for (let i = 0; i < 3; i++) {
    await assert.rejects(compare(cluster, leader), { code: 'no-quorum' });
  }
});

/** Starts nodes whose machines list their entries. The count of `x` differs on one of them. */
async function startDiffering(cluster: Cluster, odd: string): Promise<Instance> {
  const leader = await cluster.startAll();
  await cluster.write(leader, 'x');
  await cluster.write(leader, 'y');
  await cluster.converged();
  for (const { machine } of cluster.running()) Object.assign(machine, { entriesToCompare });
  cluster.at(odd).machine.counts.set('x', 7);
  return leader;
}

function* entriesToCompare(this: Instance['machine']): Generator<StateEntry> {
  for (const [key, count] of this.counts) yield { property: 'counts', key, value: `${count}` };
}

test('[OWN-20] a member that is away does not keep others from naming what differs', async () => {
  const cluster = new Cluster(['a', 'b', 'c', 'd'], { settings: { requestTimeoutMs: 2_000 } });
  const leader = await startDiffering(cluster, 'b');
  const away = cluster.running().find(({ id }) => id !== leader.id && id !== 'b')!;
  cluster.isolate(away.id);
  const { members, differences, note } = await compare(cluster, leader);
  assert.deepEqual(
    members.find(({ id }) => id === away.id),
    { id: away.id, problem: 'no response in time: check that it runs, or give a longer timeout' },
  );
  assert.equal(differences?.length, 1);
  assert.match(differences[0]!.text, /^counts, key "x": . and . agree, b differs$/);
  assert.equal(note, undefined);
});

test('[TREE-59] only the entries are compared for a machine whose keys are in trees', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const leader = await startDiffering(cluster, 'c');
  const found = await compare(cluster, leader, { onlyEntries: true });
  assert.equal(found.diverged, true);
  assert.deepEqual(
    found.differences?.map(({ text }) => text),
    ['counts, key "x": a and b agree, c differs'],
  );
  const [a, b, c] = found.members.map(({ hash }) => hash);
  assert.ok(a !== undefined && a === b && c !== undefined && a !== c);
  assert.deepEqual(leader.machine.snapshotVersions, []);

  cluster.at('c').machine.counts.set('x', 1);
  const away = cluster.running().find(({ id }) => id !== leader.id)!;
  await cluster.crash(away.id);
  await cluster.world.until('it is gone', () => leader.node.status().missing !== undefined);
  const { diverged, members } = await compare(cluster, leader, { onlyEntries: true });
  assert.equal(diverged, false);
  assert.deepEqual(
    members.find(({ id }) => id === away.id),
    { id: away.id, problem: `it is not connected to ${leader.id}: check the network between them` },
  );
});
