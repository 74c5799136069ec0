/** Numbers beyond 2^53 in histories. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkers } from '../../jepsen-lite/checkers/index.ts';
import { shapeFault } from '../../jepsen-lite/checkers/shapes.ts';
import { parseExactly } from '../../jepsen-lite/history/large-numbers.ts';
import { parseHistory } from '../../jepsen-lite/history/read.ts';

const [EVEN, ODD] = ['9007199254740992', '9007199254740993'];
type Call = readonly [f: string, value: string, output: string];

/** Each call has a process of its own, and begins 1 ns after the end of the one before. */
function linesOf(calls: readonly Call[], start = 0n): string[] {
  return calls.map(([f, value, output], i) => {
    const times = `"call":${start + BigInt(2 * i)},"return":${start + BigInt(2 * i + 1)}`;
    const called = `"process":${i},"f":"${f}","key":"k","value":${value}`;
    return `{${called},${times},"type":"ok","output":${output}}`;
  });
}

function verdictOf(model: string, lines: readonly string[]): string {
  const history = parseHistory(lines.join('\n'), (operation) => shapeFault(model, operation));
  return checkers[model]!.check(history).type;
}

test('[CHECK-461] large numbers are read exactly, however they are written', () => {
  const same = `[${ODD}, ${ODD}.00, 9.007199254740993e15, 0.9007199254740993E+16]`;
  assert.deepEqual(parseExactly(same), [ODD, ODD, ODD, ODD]);
  assert.deepEqual(parseExactly(`[-${ODD}, 1e16, 2e400, 9007199254740991, 1e3, "a\\" ${ODD}"]`), [
    `-${ODD}`,
    '10000000000000000',
    '2e400',
    Number.MAX_SAFE_INTEGER,
    1000,
    `a" ${ODD}`,
  ]);
});

test('[CHECK-461] large values that round alike differ, in each model and format', () => {
  const histories: Readonly<Record<string, (read: string) => readonly Call[]>> = {
    register: (read) => [
      ['put', ODD, 'null'],
      ['get', 'null', read],
    ],
    set: (read) => [
      ['add', ODD, 'null'],
      ['read', 'null', `[${read}]`],
    ],
    append: (read) => [
      ['append', ODD, 'null'],
      ['read', 'null', `[${read}]`],
    ],
    transactions: (read) => [
      ['txn', `[["w","x",${ODD}]]`, `[["w","x",${ODD}]]`],
      ['txn', '[["r","x",null]]', `[["r","x",${read}]]`],
    ],
  };
  for (const [model, callsOf] of Object.entries(histories)) {
    const verdicts = [ODD, EVEN].flatMap((read) => {
      const lines = linesOf(callsOf(read));
      return [verdictOf(model, lines), verdictOf(model, ['[', lines.join(','), ']'])];
    });
    assert.deepEqual(verdicts, ['ok', 'ok', 'illegal', 'illegal'], model);
  }
});

test('[CHECK-461] nanoseconds since 1970 keep their order', () => {
  const stale: readonly Call[] = [
    ['put', '1', 'null'],
    ['put', '2', 'null'],
    ['get', 'null', '1'],
  ];
  const lines = linesOf(stale, 1_800_000_000_000_000_000n).toReversed();
  assert.deepEqual(
    parseHistory(lines.join('\n')).map(({ call }) => call),
    [4, 2, 0],
  );
  assert.equal(verdictOf('register', lines), 'illegal');
  const small = linesOf(stale)[0]!;
  for (const mixed of [
    [small, lines[0]!],
    [lines[0]!, small],
  ]) {
    assert.throws(() => verdictOf('register', mixed), /call is more than 2\^53 after the first/);
  }
});

test('[CHECK-461] a history whose numbers would be rounded in a sum does not pass', () => {
  const most = String(Number.MAX_SAFE_INTEGER);
  const added = linesOf([
    ['increment', most, 'null'],
    ['increment', '2', 'null'],
    ['get', 'null', EVEN],
  ]);
  assert.equal(verdictOf('register', added), 'unknown');
  assert.equal(verdictOf('exactly-once', added), 'unknown');
  const rich = linesOf([
    ['read', 'null', `[${most},1]`],
    ['read', 'null', `[${most},2]`],
  ]);
  assert.throws(() => verdictOf('bank', rich), /line 1: read: output adds up to less than 2\^53/);
  const fenced = linesOf([['guarded-write', `{"token":${ODD}}`, 'true']]);
  assert.throws(() => verdictOf('fence', fenced), /not 9007199254740993: a number beyond 2\^53/);
});

const line = (call: number, fields: string, end = `${call + 1}`) =>
  `{"process":${call},"type":"ok","call":${call},"return":${end},${fields}}`;

test('[CHECK-461] large numbers hide no violation on other keys, and fail no sound history', () => {
  const put = line(0, '"f":"put","key":"a","value":"1234e567"');
  const get = (output: string) => line(4, `"f":"get","key":"a","output":"${output}"`);
  const overflow = line(6, `"f":"increment","key":"b","value":${2 ** 53 - 1},"output":null`);
  const start = line(8, '"f":"put","key":"b","value":5');
  assert.equal(verdictOf('register', [put, get('1234e567'), overflow, start]), 'unknown');
  assert.equal(verdictOf('register', [put, get('other'), overflow, start]), 'illegal');
  const endless = line(2, '"f":"put","key":"a","value":"2"', '9223372036854775807');
  assert.equal(verdictOf('register', [put, endless, get('1234e567')]), 'ok');
  const counted = ['"f":"put","key":"a","value":1', '"f":"increment","key":"a","output":2'];
  assert.equal(verdictOf('register', [put, line(2, counted[0]!), line(4, counted[1]!)]), 'ok');
});
