/** Clients of etcd in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorOf } from '../../jepsen-lite/etcd/calls.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

for (const workload of ['etcd', 'etcd-lock']) {
  test(`[JEPSEN-450] clients of etcd keep the promises of workload ${workload}`, async () => {
    const overrides = { workload, nodes: 3, clients: 3, faultsMs: 3_000, extras: [] };
    const { record } = await runSimulation({ seed: 2, overrides });
    assert.equal(outcomeOf(record), 'passed', record.violation?.message);
    const responded = record.history.filter(({ type }) => type === 'ok');
    assert.ok(responded.length > 10, `${responded.length} answered calls`);
  });
}

test('[JEPSEN-450] a client of etcd takes a write for failed only if the node has said so', () => {
  const outcomes = [
    [14, 'no leader'],
    [14, 'leader changed'],
    [14, 'request timed out'],
    [14, 'server stopped'],
    [8, 'too many requests'],
    [3, 'key is not provided'],
  ].map(([code, text]) => errorOf({ code: Number(code), message: `etcdserver: ${text}` }).outcome);
  const [failed, open] = ['not-applied', 'unknown'];
  assert.deepEqual(outcomes, [failed, failed, open, open, open, failed]);
});
