/** How the registry checks the order of a client's commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BARE_HEADER,
  decodeCommand,
  encodeBatch,
  encodeCommand,
  levelForCommand,
  useOfCommand,
  type SessionId,
} from '../../src/registry/schema/index.ts';
import { bytes, rejected, Rig } from './rig.ts';

type Write = readonly [session: SessionId, sequence: number];

const NOBODY = 0 as SessionId;
const FIRST: Write = [NOBODY, 0];
const PUT = {
  type: 'put',
  key: 'k',
  value: bytes(''),
  ttlMs: 0,
  ephemeral: false,
  lock: false,
} as const;

/** Returns `applied`, or the code and the reason of the rejection. */
function send(rig: Rig, [session, sequence]: Write, after: Write): string {
  const result = rig.do(PUT, {
    session,
    sequence,
    after: { session: after[0], sequence: after[1] },
  });
  return result.type === 'error' ? `${result.code} ${result.fields?.reason}` : 'applied';
}

function raised(): Rig {
  const rig = new Rig();
  rig.raise();
  return rig;
}

test('[LEVEL-47] an ordered command is executed only once its predecessor has a result', () => {
  const rig = raised();
  const [a, b] = [rig.open(), rig.open()];
  const followers: readonly Write[] = [
    [a, 2],
    [b, 1],
    [NOBODY, 0],
  ];
  for (const one of followers) assert.equal(send(rig, one, [a, 1]), 'overloaded out-of-order');
  assert.equal(rig.get('k'), undefined);
  assert.equal(send(rig, [a, 1], FIRST), 'applied');
  const copy = rig.restored(rig.snapshot());
  for (const one of followers) assert.equal(send(copy, one, [a, 1]), 'applied');
  copy.close(a);
  assert.equal(send(copy, [b, 2], [a, 2]), 'overloaded out-of-order');
  assert.equal(send(copy, [b, 1], [a, 1]), 'applied', 'a retry gets its cached result');
  assert.equal(copy.get('k')!.version, 4);
});

test('[LEVEL-47] an ordered command is rejected after a later one, and any other is not', () => {
  const rig = raised();
  const session = rig.open();
  assert.equal(send(rig, [session, 2], FIRST), 'applied');
  const copy = rig.restored(rig.snapshot());
  assert.equal(send(copy, [session, 1], FIRST), 'sequence-too-old out-of-order');
  assert.equal(copy.do(PUT, { session, sequence: 1 }).type, 'key');
});

test('[LEVEL-48] an ordered command needs level 5, also in a batch', () => {
  const header = { ...BARE_HEADER, login: 0, after: { session: 300 as SessionId, sequence: 7 } };
  const ordered = encodeCommand(header, PUT);
  assert.deepEqual(decodeCommand(ordered).header, header);
  const plain = encodeCommand(BARE_HEADER, PUT);
  const batches = [encodeBatch([plain, plain]), encodeBatch([plain, ordered])];
  assert.deepEqual([ordered, ...batches].map(levelForCommand), [5, 3, 5]);
  assert.deepEqual(batches.map(useOfCommand), ['passed', 'passed']);
  assert.equal(useOfCommand(encodeCommand(header, { type: 'tick' })), 'refused');
  const rig = new Rig();
  rig.raise({ level: 4 });
  assert.match(rejected(rig.do(PUT, header), 'invalid-command'), /level 5/);
});
