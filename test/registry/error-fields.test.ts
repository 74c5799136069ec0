/** Registry errors have fields from level 4 on, and the encoding of 0.3.0 below it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ByteWriter, fieldsOf } from '../../src/base/index.ts';
import {
  encodeCommand,
  type RegistryCommand,
  type RegistryLimits,
  type RegistryError,
} from '../../src/registry/index.ts';
import { decodeResult } from '../../src/registry/schema/index.ts';
import { RELEASED } from './released-errors.ts';
import { everyLog } from './generate.ts';
import { bytes, resultOf, Rig } from './rig.ts';

function rigAt(level: number, limits: Partial<RegistryLimits> = {}): Rig {
  const rig = new Rig(limits);
  rig.machine.levelRaised(level, { index: rig.index, term: 1, time: rig.time });
  return rig;
}

function put(key: string, text = ''): RegistryCommand {
  return { type: 'put', key, value: bytes(text), ttlMs: 0, ephemeral: false, lock: false };
}

/** Whether the bytes end with the message, as older releases require. */
function endsWithMessage(encoded: Uint8Array, { message }: RegistryError): boolean {
  return Buffer.from(new ByteWriter().byteString(message).finish()).equals(encoded.subarray(3));
}

test('[API-900] a rejection has the fields that its message yields below level 4', async () => {
  const small = { maxValueBytes: 3, maxKeyBytes: 3, maxTxnOps: 3, maxSessions: 5, maxWindow: 2 };
  const seen = new Set<string>();
  await fc.assert(
    fc.property(everyLog(60), fc.constantFrom({}, small), (log, limits) => {
      const rig = rigAt(4, limits);
      for (const { header, command, advanceMs } of log) {
        rig.time += advanceMs;
        const result = rig.do(command, header);
        if (result.type !== 'error') continue;
        const { code, message, fields } = result;
        assert.deepEqual(fields, fieldsOf({ code, message }), message);
        for (const name of Object.keys(fields)) seen.add(name);
      }
    }),
    { numRuns: 100, seed: 1 },
  );
  assert.ok(['limit', 'reason', 'session'].every((name) => seen.has(name)));
});

for (const level of [3, 4]) {
  test(`[API-901] error texts as names of locks change no field at level ${level}`, () => {
    const rig = rigAt(level);
    const holder = rig.open();
    for (const name of ['config/maxSessions', ...RELEASED.map(([, message]) => message)]) {
      rig.token(name, holder);
      const rejection = resultOf(rig.do(put(name)), 'error');
      assert.deepEqual(fieldsOf(rejection), { holder }, name);
      assert.equal(rejection.fields !== undefined, level === 4);
    }
  });
}

test('[API-902] a rejection stored below level 4 stays without fields on all replicas', () => {
  const rig = rigAt(3, { maxValueBytes: 3 });
  const header = { session: rig.open(), sequence: 1, acknowledged: 0, node: 'a' };
  const command = encodeCommand(header, put('k', 'long'));
  const first = new Uint8Array(rig.applyBytes(command));
  assert.ok(endsWithMessage(first, resultOf(decodeResult(first), 'error')));
  const replicas = [rig, rig.restored(rig.snapshot())];
  for (const replica of replicas) {
    replica.raise();
    assert.deepEqual(new Uint8Array(replica.applyBytes(command)), first);
    replica.do(put('k', 'long'), { ...header, sequence: 2 });
  }
  assert.deepEqual(replicas[0]!.snapshot(), replicas[1]!.snapshot());
  const retried = rig.restored(rig.snapshot()).do(put('k'), { ...header, sequence: 2 });
  assert.deepEqual(resultOf(retried, 'error').fields, { limit: 'maxValueBytes', limitValue: 3 });
});
