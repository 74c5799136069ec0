/** Transactions: an example of each anomaly, and stores of known isolation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IsolationLevel } from '../../jepsen-lite/checkers/transactions/anomaly.ts';
import { transactions } from '../../jepsen-lite/checkers/transactions/transactions.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { assertIllegal, assertOk, done, open } from './support/operations.ts';
import { randomOf } from './support/small-histories.ts';
import { runTransactions, type StoreOptions } from './support/transaction-store.ts';

type Step = readonly [string, string, unknown];

/** All transactions are concurrent, unless times are given. */
function txn(steps: readonly Step[], times: readonly [number, number] = [0, 9]): Operation {
  return done(0, 'txn', times, { value: steps, output: steps });
}

/** Takes steps such as `r x [1]`. */
function txnOf(...steps: string[]): Operation {
  const words = steps.map((step) => step.split(' '));
  return txn(words.map(([f, key, value]): Step => [f!, key!, JSON.parse(value!)]));
}

function aborted(...steps: Step[]): Operation {
  return { ...txn(steps), type: 'fail', output: null };
}

const EXAMPLES: readonly (readonly [IsolationLevel, string, readonly Operation[]])[] = [
  [
    'read-uncommitted',
    'garbage read, which read-uncommitted forbids: T1 read 7 in x, which nobody wrote',
    [txn([['r', 'x', [7]]])],
  ],
  [
    'read-uncommitted',
    'an element twice, which read-uncommitted forbids: T2 read 1 twice in x',
    [txn([['append', 'x', 1]]), txn([['r', 'x', [1, 1]]])],
  ],
  [
    'read-uncommitted',
    'contradictory orders, which read-uncommitted forbids: T3 read 1 in place 1 of x, where T4 ' +
      'read 2, so neither list begins with the other',
    [
      txn([['append', 'x', 1]]),
      txn([['append', 'x', 2]]),
      txn([['r', 'x', [1]]]),
      txn([['r', 'x', [2, 1]]]),
    ],
  ],
  [
    'read-uncommitted',
    'dirty write (G0), which read-uncommitted forbids: T1 comes before T2 (T2 appended 2 to x ' +
      'later), and T2 comes before T1 (T1 appended 3 to y later)',
    [
      txn([
        ['append', 'x', 1],
        ['append', 'y', 3],
      ]),
      txn([
        ['append', 'x', 2],
        ['append', 'y', 4],
      ]),
      txn([['r', 'x', [1, 2]]]),
      txn([['r', 'y', [4, 3]]]),
    ],
  ],
  [
    'read-committed',
    'aborted read (G1a), which read-committed forbids: T2 read 1 in x, which T1 wrote, but T1 ' +
      'was aborted',
    [aborted(['w', 'x', 1]), txn([['r', 'x', 1]])],
  ],
  [
    'read-committed',
    'intermediate read (G1b), which read-committed forbids: T2 read 1 in x, after which T1 ' +
      'wrote there again',
    [
      txn([
        ['w', 'x', 1],
        ['w', 'x', 2],
      ]),
      txn([['r', 'x', 1]]),
    ],
  ],
  [
    'read-committed',
    'circular reads (G1c), which read-committed forbids: T1 comes before T2 (T2 read the 1 that ' +
      'T1 wrote to x), and T2 comes before T1 (T1 read the 2 that T2 wrote to y)',
    [
      txn([
        ['w', 'x', 1],
        ['r', 'y', 2],
      ]),
      txn([
        ['w', 'y', 2],
        ['r', 'x', 1],
      ]),
    ],
  ],
  [
    'snapshot-isolation',
    'a transaction at odds with itself, which snapshot-isolation forbids: T1 read [] in x, after ' +
      'it had appended 1 there',
    [
      txn([
        ['append', 'x', 1],
        ['r', 'x', []],
      ]),
    ],
  ],
  [
    'snapshot-isolation',
    'lost update, which snapshot-isolation forbids: T2 and T3 both read x as 1, then T2 wrote 2 ' +
      'and T3 3: neither saw the other',
    [
      txn([['w', 'x', 1]]),
      txn([
        ['r', 'x', 1],
        ['w', 'x', 2],
      ]),
      txn([
        ['r', 'x', 1],
        ['w', 'x', 3],
      ]),
    ],
  ],
  [
    'snapshot-isolation',
    'read skew (G-single), which snapshot-isolation forbids: T1 comes before T2 (T2 read the 2 ' +
      'that T1 appended to y), and T2 comes before T1 (T2 read x as [], without the 1 that T1 ' +
      'appended)',
    [
      txn([
        ['append', 'x', 1],
        ['append', 'y', 2],
      ]),
      txn([
        ['r', 'x', []],
        ['r', 'y', [2]],
      ]),
    ],
  ],
  [
    'snapshot-isolation',
    'long fork (G-nonadjacent), which snapshot-isolation forbids: T1 comes before T2 (T2 read ' +
      'the 1 that T1 wrote to x), T2 comes before T3 (T2 read y as null, without the 2 that T3 ' +
      'wrote), T3 comes before T4 (T4 read the 2 that T3 wrote to y), and T4 comes before T1 (T4 ' +
      'read x as null, without the 1 that T1 wrote)',
    [
      txn([['w', 'x', 1]]),
      txn([
        ['r', 'x', 1],
        ['r', 'y', null],
      ]),
      txn([['w', 'y', 2]]),
      txn([
        ['r', 'x', null],
        ['r', 'y', 2],
      ]),
    ],
  ],
  [
    'serializable',
    'write skew (G2), which serializable forbids: T1 comes before T2 (T1 read x as null, without ' +
      'the 2 that T2 wrote), and T2 comes before T1 (T2 read y as null, without the 1 that T1 ' +
      'wrote)',
    [
      txn([
        ['r', 'x', null],
        ['w', 'y', 1],
      ]),
      txn([
        ['r', 'y', null],
        ['w', 'x', 2],
      ]),
    ],
  ],
  [
    'strict-serializable',
    'against the order of time, which strict-serializable forbids: T2 comes before T1 (T2 read x ' +
      'as [], without the 1 that T1 appended), but T1 had ended before T2 began',
    [txn([['append', 'x', 1]], [0, 1]), txn([['r', 'x', []]], [2, 3])],
  ],
  [
    'strict-serializable',
    'against the order of time, which strict-serializable forbids: T3 comes before T2 (T3 read ' +
      'the 1 that T1 wrote to x before T2 began to write 2), but T2 had ended before T3 began',
    [txn([['w', 'x', 1]], [0, 1]), txn([['w', 'x', 2]], [2, 3]), txn([['r', 'x', 1]], [4, 5])],
  ],
  [
    'read-uncommitted',
    'future read, which read-uncommitted forbids: T1 read 1 in x before it wrote that',
    [txnOf('r x [1]', 'append x 1')],
  ],
  [
    'read-uncommitted',
    'contradictory orders, which read-uncommitted forbids: T2 read 2 in x, but not after the 1 ' +
      'that T1 had appended first',
    [txnOf('append x 1', 'append x 2'), txnOf('r x [2]')],
  ],
  [
    'read-uncommitted',
    'dirty write (G0), which read-uncommitted forbids: T1 comes before T2 (T2 appended 2 to x ' +
      'later), and T2 comes before T1 (T1 appended 1 to y later)',
    [
      txnOf('append x 1', 'append y 1'),
      txnOf('append x 2', 'append y 2'),
      txnOf('r x [1]', 'r y [2]'),
    ],
  ],
  [
    'snapshot-isolation',
    'read skew (G-single), which snapshot-isolation forbids: T1 comes before T2 (T2 appended 2 ' +
      'to y later), and T2 comes before T1 (T2 read x as [], without the 1 that T1 appended)',
    [txnOf('append x 1', 'append y 1'), txnOf('r x []', 'append y 2'), txnOf('r y [1]')],
  ],
  [
    'snapshot-isolation',
    'a cycle in every order of writes, which snapshot-isolation forbids: whether T1 or T2 wrote ' +
      'z first, the dependencies among T1, T2 are circular',
    [txnOf('r x []', 'append y 1', 'append z 1'), txnOf('r y []', 'append x 2', 'append z 2')],
  ],
];

