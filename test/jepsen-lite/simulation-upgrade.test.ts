/** `simulate` with two versions of a user's state machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type RunsResult } from '../../jepsen-lite/index.ts';
import { defineStateMachine } from '../../src/index.ts';

const SEEDS = process.env['TEST_QUICK'] === '1' ? '1..4' : '1..12';

const state = (): { sum: number } => ({ sum: 0 });
const first = defineStateMachine({ state, apply: (now, by: number) => (now.sum += by) });

/** The second version counts double from the given version of the cluster on. */
function upgradedTo(from: number, sums: number[] = []): Promise<RunsResult> {
  const second = defineStateMachine({
    version: 2,
    state,
    apply: (now, by: number, { version }) => (now.sum += version >= from ? 2 * by : by),
  });
  return simulate({
    stateMachine: second.create,
    earlier: { stateMachine: first.create },
    seeds: SEEDS,
    time: '3s',
    nodes: 3,
    clients: 2,
    shrink: 0,
    async workload(client) {
      const calls = second.use(client);
      while (!client.stopped()) {
        const added = await client.invoke('add', {}, () => calls.propose(1));
        if (added !== undefined) sums.push(added.result);
        await client.pause(20);
      }
    },
  });
}

test('[SM-41] nodes are upgraded as they restart, and a rule that is early is found', async () => {
  const sums: number[] = [];
  const { passed, summary } = await upgradedTo(2, sums);
  assert.ok(passed, summary);
  const steps = new Set(sums.map((sum, i) => sum - (sums[i - 1] ?? 0)));
  assert.ok(steps.has(1) && steps.has(2), 'both versions were in force');
  const { failure } = await upgradedTo(1);
  assert.equal(failure?.violation.check, 'state-equal');
});
