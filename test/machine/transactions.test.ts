/** Transactions of the registry that carry commands of machines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeResult,
  encodeCommand as encode,
  levelForCommand,
  queueKey,
  type SessionId,
  type TxnCommand,
  type TxnCompare,
  type TxnOp,
  type TxnOpResult,
} from '../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { decodeApplied, encodeCommand as encodeBody } from '../../src/machine/messages.ts';
import { bytes, rejected, restore, resultOf, Rig, textOf } from '../registry/rig.ts';
import { responsesOf, commandTo, commandsOf, rigWith, type Calls } from './keys-machine.ts';

const NOBODY = 0 as SessionId;

const call = (calls: Calls): TxnOp => commandTo('m', calls);
const put = (key: string, text: string): TxnOp => {
  return { type: 'put', key, value: bytes(text), ttlMs: 0, ephemeral: false };
};
const get = (key: string): TxnOp => ({ type: 'get', key });

function txn(success: readonly TxnOp[], compares: readonly TxnCompare[] = []): TxnCommand {
  return { type: 'txn', compares, success, failure: [call([]), get('open/a')] };
}

/** What each operation returned: the text of a key, or the results of a machine. */
function outcomeOf(rig: Rig, command: TxnCommand, session = NOBODY): unknown[] {
  return resultOf(rig.do(command, { session }), 'txn').results.map(outcomeOfOne);
}

function outcomeOfOne(result: TxnOpResult): unknown {
  if (result.type === 'machine') return decodeApplied(result.payload).result;
  if (result.type === 'txn') return result.results.map(outcomeOfOne);
  return 'view' in result ? textOf(result.view.record) : result.type;
}

test('[SM-75] a transaction changes machines and keys in one revision', () => {
  const rig = rigWith();
  const { revision } = rig.stats();
  const both = [call([['put', 'open/a', '1']]), put('b', '2'), get('open/a')];
  assert.deepEqual(outcomeOf(rig, txn(both)), [[null], '2', '1']);
  assert.equal(rig.stats().revision, revision + 1);
  assert.equal(commandsOf(rig), 1);
  const last = rig.events(revision + 1)[0]!.events.map(({ record }) => record.key);
  assert.deepEqual(last, ['open/a', 'b']);
});

test('[SM-75] the token of a lock decides which branch runs', () => {
  const rig = rigWith();
  const session = rig.open();
  const operand = rig.token('ledger', session);
  const start = queueKey('ledger', session);
  const holds = { target: 'createRevision', operator: 'equal', operand, start } as const;
  const command = txn([call([['put', 'open/a', '1']])], [{ ...holds, end: `${start}\0` }]);
  assert.deepEqual(outcomeOf(rig, command), [[null]]);
  rig.unlock('ledger', session, operand);
  assert.deepEqual(outcomeOf(rig, command), [[], '1']);
  assert.equal(commandsOf(rig), 2);
});

test('[SM-76] a rejection anywhere in a transaction rolls back what machines did before it', () => {
  const rig = rigWith({ maxTxnReadBytes: 1000 });
  rig.put('open/a', 'before');
  rig.put('text', 'no number');
  rig.token('locked', rig.open());
  const before = rig.checkedSnapshot();
  const step = call([['put', 'open/a', 'after']]);
  const cases: [string, readonly TxnOp[]][] = [
    ['locked', [step, put('locked', 'x')]],
    [
      'locked',
      [step, call([]), { type: 'txn', compares: [], success: [put('locked', 'x')], failure: [] }],
    ],
    ['invalid-argument', [step, { type: 'increment', key: 'text', by: 1 }]],
    ['not-held', [step, call([['demand', 'locked', 1]])]],
    ['invalid-command', [step, put('b', 'x'), call([['put', 'closed', 'x']])]],
    ['no-such-machine', [step, commandTo('none', [])]],
    ['too-large', [step, call([['put', 'open/b', 'x'.repeat(900)]]), get('open/b'), get('open/b')]],
  ];
  for (const [code, success] of cases) rejected(rig.do(txn(success)), code);
  assert.ok(rig.checkedSnapshot().equals(before));
  assert.equal(commandsOf(rig), 0);
  assert.deepEqual(responsesOf(rig, [['get', 'open/a']]), ['before']);
});

