/** How much log a node keeps, and what a new member is sent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KIB, MIB } from '../../src/base/index.ts';
import { Cluster } from './support/cluster.ts';
import { CountingMachine } from './support/machine.ts';

const ENTRY = 'x'.repeat(64 * KIB);
const BUDGET = {
  minBytes: 10 * ENTRY.length,
  minTrailingBytes: 4 * ENTRY.length,
  maxBytes: Infinity,
};

/** Returns the entries between the last two snapshots, and those kept before the last. */
async function logOf(stateBytes: number | undefined, budget = {}, settings = {}) {
  const cluster = new Cluster(['a'], { settings, logBudget: { ...BUDGET, ...budget } });
  const stateMachine = new CountingMachine();
  Object.defineProperty(stateMachine, 'snapshotBytes', { value: stateBytes });
  cluster.start('a', cluster.peers, { stateMachine });
  const leader = await cluster.leader();
  const points = new Set([0]);
  for (let i = 0; i < 140 && points.size < 3; i++) {
    await cluster.write(leader, ENTRY);
    await cluster.world.run(50);
    points.add(cluster.status('a').snapshotIndex);
  }
  const [, first = 0, second = 0] = points;
  return { between: second - first, kept: second + 1 - cluster.status('a').firstIndex };
}

test('[NODE-920] the log follows the size of the state, between a floor and a cap', async () => {
  assert.deepEqual(await logOf(100), { between: 10, kept: 4 });
  assert.deepEqual(await logOf(6 * ENTRY.length), { between: 48, kept: 6 });
  assert.deepEqual(await logOf(2 * MIB, { maxBytes: MIB }), { between: 32, kept: 16 });
});

test('[NODE-920] the settings still apply, and alone to a state of unknown size', async () => {
  const settings = { snapshotEveryEntries: 20, trailingEntries: 15 };
  const given = { minBytes: Infinity, minTrailingBytes: Infinity };
  assert.deepEqual(await logOf(100, given, settings), { between: 20, kept: 15 });
  assert.deepEqual(await logOf(undefined, {}, settings), { between: 20, kept: 15 });
});

for (const [what, stateBytes, replayed] of [
  ['a small state', 100, 0],
  ['the log of a larger state', 256 * KIB, 5],
] as const) {
  test(`[NODE-921] an empty member is sent ${what}`, async () => {
    const cluster = new Cluster(['a', 'b', 'c'], { logBudget: BUDGET });
    const leader = await cluster.startAll();
    const { id } = cluster.follower();
    await cluster.wipe(id);
    await cluster.write(leader, `fill:${stateBytes}`);
    for (let i = 0; i < 5; i++) await cluster.write(leader, ENTRY);
    await cluster.world.run(200);
    const { machine } = cluster.start(id);
    await cluster.converged();
    assert.equal(machine.applied.filter(({ command }) => command === ENTRY).length, replayed);
  });
}
