/** Timers of state machines: an example of each violation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timers } from '../../jepsen-lite/checkers/timers.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { assertOk, done, open } from './support/operations.ts';

const key = 'a';
const set = done(0, 'set', [0, 1], { key, value: 50 });
const cancel = (output: boolean): Operation => done(0, 'cancel', [2, 3], { key, output });
const read = (f: string, times: number, lateMs = 0): Operation =>
  done(1, f, [4, 5], { key, output: { times, lateMs } });

test('[CHECK-430] a timer that fires twice, early, after its end or never is found', () => {
  const cases: readonly (readonly [message: RegExp, ...history: Operation[]])[] = [
    [/: the timer fired again$/, set, read('read', 2)],
    [/: the timer fired too early$/, set, read('read', 1, -1)],
    [/^read .* contradicts cancel /, set, cancel(true), read('read', 1)],
    [/^read .* contradicts cancel /, set, cancel(false), read('read', 0)],
    [/^set .* never fired$/, set, read('last-read', 0)],
  ];
  for (const [message, ...history] of cases) {
    const verdict = timers.check(history);
    assert.match(verdict.type === 'illegal' ? verdict.message : verdict.type, message);
  }
});

test('[CHECK-430] a timer may fire late, or not yet, or be cancelled', () => {
  assertOk(timers, [set, read('read', 0), read('last-read', 1, 900)]);
  assertOk(timers, [set, cancel(true), read('last-read', 0)]);
  assertOk(timers, [set, cancel(false), read('read', 1)]);
  // It is unknown whether these took effect.
  assertOk(timers, [set, open(0, 'cancel', 2, { key }), read('last-read', 0)]);
  assertOk(timers, [open(0, 'set', 0, { key, value: 50 }), read('last-read', 0)]);
});
