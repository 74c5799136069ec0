/** Bootstrap under faults: exactly one cluster is created, and all nodes find it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  agreementText,
  isUnanimous,
  offeredAgreement,
  parseAgreement,
  proposedAgreement,
  type InitialMember,
  type BootstrapAgreement,
} from '../../src/node/bootstrap/bootstrap-agreement.ts';
import type { LogIndex, NodeId } from '../../src/raft/index.ts';
import type { PeerIdentity } from '../../src/transport/index.ts';
import { Cluster, id } from './support/cluster.ts';

const NAMES = ['a', 'b', 'c'];

function clusterIds(cluster: Cluster): string[] {
  const ids = cluster.running().map(({ node }) => node.status().clusterId);
  return [...new Set(ids)];
}

test('[NODE-30] nodes that do not all reach each other found one cluster', async () => {
  const cluster = new Cluster(NAMES);
  cluster.cut('b', 'c');
  for (const name of NAMES) cluster.start(name);
  await cluster.world.until('all take part', () => {
    return cluster.running().every(({ isStarted }) => isStarted);
  });
  assert.equal(clusterIds(cluster).length, 1);
  cluster.heal();
  await cluster.write(await cluster.leader(), 'x');
});

test('[NODE-30] no second cluster begins when a disk is lost and one node is away', async () => {
  const cluster = new Cluster(NAMES);
  cluster.cut('b', 'c');
  for (const name of ['a', 'c']) cluster.start(name);
  // b learns of the cluster only after it has agreed to bootstrap it.
  cluster.start('b');
  await cluster.world.until('it is founded', () => cluster.at('c').isStarted);
  await cluster.crash('b');
  const leader = await cluster.leader(['a', 'c']);
  await cluster.write(leader, 'precious');
  cluster.isolate('a');
  await cluster.wipe('c');
  cluster.network.heal(id('b'), id('c'));
  cluster.network.heal(id('c'), id('b'));
  cluster.start('b');
  cluster.start('c');
  await cluster.world.run(30_000);
  const leaders = cluster.running().filter(({ node }) => node.status().role === 'leader');
  assert.deepEqual(
    leaders.filter((one) => one.id !== 'a'),
    [],
    'the two without the write do not go on alone',
  );
  cluster.heal();
  await cluster.converged();
  assert.equal(clusterIds(cluster).length, 1);
  for (const name of NAMES) assert.ok(cluster.at(name).machine.counts.has('precious'), name);
});

test('[NODE-30] new disks and restarts during the first start only delay it', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const cluster = new Cluster(NAMES, { seed });
    const { world } = cluster;
    for (const name of NAMES) {
      cluster.disk(name).latencyMs = 3;
      cluster.start(name);
    }
    for (let restart = 0; restart < 6; restart++) {
      await world.run(world.random() * 12);
      const name = NAMES[Math.floor(world.random() * 3)]!;
      // After bootstrap, losing a majority of disks loses the cluster, so only c is wiped.
      if (name === 'c' && world.random() < 0.7) await cluster.wipe(name);
      else await cluster.crash(name);
      cluster.disk(name).latencyMs = 3;
      cluster.start(name);
    }
    await cluster.write(await cluster.leader(), 'x');
    await cluster.converged();
    assert.equal(clusterIds(cluster).length, 1, `seed ${seed}`);
  }
});

const START = 7 as LogIndex;
const PEERS = new Map(NAMES.map((name) => [id(name), `${name}:1`]));

function stores(c = 'c1'): Map<NodeId, string> {
  return new Map([
    [id('a'), 'a1'],
    [id('b'), 'b1'],
    [id('c'), c],
  ]);
}

function peer(name: string, storeId: string, agreement?: BootstrapAgreement): PeerIdentity {
  const text = agreement === undefined ? '' : agreementText(agreement);
  const start = { agreement: text, firstIndex: START };
  return { id: id(name), storeId, start } as unknown as PeerIdentity;
}

/** Node a, which has met b and c, given each node's stored agreement and c's store id. */
function initialMember(
  agreed: BootstrapAgreement | undefined,
  b: BootstrapAgreement | undefined,
  c: BootstrapAgreement | undefined,
  cStore = 'c1',
): InitialMember {
  const met = new Map([
    [id('b'), peer('b', 'b1', b)],
    [id('c'), peer('c', cStore, c)],
  ]);
  return { id: id('a'), storeId: 'a1', peers: PEERS, agreed, met, index: START };
}

test('[NODE-30] a node bootstraps only once all have stored the same agreement', () => {
  const first = { round: 1, storeIds: stores(), index: START };
  assert.ok(isUnanimous(initialMember(first, first, first)));
  assert.ok(!isUnanimous(initialMember(first, first, undefined)));
  assert.ok(!isUnanimous(initialMember(undefined, first, first)));
  assert.ok(!isUnanimous(initialMember(first, first, { ...first, round: 2 })));
  assert.ok(
    !isUnanimous(initialMember(first, first, { round: 1, storeIds: stores('c2'), index: START })),
  );
});

test('[NODE-30] a node agrees to later rounds only, and only to stores that it knows', () => {
  const first = { round: 1, storeIds: stores(), index: START };
  const second = { round: 2, storeIds: stores('c2'), index: START };
  assert.deepEqual(offeredAgreement(initialMember(undefined, first, undefined)), first);
  assert.equal(offeredAgreement(initialMember(second, first, undefined, 'c2')), undefined);
  assert.equal(
    offeredAgreement(initialMember(first, second, undefined)),
    undefined,
    'c has store c1',
  );
  assert.deepEqual(offeredAgreement(initialMember(first, second, undefined, 'c2')), second);
  assert.deepEqual(proposedAgreement(initialMember(first, first, undefined, 'c2')), second);
  assert.equal(
    proposedAgreement(initialMember(first, undefined, undefined)),
    undefined,
    'they follow',
  );
});

test('[NODE-30] agreements are encoded as text, whatever characters the ids have', () => {
  const storeIds = new Map([[id('a'), 'store "of" a, =b']]);
  const agreement = { round: 3, storeIds, index: START };
  assert.deepEqual(parseAgreement(agreementText(agreement)), agreement);
  for (const text of ['', 'a', 'founding ', 'founding {}', 'founding [1,0,3]', 'founding [1]']) {
    assert.equal(parseAgreement(text), undefined, text);
  }
});

test('[NODE-51] a node stopped during bootstrap leaves its store alone', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new Cluster(NAMES, { seed });
    const b = cluster.start('b');
    cluster.start('a');
    await cluster.world.run(20);
    cluster.start('c');
    await cluster.world.run(seed / 4);
    let isStopped = false;
    void b.node.stop().then(() => (isStopped = true));
    await cluster.world.until('b has stopped', () => isStopped);
    const { writes } = cluster.disk('b');
    await cluster.world.run(5_000);
    assert.equal(cluster.disk('b').writes, writes);
  }
});
