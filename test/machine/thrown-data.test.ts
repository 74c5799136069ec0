/**
 * An exception that contains user data rejects the command, whatever its text. No replica stops.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { messageOf } from '../../src/base/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { encodeCommand } from '../../src/machine/messages.ts';
import { rejected, Rig } from '../registry/rig.ts';

/** The platform's out-of-memory and stack overflow messages, and parts of them. */
const TEXTS = [
  'out of memory',
  'stack overflow',
  'Array buffer allocation failed',
  'Maximum call stack size exceeded',
  'Data cannot be cloned, out of memory.',
  'Failed to allocate memory',
  'ArrayBuffer.prototype.resize: Out of memory',
  'Invalid regular expression: /a/: Stack overflow',
  'Invalid regular expression: /a\n    at RegExp.test (<anonymous>)\n/: Stack overflow',
];

function raise(value: unknown): never {
  throw value;
}

/** Applies the text as a command of a machine that hands it to `use`. */
function applier(use: (text: string) => unknown): (text: string) => void {
  const hosted = new DefinedHostedMachine({
    state: () => ({}),
    apply: (_, text: string) => use(text),
  });
  const rig = new Rig({}, () => new Map([['m', hosted]]));
  rig.raise();
  return (text) => {
    const body = encodeCommand(text, undefined);
    rejected(rig.do({ type: 'machine', machine: 'm', needs: 1, body }), 'invalid-command');
  };
}

const QUOTING: Record<string, (text: string) => unknown> = {
  'JSON.parse': (text) => JSON.parse(text),
  RegExp: (text) => new RegExp(`(${text}`),
  BigInt: (text) => BigInt(text),
  normalize: (text) => ''.normalize(text),
  'a time zone': (text) => new Date(0).toLocaleString('en', { timeZone: `: ${text}` }),
  structuredClone: (text) => structuredClone(Symbol(text)),
  'an encoding': (text) => Buffer.from('a', text as BufferEncoding),
  assert: (text) => assert.fail(text),
  'new RangeError': (text) => raise(new RangeError(text)),
  'new SyntaxError': (text) => raise(new SyntaxError(text)),
  'new DOMException': (text) => raise(new DOMException(text)),
  'a cause': (text) => raise(new Error('no', { cause: new RangeError(text) })),
};

for (const [what, use] of Object.entries(QUOTING)) {
  test(`[API-903] an error of ${what} that quotes a command rejects it`, () => {
    TEXTS.forEach(applier(use));
  });
}

function systemError(): object {
  try {
    return readFileSync('/no/such/file');
  } catch (error) {
    return { ...(error as object), message: messageOf(error) };
  }
}

const DEEP = 100_000;
const DATA = [
  ...[
    systemError(),
    { ...systemError(), stack: 'overwritten' },
    { cause: systemError() },
    { syscall: 'open' },
    { code: 'ERR_MEMORY_ALLOCATION_FAILED', message: 'Failed to allocate memory' },
    { code: 'SQLITE_NOMEM', message: 'out of memory' },
    { code: 'internal' },
    { constructor: { name: 'RangeError' }, message: 'Array buffer allocation failed' },
    { toString: 1, valueOf: 1 },
    { message: 1, stack: 1, name: { toString: 1 } },
    { message: { toString: 1 } },
    null,
  ].map((value) => JSON.stringify(value)),
  '{"__proto__":{"constructor":{"name":"SqliteError"}},' +
    '"code":"SQLITE_NOMEM","message":"out of memory"}',
  `${'['.repeat(DEEP)}${']'.repeat(DEEP)}`,
  `${'{"cause":'.repeat(DEEP)}1${'}'.repeat(DEEP)}`,
];

const THROWING: Record<string, (data: { message?: string } | null) => unknown> = {
  'throws parsed data': (data) => data,
  'names parsed data as the cause': (cause) => new Error('no', { cause }),
  'assigns parsed data to an error': (data) => Object.assign(new Error(), data),
  'makes parsed data the message': (message) => Object.assign(new TypeError(), { message }),
  'copies parsed data to an error': (data) => Object.assign(new Error('no'), data),
};

for (const [what, make] of Object.entries(THROWING)) {
  test(`[API-903] a machine that ${what} rejects the command`, () => {
    DATA.forEach(applier((text) => raise(make(JSON.parse(text)))));
  });
}

test('[API-903] every thrown value has a message, and arrays keep that of `String`', () => {
  const circular: unknown[] = [1];
  circular.push(circular, [circular]);
  const shared = [2];
  for (const value of [[], [1, [null, [], 'a'], undefined, {}], [shared, shared], circular]) {
    assert.equal(messageOf(value), String(value as unknown));
  }
  assert.equal(messageOf(JSON.parse(`${'['.repeat(DEEP)}1,2${']'.repeat(DEEP)}`)), '1,2');
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  for (const value of [Object.create(null), proxy, [Symbol('a')]]) {
    assert.equal(messageOf(value), 'Cannot convert object to primitive value');
  }
});
