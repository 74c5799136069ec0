/** Real processes that all get new addresses at once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runReal } from '../../jepsen-lite/real/run-real.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { workloads } from '../../jepsen-lite/workloads/index.ts';

test('[REAL-310] all nodes come back at new addresses at once, with their data', async () => {
  const record = await runReal({
    seed: 1,
    workload: workloads.register!,
    store: 'sqlite',
    clients: 2,
    faultsMs: 4_000,
    faults: ['address'],
  });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const { addressChanged, movedTogether } = record.sometimes;
  assert.equal(addressChanged, 3, 'each node tells its new address');
  assert.ok(movedTogether! > 0, 'no node was back before the next one moved');
});
