/** Hosts that move from one cluster to another, and stores with two processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, id, type Instance } from './support/cluster.ts';

/**
 * Two clusters that can reach each other. The cluster of a, b, c has lost c, but still lists it.
 */
async function twoClusters(): Promise<{ old: Cluster; young: Cluster }> {
  const settings = { snapshotEveryEntries: 20, trailingEntries: 5 };
  const old = new Cluster(['a', 'b', 'c'], { settings });
  const young = new Cluster(['d', 'e', 'f'], { settings, beside: old });
  await old.startAll();
  await young.startAll();
  for (let i = 0; i < 30; i++) await old.write(old.currentLeader()!, `old${i}`);
  for (let i = 0; i < 30; i++) await young.write(young.currentLeader()!, `young${i}`);
  await old.wipe('c');
  await old.leader(['a', 'b']);
  return { old, young };
}

function votes({ node }: Instance): boolean {
  return node.status().membership?.voters.includes(id('c')) === true;
}

async function add(cluster: Cluster, name: string): Promise<void> {
  const change = { type: 'add', id: id(name), address: `${name}:1`, promote: true } as const;
  let added = false;
  void cluster
    .currentLeader()!
    .node.changeMembership(change)
    .then(() => (added = true));
  await cluster.world.until(`${name} is added`, () => added);
}

test('[NODE-39] a host with an empty disk joins the cluster it was added to only', async () => {
  const { old, young } = await twoClusters();
  await add(young, 'c');
  const before = old.currentLeader()!.node.status().term;
  const c = young.start('c', new Map());
  await young.world.until('c votes', () => votes(c));
  await young.world.run(20_000);
  assert.equal(c.node.status().clusterId, young.status('d').clusterId);
  assert.ok(c.machine.counts.has('young7') && !c.machine.counts.has('old7'));
  assert.equal(old.currentLeader()!.node.status().term, before, 'the old leader was not deposed');
  await young.write(await young.leader(), 'more');
});

test('[NODE-39] a host that no cluster has added returns to the one that knows it', async () => {
  const { old } = await twoClusters();
  const c = old.start('c', new Map());
  await old.converged();
  assert.equal(c.node.status().clusterId, old.status('a').clusterId);
});

test('[NODE-39] a node with a peer list joins only through listed peers', async () => {
  const { old, young } = await twoClusters();
  const list = new Map(['c', 'd', 'e', 'f'].map((name) => [id(name), `${name}:1`]));
  const c = young.start('c', list);
  await young.world.until('c takes part', () => c.isStarted);
  assert.equal(c.node.status().clusterId, young.status('d').clusterId);
  await add(young, 'c');
  await young.converged();
  assert.equal(old.currentLeader()!.node.status().membership!.members[id('c')]!.address, 'c:1');
});

test('[NODE-49] of two processes on one store the original continues', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await cluster.startAll();
  await cluster.crash('c');
  await cluster.copyDisk('c', 'copy');
  cluster.start('c');
  const copy = cluster.start('copy', cluster.peers, { id: 'c', address: 'copy:1' });
  await cluster.world.until('the copy ends', () => copy.fatal !== undefined);
  assert.equal(copy.fatal!.code, 'data-in-use');
  assert.match(copy.fatal!.message, /has taken over/);
  await cluster.crash('copy');
  const leader = await cluster.leader();
  for (let i = 0; i < 10; i++) await cluster.write(leader, `w${i}`);
  await cluster.converged();
  // No message from the copy may count, even once the original is gone.
  await cluster.crash('c');
  const again = cluster.start('copy', cluster.peers, { id: 'c', address: 'copy:1' });
  await cluster.world.until('it is refused', () => again.startError !== undefined);
  assert.match(String(again.startError), /copied.*out of date/);
});

test('[NODE-49] a restart is never taken for a second process', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await cluster.startAll();
  for (let i = 0; i < 20; i++) {
    const name = ['a', 'b', 'c'][i % 3]!;
    await cluster.crash(name);
    cluster.start(name);
    await cluster.leader();
  }
  for (const { fatal } of cluster.running()) assert.equal(fatal, undefined);
});

test('[NODE-39] a node stopped at any moment of joining joins when it is back', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    // The log's beginning is compacted, so the node learns the membership from a snapshot.
    const settings = { snapshotEveryEntries: 10, trailingEntries: 2 };
    const cluster = new Cluster(['a', 'b', 'c'], { seed, settings });
    await cluster.startAll();
    for (let i = 0; i < 30; i++) await cluster.write(cluster.currentLeader()!, `w${i}`);
    await cluster.wipe('c');
    await cluster.leader();
    cluster.start('c');
    cluster.disk('c').latencyMs = 3;
    await cluster.world.run(seed * 40);
    await cluster.crash('c');
    const c = cluster.start('c');
    await cluster.world.until('c votes', () => votes(c));
    await cluster.converged();
  }
});

async function somebodyLeads(cluster: Cluster): Promise<Instance> {
  await cluster.world.until('somebody leads', () => cluster.currentLeader() !== undefined);
  return cluster.currentLeader()!;
}

test('[NODE-49] of two copies the one that has acknowledged more continues', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await cluster.startAll();
  await cluster.stop('c');
  await cluster.copyDisk('c', 'moved');
  // c moves to another host. The old host keeps its copy, and its address stays in the lists.
  const there = { id: 'c', address: 'moved:1' };
  cluster.start('moved', cluster.peers, there);
  await somebodyLeads(cluster);
  await cluster.crash('b');
  const leader = await somebodyLeads(cluster);
  assert.match(await cluster.write(leader, 'precious'), /^precious#1/);
  await cluster.crash('a');
  await cluster.crash('moved');
  cluster.start('b');
  const old = cluster.start('c');
  await cluster.world.run(200);
  const moved = cluster.start('moved', cluster.peers, there);
  await cluster.world.until('one of them ends', () => (old.fatal ?? moved.fatal) !== undefined);
  assert.equal(moved.fatal, undefined);
  await cluster.crash('c');
  await cluster.write(await somebodyLeads(cluster), 'more');
  await cluster.converged();
  assert.ok(cluster.at('b').machine.counts.has('precious'));
});

test('[NODE-31] machines made from one image report that at the first start', async () => {
  const cluster = new Cluster(['a', 'b']);
  await cluster.disk('a').inner.open({ newStoreId: 'of the image' });
  await cluster.disk('a').inner.close();
  await cluster.copyDisk('a', 'b');
  for (const name of ['a', 'b']) cluster.start(name);
  await cluster.world.until('both are refused', () =>
    ['a', 'b'].every((name) => cluster.at(name).startError !== undefined),
  );
  assert.match(String(cluster.at('a').startError), /copies of one store: keep the data/);
});

test('[NODE-39] a node that is being filled reconnects to the node that fills it', async () => {
  const settings = { snapshotEveryEntries: 10, trailingEntries: 2 };
  const cluster = new Cluster(['a', 'b', 'c'], { settings });
  const leader = await cluster.startAll();
  for (let i = 0; i < 30; i++) await cluster.write(leader, `w${i}`);
  const [name, other] = ['a', 'b', 'c'].filter((one) => one !== leader.id) as [string, string];
  await cluster.wipe(name);
  cluster.disk(name).latencyMs = 50;
  const joining = cluster.start(name, new Map());
  await cluster.world.until('it has found the cluster', () => joining.isStarted);
  // The node's connection to the leader breaks, while the leader's connection to it stays up.
  await cluster.world.run(5);
  joining.transport.lose(leader.id);
  await cluster.crash(other);
  cluster.start(other);
  await cluster.converged();
});
