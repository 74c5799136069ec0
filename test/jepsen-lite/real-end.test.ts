/** The checks at the end of a run, when every call has to return. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { checkNoStuckCalls } from '../../jepsen-lite/simulation/stuck-calls.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';

function operation(type: Operation['type'], error?: string): Operation {
  const ended = { type, return: type === 'info' ? null : 9, ...(error !== undefined && { error }) };
  return { process: 1, f: 'unlock', key: 'k', value: null, call: 1, output: null, ...ended };
}

function complaint(history: readonly Operation[], from: number): string | undefined {
  const violations = new Violations(() => 0);
  checkNoStuckCalls(history, from, violations);
  return violations.first?.message;
}

test('[REAL-12] a call without a response after everything was healed is reported', () => {
  const lost = operation('info', 'timeout');
  const responded = [operation('ok'), operation('fail', 'not-held'), operation('fail', 'locked')];
  assert.equal(complaint([lost, ...responded], 1), undefined, 'what faults lost before is lost');
  assert.match(complaint([...responded, lost], 1) ?? '', /^all is healed, but unlock k .* failed$/);
  const rejected = operation('fail', 'no-quorum');
  assert.match(complaint([...responded, rejected], 1) ?? '', /no-quorum/);
});
