import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MalformedBytesError, NewerFormatError } from '../../src/base/index.ts';
import {
  decodeQueryResponse,
  decodeCommand,
  decodeEvents,
  decodeLeaseResponse,
  decodeLeaseQuery,
  decodeQuery,
  decodeResult,
  defaultLimits,
  encodeQueryResponse,
  encodeCommand,
  encodeEvents,
  encodeLeaseResponse,
  encodeLeaseQuery,
  encodeQuery,
  encodeResult,
  leaseWith,
  NO_LEASE,
  type LeaseResponse,
  type LeaseId,
  type LeaseQuery,
  type QueryResponse,
  type RegistryQuery,
  type RegistryResult,
  type Revision,
  type FencingToken,
  type SentCommand,
  type SessionId,
} from '../../src/registry/index.ts';
import { anyStep, everyLog } from './generate.ts';
import { NONE, Rig } from './rig.ts';

const QUERIES: readonly RegistryQuery[] = [
  { type: 'get', key: 'k\xff' },
  { type: 'range', start: '', end: undefined, limit: 0, keysOnly: false, revision: 0 as Revision },
  { type: 'range', start: 'a', end: 'b', limit: 7, keysOnly: true, revision: 3 as Revision },
  {
    type: 'range',
    start: 'a',
    end: undefined,
    limit: 1,
    keysOnly: false,
    revision: 2 as Revision,
    select: {
      countOnly: false,
      sortBy: 'value',
      descending: true,
      minModRevision: 1 as Revision,
      maxModRevision: 2 as Revision,
      minCreateRevision: 3 as Revision,
      maxCreateRevision: 4 as Revision,
    },
  },
  { type: 'lockQueue', name: 'job', after: 0, limit: 0 },
  { type: 'lockPlace', name: 'job', session: 7 as SessionId, token: 9 as FencingToken },
  { type: 'locks', start: '', end: undefined, limit: 0 },
  { type: 'locks', start: 'a', end: 'b', limit: 3 },
  { type: 'sessions', after: 0, limit: 0 },
  { type: 'session', session: 1 as SessionId, lease: NO_LEASE, after: '', limit: 0 },
  { type: 'session', session: 0 as SessionId, lease: leaseWith(2 ** 52), after: 'k', limit: 3 },
  { type: 'stats' },
];

const LOOK: LeaseQuery = {
  type: 'leases',
  renew: true,
  areSessions: false,
  leases: ['ffeeddccbbaa9988' as LeaseId, leaseWith(7)],
};
const LEASES: LeaseResponse = {
  type: 'leases',
  leases: [
    { ttlMs: 9e12, remainingMs: 1 },
    { ttlMs: 0, remainingMs: 0 },
  ],
};

const LOCK = {
  type: 'lock',
  name: 'n',
  wait: true,
  metadata: NONE,
  terms: { mode: 'semaphore', permits: 2, limit: 300, delayMs: 7 },
} as const;

/** A registry after a log of commands. */
function lived(log: readonly { header: object; command: Parameters<Rig['do']>[0] }[]): Rig {
  const rig = new Rig();
  for (const { header, command } of log) rig.do(command, header);
  return rig;
}

test('[REG-23] commands, queries and lease queries decode to what was encoded', async () => {
  await fc.assert(
    fc.property(anyStep, fc.maxSafeNat(), (step, login) => {
      const { command } = step;
      const header = { ...step.header, login };
      const read = decodeCommand(encodeCommand(header, command));
      // The generator's objects may have no prototype.
      assert.deepEqual(read, structuredClone({ header, command }));
    }),
    { numRuns: 300 },
  );
  for (const query of QUERIES) assert.deepEqual(decodeQuery(encodeQuery(query)), query);
  const sessions = [1, 2 ** 53 - 1].map((id) => id as SessionId);
  const lease = { type: 'keepAlive', sessions } as const;
  assert.deepEqual(decodeLeaseQuery(encodeLeaseQuery(lease)), lease);
  const result = { type: 'keepAlive', ttlMs: [0, 86_400_000] } as const;
  assert.deepEqual(decodeLeaseResponse(encodeLeaseResponse(result)), result);
  for (const renew of [true, false]) {
    const look: LeaseQuery = { ...LOOK, renew, areSessions: !renew };
    assert.deepEqual(decodeLeaseQuery(encodeLeaseQuery(look)), look);
  }
  assert.deepEqual(decodeLeaseResponse(encodeLeaseResponse(LEASES)), LEASES);
});

