/** Real processes whose memory for the state becomes full. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runReal } from '../../jepsen-lite/real/run-real.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { workloads } from '../../jepsen-lite/workloads/index.ts';

test('[REAL-311] a full state rejects writes, and takes them once keys are deleted', async () => {
  const record = await runReal({
    seed: 1,
    workload: workloads.register!,
    store: 'sqlite',
    clients: 2,
    faultsMs: 5_000,
    faults: ['memory'],
  });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.ok(record.sometimes.memoryFull! > 0, 'the client was refused');
});
