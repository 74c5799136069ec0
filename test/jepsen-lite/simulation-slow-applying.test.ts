/** Simulated nodes that need long to apply their logs after a start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-34] clients do not wait for a node that applies its log', async () => {
  // With seed 24, a follower with a slow disk receives the log long after the writes are done.
  for (const seed of [1, 2, 5, 24]) {
    const rest = { clients: 2, faultsMs: 1_000, extras: ['slowApplying'] } as const;
    const overrides = { workload: 'register', nodes: 3, ...rest };
    const { record } = await runSimulation({ seed, overrides, faults: [] });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
    assert.equal(record.sometimes.leaderLostWhileApplying, 1);
  }
});
