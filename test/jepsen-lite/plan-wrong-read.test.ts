/** How a wrong read is reported: by the calls that contradict each other most plainly. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { evaluateRun } from '../../jepsen-lite/plan/evaluate-run.ts';
import type { PlanOptions } from '../../jepsen-lite/plan/plan-options.ts';
import { wrongReadOf } from '../../jepsen-lite/plan/wrong-read.ts';
import { Sometimes } from '../../jepsen-lite/simulation/sometimes.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';

const NS_PER_S = 1e9;

function one(f: string, value: string | null, from: number, to: number | null): Operation {
  const [call, end] = [from * NS_PER_S, to === null ? null : to * NS_PER_S];
  const type = to === null ? 'info' : 'ok';
  const rest = f === 'get' ? { output: value } : { value, output: null };
  return { process: 0, f, key: 'k', call, return: end, type, ...rest };
}

const reported = (...history: readonly Operation[]): string | undefined =>
  wrongReadOf(history, true)?.message;

test('[PLAN-1] a lost write is shown by the read that came soonest after it', () => {
  const message = reported(
    one('put', '1', 1, 2),
    one('put', '2', 3, 4),
    one('put', '3', 4.5, null),
    one('get', null, 5, 6),
    one('get', '1', 9, 10),
  );
  assert.equal(
    message,
    'k: put "2" was acknowledged, and is lost: 1.000 s later get returns nothing',
  );
  const other = [one('put', '1', 1, 2), one('put', '2', 3, 4), one('get', '1', 5, 6)];
  assert.match(wrongReadOf(other, false)?.message ?? '', /, but 1\.000 s later .* the older "1"$/);
});

test('[PLAN-1] no write is called lost if another order explains the read', () => {
  const [first, second] = [one('put', '1', 1, 2), one('put', '2', 3, 4)];
  assert.equal(reported(first, second, one('get', '2', 5, 6)), undefined);
  assert.equal(reported(first, second, one('get', '1', 3.5, 6)), undefined, 'both overlap');
  assert.equal(reported(one('put', '1', 1, null), second, one('get', '1', 5, 6)), undefined);
  assert.equal(reported(second, one('delete', null, 3.5, null), one('get', null, 5, 6)), undefined);
});

test('[PLAN-10] a write that is there again later is not called lost', () => {
  const write = one('put', '1', 1, 2);
  const reads = [one('get', null, 3, 4), one('get', '1', 5, 6)];
  assert.equal(
    reported(write, ...reads),
    'k: put "1" was acknowledged, but 1.000 s later get returns nothing',
  );
});

test('[PLAN-10] a write that a read may have seen half done is named with it', () => {
  const [write, next] = [one('put', '1', 1, 2), one('put', '2', 2.5, 4)];
  const [early, late, pending] = [
    one('put', '0', 0, 0.5),
    one('put', '3', 5, 6),
    one('put', '4', 2.6, null),
  ];
  const read = one('get', null, 3, 3.5);
  const found = wrongReadOf([early, write, next, pending, read, late], true);
  assert.equal(
    found?.message,
    'k: put "1" was acknowledged, but 1.000 s later get returns nothing, ' +
      'while put "2" was under way',
  );
  assert.deepEqual(found.operations, [write, next, pending, read]);
  assert.match(found.explanations?.[0]?.text ?? '', /^A read during a write may return /);
  assert.equal(
    reported(write, next, one('get', '', 3, 3.5)),
    'k: get returned "", which nothing wrote, while put "2" was under way',
  );
  assert.equal(
    reported(write, one('get', 'x', 3, 4)),
    'k: get returned "x", which nothing wrote',
    'no write was under way',
  );
});

test('[PLAN-10] a lost write is shown by a read that no write under way explains', () => {
  const besideWrite = [one('put', '1', 1, 2), one('put', '2', 2.5, 4), one('get', null, 3, 3.5)];
  const message = reported(...besideWrite, one('put', '3', 5, 6), one('get', null, 9, 10));
  assert.equal(
    message,
    'k: put "3" was acknowledged, and is lost: 3.000 s later get returns nothing',
  );
});

test('[PLAN-10] the verdict of the checker names the same contradiction', () => {
  const history = [one('put', '1', 1, 2), one('put', '2', 3, 4), one('get', null, 5, 6)];
  const options: PlanOptions = {
    file: 'plan.mjs',
    seed: 1,
    clients: 1,
    faultsMs: 1,
    everyMs: 1,
    faults: [],
    readyMs: 1,
    replay: '',
    onProgress: () => undefined,
    signal: new AbortController().signal,
  };
  const times = { phases: [], durationMs: 7_000, wallMs: 7_000 };
  const facts = { ...times, faults: [], nodes: [], history, noDisks: undefined, outputs: [] };
  const sometimes = new Sometimes();
  const violations = new Violations(() => 0);
  const record = evaluateRun(
    { start: '', client: '' },
    options,
    { ...facts, sometimes },
    violations,
  );
  const [verdict] = record.results.map((result) => result.verdict);
  assert.match(record.violation?.message ?? '', /^k: put "2" was acknowledged, /);
  assert.equal(verdict?.type === 'illegal' && verdict.message, record.violation?.message);
});