test('[SM-76] where no machine is active, a transaction with one is rejected', () => {
  const rig = new Rig();
  rig.raise();
  rejected(rig.do(txn([put('b', 'x'), call([])])), 'no-such-machine');
  assert.equal(rig.get('b'), undefined);
});

test('[SM-77] a machine sees the operations before its own, and operations see the machine', () => {
  const rig = rigWith();
  rig.put('open/n', '7');
  rig.put('old/1', 'x');
  const ops: TxnOp[] = [
    { type: 'increment', key: 'open/n', by: 1 },
    { type: 'deleteRange', start: 'old/', end: 'old0' },
    put('b', 'new'),
    call([
      ['get', 'open/n'],
      ['get', 'old/1'],
      ['get', 'b'],
      ['put', 'open/sum', '1'],
    ]),
    call([
      ['get', 'open/sum'],
      ['put', 'open/sum', '2'],
    ]),
    get('open/sum'),
    txn([call([['get', 'open/sum']]), get('open/sum')]),
  ];
  const outcome = outcomeOf(rig, txn(ops));
  assert.deepEqual(outcome.slice(3), [['8', null, 'new', null], ['1', null], '2', [['2'], '2']]);
  assert.equal(rig.get('open/sum')?.version, 1);
});

test('[SM-78] a key that an operation and a machine change rejects the transaction', () => {
  const rig = rigWith();
  rig.put('open/a', 'before');
  const step = call([['put', 'open/a', 'x']]);
  const range: TxnOp = { type: 'deleteRange', start: 'open/', end: 'open0' };
  const cases: readonly TxnOp[][] = [
    [step, put('open/a', 'y')],
    [put('open/a', 'y'), step],
    [step, { type: 'delete', key: 'open/a' }],
    [{ type: 'delete', key: 'open/a' }, step],
    [range, step],
    [step, range],
    // The read could show only one of the two values.
    [step, get('open/a'), step],
  ];
  for (const success of cases) {
    assert.match(rejected(rig.do(txn(success)), 'invalid-argument'), /"open\/a" is changed twice/);
  }
  assert.deepEqual([textOf(rig.get('open/a')), commandsOf(rig)], ['before', 0]);
  outcomeOf(rig, txn([{ type: 'delete', key: 'open/a' }, call([['delete', 'open/a']])]));
  assert.equal(rig.get('open/a'), undefined);
});

test('[SM-79] a restore replaces a machine whose transaction was not finished', () => {
  const rig = rigWith();
  for (let i = 0; i < 700; i++) rig.put(`x${i}`, 'x');
  const snapshot = rig.checkedSnapshot();
  const deletion: TxnOp = { type: 'deleteRange', start: 'x', end: 'y' };
  const command = txn([call([['put', 'open/a', '1']]), deletion]);
  const header = { session: NOBODY, sequence: 0, acknowledged: 0, node: '' };
  for (const steps of [1, 3, 400]) {
    const context = { index: rig.index + 1, term: 1, time: rig.time };
    const rest = rig.machine.applyInSteps(encode(header, command), context, true);
    assert.ok(!(rest instanceof Uint8Array));
    for (let left = steps; left > 0; left--) assert.equal(rest.next().done, false);
    restore(rig.machine, [snapshot]);
    rejected(rig.do(txn([call([]), call([['put', 'closed', 'x']])])), 'invalid-command');
    assert.ok(rig.checkedSnapshot().equals(snapshot));
  }
  assert.deepEqual(outcomeOf(rig, command), [[null], 'deleteRange']);
  assert.deepEqual([commandsOf(rig), textOf(rig.get('open/a'))], [1, '1']);
});

test('[SM-79] effects of a command that a restore ended reach no handler', () => {
  const hosted = new DefinedHostedMachine({
    state: () => ({}),
    apply(_state, mail: string, { effect }: { effect: (mail: string) => void }) {
      if (mail !== '') effect(mail);
    },
  });
  const heard: unknown[] = [];
  hosted.stored.follow((made) => heard.push(...made));
  const context = { index: 1, term: 1, time: 1, version: 1 };
  hosted.run(encodeBody('lost', undefined), context);
  hosted.reader().finish()();
  hosted.run(encodeBody('', undefined), { ...context, index: 2 });
  hosted.commit();
  assert.deepEqual(heard, []);
});

