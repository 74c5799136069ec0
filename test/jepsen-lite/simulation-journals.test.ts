/** Simulated nodes that restart without the journals of their stores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-310] a store without its journal is rejected, emptied and filled again', async () => {
  const lost = { type: 'damage', how: 'journal', where: 0, forMs: 300 } as const;
  const faults: Fault[] = [{ ...lost, atMs: 1_500, node: 'n2' }];
  const overrides = { workload: 'register', nodes: 3, clients: 2, faultsMs: 4_000, extras: [] };
  const { record } = await runSimulation({ seed: 2, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.deepEqual([record.faults[0]?.targets, record.faults[0]?.note], [['n2'], undefined]);
  assert.equal(record.sometimes.journalLossFound, 1);
});
