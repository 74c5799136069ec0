/** Commands of machines that read and change the registry's keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineStateMachine } from '../../src/machine/index.ts';
import { encodeCommand } from '../../src/machine/messages.ts';
import type { RegistryResult, SessionId } from '../../src/registry/index.ts';
import { rejected, type Rig, textOf } from '../registry/rig.ts';
import { responsesOf, type Calls, commandTo, keysMachine, rigWith } from './keys-machine.ts';

function call(rig: Rig, calls: Calls, session = 0 as SessionId): RegistryResult {
  return rig.do(commandTo('m', calls), { session });
}

test('[SM-70] a command changes keys in its own revision, and sees its changes', () => {
  const rig = rigWith();
  rig.put('open/a', 'before');
  const { revision } = rig.stats();
  const results = responsesOf(rig, [
    ['get', 'open/a'],
    ['put', 'open/a', 'one'],
    ['put', 'open/b', 'two'],
    ['get', 'open/a'],
    ['put', 'open/a', 'three'],
    ['delete', 'open/b'],
    ['get', 'open/b'],
  ]);
  assert.deepEqual(results, ['before', null, null, 'one', null, null, null]);
  assert.equal(rig.stats().revision, revision + 1);
  assert.deepEqual([textOf(rig.get('open/a')), rig.get('open/a')?.version], ['three', 2]);
  assert.equal(rig.get('open/b'), undefined);
});

test('[SM-71] where a put of a client is rejected, the whole command has changed nothing', () => {
  const rig = rigWith({ maxValueBytes: 10, maxTxnOps: 3 });
  const [holder, other] = [rig.open(), rig.open()];
  const token = rig.token('open/a', holder);
  responsesOf(rig, [['put', 'open/b', 'before']]);
  const before = rig.checkedSnapshot();
  const cases: [string, Calls[number]][] = [
    ['locked', ['put', 'open/a', 'x']],
    ['locked', ['delete', 'open/a']],
    ['invalid-argument', ['put', 'open/c', 'x', { ephemeral: true }]],
    ['too-large', ['put', 'open/c', 'longer than that']],
    ['not-held', ['demand', 'open/a', token + 1]],
    ['not-held', ['demand', 'open/b', token]],
  ];
  for (const [code, last] of cases) {
    const message = rejected(call(rig, [['put', 'open/b', 'after'], last]), code);
    assert.match(message, /^machine "m": /);
  }
  rejected(call(rig, [['put', 'open/a', 'x']], other), 'locked');
  const four = ['1', '2', '3', '4'].map((name) => ['put', `open/${name}`, 'x'] as const);
  rejected(call(rig, four), 'too-large');
  assert.ok(rig.checkedSnapshot().equals(before));
  const mine = [['demand', 'open/a', token] as const, ['put', 'open/a', 'mine'] as const];
  responsesOf(rig, mine, holder);
  assert.equal(textOf(rig.get('open/a')), 'mine');
});

test('[SM-71] while the nodes are short of memory, no key may grow', () => {
  const rig = rigWith();
  responsesOf(rig, [['put', 'open/a', 'four']]);
  rig.do({ type: 'setMachines', versions: rig.machine.machines.known, mayGrow: false });
  for (const change of [['put', 'open/a', 'five!'] as const, ['put', 'open/b', 'x'] as const]) {
    assert.match(
      rejected(call(rig, [change]), 'state-full'),
      /^machine "m": key "open\/[ab]" would/,
    );
  }
  responsesOf(rig, [
    ['put', 'open/a', 'some'],
    ['delete', 'open/a'],
  ]);
});

test('[SM-72] a machine changes only keys under the prefixes in `writes`', () => {
  const rig = rigWith();
  rig.put('closed', 'x');
  for (const key of ['closed', 'open', '\0v']) {
    const message = rejected(call(rig, [['put', key, 'x']]), 'invalid-command');
    assert.match(message, /name its prefix in `writes`/);
    rejected(call(rig, [['delete', key]]), 'invalid-command');
  }
  assert.deepEqual(responsesOf(rig, [['get', 'closed']]), ['x']);
  responsesOf(rig, [['put', 'jobs/1', 'x']]);
  for (const writes of ['open/', [7]] as unknown[]) {
    const wrong = { ...keysMachine, writes: writes as string[] };
    assert.throws(() => defineStateMachine(wrong), { name: 'HoldfastError' });
  }
});

test('[SM-73] for a command, a key whose time has come is absent', () => {
  const rig = rigWith();
  const session = rig.open(5000);
  rig.put('open/a', 'old', { ttlMs: 500 });
  // More keys expire before it than one command removes.
  for (let i = 0; i < 40; i++) rig.put(`x${i}`, 'x', { ttlMs: 10 });
  rig.put('open/b', 'old', { ttlMs: 500 });
  rig.time += 1000;
  assert.deepEqual(responsesOf(rig, [['get', 'open/b']], session), [null]);
  responsesOf(rig, [['put', 'open/a', 'new', { ttl: '1s' }]]);
  assert.deepEqual([textOf(rig.get('open/a')), rig.get('open/a')?.version], ['new', 1]);
  rig.time += 1000;
  assert.deepEqual(responsesOf(rig, [['get', 'open/a']]), [null]);
});

test('[SM-74] in a node without the registry, `keys` says what it needs', () => {
  const machine = defineStateMachine(keysMachine).create();
  const context = { index: 1, term: 1, time: 1, version: 1 };
  const command = encodeCommand<Calls>([['get', 'open/a']], undefined);
  assert.throws(() => machine.apply(command, context), /start the nodes with `machines`/);
  machine.apply(encodeCommand<Calls>([], undefined), context);
});
