/** Members of a simulated cluster that an operator reinstalls. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-32] a reinstalled node starts empty, and finally votes again', async () => {
  const faults: Fault[] = [{ type: 'reinstall', atMs: 300, forMs: 0, node: 'n2' }];
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 3_000, extras: [] };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes.reinstalled, 1);
  const { disk, role } = record.nodes.find(({ node }) => node === 'n2')!;
  assert.ok(disk.some(([, value]) => value === 'wiped'));
  assert.notEqual(role.at(-1)?.[1], 'outside');
});