test('[SM-55] a transaction with a command of a machine needs level 3', () => {
  const header = { session: NOBODY, sequence: 0, acknowledged: 0, node: '' };
  const nested: TxnCommand = { type: 'txn', compares: [], success: [], failure: [txn([])] };
  assert.equal(levelForCommand(encode(header, nested)), 3);
  assert.equal(levelForCommand(encode(header, { ...nested, failure: [get('a')] })), 1);
  // Releases without machines find no such operation under an earlier version.
  const rig = rigWith();
  for (const version of [5, 6]) {
    const older = encode(header, nested);
    older[0] = version;
    const result = decodeResult(rig.applyBytes(older));
    assert.match(rejected(result, 'invalid-command'), /no operation has the number 9$/);
  }
});

test('[SM-50] a restored replica has the results of transactions with machines', () => {
  const rig = rigWith();
  const header = { session: rig.open(), sequence: 1 };
  const nested = txn([call([['put', 'open/b', '2']])]);
  const command = txn([call([['put', 'open/a', '1']]), nested]);
  const result = rig.do(command, header);
  for (let i = 0; i < 4000; i++) rig.put(`other/${i}`, 'x'.repeat(1000));
  const copy = rigWith();
  const whole = rig.snapshot();
  const chunks = Array.from({ length: Math.ceil(whole.length / 100_000) }, (_, i) =>
    whole.subarray(i * 100_000, (i + 1) * 100_000),
  );
  // The reader uses the memory of earlier chunks again.
  restore(copy.machine, chunks);
  assert.deepEqual(copy.do(command, header), result);
  assert.ok(copy.restored(copy.snapshot()).snapshot().equals(copy.snapshot()));
});

test('[SM-75] a machine in a transaction reads the keys that were there before', () => {
  const rig = rigWith();
  rig.put('open/a', 'before');
  const read = [
    put('open/b', 'new'),
    call([
      ['get', 'open/a'],
      ['get', 'open/b'],
    ]),
  ];
  assert.deepEqual(outcomeOf(rig, txn(read)), ['new', ['before', 'new']]);
});

test('[SM-77] a machine sees the owner and the version that an operation gives a key', () => {
  const reader = new DefinedHostedMachine({
    state: () => ({}),
    apply: (_, key: string, { keys }) => [keys.get(key)?.session ?? 0, keys.get(key)?.version],
  });
  const rig = new Rig({}, () => new Map([['m', reader]]));
  rig.raise();
  const session = rig.open();
  const read: TxnOp = { type: 'machine', machine: 'm', needs: 1, body: encodeBody('k', undefined) };
  const owned = { ...put('k', '1'), ephemeral: true };
  const kept = { ...put('k', '1'), type: 'leasePut', lease: undefined, isSession: false } as TxnOp;
  const ops: TxnOp[] = [owned, { type: 'increment', key: 'k', by: 1 }, kept, put('k', '1')];
  assert.deepEqual(
    ops.map((op) => outcomeOf(rig, txn([op, read]), session)[1]),
    [session, session, session, 0].map((owner, at) => [owner, at + 1]),
  );
  const expire: TxnOp = { type: 'expire', key: 'k', ttlMs: 5 };
  assert.deepEqual(outcomeOf(rig, txn([owned, expire, read]), session)[2], [session, 5]);
});

test('[SM-77] a key that a machine deletes is gone, also if the machine has just put it', () => {
  const rig = rigWith();
  rig.put('open/old', 'x');
  const from = rig.machine.view.revision + 1;
  const calls: Calls = [
    ['delete', 'open/old'],
    ['put', 'open/new', 'x'],
    ['delete', 'open/new'],
  ];
  responsesOf(rig, calls);
  assert.deepEqual(rig.list('open/'), []);
  const events = rig.events(from, 'open/').flatMap((revision) => revision.events);
  assert.deepEqual(
    events.map(({ type, record }) => `${type} ${record.key}`),
    ['delete open/old'],
  );
});
