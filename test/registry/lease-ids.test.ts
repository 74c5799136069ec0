/** Sessions that commands name by lease ids, which their clients may have chosen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeCommand,
  encodeCommand,
  levelForCommand,
  type LeaseId,
  type RegistryCommand,
  type RegistryResult,
  type SessionId,
  type TxnCompare,
  type TxnOp,
} from '../../src/registry/index.ts';
import { SnapshotImage } from '../../src/registry/snapshot/seed.ts';
import { Session } from '../../src/registry/store/session-table.ts';
import { Hasher } from '../../src/registry/hash-tree/tree-hash.ts';
import { bytes, NONE, rejected, resultOf, Rig, textOf } from './rig.ts';

const CHOSEN = 'f00dfeedf00dfeed' as LeaseId;
const NO_LEASE = '0000000000000000' as LeaseId;

function digitsOf(number: number): LeaseId {
  return number.toString(16).padStart(16, '0') as LeaseId;
}

/** The lease id of a session that chose none. */
function leaseOf(session: number): LeaseId {
  return (2n ** 61n + BigInt(session)).toString(16) as LeaseId;
}

function raised(limits = {}): Rig {
  const rig = new Rig(limits);
  rig.raise();
  return rig;
}

function open(rig: Rig, lease: LeaseId, header = {}): RegistryResult {
  const command = { type: 'openLease', lease, ttlMs: 5000, label: 'etcd' } as const;
  return rig.do({ ...command, metadata: NONE, trapExits: false }, header);
}

function sessionOf(rig: Rig, lease: LeaseId): SessionId {
  return resultOf(open(rig, lease), 'session').session;
}

interface Put {
  readonly text?: string;
  readonly lease?: LeaseId;
  readonly ttlMs?: number;
  readonly isSession?: boolean;
}

function put(key: string, { text, lease, ttlMs = 0, isSession = false }: Put): TxnOp {
  const value = text === undefined ? undefined : bytes(text);
  return { type: 'leasePut', key, value, ttlMs, lease, isSession };
}

function run(
  rig: Rig,
  success: readonly TxnOp[],
  compares: readonly TxnCompare[] = [],
  failure: readonly TxnOp[] = [],
): RegistryResult {
  return rig.do({ type: 'txn', compares, success, failure });
}

function ifLease(key: string, operator: TxnCompare['operator'], operand: LeaseId): TxnCompare {
  return { start: key, end: `${key}\0`, operator, target: 'lease', operand };
}

test('[SM-160] one transaction puts keys for several sessions, which own them', () => {
  const rig = raised();
  const [first, second] = [rig.open(), sessionOf(rig, CHOSEN)];
  const result = run(rig, [
    put('a', { text: '1', lease: leaseOf(first) }),
    put('b', { text: '2', lease: CHOSEN }),
    put('c', { text: '3', lease: NO_LEASE }),
    { type: 'txn', compares: [], success: [put('d', { text: '4', lease: CHOSEN })], failure: [] },
  ]);
  const { revision } = resultOf(result, 'txn');
  assert.deepEqual(
    rig.list('a').map(({ record }) => [record!.key, record!.session, record!.modRevision]),
    [
      ['a', first, revision],
      ['b', second, revision],
      ['c', 0, revision],
      ['d', second, revision],
    ],
  );
  rig.close(second);
  assert.deepEqual(
    rig.keys().filter((key) => key >= 'a'),
    ['a', 'c'],
  );
  const last = rig.events(revision + 1).flatMap(({ events }) => events);
  assert.deepEqual(
    last.map(({ cause, record }) => [cause, record.key]),
    [
      ['sessionEnded', 'b'],
      ['sessionEnded', 'd'],
    ],
  );
});

