/** A reinstall that was interrupted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { RunningServer } from '../../src/server/index.ts';
import { until } from '../support/until.ts';
import { TestCluster } from './support/cluster.ts';

const PATIENCE = { timeoutMs: 10_000 };

async function followerOf(cluster: TestCluster): Promise<RunningServer> {
  const leader = await cluster.leader();
  return [...cluster.servers.values()].find((server) => server !== leader)!;
}

/** Waits until the node is a voter again, on a new store. */
async function votesAnew(cluster: TestCluster, id: NodeId, storeId: string): Promise<void> {
  await until(`${id} votes on another store`, () => {
    const { membership, role, storeId: now } = cluster.servers.get(id)!.node.status();
    // While it replays the log, an old membership may list it as a voter.
    return now !== storeId && role !== 'joining' && membership!.voters.includes(id);
  });
}

test('[TREE-54] a node that only stood down goes on and is filled anew', async () => {
  await using cluster = await TestCluster.start();
  const { node } = await followerOf(cluster);
  const { id, storeId } = node.status();
  await node.changeMembership({ type: 'standDown', id }, PATIENCE);
  await votesAnew(cluster, id, storeId);
});

test('[TREE-54] so does one whose process ended with its store given up', async () => {
  await using cluster = await TestCluster.start();
  const { node } = await followerOf(cluster);
  const { id, storeId } = node.status();
  await node.changeMembership({ type: 'standDown', id }, PATIENCE);
  await node.changeMembership({ type: 'giveUpStore', id, storeId }, PATIENCE);
  await cluster.stop(id);
  const again = await cluster.run(id);
  assert.equal(again.node.status().storeId, storeId, 'it starts on what it had');
  await votesAnew(cluster, id, storeId);
});

test('[TREE-54] a node serves again if two resumed attempts came to nothing', async () => {
  await using cluster = await TestCluster.start();
  const { node, service } = await followerOf(cluster);
  const changeMembership = node.changeMembership.bind(node);
  let attempts = 0;
  node.changeMembership = async () => {
    attempts += 1;
    throw new HoldfastError('connection-lost', 'a planted loss');
  };
  await changeMembership({ type: 'standDown', id: node.id }, PATIENCE);
  await until('the second attempt', () => attempts >= 2);
  // As when a new leader has dropped the entry by which this node stood down.
  const status = node.status.bind(node);
  node.status = () => ({ ...status(), membership: undefined });
  await until('it serves', () => service.quarantined === undefined);
});
