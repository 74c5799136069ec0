/** State machines beside the registry in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const overrides = { nodes: 3, clients: 3, faultsMs: 2_000, extras: [] };

for (const workload of ['machine-counters', 'machine-bank', 'machine-timers']) {
  test(`[JEPSEN-420] ${workload}: nothing is lost or doubled under faults`, async () => {
    const { record } = await runSimulation({ seed: 11, overrides: { ...overrides, workload } });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
    const responded = record.history.filter(({ type, output }) => type === 'ok' && output !== null);
    assert.ok(responded.length > 20, `${responded.length} answered calls`);
  });
}