test('[SM-160] a missing lease rejects a transaction only if its branch needs it', () => {
  const rig = raised();
  const gone = sessionOf(rig, CHOSEN);
  rig.close(gone);
  rig.put('k', 'v');
  const { revision } = rig.machine.view;
  const lost = put('a', { text: '', lease: CHOSEN });
  const plain = put('b', { text: '', lease: NO_LEASE });
  assert.match(rejected(run(rig, [plain, lost]), 'session-expired'), /no session has lease f00d/);
  const inner = { type: 'txn', compares: [], success: [lost], failure: [] } as const;
  rejected(run(rig, [plain, inner]), 'session-expired');
  assert.equal(rig.machine.view.revision, revision);
  assert.equal(resultOf(run(rig, [plain], [], [lost]), 'txn').succeeded, true);
  const no = ifLease('k', 'notEqual', NO_LEASE);
  assert.equal(resultOf(run(rig, [lost], [no], [plain]), 'txn').succeeded, false);
});

test('[SM-769] from level 4 on a put by lease id returns no record, unless it is kept', () => {
  const success = [put('k', { text: 'v', lease: NO_LEASE })];
  const inner = { type: 'txn', compares: [], success, failure: [] } as const;
  const textAt = (level: number, sequence: number): string | undefined => {
    const rig = new Rig();
    rig.machine.levelRaised(level, { index: rig.index, term: 1, time: rig.time });
    const session = rig.open();
    const result = rig.do({ ...inner, success: [inner] }, { session, sequence });
    const [nested] = resultOf(result, 'txn').results;
    assert.ok(nested?.type === 'txn' && nested.results[0]?.type === 'put');
    assert.equal(textOf(rig.get('k')), 'v');
    return textOf(nested.results[0].view.record);
  };
  assert.deepEqual([textAt(3, 0), textAt(4, 0), textAt(4, 1)], ['v', undefined, 'v']);
});

test('[SM-161] a put can keep the value or the owner of its key, which must be there', () => {
  const rig = raised({ maxTxnReadBytes: 1000 });
  const session = rig.open();
  const lease = leaseOf(session);
  for (const kept of [{ lease: NO_LEASE }, { text: 'v' }, {}]) {
    assert.match(rejected(run(rig, [put('k', kept)]), 'not-found'), /"k" is absent/);
  }
  run(rig, [put('k', { text: 'value', lease })]);
  run(rig, [put('k', { lease: NO_LEASE })]);
  const summary = () => [textOf(rig.get('k')), rig.get('k')?.session, rig.get('k')?.version];
  assert.deepEqual(summary(), ['value', 0, 2]);
  run(rig, [put('k', { lease })]);
  const keepOwner = put('k', { text: 'new', isSession: true });
  const result = resultOf(run(rig, [keepOwner]), 'txn').results[0]!;
  assert.deepEqual(summary(), ['new', session, 4]);
  assert.deepEqual('view' in result && result.view, rig.view('k'));
  run(rig, [put('k', { ttlMs: 50 })]);
  assert.deepEqual([...summary(), rig.get('k')?.expiresAt], ['new', session, 5, rig.time + 50]);
  // The result contains the unchanged values, though the command does not.
  for (const key of ['x', 'y', 'z']) run(rig, [put(key, { text: 'x'.repeat(400), lease })]);
  const keepAll = ['x', 'y', 'z'].map((key) => put(key, { lease }));
  assert.match(rejected(run(rig, keepAll), 'too-large'), /maxTxnReadBytes/);
});

test('[SM-161] puts with a lease obey locks, limits and reserved keys as others do', () => {
  const rig = raised({ maxValueBytes: 4, maxKeyBytes: 8 });
  const holder = rig.open();
  rig.token('locked', holder);
  const lease = leaseOf(holder);
  const rows = [
    [put('locked', { text: '', lease }), 'locked'],
    [put('k', { text: '12345', lease }), 'too-large'],
    [put('123456789', { text: '', lease }), 'too-large'],
    [put('\0k', { text: '', lease }), 'invalid-key'],
    [put('k', { text: '', lease, ttlMs: -1 }), 'invalid-argument'],
  ] as const;
  for (const [op, code] of rows) rejected(run(rig, [op]), code);
  const twice = [put('k', { text: '', lease }), put('k', { text: '', lease })];
  assert.match(rejected(run(rig, twice), 'invalid-argument'), /changed twice/);
  assert.equal(rig.get('k'), undefined);
});

