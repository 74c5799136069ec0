/** Registers: typical histories from the literature on linearizability. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkers } from '../../jepsen-lite/checkers/index.ts';
import { register } from '../../jepsen-lite/checkers/register.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { assertIllegal, assertOk, done, open } from './support/operations.ts';

const key = 'x';
const write = (process: number, value: number, call: number, end: number): Operation =>
  done(process, 'write', [call, end], { key, value });
const read = (process: number, output: number | null, call: number, end: number): Operation =>
  done(process, 'read', [call, end], { key, output });
function swap(process: number, [from, to]: [number, number], call: number, ok: boolean): Operation {
  return done(process, 'cas', [call, call + 1], { key, value: [from, to], output: ok });
}

const append = (process: number, value: string, call: number): Operation =>
  done(process, 'append', [call, call + 5], { key, value });
const found = (output: string, call: number): Operation =>
  done(9, 'get', [call, call + 1], { key, output });

test('[CHECK-24] a read during a write may show either value, but never the old one again', () => {
  const first = [write(0, 1, 0, 1), write(0, 2, 10, 50)];
  assertOk(register, [...first, read(1, 1, 12, 20), read(2, 2, 15, 25)]);
  assertOk(register, [...first, read(1, 2, 12, 20), read(2, 2, 21, 25)]);
  // Two readers, one after the other, see the new value and then the old one.
  assertIllegal(
    register,
    [...first, read(1, 2, 12, 20), read(2, 1, 21, 25)],
    'x: read x by process 2 (21.000 ms to 25.000 ms: 1) is stale: 1 had been replaced by the end ' +
      'of read x by process 1 (12.000 ms to 20.000 ms: 2)',
  );
});

test('[CHECK-24] an order that fits each process but not the times is not enough', () => {
  assertIllegal(
    register,
    [write(0, 1, 0, 1), write(0, 2, 2, 3), read(1, 1, 4, 5)],
    'x: read x by process 1 (4.000 ms to 5.000 ms: 1) is stale: 1 had been replaced by the end ' +
      'of write x 2 by process 0 (2.000 ms to 3.000 ms: ok)',
  );
});

test('[CHECK-24] two writes at once: all readers must agree which came last', () => {
  const writes = [write(0, 1, 0, 10), write(1, 2, 0, 10)];
  assertOk(register, [...writes, read(2, 1, 11, 12), read(3, 1, 11, 12)]);
  assertIllegal(
    register,
    [...writes, read(2, 1, 11, 12), read(3, 2, 11, 12)],
    'x: 1 came neither before 2 nor after it: write x 2 by process 1 (0.000 ms to 10.000 ms: ' +
      'ok) had ended before read x by process 2 (11.000 ms to 12.000 ms: 1) was called, and ' +
      'write x 1 by process 0 (0.000 ms to 10.000 ms: ok) before read x by process 3 ' +
      '(11.000 ms to 12.000 ms: 2)',
  );
});

test('[CHECK-24] a write of unknown outcome may take effect at any time later, once', () => {
  const unknown = open(9, 'write', 0, { key, value: 7 });
  const first = write(0, 1, 1, 2);
  assertOk(register, [unknown, first, read(1, 1, 3, 4), read(1, 7, 50, 51)]);
  assertOk(register, [unknown, first, read(1, 1, 3, 4), read(1, 1, 50, 51)]);
  const again = [read(1, 7, 3, 4), write(0, 2, 5, 6), read(1, 7, 50, 51)];
  assertIllegal(
    register,
    [unknown, first, ...again],
    'x: read x by process 1 (50.000 ms to 51.000 ms: 7) is stale: 7 had been replaced by the end ' +
      'of write x 2 by process 0 (5.000 ms to 6.000 ms: ok)',
  );
});

test('[CHECK-24] a failed call has no effect, now or later', () => {
  const failed = { ...write(0, 7, 0, 1), type: 'fail' } as const;
  assertIllegal(
    register,
    [failed, read(1, 7, 2, 3)],
    'x: read x by process 1 (2.000 ms to 3.000 ms: 7) found 7, which nothing wrote',
  );
});

test('[CHECK-24] a call that ends when another begins may come after it', () => {
  assertOk(register, [write(0, 1, 0, 10), read(1, null, 10, 20)]);
  assertIllegal(
    register,
    [write(0, 1, 0, 10), read(1, null, 10.001, 20)],
    'x: read x by process 1 (10.001 ms to 20.000 ms: nothing) is stale: absent had been replaced ' +
      'by the end of write x 1 by process 0 (0.000 ms to 10.000 ms: ok)',
  );
});

test('[CHECK-24] only one of two swaps of the same value succeeds', () => {
  const first = write(0, 1, 0, 1);
  assertOk(register, [first, swap(1, [1, 2], 2, true), swap(2, [1, 3], 2, false)]);
  assertIllegal(
    register,
    [first, swap(1, [1, 2], 2, true), swap(2, [1, 3], 2, true)],
    'x: cas x [1,2] by process 1 (2.000 ms to 3.000 ms: true) and cas x [1,3] by process 2 ' +
      '(2.000 ms to 3.000 ms: true) both replaced 1, which was there only once',
  );
  assertIllegal(
    register,
    [first, swap(1, [1, 2], 2, true), read(2, 1, 4, 5)],
    'x: read x by process 2 (4.000 ms to 5.000 ms: 1) is stale: what it found had been replaced ' +
      'by the end of cas x [1,2] by process 1 (2.000 ms to 3.000 ms: true)',
  );
  // The swap was rejected, though the key never had another value.
  assertIllegal(
    register,
    [first, swap(1, [1, 2], 2, false)],
    'x: no order explains it: write x 1 by process 0 (0.000 ms to 1.000 ms: ok) and cas x [1,2] ' +
      'by process 1 (2.000 ms to 3.000 ms: false) contradict each other, whatever the other ' +
      'calls did',
  );
});

test('[CHECK-424] text grows by what is appended, and a key may have a value at first', () => {
  const both = [append(0, 'a', 0), append(1, '"b', 0)];
  assertOk(register, [...both, found('a"b', 6)]);
  assertOk(register, [...both, found('"ba', 6)]);
  assertOk(register, [...both, found('!a"b', 6)], { initial: '!' });
  assertOk(register, [found('', 0), append(0, 'a', 2), found('a', 8)], { initial: '' });
  assertOk(register, [read(0, 5, 0, 1)], { initial: 5 });
  const [first, second] = [found('a"b', 6), found('"ba', 8)];
  assertIllegal(
    register,
    [...both, first, second],
    'x: no order explains it: get x by process 9 (6.000 ms to 7.000 ms: "a\\"b") and get x by ' +
      'process 9 (8.000 ms to 9.000 ms: "\\"ba") contradict each other, whatever the other ' +
      'calls did',
  );
});

test('[CHECK-24] keys are independent, and calls with unknown names are ignored', () => {
  assertOk(register, [write(0, 1, 0, 1), { ...read(1, null, 2, 3), key: 'y' }]);
  for (const name of ['toString', 'constructor', 'lock']) {
    assert.equal(register.check([done(0, name, [0, 1], { key })]).type, 'unknown');
  }
});

test('[CHECK-25] checkers have a name and a promise, and do not check empty histories', () => {
  for (const [name, checker] of Object.entries(checkers)) {
    assert.equal(checker.name, name);
    assert.ok(checker.promise.length > 20);
    const verdict = checker.check([]);
    assert.equal(verdict.type, 'unknown', name);
    assert.equal(verdict.type === 'unknown' && verdict.why.startsWith('the history has no'), true);
  }
});
