/** Clusters of nodes that know different levels, as during an upgrade. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL, NewerFormatError, releaseOf } from '../../src/base/index.ts';
import type { ClusterView, LevelStatus } from '../../src/node/index.ts';
import { Cluster, type Instance } from './support/cluster.ts';
import { outcomeOf } from './support/outcome.ts';
import { text } from './support/machine.ts';

const IDS = ['a', 'b', 'c'];
/** Behaves like a node of the previous release. */
const OLDER = { newestLevel: 1 };
const SETTINGS = { levelDelayMs: 1000, snapshotEveryEntries: 20, trailingEntries: 5 };

function levelOf(cluster: Cluster, name: string): LevelStatus {
  return cluster.status(name).level!;
}

async function restart(cluster: Cluster, name: string, options = {}): Promise<Instance> {
  await cluster.stop(name);
  const instance = cluster.start(name, cluster.peers, options);
  await cluster.leader();
  return instance;
}

test('[LEVEL-5] a new cluster begins at the highest level all initial members know', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  await cluster.startAll();
  for (const name of IDS) {
    assert.equal(levelOf(cluster, name).level, NEWEST_LEVEL);
    await cluster.world.until('it is told', () => cluster.at(name).machine.levels.length > 0);
    // It follows the leader's first entry, so a node that gets the whole log learns it too.
    assert.deepEqual(cluster.at(name).machine.levels, [`${NEWEST_LEVEL}@2`], 'before any command');
  }
  const mixed = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) mixed.start(name, mixed.peers, name === 'b' ? OLDER : {});
  await mixed.leader();
  for (const name of IDS) assert.equal(levelOf(mixed, name).level, 1);
});

test('[LEVEL-6] the level rises once every member has known a higher one for a while', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) cluster.start(name, cluster.peers, OLDER);
  await cluster.leader();
  for (const name of ['a', 'b']) await restart(cluster, name);
  await cluster.world.run(5_000);
  const { level, waitsFor, members } = levelOf(cluster, 'a');
  assert.equal(level, 1);
  assert.match(waitsFor ?? '', /^c runs release .*; cluster level \d+ needs \S+ or later$/);
  assert.deepEqual(
    members.map(({ newestLevel }) => newestLevel),
    [NEWEST_LEVEL, NEWEST_LEVEL, 1],
  );
  await cluster.crash('c');
  await cluster.world.run(5_000);
  assert.equal(levelOf(cluster, 'a').level, 1, 'a member that is away may come back as it was');
  assert.match(levelOf(cluster, 'a').waitsFor ?? '', /^c is not connected/);
  cluster.start('c');
  const leader = await cluster.leader();
  await cluster.write(leader, 'before');
  await cluster.world.until('the level rises', () =>
    IDS.every((name) => levelOf(cluster, name).level === NEWEST_LEVEL),
  );
  await cluster.write(leader, 'after');
  await cluster.world.until('all have applied it', () =>
    IDS.every((name) => cluster.at(name).machine.counts.has('after')),
  );
  const [reported] = cluster.at('a').machine.levels;
  for (const name of IDS) assert.deepEqual(cluster.at(name).machine.levels, [reported]);
  // What is restored, or replayed, is at the same level again.
  const back = await restart(cluster, 'b');
  await cluster.world.until('it has caught up', () => back.machine.levels.length > 0);
  assert.ok(back.machine.levels[0]!.startsWith(`${NEWEST_LEVEL}@`));
});

test('[LEVEL-6] a member that does not respond is away, even if it is connected', async () => {
  const cluster = new Cluster(IDS, { settings: { ...SETTINGS, levelDelayMs: 30_000 } });
  for (const name of IDS) cluster.start(name, cluster.peers, OLDER);
  await cluster.leader();
  for (const name of IDS) await restart(cluster, name);
  const silent = cluster.follower().node.id;
  cluster.isolate(silent);
  await cluster.world.run(90_000);
  const { level, waitsFor } = cluster.currentLeader()!.node.status().level!;
  assert.deepEqual(
    [level, waitsFor],
    [1, `${silent} does not respond, and may run an older release`],
  );
  cluster.heal();
  await cluster.world.until('the level rises', () =>
    IDS.every((name) => levelOf(cluster, name).level === NEWEST_LEVEL),
  );
});

test('[LEVEL-7] with holdLevel the level waits for an operator', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  for (const name of IDS) cluster.start(name, cluster.peers, OLDER);
  await cluster.leader();
  await restart(cluster, 'a', { holdLevel: true });
  const early = await outcomeOf(
    cluster,
    cluster.at('a').node.changeMembership({ type: 'raiseLevel' }),
  );
  assert.match(early, /^membership-refused /);
  assert.match(early, /b runs release/);
  for (const name of ['b', 'c']) await restart(cluster, name);
  await cluster.world.run(5_000);
  assert.equal(levelOf(cluster, 'b').level, 1);
  assert.match(levelOf(cluster, 'b').waitsFor ?? '', /a runs with holdLevel/);
  let isRaised = false;
  const raising = (async () => {
    await cluster.at('b').node.changeMembership({ type: 'raiseLevel' });
    isRaised = true;
  })();
  await cluster.world.until('it is raised', () => isRaised);
  await raising;
  assert.equal(levelOf(cluster, 'b').level, NEWEST_LEVEL);
  assert.equal(levelOf(cluster, 'b').waitsFor, undefined);
});

test('[LEVEL-25] a leader that has lost the other members does not raise the level', async () => {
  const agreed: boolean[] = [];
  const side = {
    opening: ({ isAgreed }: ClusterView) => void agreed.push(isAgreed),
    elected: () => {},
    deposed: () => {},
    due: (_time: number, { isAgreed }: ClusterView) => void agreed.push(isAgreed),
    query: (asked: Uint8Array) => asked,
  };
  const cluster = new Cluster(IDS, { settings: SETTINGS, leaderSide: () => side });
  const leader = await cluster.startAll();
  assert.ok(agreed.every(Boolean));
  for (const name of IDS) if (name !== leader.id) await cluster.crash(name);
  await cluster.world.run(100);
  assert.equal(agreed.at(-1), false);
});

test('[LEVEL-8] a node that does not know the level is rejected with the reason', async () => {
  const cluster = new Cluster(IDS, { settings: SETTINGS });
  await cluster.startAll();
  await cluster.stop('c');
  const older = cluster.start('c', cluster.peers, OLDER);
  await cluster.world.run(3_000);
  assert.equal(older.node.status().leader, undefined);
  const notices = cluster.world.lines.join('\n');
  const needed = `start it with release ${releaseOf(NEWEST_LEVEL)} or later`;
  assert.ok(notices.includes(`the cluster is at level ${NEWEST_LEVEL}: ${needed}`), notices);
});

test('[LEVEL-1] a command that only a newer release can read stops the node', async () => {
  const cluster = new Cluster(['a'], { settings: SETTINGS });
  const instance = cluster.start('a');
  await cluster.leader();
  const { machine } = instance;
  const apply = machine.apply.bind(machine);
  machine.apply = (command, context) => {
    if (text(command) !== 'newer') return apply(command, context);
    throw new NewerFormatError('command of format version', 9, 6);
  };
  await cluster.write(instance, 'x');
  cluster.propose(instance, 'newer');
  await cluster.world.until('it stops', () => instance.fatal !== undefined);
  assert.equal(instance.fatal?.code, 'wrong-version');
  assert.match(instance.fatal?.message ?? '', /written by a newer release .*Nothing was changed$/);
  assert.equal(machine.counts.has('newer'), false);
});
