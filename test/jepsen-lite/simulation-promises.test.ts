/** Seeds reach the promises about locks, sessions and unknown outcomes, and find bugs in them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOLD_SITUATIONS } from '../../jepsen-lite/checkers/callers/situations.ts';
import { PATH_SITUATIONS } from '../../jepsen-lite/checkers/write-paths.ts';
import { pathMutants } from '../../jepsen-lite/mutants/path-mutants.ts';
import { ttlMutants } from '../../jepsen-lite/mutants/ttl-mutants.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { reservedTurnOf } from '../../jepsen-lite/simulation/workload-mix.ts';
import { thirdOf } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const isFull = process.env['HOLDFAST_LONG'] !== undefined && process.env['TEST_QUICK'] !== '1';
const WINDOW = 20;
const LAST_SEED = isFull ? 3 * WINDOW : WINDOW;

const WANTED = [
  ...Object.keys(HOLD_SITUATIONS),
  ...Object.keys(PATH_SITUATIONS),
  'levelRaisedOverLocks',
  'expiredAfterRenewal',
  'runExpired',
  'pausedOverRepeat',
  'unknownOutcome',
  'responseLost',
  'writeRepeated',
  'writesJoined',
  'jobInDoubt',
  'successLost',
];

test('[JEPSEN-490] any 20 seeds in a row reach locks, sessions and unknown outcomes', async () => {
  const lastMet = new Map<string, number>();
  for (let seed = 1; seed <= LAST_SEED; seed++) {
    // The reserved turns suffice, even with a tenth of the usual time for faults.
    if (reservedTurnOf(seed) !== undefined) {
      const { record } = await runSimulation({ seed, overrides: { faultsMs: 3_000 } });
      assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
      for (const name of WANTED) if (record.sometimes[name]! > 0) lastMet.set(name, seed);
    }
    const missing = WANTED.filter((name) => (lastMet.get(name) ?? 0) <= seed - WINDOW);
    assert.deepEqual(missing, [], `in the ${WINDOW} seeds up to ${seed}`);
  }
});

const planted = thirdOf([...pathMutants, ...ttlMutants]);
const ids = planted.map(({ id }) => id);

test(`[JEPSEN-491] it finds the planted bugs ${ids.join(', ')}`, async () => {
  const options = ['--only', ids.join(), '--time', '3s', '--no-shrink', '-w', 'json'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  const results = stdout.trim().split('\n').slice(0, -1);
  assert.equal(results.length, ids.length, stderr);
  for (const { id, outcome } of results.map((line) => JSON.parse(line))) {
    const checks = pathMutants.some((bug) => bug.id === id) ? /^set$/ : /^(session-ttl|lock)$/;
    assert.match(String(outcome.check), checks, id);
  }
  assert.equal(code, 0);
});
