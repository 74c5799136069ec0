/** The holds of locks in simulated programs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOLD_SITUATIONS } from '../../jepsen-lite/checkers/callers/situations.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { inThird } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const MAX_SEEDS = 40;

test('[JEPSEN-470] the workload holds passes, and reaches all of its situations', async () => {
  let missing = Object.keys(HOLD_SITUATIONS);
  for (let seed = 1; seed <= MAX_SEEDS && missing.length > 0; seed++) {
    // A single node is cheap, but has no change of leader.
    const nodes = seed % 4 === 1 ? 3 : 1;
    const overrides = { workload: 'holds', nodes, clients: 3, faultsMs: 15_000, extras: [] };
    // The programs bring their own faults.
    const { record } = await runSimulation({ seed, overrides, faults: [] });
    assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
    missing = missing.filter((name) => record.sometimes[name] === 0);
  }
  assert.deepEqual(missing, []);
});

const BUGS = [
  'hold-nested',
  'hold-unfenced',
  'hold-unsorted',
  'hold-first-limit',
  'leader-unleased',
  'write-order',
];

test(`[JEPSEN-470] it finds the planted bugs ${BUGS.join(', ')}`, inThird(2), async () => {
  const options = ['--only', BUGS.join(), '--time', '8s', '--no-shrink', '-w', 'json'];
  // With some seeds, a failed call reveals `hold-nested` before the checker of holds has run.
  const { code, stdout, stderr } = await runJepsenLite('mutants', '--first-seed', '2', ...options);
  const lines = stdout.trim().split('\n').slice(0, -1);
  const found = lines.map((line) => JSON.parse(line).outcome.check);
  assert.deepEqual(found, Array(BUGS.length).fill('holds'), stderr);
  assert.equal(code, 0);
});
