import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { rejectedCalls } from '../../src/client/calls/work-metrics.ts';
import { IS_FULL } from '../support/forms.ts';

for (const seed of IS_FULL ? [1, 2, 3, 4] : [1]) {
  test(`[LOAD-1] [LOAD-11] the workload overload passes under faults, seed ${seed}`, async () => {
    const before = rejectedCalls.value;
    const overrides = { workload: 'overload', faultsMs: 8_000 } as const;
    const { record } = await runSimulation({ seed, overrides });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
    assert.ok(rejectedCalls.value - before > 50, `${rejectedCalls.value - before} were rejected`);
  });
}