const LEVELS: readonly IsolationLevel[] = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'serializable',
  'strict-serializable',
];

for (const [level, message, history] of EXAMPLES) {
  test(`[CHECK-411] ${message.split(',', 1)[0]!} is found from ${level} on`, () => {
    const weaker = LEVELS[LEVELS.indexOf(level) - 1];
    assertIllegal(transactions, history, message, { level });
    assert.equal(transactions.check(history).type, 'illegal');
    if (weaker !== undefined) {
      assert.notEqual(transactions.check(history, { level: weaker }).type, 'illegal', weaker);
    }
  });
}

test('[CHECK-411] a contradiction names its transactions, and further kinds follow', () => {
  const history = [
    aborted(['w', 'x', 1]),
    { ...txn([]), f: 'other' },
    txn([['r', 'x', 1]]),
    txn([['r', 'y', 5]]),
  ];
  const verdict = transactions.check(history);
  assert.ok(verdict.type === 'illegal');
  assert.deepEqual([verdict.names, verdict.operations], [['T4'], [history[3]]]);
  const [further] = verdict.further ?? [];
  assert.deepEqual(
    [further?.names, further?.operations],
    [
      ['T1', 'T3'],
      [history[0], history[2]],
    ],
  );
});

test('[CHECK-411] what was read of a transaction shows that it happened', () => {
  const half = [
    ['append', 'x', 1],
    ['append', 'y', 2],
  ];
  const unknown = open(1, 'txn', 0, { value: half });
  const [seesBoth, seesNone] = [[1], []].map((x) => [x, x.map((one) => one + 1)]);
  for (const [x, y] of [seesBoth!, seesNone!]) {
    assertOk(transactions, [unknown, txn([['r', 'x', x], ['r', 'y', y]])]); // oxfmt-ignore
  }
  const seesHalf = txn([['r', 'x', [1]], ['r', 'y', []]]); // oxfmt-ignore
  assert.equal(transactions.check([unknown, seesHalf]).type, 'illegal');
});

