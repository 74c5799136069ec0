/** Commands that an operator has had skipped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeResult,
  encodeCommand,
  encodeBatch,
  splitResults,
  type SessionId,
} from '../../src/registry/index.ts';
import { bytes, Rig } from './rig.ts';

const TOKEN = '9-2-0123abcd';

function put(key: string, session: SessionId, sequence: number): Uint8Array {
  const command = { key, value: bytes('v'), ttlMs: 0, ephemeral: false, lock: false };
  const header = { session, sequence, acknowledged: 0, node: 'a' };
  return encodeCommand(header, { type: 'put', ...command });
}

function applySkipping(rig: Rig, command: Uint8Array, skipped: number): Uint8Array {
  const parts = { begin: (part: number | string) => (part === skipped ? TOKEN : undefined) };
  return rig.machine.apply(command, { index: ++rig.index, term: 1, time: rig.time, parts });
}

function clientKeys(rig: Rig): string[] {
  return ['a', 'b', 'c'].filter((key) => rig.get(key) !== undefined);
}

test('[SKIP-2] a retry further on in the log gets the rejection, also after a snapshot', () => {
  const rig = new Rig();
  rig.raise();
  const session = rig.open();
  const commands = ['a', 'b', 'c'].map((key, i) => put(key, session, i + 1));
  const [, rejection] = splitResults(applySkipping(rig, encodeBatch(commands), 2), 3);
  assert.deepEqual(clientKeys(rig), ['a', 'c']);
  for (const replica of [rig.restored(rig.snapshot()), rig]) {
    const result = decodeResult(replica.applyBytes(commands[1]!));
    assert.deepEqual(result, decodeResult(rejection!));
    assert.equal(result.type === 'error' && result.code, 'invalid-command');
    assert.deepEqual(clientKeys(replica), ['a', 'c']);
    assert.deepEqual(replica.machine.skippedEntries, [TOKEN]);
  }
});

test('[SKIP-5] a skip is recorded at the first level, and for bytes that are no command', () => {
  for (const command of [put('a', 0 as SessionId, 0), Uint8Array.of(0xff)]) {
    const rig = new Rig();
    assert.equal(decodeResult(applySkipping(rig, command, 0)).type, 'error');
    assert.deepEqual(clientKeys(rig), []);
    assert.deepEqual(rig.restored(rig.snapshot()).machine.skippedEntries, [TOKEN]);
  }
});
