/** The workloads `lookups` and `lead` pass under faults, and their checkers find wrong results. */
import assert from 'node:assert/strict';
import { lead } from '../../jepsen-lite/checkers/lead.ts';
import { lookups } from '../../jepsen-lite/checkers/lookups.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();

async function historyOf(workload: string): Promise<readonly Operation[]> {
  const overrides = { workload, nodes: 3, clients: 3, faultsMs: 1_500 };
  const { record } = await runSimulation({ seed: 1, overrides });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  return record.history;
}

test('[JEPSEN-670] every kind of lookup is made, and another result is a violation', async () => {
  const history = await historyOf('lookups');
  const made = history.filter(({ f, type }) => f === 'lookup' && type === 'ok');
  assert.equal(new Set(made.map(({ key }) => key)).size, 12);
  const wrong = history.map((one) => (one === made.at(-1) ? { ...one, output: null } : one));
  assert.equal(lookups.check(wrong).type, 'illegal');
});

test('[JEPSEN-671] a leader that acts after its successor is a violation', async () => {
  const history = await historyOf('lead');
  const notes = history.filter(({ f }) => f === 'leading');
  const call = notes.at(-1)!.call + 1;
  assert.equal(lead.check([...history, { ...notes[0]!, call, return: call }]).type, 'illegal');
});