test('[REG-23] results and responses decode to what was encoded', async () => {
  await fc.assert(
    fc.property(everyLog(40), (log) => {
      const rig = new Rig();
      for (const { header, command } of log) {
        const result: RegistryResult = rig.do(command, header);
        assert.deepEqual(decodeResult(encodeResult(result)), result);
      }
      for (const query of QUERIES) {
        const result: QueryResponse = rig.ask(query);
        assert.deepEqual(decodeQueryResponse(encodeQueryResponse(result)), result);
      }
    }),
    { numRuns: 40 },
  );
});

test('[REG-23] every decoder rejects bytes that are cut, lengthened or of another version', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.put('k', 'v', { lock: true, by: session });
  rig.lock('k', rig.open());
  const header = { session, sequence: 3, acknowledged: 2, node: 'a' };
  const encoded: [Uint8Array, (bytes: Uint8Array) => unknown][] = [
    ...QUERIES.map(
      (query) => [rig.machine.query(encodeQuery(query)), decodeQueryResponse] as const,
    ),
    ...QUERIES.map((query) => [encodeQuery(query), decodeQuery] as const),
    [encodeResult(rig.put('k', 'v', { by: session })), decodeResult],
    [encodeResult(rig.put('', '')), decodeResult],
    [encodeResult(rig.lock('k', session)), decodeResult],
    [encodeCommand(header, LOCK), decodeCommand],
    [encodeCommand(header, { type: 'expireSessions', sessions: [session] }), decodeCommand],
    [encodeCommand(header, { type: 'setLimits', limits: defaultLimits }), decodeCommand],
    [encodeEvents(rig.events(1)), decodeEvents],
    [encodeLeaseQuery({ type: 'keepAlive', sessions: [session] }), decodeLeaseQuery],
    [encodeLeaseResponse({ type: 'keepAlive', ttlMs: [5] }), decodeLeaseResponse],
    [encodeLeaseQuery(LOOK), decodeLeaseQuery],
    [encodeLeaseResponse(LEASES), decodeLeaseResponse],
  ].map(([bytes, decode]) => [bytes, decode] as [Uint8Array, (bytes: Uint8Array) => unknown]);
  for (const [bytes, decode] of encoded) {
    decode(bytes);
    for (let length = 0; length < bytes.length; length++) {
      assert.throws(() => decode(bytes.subarray(0, length)), MalformedBytesError);
    }
    assert.throws(() => decode(Buffer.concat([bytes, Buffer.from([0])])), MalformedBytesError);
    const other = Uint8Array.from(bytes);
    other[0] = 1;
    assert.throws(() => decode(other), /format version 1, not 5/);
  }
});

const DECODERS = [
  decodeQueryResponse,
  decodeCommand,
  decodeEvents,
  decodeLeaseResponse,
  decodeLeaseQuery,
  decodeQuery,
  decodeResult,
];

test('[REG-23] decoders throw no other error, whatever the bytes', async () => {
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 60 }),
    fc.uint8Array({ maxLength: 60 }).map((tail) => Uint8Array.from([3, ...tail])),
  );
  await fc.assert(
    fc.property(bytes, (garbage) => {
      for (const decode of DECODERS) {
        try {
          decode(garbage);
        } catch (error) {
          assert.ok(error instanceof MalformedBytesError, String(error));
        }
      }
    }),
    { numRuns: 2000 },
  );
});

