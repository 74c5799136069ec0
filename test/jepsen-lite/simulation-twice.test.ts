/** A seed decides the whole run, whichever workload and faults it has. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXTRAS } from '../../jepsen-lite/faults/extras.ts';
import { rerun } from '../../jepsen-lite/simulation/rerun.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { simulatedWorkloads } from '../../jepsen-lite/workloads/index.ts';

const FAULTS_MS = process.env['TEST_QUICK'] === '1' ? 1_500 : 4_000;

Object.keys(simulatedWorkloads).forEach((workload, position, { length }) => {
  // Each extra fault runs with one workload.
  const extras = EXTRAS.filter((_, at) => at % length === position);
  test(`[JEPSEN-10] a run of the workload ${workload} repeats`, async () => {
    const overrides = { workload, extras, nodes: 3, faultsMs: FAULTS_MS };
    const first = await runSimulation({ seed: 1 + position, overrides });
    assert.equal(first.record.violation, undefined);
    assert.ok(first.record.history.length > 0);
    assert.equal((await rerun(first, overrides)).record.violation, undefined);
  });
});
