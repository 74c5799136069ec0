/** Runs that check outcomes, lost sessions, and reads over slow links. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sessionLoss } from '../../jepsen-lite/checkers/session-loss.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-460] outcomes stay true under frozen leaders and slow links', async () => {
  const extras = ['frozenLeaders', 'slowLinks'] as const;
  const overrides = { workload: 'outcomes', nodes: 3, clients: 3, faultsMs: 4_000, extras };
  const { record } = await runSimulation({ seed: 2, overrides });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes['readOverSlowLink'], 1);
  assert.ok(record.sometimes['processPaused']! > 0);
  const errors = new Set(record.history.filter(({ f }) => f === 'add').map(({ error }) => error));
  assert.ok(errors.has('session-expired') && errors.has('aborted'), [...errors].join());
});

function at(ms: number, f: string, rest: Partial<Operation> = {}): Operation {
  const times = { call: ms * 1e6, return: (ms + 1) * 1e6 };
  return { process: 0, f, value: { session: 7 }, type: 'ok', output: null, ...times, ...rest };
}

test('[CHECK-460] a session may be declared lost after a close or after its TTL only', () => {
  const opened = at(0, 'open-session', { value: { ttlMs: 2_000 }, output: 7 });
  const verdict = (...rest: Operation[]): string => sessionLoss.check([opened, ...rest]).type;
  assert.equal(verdict(at(1_999, 'session-lost')), 'illegal');
  assert.equal(verdict(at(2_000, 'session-lost')), 'ok');
  assert.equal(verdict(at(500, 'keep-alive'), at(2_000, 'session-lost')), 'illegal');
  assert.equal(verdict(at(500, 'keep-alive', { type: 'fail' }), at(2_000, 'session-lost')), 'ok');
  assert.equal(verdict(at(500, 'close-session'), at(500, 'session-lost')), 'ok');
  assert.equal(verdict(at(400, 'session-lost'), at(500, 'close-session')), 'illegal');
  assert.equal(verdict(), 'unknown');
});