test('[SM-162] a client chooses a lease id that no open session has', () => {
  const rig = raised({ maxSessions: 3 });
  const own = rig.open();
  rejected(open(rig, NO_LEASE), 'invalid-argument');
  assert.match(rejected(open(rig, leaseOf(own)), 'lease-taken'), /in use by another session/);
  const header = { session: own, sequence: 1 };
  const first = open(rig, CHOSEN, header);
  const { session } = resultOf(first, 'session');
  assert.equal(session, rig.index);
  rejected(open(rig, CHOSEN), 'lease-taken');
  assert.deepEqual(open(rig, CHOSEN, header), first, 'a retry gets the first answer');
  rig.close(session);
  assert.notEqual(sessionOf(rig, CHOSEN), session);
  sessionOf(rig, leaseOf(2 ** 52));
  assert.match(rejected(open(rig, leaseOf(2 ** 51)), 'overloaded'), /maxSessions/);
});

test('[SM-163] a chosen id goes before the own id of a later session, and no two share one', () => {
  const rig = raised();
  const lease = leaseOf(rig.index + 2);
  const chosen = sessionOf(rig, lease);
  const own = rig.open();
  assert.equal(leaseOf(own), lease);
  rig.put('own', '', { ephemeral: true, by: own });
  const holds = (key: string, operand: LeaseId) =>
    resultOf(run(rig, [], [ifLease(key, 'equal', operand)]), 'txn').succeeded;
  run(rig, [put('k', { text: '', lease })]);
  assert.equal(rig.get('k')?.session, chosen);
  run(rig, [put('s', { text: '', lease: digitsOf(own), isSession: true })]);
  assert.equal(rig.get('s')?.session, own, 'its own id names it still');
  assert.deepEqual([holds('k', lease), holds('own', lease)], [true, false]);
  assert.equal(holds('own', NO_LEASE), true);
  rig.close(chosen);
  assert.equal(holds('own', lease), true);
  run(rig, [put('k', { text: '', lease })]);
  assert.equal(rig.get('k')?.session, own);
});

test('[SM-163] lease ids compare as signed numbers of 64 bits; an absent key has none', () => {
  const rig = raised();
  const lowest = '8000000000000000' as LeaseId;
  const highest = '7fffffffffffffff' as LeaseId;
  for (const lease of [lowest, highest]) sessionOf(rig, lease);
  run(rig, [put('low', { text: '', lease: lowest }), put('high', { text: '', lease: highest })]);
  const holds = (...compare: Parameters<typeof ifLease>) =>
    resultOf(run(rig, [], [ifLease(...compare)]), 'txn').succeeded;
  assert.ok(holds('low', 'less', NO_LEASE) && holds('low', 'less', CHOSEN));
  assert.ok(holds('high', 'greater', NO_LEASE) && holds('high', 'greater', leaseOf(7)));
  assert.ok(holds('absent', 'equal', NO_LEASE) && holds('absent', 'greater', CHOSEN));
});

test('[SM-164] leases need the third level, wherever a transaction names them', () => {
  const rig = new Rig();
  const op = put('k', { text: 'v', lease: NO_LEASE });
  const compares = [ifLease('k', 'equal', NO_LEASE)];
  const txn = { type: 'txn', compares: [], success: [], failure: [] } as const;
  const commands: readonly RegistryCommand[] = [
    { ...txn, success: [op] },
    { ...txn, failure: [{ ...txn, failure: [op] }] },
    { ...txn, compares },
    { ...txn, success: [{ ...txn, compares }] },
  ];
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };
  for (const command of commands) {
    const encoded = encodeCommand(header, command);
    assert.equal(levelForCommand(encoded), 3);
    assert.match(rejected(rig.do(command), 'invalid-command'), /takes a cluster of level 3/);
    // With an earlier version byte, the bytes are invalid for every earlier release.
    const early = Uint8Array.from(encoded);
    early[0]! -= 1;
    assert.throws(() => decodeCommand(early), /no operation has the number 8|no such compare/);
  }
  rejected(open(rig, CHOSEN), 'invalid-command');
  rig.raise();
  for (const command of commands) resultOf(rig.do(command), 'txn');
});

