/**
 * Each limit at its exact value. Replicas of different releases apply the same log, so a boundary
 * or a counted size that moves by one byte makes their states differ.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EXCLUSIVE,
  NO_LEASE,
  type RegistryLimits,
  type RegistryResult,
  type Revision,
  type TxnOp,
} from '../../src/registry/index.ts';
import { bytes, NONE, resultOf, type Rig } from '../registry/rig.ts';
import { commandOf, scriptedRig, type Script } from './support/scripted.ts';

type Scenario = (rig: Rig) => RegistryResult;

const TEXT = 'x'.repeat(100);
const ALL = { start: 'a', end: 'z' };
const RANGE: TxnOp = { type: 'range', ...ALL, limit: 0, keysOnly: false, revision: 0 as Revision };

const nest = (...success: TxnOp[]) =>
  ({ type: 'txn', compares: [], success, failure: [] }) as const;
const get = (key: string): TxnOp => ({ type: 'get', key });
const put = (key: string): TxnOp => {
  return { type: 'put', key, value: bytes(TEXT), ttlMs: 0, ephemeral: false };
};

/** The keys `a`, `b` and `c` exist before the transaction. */
function txn(...ops: TxnOp[]): Scenario {
  return (rig) => {
    for (const key of ['a', 'b', 'c']) rig.put(key, TEXT);
    return rig.do(nest(...ops));
  };
}

function script(what: Script): Scenario {
  return (rig) => rig.do(commandOf(what));
}

function open(ttlMs: number, label = ''): Scenario {
  return (rig) => rig.do({ type: 'openSession', ttlMs, label, metadata: NONE, trapExits: false });
}

/** The session caches the result of the transaction, and then sends one more command. */
function afterKeeping(...ops: TxnOp[]): Scenario {
  return (rig) => {
    const session = rig.open();
    rig.put('a', TEXT);
    resultOf(rig.do(nest(...ops), { session, sequence: 1 }), 'txn');
    return rig.do({ type: 'delete', key: 'z' }, { session, sequence: 2 });
  };
}

const LEASE_PUT = { ...put('new'), type: 'leasePut', lease: NO_LEASE, isSession: false } as TxnOp;
const PUTS = ['a', 'b', 'c'].map((key) => [key, TEXT] as const);
const TIMERS = [1, 2, 3].map((ms) => [ms, {}] as const);
const EVENTS = ['t', 't', 'u'].map((topic) => [topic, TEXT] as const);
/** A record of `txn` has a key, a value and a node name. */
const RECORD = 1 + 100 + 1;

/** The limit, what it counts, and the smallest value that admits the scenario. */
const ROWS: readonly (readonly [keyof RegistryLimits, string, number, Scenario])[] = [
  ['maxKeyBytes', 'a key', 100, (rig) => rig.put(TEXT, '')],
  ['maxValueBytes', 'a value', 100, (rig) => rig.put('k', TEXT)],
  ['maxValueBytes', 'events', 2 * (24 + 5) + 3 * 103, script({ emit: EVENTS })],
  ['maxLabelBytes', 'a label', 100, open(10_000, TEXT)],
  ['maxTtlMs', 'a key', 500, (rig) => rig.put('k', '', { ttlMs: 500 })],
  ['maxTtlMs', 'a timer', 500, script({ after: [[500, {}]] })],
  ['maxSessionTtlMs', 'a session', 10_000, open(10_000)],
  ['maxSessions', 'sessions', 2, (rig) => (rig.open(), open(10_000)(rig))],
  [
    'maxLockDelayMs',
    'a lock',
    500,
    (rig) => rig.lock('l', rig.open(), true, { ...EXCLUSIVE, delayMs: 500 }),
  ],
  ['maxTxnOps', 'operations', 3, txn(get('a'), nest(get('b')))],
  ['maxTxnOps', 'the keys of a machine', 3, script({ put: PUTS })],
  ['maxTxnOps', 'the timers of a command', 3, script({ after: TIMERS })],
  ['maxTxnDepth', 'nesting', 3, txn(nest(nest()))],
  ['maxTxnDeletes', 'a range', 3, txn({ type: 'deleteRange', ...ALL })],
  ['maxTxnScanned', 'a range', 3, txn({ type: 'deleteRange', ...ALL })],
  ['maxTxnReadBytes', 'stored keys', 2 * (64 + RECORD), txn(get('a'), get('b'))],
  ['maxTxnReadBytes', 'a new key', 100, txn(put('new'), get('new'))],
  ['maxTxnReadBytes', 'a new key of etcd', 100, txn(LEASE_PUT, get('new'))],
  ['maxTxnReadBytes', 'the keys of a machine', 3 * 101, script({ put: PUTS })],
  ['maxMachineTimers', 'timers', 3, script({ after: TIMERS })],
  ['maxWindow', 'kept results', 2, afterKeeping()],
  ['maxWindowBytes', 'an empty result', 96 + 1, afterKeeping()],
  ['maxWindowBytes', 'a nested read', 96 + 2 * 16 + RECORD + 1, afterKeeping(nest(get('a')))],
  ['maxWindowBytes', 'a range', 96 + 2 * 16 + RECORD + 1, afterKeeping(RANGE)],
];

function under(name: keyof RegistryLimits, limit: number, scenario: Scenario): string {
  const rig = scriptedRig();
  resultOf(rig.do({ type: 'changeLimits', limits: { [name]: limit } }), 'done');
  const result = scenario(rig);
  return result.type === 'error' ? result.message : 'admitted';
}

for (const [name, subject, least, scenario] of ROWS) {
  test(`[REG-80] ${name} is exact for ${subject}`, () => {
    assert.equal(under(name, least, scenario), 'admitted');
    assert.match(under(name, least - 1, scenario), new RegExp(name));
  });
}

test('[REG-80] maxMachineResultBytes is exact', () => {
  const { length } = resultOf(script({})(scriptedRig()), 'machine').payload;
  assert.equal(under('maxMachineResultBytes', length, script({})), 'admitted');
  assert.match(under('maxMachineResultBytes', length - 1, script({})), /maxMachineResultBytes/);
});

function limitOf(maxKeys: number, maxBytes: number): unknown {
  const rig = scriptedRig();
  rig.do({ type: 'putQuota', at: 0 as Revision, quota: { prefix: 'q', maxKeys, maxBytes } });
  const result = rig.do(nest(put('q1'), put('q2')));
  return result.type === 'error' ? result.fields?.limit : 'admitted';
}

test('a quota is exact, and its rejection names the part that was exceeded', () => {
  const limits = [limitOf(2, 204), limitOf(1, 204), limitOf(2, 203)];
  assert.deepEqual(limits, ['admitted', 'quotaKeys', 'quotaBytes']);
});
