/** Nodes of simulated clusters that check each other's certificates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { certificatePlan } from '../../jepsen-lite/simulation/certificates.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const overrides = {
  workload: 'register',
  nodes: 3,
  clients: 1,
  faultsMs: 4_000,
  extras: ['certificates'] as const,
};
const renewal = { type: 'certificate', forMs: 0 } as const;
const FAULTS: readonly Fault[] = [
  { ...renewal, atMs: 300, node: 'n1' },
  { ...renewal, atMs: 600, node: 'n3' },
  { ...renewal, atMs: 900, node: 'n2' },
  // By now every log begins with a snapshot.
  { type: 'wipe', atMs: 2_000, forMs: 100, node: 'n2' },
];
/** Seeds for each rule, with a certificate for all nodes at first, and with one for each. */
const SEEDS = ['id', 'address'].flatMap((rule) =>
  [true, false].map((beginsShared) => {
    for (let seed = 1; ; seed++) {
      const plan = certificatePlan(seed);
      if (plan.rule === rule && plan.beginsShared === beginsShared) return seed;
    }
  }),
);

test('[JEPSEN-411] a node with an empty disk gets in with a certificate of its own', async () => {
  assert.equal(new Set(SEEDS).size, 4);
  for (const seed of process.env['TEST_QUICK'] === '1' ? SEEDS.slice(1, 3) : SEEDS) {
    const { record } = await runSimulation({ seed, overrides, faults: FAULTS });
    assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
    assert.equal(record.sometimes.certificateRenewed, 3);
    assert.equal(record.sometimes.nodeWiped, 1, `seed ${seed}`);
  }
});