test('[SM-165] restored replicas and hash trees know the chosen ids', () => {
  const rig = raised();
  const session = sessionOf(rig, CHOSEN);
  const copy = rig.restored(rig.snapshot());
  for (const one of [rig, copy]) {
    run(one, [put('k', { text: '', lease: CHOSEN })]);
    assert.equal(one.get('k')?.session, session);
    rejected(open(one, CHOSEN), 'lease-taken');
  }
  assert.ok(copy.snapshot().equals(rig.snapshot()));
  const { heapBytes } = rig.machine.memory;
  const plain = rig.open();
  const ofPlain = rig.machine.memory.heapBytes - heapBytes;
  const other = sessionOf(rig, leaseOf(2 ** 40));
  assert.ok(rig.machine.memory.heapBytes - heapBytes > 2 * ofPlain, 'the index takes memory');
  rig.close(plain);
  rig.close(other);
  assert.equal(rig.machine.memory.heapBytes, heapBytes);
});

test('[SM-165] the hash of a session includes its chosen lease id', () => {
  const hasher = new Hasher();
  const fields = { id: 7 as SessionId, ttlMs: 1, label: '', metadata: NONE, openedAt: 0 };
  const hashes = [undefined, CHOSEN, leaseOf(7)].map((lease) => {
    hasher.session(new Session({ ...fields, trapExits: false, lease, owner: 0 }));
    return `${hasher.low} ${hasher.high}`;
  });
  assert.equal(new Set(hashes).size, 3);
});

test('[SM-760] a small lease id never names a session that did not choose it', () => {
  const rig = raised();
  const own = rig.open();
  const small = digitsOf(own);
  rejected(run(rig, [put('k', { text: '', lease: small })]), 'session-expired');
  const chosen = sessionOf(rig, small);
  run(rig, [put('k', { text: '', lease: small })]);
  assert.equal(rig.get('k')?.session, chosen);
  assert.equal(rig.machine.view.shownLease(own), leaseOf(own));
});

test('[SM-163] at level 3 the lease id of a session is its own id', () => {
  const rig = new Rig();
  rig.machine.levelRaised(3, { index: rig.index, term: 1, time: rig.time });
  const own = rig.open();
  run(rig, [put('k', { text: '', lease: digitsOf(own) })]);
  assert.equal(rig.get('k')?.session, own);
  rejected(open(rig, digitsOf(own)), 'lease-taken');
});

test('[SM-761] every replica knows the id of an ended lease while history has its keys', () => {
  const rig = raised();
  const [kept, unused] = [sessionOf(rig, CHOSEN), sessionOf(rig, digitsOf(1))];
  run(rig, [put('k', { text: '', lease: CHOSEN })]);
  rig.put('k', 'without a lease');
  // This replica learns from history that the lease had a key.
  const early = rig.restored(rig.snapshot());
  for (const one of [rig, early]) for (const session of [kept, unused]) one.close(session);
  assert.deepEqual(early.snapshot(), rig.snapshot());
  const late = rig.restored(rig.snapshot());
  assert.equal(late.machine.view.shownLease(kept), CHOSEN);
  assert.equal(late.machine.view.shownLease(unused), leaseOf(unused), 'it never had a key');
  for (const one of [rig, late]) one.do({ type: 'compact', revision: one.machine.view.revision });
  assert.deepEqual(late.snapshot(), rig.snapshot());
  late.machine.freeMemory();
  assert.equal(late.machine.view.shownLease(kept), leaseOf(kept), 'its memory is free again');
});

test('[BACKUP-760] a seed keeps leases with their keys, and no other session', () => {
  const rig = raised();
  const [lease, other] = [sessionOf(rig, CHOSEN), rig.open()];
  run(rig, [put('leased', { text: '', lease: CHOSEN })]);
  rig.put('ephemeral', '', { ephemeral: true, by: other });
  const image = new SnapshotImage();
  image.push(rig.snapshot());
  image.finish();
  const copy = rig.restored(Buffer.concat([...image.seed(rig.index, 1000).chunks()]));
  assert.deepEqual([copy.keys(), copy.stats().sessions], [['\0L', 'leased'], 1]);
  rejected(open(copy, CHOSEN), 'lease-taken');
  copy.close(lease);
  assert.equal(copy.get('leased'), undefined);
});
