/** The verdicts on histories in the forms that users' stores and Jepsen's tests give them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkers } from '../../jepsen-lite/checkers/index.ts';
import { shapeFault, skippedBy } from '../../jepsen-lite/checkers/shapes.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { parseHistory } from '../../jepsen-lite/history/read.ts';

/** A call that succeeds. Its argument and result are the text of EDN. */
type Call = readonly [process: number | string, f: string, value: string, result?: string];

function edn(...calls: Call[]): string {
  const events = calls.flatMap(([process, f, value, result = value]) => [
    `{:type :invoke, :process ${process}, :f :${f}, :value ${value}}`,
    `{:type :ok, :process ${process}, :f :${f}, :value ${result}}`,
  ]);
  return events.join('\n');
}

/** The verdict on a text, of which the model must read every operation. */
function verdictOf(model: string, text: string): string {
  const history = parseHistory(text, (operation) => shapeFault(model, operation));
  assert.deepEqual(skippedBy(model, history), []);
  return checkers[model]!.check(history).type;
}

/** The verdict on operations that follow each other, and that were never in a file. */
function verdictOfCalls(model: string, ...calls: Partial<Operation>[]): string {
  const history = calls.map((call, i): Operation => {
    const times = { call: 10 * i, return: 10 * i + 5 };
    return { process: i, f: '', key: 'k', type: 'ok', output: null, ...times, ...call };
  });
  return checkers[model]!.check(history).type;
}

const LAMP = { name: 'lamp', size: [{ x: 1, y: 2 }] };
const SAME = { size: [{ y: 2, x: 1 }], name: 'lamp' };
const OTHER = { size: [{ y: 1, x: 2 }], name: 'lamp' };

test('[CHECK-671] objects with the same fields are equal in every model of data', () => {
  const histories: Record<string, (seen: unknown) => Partial<Operation>[]> = {
    register: (seen) => [
      { f: 'put', value: LAMP },
      { f: 'get', output: seen },
    ],
    set: (seen) => [
      { f: 'add', value: LAMP },
      { f: 'read', output: [seen] },
    ],
    append: (seen) => [
      { f: 'append', value: LAMP },
      { f: 'read', output: [seen] },
    ],
    transactions: (seen) => [
      { f: 'txn', value: [['w', 'x', LAMP]] },
      { f: 'txn', value: [['r', 'x', null]], output: [['r', 'x', seen]] },
    ],
  };
  for (const [model, callsOf] of Object.entries(histories)) {
    assert.equal(verdictOfCalls(model, ...callsOf(SAME)), 'ok', model);
    assert.equal(verdictOfCalls(model, ...callsOf(OTHER)), 'illegal', model);
  }
});

test('[CHECK-671] a swap that fails although its value was there is a violation', () => {
  const swap = { f: 'cas', value: [SAME, 'sold'], output: false };
  assert.equal(verdictOfCalls('register', { f: 'put', value: LAMP }, swap), 'illegal');
});

const writeAndRead = (written: string, seen: string): string =>
  edn([0, 'write', written], [1, 'read', 'nil', seen]);

test('[CHECK-671] sets of EDN with the same elements are equal, and vectors are not', () => {
  assert.equal(
    verdictOf('register', writeAndRead('#{10 2 {:a 1 :b 2}}', '#{{:b 2 :a 1} 2 10}')),
    'ok',
  );
  assert.equal(verdictOf('register', writeAndRead('[1 2]', '[2 1]')), 'illegal');
});

const stored = (version: number): string => `{:text "red", :version ${version}}`;

test('[CHECK-672] a finished write has the value of its :ok', () => {
  const writes = [1, 2].map((version): Call => [0, 'write', '"red"', stored(version)]);
  assert.equal(verdictOf('register', edn(...writes, [1, 'read', 'nil', stored(2)])), 'ok');
  assert.equal(verdictOf('register', edn(...writes, [1, 'read', 'nil', stored(1)])), 'illegal');
  assert.equal(verdictOf('register', edn([0, 'write', '1', 'nil'], [1, 'read', 'nil', '1'])), 'ok');
  const swap: Call = [0, 'cas', '[nil nil]', '[nil 7]'];
  assert.equal(verdictOf('register', edn(swap, [1, 'read', 'nil', '7'])), 'ok');
  assert.equal(verdictOf('set', edn([0, 'add', 'nil', '7'], [1, 'read', 'nil', '#{7}'])), 'ok');
  assert.equal(verdictOf('set', edn([0, 'add', '7', 'true'], [1, 'read', 'nil', '#{7}'])), 'ok');
  assert.equal(
    verdictOf('append', edn([0, 'append', 'nil', '7'], [1, 'read', 'nil', '[7]'])),
    'ok',
  );
});