/**
 * The command to decode a result with, if the garbage is still a command: the result of a put
 * leaves out its fields.
 */
function sentAs(garbage: Uint8Array): SentCommand | undefined {
  try {
    const { header, command } = decodeCommand(garbage);
    return { command, node: header.node };
  } catch {
    return undefined;
  }
}

test('[LEVEL-4] limits that a later release adds to a response are skipped', () => {
  // Limits that have their initial value are not all written.
  const limits = { ...defaultLimits, maxMachineBytes: 7, maxMachineTimers: 7 };
  const result = { type: 'limits', revision: 1 as Revision, limits } as const;
  const bytes = encodeQueryResponse(result);
  const count = Object.keys(defaultLimits).length;
  const at = 3;
  assert.equal(bytes[at], count, 'behind version, number and revision');
  const longer = Uint8Array.of(...bytes.subarray(0, at), count + 1, ...bytes.subarray(at + 1), 7);
  assert.deepEqual(decodeQueryResponse(longer), result);
});

/** Whether the garbage happens to look like a command that only a later release can read. */
function isOfLaterRelease(garbage: Uint8Array): boolean {
  try {
    decodeCommand(garbage);
    return false;
  } catch (error) {
    return error instanceof NewerFormatError;
  }
}

test('[REG-11] [REG-12] all replicas reject malformed commands and queries alike', async () => {
  const mangled = fc.tuple(anyStep, fc.nat(), fc.nat({ max: 255 }));
  await fc.assert(
    fc.property(everyLog(20), fc.array(mangled, { maxLength: 20 }), (log, steps) => {
      const rigs = [lived(log), lived(log)];
      for (const [{ header, command }, at, byte] of steps) {
        const garbage = Uint8Array.from(encodeCommand(header, command));
        garbage[at % garbage.length] = byte;
        if (isOfLaterRelease(garbage)) {
          const applied = (rig: Rig): Uint8Array => rig.applyBytes(garbage);
          for (const rig of rigs) assert.throws(() => applied(rig), NewerFormatError);
          continue;
        }
        const [one, two] = rigs.map((rig) => Buffer.from(rig.applyBytes(garbage)));
        assert.deepEqual(one, two);
        decodeResult(one!, sentAs(garbage));
        decodeQueryResponse(rigs[0]!.machine.query(garbage));
      }
      assert.ok(rigs[0]!.snapshot().equals(rigs[1]!.snapshot()));
    }),
    { numRuns: 150 },
  );
});

test('[REG-11] a malformed command still moves time on, and keys that are due expire', () => {
  const rig = new Rig();
  rig.put('k', '', { ttlMs: 10 });
  rig.time += 10;
  for (const garbage of [[], [0], [1], [1, 0, 0, 0, 0, 99], [255, 255]]) {
    const result = decodeResult(rig.applyBytes(Uint8Array.from(garbage)));
    assert.equal(result.type === 'error' && result.code, 'invalid-command');
  }
  assert.equal(rig.get('k'), undefined);
});

test("[REG-23] the result of a put leaves out the command's fields, except for a retry", () => {
  const rig = new Rig();
  const session = rig.open();
  const value = new Uint8Array(200);
  const header = { session, sequence: 1, acknowledged: 0, node: 'a' };
  const options = { ttlMs: 5, ephemeral: true, lock: true };
  const command = { type: 'put', key: 'k', value, ...options } as const;
  const first = rig.applyBytes(encodeCommand(header, command));
  assert.ok(first.length < 40, `${first.length} bytes`);
  assert.throws(() => decodeResult(first), /unexpected result of a put/);
  const result = decodeResult(first, { command, node: 'a' });
  // The same sequence number with another command returns the result of the first one.
  const again = rig.applyBytes(encodeCommand(header, { ...command, key: 'other', value: NONE }));
  assert.deepEqual(decodeResult(again, { command: { ...command, key: 'z' }, node: '' }), result);
});
