/** Two simulated clusters in one network, and a host that moves between them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { SimulatedCluster } from '../../jepsen-lite/simulation/cluster.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { observersOfMovedHost } from '../../jepsen-lite/simulation/moved-host.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { initialMembership, bootstrapSnapshot } from '../../src/raft/index.ts';

const SEED = 3;
const drawn = drawConfiguration(SEED, { workload: 'register', nodes: 3, faultsMs: 1_500 });
const configuration = { ...drawn, extras: ['neighbour'] as const };
const move: Fault = { type: 'move', atMs: 300, forMs: 60_000, node: 'm2' };

test('[JEPSEN-27] two clusters run side by side, and each keeps its writes', async () => {
  const { record } = await runSimulation({ seed: SEED, configuration, faults: [] });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const names = record.nodes.map(({ node }) => node).toSorted();
  assert.deepEqual(names, ['m1', 'm2', 'm3', 'n1', 'n2', 'n3']);
  for (const { node, role } of record.nodes) {
    assert.ok(role.length > 0, `${node} was in a cluster`);
  }
});

test('[JEPSEN-27] a host moves with an empty disk, once', async () => {
  const faults = [move, { ...move, atMs: 800, node: 'm3' }];
  const { record } = await runSimulation({ seed: SEED, configuration, faults });
  assert.equal(record.sometimes.hostMoved, 1);
  assert.deepEqual(record.faults[0]?.targets, ['m2']);
  assert.match(record.faults[1]?.note ?? '', /^not carried out: /);
});

/** The violations of a host that holds snapshots of these clusters, one after the other. */
function foundOf(...clusterIds: readonly string[]): string | undefined {
  const joined = new SimulatedCluster(SEED, drawn);
  const left = new SimulatedCluster(SEED, drawn, {}, { near: joined, prefix: 'm' });
  const host = observersOfMovedHost(joined, joined.at('n1'), left, left.at('m1'));
  for (const id of clusterIds) host.store.saved(bootstrapSnapshot(initialMembership(id, {})));
  return joined.violations.first?.check;
}

test('[CHECK-26] a host that belongs to two clusters on one disk is found', () => {
  assert.equal(foundOf('one', 'one'), undefined);
  assert.equal(foundOf('one', 'other'), 'one-cluster');
});
