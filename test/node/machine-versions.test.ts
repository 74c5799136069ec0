/** Clusters whose nodes run two versions of a state machine, as while its code is upgraded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';
import { outcomeOf } from './support/outcome.ts';

const IDS = ['a', 'b', 'c'];
const SETTINGS = { levelDelayMs: 1000, snapshotEveryEntries: 20, trailingEntries: 5 };
const NEWER = { version: 2 };

async function restart(cluster: Cluster, name: string, options = {}): Promise<Instance> {
  await cluster.stop(name);
  const instance = cluster.start(name, cluster.peers, options);
  await cluster.leader();
  return instance;
}

async function write(cluster: Cluster, command: string): Promise<void> {
  await cluster.write(await cluster.leader(), command);
  await cluster.world.until('all have applied it', () =>
    IDS.every((name) => cluster.at(name).machine.counts.has(command)),
  );
}

test('[OWN-9] a new cluster begins with the version that all initial members know', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) cluster.start(name, cluster.peers, { version: name === 'a' ? 3 : 2 });
  await write(cluster, 'x');
  for (const name of IDS) assert.match(cluster.at(name).machine.versions.join(), /^2@\d+$/);
  assert.deepEqual(cluster.status('a').machine, {
    version: 2,
    newest: 3,
    waitsFor: 'b supports only version 2 of the state machine',
  });
});

test('[OWN-9] replicas go over to a newer version at one command, once all know it', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  await cluster.startAll();
  await write(cluster, 'old');
  for (const name of ['a', 'b']) await restart(cluster, name, NEWER);
  await cluster.world.run(5_000);
  await write(cluster, 'mixed');
  assert.match(cluster.status('a').machine?.waitsFor ?? '', /^c supports only version 1/);
  await restart(cluster, 'c', NEWER);
  await cluster.world.until('it is in force', () =>
    IDS.every((name) => cluster.status(name).machine?.waitsFor === undefined),
  );
  await write(cluster, 'new');
  const changes = IDS.map((name) => cluster.at(name).machine.versions.at(-1));
  assert.match(changes[0]!, /^2@/);
  assert.equal(new Set(changes).size, 1, changes.join());
  // A snapshot is written and read with the version that was active at its index.
  for (let i = 0; i < 25; i++) await write(cluster, `more ${i}`);
  await cluster.world.run(1_000);
  const back = await restart(cluster, 'b', NEWER);
  assert.equal(back.machine.snapshotVersions[0], 2);
});

test('[OWN-9] `raiseLevel` names the member that holds a version back', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  await cluster.startAll();
  await write(cluster, 'old');
  for (const name of ['a', 'b']) await restart(cluster, name, NEWER);
  await cluster.world.run(1_000);
  const raising = cluster.at('a').node.changeMembership({ type: 'raiseLevel' });
  const outcome = await outcomeOf(cluster, raising);
  assert.match(outcome, /version 2 of the state machine cannot .*: c supports only version 1/);
});

test('[OWN-10] a node with older code than the active version stops, unchanged', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) cluster.start(name, cluster.peers, NEWER);
  await write(cluster, 'x');
  await cluster.stop('c');
  const older = cluster.start('c');
  await cluster.world.until('it refuses to start', () => older.startError !== undefined);
  assert.ok(older.startError instanceof HoldfastError);
  assert.equal(older.startError.code, 'wrong-version');
  assert.match(
    older.startError.message,
    /runs state machine version 2, .* supports only version 1: start it with the newer/,
  );
  await restart(cluster, 'c', NEWER);
  await write(cluster, 'y');
});

test('[OWN-10] a member without data and with older code is rejected with the reason', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) cluster.start(name, cluster.peers, NEWER);
  await write(cluster, 'x');
  await cluster.stop('c');
  cluster.disks.delete('c');
  cluster.start('c');
  await cluster.world.run(3_000);
  assert.match(
    cluster.world.lines.join('\n'),
    /c supports only version 1 of the state machine, but version 2 is active: start it with/,
  );
});
