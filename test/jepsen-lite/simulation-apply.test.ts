/** A command that fails on one simulated replica for lack of memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { StateSafety } from '../../jepsen-lite/simulation/state-safety.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';

test('[JEPSEN-30] the replica stops, is started again, and is like the others', async () => {
  const faults: Fault[] = [{ type: 'apply', atMs: 300, forMs: 0, node: 'n2' }];
  const overrides = { workload: 'register', nodes: 3, clients: 2, faultsMs: 2_000, extras: [] };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes.applyFailed, 1);
  const { life } = record.nodes.find(({ node }) => node === 'n2')!;
  assert.deepEqual(
    life.slice(0, 3).map(([, value]) => value),
    ['up', 'down', 'up'],
  );
});

test('[JEPSEN-30] a replica that skips the command is found', () => {
  const violations = new Violations(() => 0);
  const state = new StateSafety(violations);
  const [command, result] = [Uint8Array.of(1), Uint8Array.of(2)];
  for (const index of [1, 2, 3]) state.applied('n1', index, command, result);
  for (const index of [1, 3]) state.applied('n2', index, command, result);
  assert.equal(violations.first?.check, 'apply-order');
});
