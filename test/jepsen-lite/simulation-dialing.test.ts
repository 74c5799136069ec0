/** Slow and failing lookups, load balancers and detours in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dialingMutants } from '../../jepsen-lite/mutants/dialing-mutants.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import type { RunOverrides } from '../../jepsen-lite/simulation/configuration.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { formatReplay, parseReplay } from '../../jepsen-lite/simulation/replay-file.ts';
import { runSimulation, type SimulationResult } from '../../jepsen-lite/simulation/run.ts';
import type { Situation } from '../../jepsen-lite/simulation/sometimes.ts';
import { thirdOf } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

/** Any seed would do. These reach the situations soon. */
const FIRST_SEED = { usual: 11, jobs: 4 };
const MAX_SEEDS = 20;

/** Runs seeds until each situation has occurred, and returns the last run. */
async function reach(overrides: RunOverrides, ...missing: Situation[]): Promise<SimulationResult> {
  const first = overrides.workload === 'jobs' ? FIRST_SEED.jobs : FIRST_SEED.usual;
  for (let seed = first; seed < first + MAX_SEEDS; seed++) {
    const result = await runSimulation({ seed, overrides: { nodes: 3, ...overrides } });
    const { record } = result;
    assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
    missing = missing.filter((name) => record.sometimes[name] === 0);
    if (missing.length === 0) return result;
  }
  return assert.fail(`never reached: ${missing.join(', ')}`);
}

test('[JEPSEN-780] [JEPSEN-782] nodes and clients outlast slow and dead DNS', async () => {
  const overrides = { workload: 'register', faultsMs: 3_000, extras: ['names'] } as const;
  const { record, schedule } = await reach(
    overrides,
    'lookupLate',
    'lastGoodAddress',
    'dnsOutlasted',
  );
  assert.ok(record.faults.some(({ fault, targets }) => fault.type === 'dns' && targets.length > 0));
  const again = await runSimulation(parseReplay(formatReplay(schedule)));
  assert.equal(again.record.traceHash, record.traceHash);
});

for (const workload of thirdOf(['holds', 'jobs', 'watch'])) {
  test(`[JEPSEN-781] [JEPSEN-782] the workload ${workload} passes with detours`, async () => {
    await reach(
      { workload, faultsMs: 10_000, extras: ['cutOffNodes'] },
      workload === 'watch' ? 'detourWatch' : 'detourRenewal',
      'detourWrite',
      'detourEnded',
      'balancerChanged',
      'cutFromLeaderOutlasted',
      'isolationOutlasted',
    );
  });
}

test('[JEPSEN-780] [JEPSEN-781] a named workload has these extras only on request', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const { extras = [] } = drawConfiguration(seed, { workload: 'register' });
    assert.ok(!extras.includes('names') && !extras.includes('cutOffNodes'), `seed ${seed}`);
  }
});

const ids = thirdOf(dialingMutants).map(({ id }) => id);

test(`[JEPSEN-782] it finds the planted bugs ${ids.join(', ')}`, async () => {
  const options = ['--only', ids.join(), '--time', '1s', '--no-shrink', '-w', 'json'];
  const { code, stdout, stderr } = await runJepsenLite('mutants', ...options);
  const results = stdout.trim().split('\n').slice(0, -1);
  assert.equal(results.length, ids.length, stderr);
  for (const { id, outcome } of results.map((line) => JSON.parse(line))) {
    const isOfPool = id === 'lookup-unshared' || id === 'lookup-parallel';
    assert.equal(outcome.check, isOfPool ? 'lookups' : 'progress', id);
  }
  assert.equal(code, 0);
});
