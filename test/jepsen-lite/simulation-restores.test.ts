/** Backups of simulated clusters, restored more than once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { UniqueTokens } from '../../jepsen-lite/simulation/unique-tokens.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';

test('[JEPSEN-31] a backup becomes two clusters, and one of them a third', async () => {
  const faults: Fault[] = [{ type: 'backup', atMs: 300, forMs: 0, node: 'n1' }];
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 600, extras: [] };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes.backupRestored, 3);
});

/** The violations for locks that were issued one after the other. */
function foundOf(...locks: readonly (readonly [string, number, number])[]): string | undefined {
  const violations = new Violations(() => 0);
  const given = new UniqueTokens(violations, 10, 20);
  for (const [cluster, token, session] of locks) given.add(cluster, { token, session });
  return violations.first?.message;
}

test('[CHECK-26] a token or a session that two clusters issue is found', () => {
  assert.equal(foundOf(['r', 11, 21], ['r', 12, 21], ['s', 13, 22]), undefined);
  assert.equal(foundOf(['r', 10, 21]), 'r gave out token 10, as the first cluster did');
  assert.equal(foundOf(['r', 11, 21], ['s', 11, 22]), 's gave out token 11, as r did');
  assert.equal(foundOf(['r', 11, 21], ['s', 12, 21]), 's gave out session 21, as r did');
});
