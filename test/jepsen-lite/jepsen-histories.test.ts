/** Histories that Jepsen recorded: EDN's syntax, and events that become operations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bank } from '../../jepsen-lite/checkers/bank.ts';
import { mutex } from '../../jepsen-lite/checkers/mutex.ts';
import { register } from '../../jepsen-lite/checkers/register.ts';
import { shapeFault } from '../../jepsen-lite/checkers/shapes.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { linesOf, parseHistory } from '../../jepsen-lite/history/read.ts';

/** What EDN stands for, as the value of a write. */
function valueOf(edn: string): unknown {
  return parseHistory(`{:type :invoke :process 0 :f :write :value ${edn}}`)[0]?.value;
}

const MS = 1e6;

test("[CHECK-410] all of EDN's syntax is read", () => {
  const values: readonly (readonly [string, unknown])[] = [
    ['nil', null],
    ['true', true],
    [':a/b', 'a/b'],
    ['some.symbol', 'some.symbol'],
    ['-1.5e3', -1500],
    ['+7N', 7],
    ['2.50M', 2.5],
    ['9007199254740993', '9007199254740993'],
    [String.raw`"a \"b\" \n é [ ; "`, 'a "b" \n é [ ; '],
    [String.raw`[\a \newline \u0041 \[]`, ['a', '\n', 'A', '[']],
    ['[1, 2 (3 4) #{5}]', [1, 2, [3, 4], [5]]],
    ['{:a {"b" 1}, 2 3, [4] 5}', { a: { b: 1 }, 2: 3, '[4]': 5 }],
    ['#inst "2026-01-01"', '2026-01-01'],
    ['#my/tag #{1}', [1]],
    ['[1 #_ 2 #_ #_ 3 4 5 #_[6]]', [1, 5]],
    ['[1 ; ] a comment\n 2]', [1, 2]],
    ['##Inf', 'Inf'],
  ];
  for (const [edn, value] of values) assert.deepEqual(valueOf(edn), value, edn);
});

test('[CHECK-410] each call is paired with the next event of its process', () => {
  const history = parseHistory(`; recorded by a test
[{:type :invoke, :f :write, :value 3, :process 0, :time 5}
 {:type :info, :f :kill, :process :nemesis, :time 6}
 {:type :invoke, :f :read, :value nil, :process 1, :time 7}
 {:type :ok, :f :write, :value 3, :process 0, :time 7}
 #jepsen.history.Op{:type :ok, :f :read, :value 3, :process 1, :time 6}
 {:type :invoke, :f :cas, :value [3 4], :process 0, :time 20}
 {:type :fail, :f :cas, :value [3 4], :process 0, :time 21, :error [:no "leader"]}
 {:type :invoke, :f :write, :value 5, :process 1, :time 22}
 {:type :info, :f :write, :value 5, :process 1, :time 23, :error :timeout}
 {:type :invoke, :f :write, :value 6, :process 0, :time 24}]`);
  const unknown = { return: null, type: 'info', output: null } as const;
  const expected: readonly Operation[] = [
    { process: 0, f: 'write', value: 3, call: 5, return: 8, type: 'ok', output: null },
    { process: 1, f: 'read', value: null, call: 7, return: 9, type: 'ok', output: 3 },
    {
      process: 0,
      f: 'cas',
      value: [3, 4],
      call: 20,
      return: 21,
      type: 'fail',
      output: null,
      error: '["no","leader"]',
    },
    { process: 1, f: 'write', value: 5, call: 22, ...unknown, error: 'timeout' },
    { process: 0, f: 'write', value: 6, call: 24, ...unknown },
  ];
  assert.deepEqual(history, expected);
  assert.deepEqual(linesOf(history), [2, 4, 7, 9, 11]);
  assert.equal(register.check(history).type, 'ok');
});

test('[CHECK-410] a history without times keeps the order of its events', () => {
  const events = ['0 :type :invoke', '1 :type :invoke', '0 :type :ok', '1 :type :ok'];
  const lock = events.map((event) => `{:f :acquire :value nil :process ${event}}`);
  const history = parseHistory(lock.join('\n'));
  const times = history.map(({ call, return: end }) => [call / MS, end! / MS]);
  assert.deepEqual(times, [
    [1, 3],
    [2, 4],
  ]);
  assert.equal(mutex.check(history).type, 'illegal');
});

