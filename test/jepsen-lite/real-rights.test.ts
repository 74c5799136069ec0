/** The workload `rights` on real processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runReal } from '../../jepsen-lite/real/run-real.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { workloads } from '../../jepsen-lite/workloads/index.ts';

test('[JEPSEN-440] real processes keep their rights through the rise of the level', async () => {
  const record = await runReal({
    seed: 1,
    workload: workloads['rights']!,
    store: 'file',
    clients: 3,
    faultsMs: 5_000,
    faults: ['member'],
  });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const done = new Set(record.history.flatMap(({ f, type }) => (type === 'ok' ? [f] : [])));
  for (const f of ['raise-level', 'change-rights', 'create-token', 'restore']) {
    assert.ok(done.has(f), f);
  }
});
