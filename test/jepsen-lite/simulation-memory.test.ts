/** A simulated cluster whose memory for the state becomes full. */
import assert from 'node:assert/strict';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();

test('[JEPSEN-301] a full state rejects writes, and takes them once keys are deleted', async () => {
  const faults: Fault[] = [{ type: 'fullMemory', atMs: 100, forMs: 4_000 }];
  const extras = ['memory'] as const;
  const overrides = { workload: 'register', nodes: 3, clients: 2, faultsMs: 5_000, extras };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.ok(record.sometimes.memoryFull! > 0);
});

test('[JEPSEN-301] [SRV-920] a full heap in any member stops growth for that time', async () => {
  const extras = ['memory'] as const;
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 5_000, extras };
  for (const heapOf of ['n1', 'n2', 'n3']) {
    const faults: Fault[] = [{ type: 'fullMemory', atMs: 100, forMs: 4_000, heapOf }];
    const { record } = await runSimulation({ seed: 6, overrides, faults });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
    assert.ok(record.sometimes.memoryFull! > 0, heapOf);
  }
});

test('[JEPSEN-301] nothing is filled in place of the heap of a node that is down', async () => {
  const extras = ['memory'] as const;
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 5_000, extras };
  const faults: Fault[] = [
    { type: 'crash', atMs: 50, forMs: 200, node: 'n2', whilePending: false, power: false },
    { type: 'fullMemory', atMs: 100, forMs: 4_000, heapOf: 'n2' },
  ];
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes.memoryFull ?? 0, 0);
});
