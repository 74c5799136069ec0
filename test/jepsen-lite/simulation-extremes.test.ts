/** Requests that ask for more than a node has, in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

for (const seed of process.env['TEST_QUICK'] === '1' ? [2] : [2, 4]) {
  test(`[REG-121] no node stops at extreme requests, seed ${seed}`, async () => {
    const overrides = { workload: 'extremes', extras: ['memory'], faultsMs: 10_000 } as const;
    const { record } = await runSimulation({ seed, overrides });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  });
}