test('[CHECK-411] values written twice, and histories without reads, prove nothing', () => {
  const twice = transactions.check([txn([['w', 'x', 1]]), txn([['w', 'x', 1]])]);
  const why = 'T1 and T2 both write 1 to x, so reads do not show whose it is';
  assert.deepEqual(twice, { type: 'unknown', why });
  assert.equal(transactions.check([txn([['w', 'x', 1]])]).type, 'unknown');
  assert.equal(transactions.check([txnOf('w x null'), txnOf('r x null')]).type, 'unknown');
  assert.equal(transactions.check([done(0, 'get', [0, 1])]).type, 'unknown');
});

test('[CHECK-411] clocks that were apart excuse what happened within their difference', () => {
  const stale = [txn([['append', 'x', 1]], [0, 1]), txn([['r', 'x', []]], [3, 4])];
  assert.equal(transactions.check(stale, { skewMs: 1 }).type, 'illegal');
  assertOk(transactions, [stale[0]!, { ...stale[1]!, process: 1 }], { skewMs: 3 });
  const message =
    'against the order of time, which strict-serializable forbids: T1 comes before T2 (process 0 ' +
    'called them in this order), and T2 comes before T1 (T2 read x as [], without the 1 that T1 ' +
    'appended)';
  assertIllegal(transactions, stale, message, { skewMs: 3 });
});

test('[CHECK-412] a search for the order of writes that reaches its time limit is unknown', () => {
  const history = [
    txn([['w', 'x', 1]], [0, 1]),
    txn([['w', 'x', 2]], [2, 3]),
    txn([['r', 'x', 1]], [4, 5]),
  ];
  let clock = 0;
  const options = { level: 'serializable', now: () => (clock += 10) } as const;
  assert.equal(transactions.check(history, options).type, 'ok');
  assert.equal(transactions.check(history, { ...options, timeLimitMs: 5 }).type, 'unknown');
});

/** The verdicts on runs of a store with this isolation. */
function verdictsOf(isolation: StoreOptions['isolation'], level: IsolationLevel): Set<string> {
  const verdicts = new Set<string>();
  for (let seed = 1; seed <= 40; seed++) {
    const options = { transactions: 60, clients: 5, keys: 3, unknown: 0.05, aborted: 0.05 };
    const hasLists = seed % 2 === 0;
    const history = runTransactions(randomOf(seed), { ...options, isolation, hasLists });
    verdicts.add(transactions.check(history, { level }).type);
  }
  return verdicts;
}

test('[CHECK-412] a store keeps the levels up to its own, and breaks the next one', () => {
  assert.deepEqual([...verdictsOf('serial', 'strict-serializable')], ['ok']);
  assert.deepEqual([...verdictsOf('snapshot', 'snapshot-isolation')], ['ok']);
  assert.ok(verdictsOf('snapshot', 'serializable').has('illegal'));
  assert.deepEqual([...verdictsOf('committed', 'read-committed')], ['ok']);
  assert.ok(verdictsOf('committed', 'snapshot-isolation').has('illegal'));
});

test('[CHECK-413] the cost of a history grows with its length, not with pairs', () => {
  const options = { isolation: 'serial', clients: 10, unknown: 0.01 } as const;
  for (const hasLists of [true, false]) {
    const sizes = { transactions: 20_000, keys: 100 };
    const history = runTransactions(randomOf(1), { ...options, ...sizes, hasLists });
    assert.equal(transactions.check(history).type, 'ok');
  }
  // Every one of these reads comes before every one of these appends.
  const reads = Array.from({ length: 20_000 }, (_, i) => txn([['r', 'x', []]], [i, i]));
  const appends = reads.map((_, i) => txn([['append', 'x', i]], [1e5 + i, 1e5 + i]));
  assert.equal(transactions.check([...reads, ...appends]).type, 'ok');
});
