/** Watches and leases of etcd's clients in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdWatch, type SeenChange } from '../../jepsen-lite/checkers/etcd-watch.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const SEEDS = process.env['TEST_QUICK'] === '1' ? 2 : 10;

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`[JEPSEN-760] etcd's watches and leases outlast faults: seed ${seed}`, async () => {
    const { record } = await runSimulation({
      seed,
      overrides: { workload: 'etcd-watch', faultsMs: 12_000 },
    });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  });
}

const PUT: SeenChange = { revision: 5, key: 'a/1', value: '1@2', lease: 2 };
const LATER: SeenChange = { revision: 6, key: 'a/1', value: null, lease: 0 };

function done(f: string, value: unknown, output: unknown): Operation {
  return { process: 0, type: 'ok', f, key: 'a/', value, output, call: 0, return: 1 };
}

function verdictOn(...more: readonly Operation[]): string {
  const verdict = etcdWatch.check([
    done('watch', 4, { changes: [PUT, LATER], progress: 7 }),
    ...more,
  ]);
  return verdict.type === 'illegal' ? verdict.message : verdict.type;
}

test('[JEPSEN-760] the checker finds gaps, repeats, wrong leases and leases that return', () => {
  assert.equal(verdictOn(done('no-lease', 2, -1)), 'ok');
  assert.match(verdictOn(done('no-lease', 2, 1)), /finds a lease/);
  assert.match(verdictOn(done('change', '1@2', [{ ...PUT, lease: 9 }])), /wrong lease/);
  assert.match(verdictOn(done('watch', 5, { changes: [LATER], progress: 6 })), /misses the put/);
  assert.match(verdictOn(done('watch', 6, { changes: [PUT], progress: null })), /goes back/);
  assert.match(verdictOn(done('watch', 8, { changes: [], progress: 6 })), /goes back/);
});
