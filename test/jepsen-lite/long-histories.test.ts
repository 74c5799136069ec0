/**
 * Long histories of registers, legal or not by construction. `HOLDFAST_LONG` makes them ten times
 * as long.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { register } from '../../jepsen-lite/checkers/register.ts';
import type { Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { IS_FULL } from '../support/forms.ts';
import { afterwards, longHistory } from './support/long-histories.ts';

const OPERATIONS = IS_FULL ? 100_000 : 10_000;

/** The verdict that the checker reaches before it has read the clock this many times. */
function verdictWithin(history: readonly Operation[], looks: number): Verdict {
  let time = 0;
  return register.check(history, { now: () => time++, timeLimitMs: looks });
}

test('[CHECK-420] a history of distinct values is checked without a search', () => {
  const verdict = register.check(longHistory({ operations: OPERATIONS, keys: 3 }));
  assert.deepEqual(verdict, {
    type: 'ok',
    how: 'witness',
    checked: { operations: OPERATIONS, parts: 3, witnessed: 3, searched: 0 },
  });
});

const legal = longHistory({ operations: OPERATIONS });
const lastWrite = legal.findLast(({ f, type }) => f === 'put' && type === 'ok')!;
const earlyRead = legal.findIndex(({ f, return: end }) => f === 'get' && end! < lastWrite.call);

for (const [name, history, message, operations] of [
  [
    'a value that nobody wrote',
    [...legal, ...afterwards(legal, [['get', 'k0', -7]])],
    /^k0: get k0 .* found -7, which nothing wrote$/,
    1,
  ],
  [
    'a read that ended before the write of its value was called',
    legal.with(earlyRead, { ...legal[earlyRead]!, output: lastWrite.value }),
    /^k0: get k0 .* depends on put k0 .*, but had ended before that was called$/,
    2,
  ],
  [
    'an old value that comes back',
    [
      ...legal,
      ...afterwards(legal, [
        ['put', 'k0', -1],
        ['put', 'k0', -2],
        ['get', 'k0', -1],
      ]),
    ],
    /^k0: get k0 .*: -1\) is stale: -1 had been replaced by the end of put k0 -2 /,
    3,
  ],
] as const) {
  test(`[CHECK-420] ${name} is named alone, out of a long history`, () => {
    const verdict = register.check(history);
    assert.equal(verdict.type, 'illegal');
    assert.match(verdict.message, message);
    assert.equal(verdict.operations.length, operations);
  });
}

test('[CHECK-420] values that were swapped for each other are named with their swaps', () => {
  const steps = afterwards(legal, [
    ['put', 'k1', 1],
    ['put', 'k1', 9],
    ['cas', 'k1', [1, 2]],
    ['cas', 'k1', [2, 3]],
    ['get', 'k1', 3],
  ]);
  const verdict = register.check([...legal, ...steps]);
  assert.equal(verdict.type, 'illegal');
  assert.match(verdict.message, /^k1: 1 to 3 came neither before 9 nor after it: /);
  assert.deepEqual(verdict.operations, steps);
});

test('[CHECK-421] a search through a long history of few values ends soon', () => {
  const few = longHistory({ operations: OPERATIONS, values: 5 });
  const looks = 10 + OPERATIONS / 1_000;
  const verdict = verdictWithin(few, looks);
  assert.equal(verdict.type === 'ok' && verdict.how, 'search', JSON.stringify(verdict));
  const [back] = afterwards(few, [['get', 'k0', -7]]);
  assert.equal(verdictWithin([...few, back!], looks).type, 'illegal');
});

test('[CHECK-422] a key that is hard to check holds up no other', () => {
  const common = { key: 'hard', call: 0, return: 100, type: 'ok', output: null } as const;
  const hard = Array.from({ length: 40 }, (_, i): Operation => {
    return { ...common, process: i, f: 'increment', value: 2 ** i };
  });
  hard.push({ ...common, process: 40, f: 'get', output: 0.5 });
  const easy = afterwards(hard, [
    ['put', 'easy', 1],
    ['get', 'easy', 1],
    ['put', 'easy', 2],
    ['put', 'easy', 1],
    ['get', 'easy', 2],
  ]);
  assert.equal(verdictWithin(hard, 100).type, 'unknown');
  const verdict = verdictWithin([...hard, ...easy], 100);
  assert.match(verdict.type === 'illegal' ? verdict.message : verdict.type, /^easy: no order /);
});
