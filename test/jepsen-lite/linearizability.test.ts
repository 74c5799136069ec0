/**
 * The results of the search and of the order from revisions, and the time they take; see also
 * `checkers-all-orders.test.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkLinearizable } from '../../jepsen-lite/checkers/linearizability.ts';
import { register, registerModel } from '../../jepsen-lite/checkers/register.ts';
import type { Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';

test('[CHECK-28] a stale read is reported with the operations that contradict it', () => {
  const verdict = register.check([
    { process: 0, f: 'put', key: 'x', value: '1', call: 0, return: 10, type: 'ok', output: null },
    { process: 0, f: 'put', key: 'x', value: '2', call: 20, return: 30, type: 'ok', output: null },
    { process: 1, f: 'get', key: 'x', call: 40, return: 50, type: 'ok', output: '1' },
  ]);
  assert.equal(verdict.type, 'illegal');
  assert.match(
    verdict.message,
    /^x: get x by process 1 .*"1"\) is stale: .* put x "2" by process 0/,
  );
  assert.equal(verdict.operations.length, 3);
});

test('[CHECK-29] an order that revisions give is proof, and one that they give wrongly is not held \
against the history', () => {
  const history: Operation[] = [];
  for (let i = 0; i < 1_000; i++) {
    const [at, revision] = [i * 10, i + 1];
    const common = { key: 'x', type: 'ok', revision } as const;
    history.push({
      ...common,
      process: 0,
      f: 'put',
      value: i,
      call: at,
      return: at + 15,
      output: null,
    });
    history.push({ ...common, process: 1, f: 'get', call: at + 1, return: at + 30, output: i });
  }
  const reported = register.check(history);
  assert.deepEqual(reported, {
    type: 'ok',
    how: 'witness',
    checked: { operations: 2_000, parts: 1, witnessed: 1, searched: 0 },
  });
  const lied = history.map((one, i) => ({ ...one, revision: i % 7 }));
  assert.equal(checkLinearizable(registerModel, lied).type, 'ok');
});

test('[CHECK-30] a search that reaches its time limit returns unknown', () => {
  const history: Operation[] = [];
  for (let i = 0; i < 40; i++) {
    const common = { process: i, key: 'x', call: 0, return: 100, type: 'ok' } as const;
    history.push({ ...common, f: 'increment', value: 2 ** i, output: null });
  }
  history.push({ process: 40, f: 'get', key: 'x', call: 0, return: 100, type: 'ok', output: 0.5 });
  const verdict = register.check(history, { timeLimitMs: 20 });
  assert.equal(verdict.type, 'unknown');
});

/** The verdict, if the search reaches one before it has read the clock this many times. */
function verdictWithin(history: readonly Operation[], looks: number): Verdict['type'] {
  let time = 0;
  return register.check(history, { now: () => time++, timeLimitMs: looks }).type;
}

/**
 * Overlapping calls increment a counter. Every fifth call never returns, and half of these take
 * effect, long after. `lastSum` gives the result of the last call.
 */
function countedHistory(lastSum: (sum: number) => number): Operation[] {
  const history: Operation[] = [];
  const late: number[] = [];
  const calls = 160;
  for (let i = 0, sum = 0; i < calls; i++) {
    const call = i * 10;
    const common = { process: i, f: 'increment', key: 'x', value: 1, call } as const;
    if (i % 5 === 0) {
      history.push({ ...common, return: null, type: 'info', output: null });
      if (i % 10 === 0) late.push(i);
      continue;
    }
    if (late.length > 0 && i - late[0]! > 30) sum += late.splice(0, 1).length;
    sum++;
    const output = i === calls - 1 ? lastSum(sum) : sum;
    history.push({ ...common, return: call + 35, type: 'ok', output });
  }
  return history;
}

test('[CHECK-33] of 32 increments of unknown outcome, it is soon known whether some of them \
explain the sums', () => {
  assert.equal(
    verdictWithin(
      countedHistory((sum) => sum),
      10,
    ),
    'ok',
  );
  assert.equal(
    verdictWithin(
      countedHistory((sum) => sum + 32),
      10,
    ),
    'illegal',
  );
  assert.equal(
    verdictWithin(
      countedHistory((sum) => sum - 8),
      10,
    ),
    'illegal',
  );
});

test('[CHECK-33] indefinite writes whose values are never read do not slow the search', () => {
  const common = { key: 'x', type: 'ok', output: null } as const;
  const history: Operation[] = [];
  for (let i = 0; i < 32; i++) {
    const [process, call] = [i, i * 10];
    const write = { ...common, process, f: 'put', call };
    history.push({ ...write, value: `lost ${i}`, return: null, type: 'info' });
    history.push({ ...write, process: 100, value: i, return: call + 5 });
  }
  const last = { ...common, process: 101, f: 'get', call: 400, return: 410 };
  assert.equal(verdictWithin([...history, { ...last, output: 'lost 3' }], 10), 'ok');
  assert.equal(verdictWithin([...history, { ...last, output: 30 }], 10), 'illegal');
});
