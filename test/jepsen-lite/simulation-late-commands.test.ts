/** Commands of clients that arrive again after their response. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-414] a command that comes again after its response has no effect', async () => {
  const rest = { clients: 2, faultsMs: 1_000, extras: ['lateCommands'] } as const;
  const overrides = { workload: 'compare-and-swap', nodes: 1, ...rest };
  const { record } = await runSimulation({ seed: 1, overrides, faults: [] });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.ok(record.sometimes['commandCameAgain']! > 3);
});