test('[CHECK-410] tests of many keys write each value as a pair with its key', () => {
  const history = parseHistory(`
{:process 0 :type :invoke :f :write :value [:x 1]}
{:process 0 :type :ok :f :write :value [:x 1]}
{:process 0 :type :invoke :f :cas :value [:x [1 2]]}
{:process 0 :type :ok :f :cas :value [:x [1 2]]}
{:process 0 :type :invoke :f :read :value [4 nil]}
{:process 0 :type :ok :f :read :value [4 nil]}`);
  const reported = history.map(({ f, key, value, output }) => [f, key, value, output]);
  assert.deepEqual(reported, [
    ['write', 'x', 1, null],
    ['cas', 'x', [1, 2], null],
    ['read', '4', null, null],
  ]);
  assert.equal(register.check(history).type, 'ok');
});

test("[CHECK-410] the lines of operations in Jepsen's log are a history, too", () => {
  const history = parseHistory(`INFO  jepsen.util - 0\t:invoke\t:write\t3
INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 1\t:invoke\t:read\tnil
INFO  jepsen.util - 0\t:info\t:write\t:timed-out
INFO  jepsen.util - 1\t:ok\t:read\t4`);
  const reported = history.map(({ f, type, value, output, error }) => [
    f,
    type,
    value,
    output,
    error,
  ]);
  assert.deepEqual(reported, [
    ['write', 'info', 3, null, 'timed-out'],
    ['read', 'ok', null, 4, undefined],
  ]);
  assert.deepEqual(linesOf(history), [1, 3]);
  assert.equal(register.check(history).type, 'illegal');
});

const CALL = '{:type :invoke :process 0 :f :read}';
for (const [text, message] of [
  [`[${CALL}\n{:type :ok`, 'line 2: what begins here has no } at its end'],
  [`[${CALL}`, 'line 1: the history ends without its ]'],
  [`[${CALL}]\n${CALL}`, 'line 2: a value after the ] that ends the history'],
  [`${CALL}\n{:type}`, 'line 2: a map has a key without a value'],
  [`${CALL}\n{:f "read}`, 'line 2: a text has no " at its end'],
  [`${CALL}\n]`, "line 2: ']' where a value has to begin"],
  [`${CALL}\n${CALL}`, 'line 2: process 0 calls before its operation in line 1 has ended'],
  ['\n{:type :ok :process 3}', 'line 2: process 3 has no open call that could be :ok'],
  [`${CALL}\n{:type :done}`, 'line 2: the :type of an event is :invoke, :ok, :fail or :info'],
  [
    `${CALL}\n7`,
    'line 2: an event is a map, such as {:type :invoke, :process 0, :f :read, :value nil}',
  ],
] as const) {
  test(`[CHECK-2] a history of Jepsen's is rejected: ${message}`, () => {
    assert.throws(() => parseHistory(text), { name: 'HistoryError', message });
  });
}

function neverThree({ value }: Operation): string | undefined {
  return value === 3 ? 'not 3' : undefined;
}

test('[CHECK-31] an event whose value does not fit the model is rejected with its line', () => {
  assert.throws(() => parseHistory(`${CALL}\n{:type :invoke :process 1 :value 3}`, neverThree), {
    message: 'line 2: not 3',
  });
});

const BANK = [
  { type: 'invoke', f: 'read', process: 0 },
  { type: 'ok', f: 'read', process: 0, value: { 0: 7, 1: 0 } },
  { type: 'info', f: 'start', process: 'nemesis', value: 'cuts "}]" off' },
  { type: 'invoke', f: 'transfer', process: 0, value: { from: 0, to: 1, amount: 3 } },
  { type: 'ok', f: 'transfer', process: 0, value: { amount: 3, from: 0, to: 1 } },
  { type: 'invoke', f: 'transfer', process: 0, value: { from: 1, to: 0, amount: 4 } },
  { type: 'fail', f: 'transfer', process: 0, value: ['negative', 1, -1] },
  { type: 'invoke', f: 'read', process: 1 },
  { type: 'ok', f: 'read', process: 1, value: [4, 3] },
];

function bankOf(text: string): readonly Operation[] {
  return parseHistory(text, (operation) => shapeFault('bank', operation));
}

test("[CHECK-410] Jepsen's bank histories are checked, as JSON and as EDN", () => {
  const lines = BANK.map((event) => JSON.stringify(event)).join('\n');
  const edn = lines.replaceAll(/"(\d)":/g, '$1 ').replaceAll(/"(\w+)":/g, ':$1 ');
  for (const text of [lines, edn, JSON.stringify(BANK), JSON.stringify(BANK, null, 2)]) {
    assert.deepEqual(bankOf(text), bankOf(lines));
  }
  assert.deepEqual(linesOf(bankOf(`[${lines.replaceAll('\n', ',\n')}]`)), [1, 4, 6, 8]);
  assert.equal(bank.check(bankOf(lines)).type, 'ok');
  for (const wrong of ['[4,4]', '[7,0]', '[8,-1]']) {
    assert.equal(bank.check(bankOf(lines.replace('[4,3]', wrong))).type, 'illegal', wrong);
  }
});