function log(seen: number): string {
  const lines = [
    'jepsen.db: Setting up the nodes',
    '0\t:invoke\t:write\t1',
    '0\t:ok\t:write\t1',
    ':nemesis\t:info\t:start\tnil',
    '0\t:invoke\t:write\t2',
    '0\t:ok\t:write\t2',
    '1\t:invoke\t:read\tnil',
    `1\t:ok\t:read\t${seen}`,
    'jepsen.core: {:process 1 :type :ok :f :read}',
  ];
  return lines.map((line) => `2026-03-02 10:00:00,000\tINFO\t[jepsen worker] ${line}`).join('\n');
}

test('[CHECK-672] a log may begin with other lines, but must have an operation', () => {
  assert.equal(verdictOf('register', log(2)), 'ok');
  assert.equal(verdictOf('register', log(1)), 'illegal');
  const message = /^line 2: not JSON, not EDN, and no log with an operation like /;
  assert.throws(() => parseHistory('\nINFO Setting up the nodes'), { message });
});

test('[CHECK-673] a log with an event that is only a map is rejected', () => {
  const message = /^line 10: this log has an event as a map, which would not be checked: /;
  for (const event of [
    '{:process 1, :type :invoke, :f :read, :value nil}',
    '{:type :ok :f :read :value 1 :process 2}',
    '{"process":1,"type":"invoke","f":"read"}',
    ' :type :fail,',
  ]) {
    assert.throws(() => parseHistory(`${log(2)}\nINFO ${event}`), { message });
    const analysis = `${log(2)}\nINFO Run complete, writing\n${event}`;
    assert.equal(verdictOf('register', analysis), 'ok');
    const goesOn = `${analysis}\n3 :invoke :read nil\n${event}`;
    assert.throws(() => parseHistory(goesOn), { message: /^line 13: / });
  }
  for (const other of ['{:process :nemesis, :type :invoke}', '{:type :failover}']) {
    assert.equal(verdictOf('register', `${log(2)}\nINFO ${other}`), 'ok');
  }
});

test('[CHECK-672] an end that fits no call is rejected, and not left out', () => {
  const write = '{:type :invoke, :process 0, :f :write, :value 1}';
  for (const [process, message] of [
    [':final', /^line 2: process final has no open call/],
    ['"0"', /^line 2: process 0 has no open call/],
    ['0', /^line 2: process 0 ends a :read, but its call in line 1 is a :write/],
  ] as const) {
    const read = `{:type :ok, :process ${process}, :f :read, :value 9}`;
    assert.throws(() => parseHistory(`${write}\n${read}`), { message });
  }
});

test('[CHECK-672] the calls of a client with a name are checked', () => {
  const history = (seen: string): string =>
    edn(
      [0, 'write', '1'],
      [0, 'write', '2'],
      [0, 'read', 'nil', '2'],
      ['"c1"', 'read', 'nil', seen],
    );
  assert.equal(verdictOf('register', history('2')), 'ok');
  assert.equal(verdictOf('register', history('1')), 'illegal');
  assert.equal(parseHistory(history('2')).at(-1)?.process, 1);
  assert.equal(verdictOf('register', `${history('2')}\n${edn([':nemesis', 'kill', 'nil'])}`), 'ok');
});

const namedByKind = (seen: number): string =>
  edn(
    [0, 'txn', '[[:r :x nil] [:w :x 1]]'],
    [1, 'write', '[[:w :x 2]]'],
    [2, 'read', '[[:r :x nil]]', `[[:r :x ${seen}]]`],
  );

test('[CHECK-672] a transaction may be called a read or a write', () => {
  assert.equal(verdictOf('transactions', namedByKind(2)), 'ok');
  assert.equal(verdictOf('transactions', namedByKind(1)), 'illegal');
});

const onIndependentKeys = (seen: string): string =>
  edn(
    [0, 'txn', '[1 [[:write :x 10]]]'],
    [1, 'txn', '[2 [[:write :x 20]]]'],
    [2, 'read', '[1 [[:read :x nil]]]', `[1 [[:read :x ${seen}]]]`],
  );

test('[CHECK-672] transactions on independent keys do not share their registers', () => {
  assert.equal(verdictOf('transactions', onIndependentKeys('10')), 'ok');
  assert.equal(verdictOf('transactions', onIndependentKeys('nil')), 'illegal');
  assert.equal(verdictOf('transactions', onIndependentKeys('20')), 'illegal');
});

test('[CHECK-672] locks on independent keys do not exclude each other', () => {
  const first: Call[] = [
    [0, 'acquire', '[:a nil]'],
    [1, 'acquire', '[:b nil]'],
  ];
  const again: Call = [2, 'acquire', '[:a nil]'];
  assert.equal(verdictOf('mutex', edn(...first, [0, 'release', '[:a nil]'], again)), 'ok');
  assert.equal(verdictOf('mutex', edn(...first, [1, 'release', '[:b nil]'], again)), 'illegal');
});
