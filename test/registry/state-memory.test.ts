/** The estimated memory of the state, and what a leader does when little is left. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand, type RegistryCommand, type SessionId } from '../../src/registry/index.ts';
import type { StateMemory } from '../../src/registry/store/state-memory.ts';
import { bytes, NONE, Rig } from './rig.ts';

const LIMIT = 100_000;
const NEARLY_FULL = { isAgreed: true, level: 1, stateShare: 0.95 };

function growth(rig: Rig, command: RegistryCommand, left: number, header = {}): number | undefined {
  const whole = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a', ...header };
  return rig.machine.leaderSide.growthWithin(encodeCommand(whole, command), left, LIMIT);
}

function deletion(key: string): RegistryCommand {
  return { type: 'delete', key };
}

function put(key: string) {
  return { type: 'put', key, value: bytes('1'), ttlMs: 0, ephemeral: false } as const;
}

const OPEN = {
  type: 'openSession',
  ttlMs: 10_000,
  label: '',
  metadata: NONE,
  trapExits: false,
} as const;

test('[SRV-60] the count of memory ends where it began, however keys and sessions went', () => {
  const rig = new Rig();
  const { memory, leaderSide } = rig.machine;
  leaderSide.elected(rig.time);
  for (let i = 0; i < 3_000; i++) rig.put(`k${i % 1000}`, 'x'.repeat(i % 400));
  const opened = rig.do(OPEN);
  assert.equal(opened.type, 'session');
  const { session } = opened;
  for (let sequence = 1; sequence <= 20; sequence++) {
    const command = { ...put(`e${sequence}`), ephemeral: true, lock: true } as const;
    rig.do(command, { session, sequence });
  }
  assert.ok(memory.heapBytes > 1_000_000);
  for (let i = 0; i < 1_000; i++) rig.do(deletion(`k${i}`));
  rig.do({ type: 'closeSession', session }, { session, sequence: 21 });
  rig.machine.feed.skipEvents();
  // The leader compacts again and again, and its node cleans up without further commands.
  for (let i = 0; i < 100; i++) {
    rig.time += 250;
    const due = leaderSide.due(rig.time, NEARLY_FULL);
    if (due !== undefined) rig.applyBytes(due);
    rig.machine.freeMemory();
  }
  rig.do({ type: 'compact', revision: rig.machine.view.revision });
  rig.machine.feed.skipEvents();
  for (let i = 0; i < 10; i++) rig.do({ type: 'tick' });
  const none = { heapBytes: 0, valueBytes: 0 };
  const counts = { ...none, live: none, history: none, resultBytes: 0 };
  assert.deepEqual(structuredClone(memory), counts);
});

test('[SRV-60] keys deleted in one step free memory, though no write follows', () => {
  const rig = new Rig();
  const { memory, leaderSide } = rig.machine;
  leaderSide.elected(rig.time);
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
  for (const key of keys) rig.put(key, 'x'.repeat(1_000));
  rig.do({ type: 'compact', revision: rig.machine.view.revision });
  const success = keys.map((key) => ({ type: 'delete', key }) as const);
  rig.do({ type: 'txn', compares: [], success, failure: [] });
  rig.machine.feed.skipEvents();
  assert.ok(memory.valueBytes >= 100_000, 'history still has them');
  for (let i = 0; i < 10; i++) {
    rig.time += 250;
    const due = leaderSide.due(rig.time, NEARLY_FULL);
    if (due !== undefined) rig.applyBytes(due);
    rig.machine.freeMemory();
  }
  assert.ok(memory.valueBytes < 10_000, `${memory.valueBytes} bytes are left`);
});

test('[SRV-60] a full state takes what frees memory, and sessions to do so', () => {
  const rig = new Rig();
  const lock = false;
  const branch = { type: 'txn', compares: [], failure: [] } as const;
  assert.ok(growth(rig, { ...put('a'), lock }, 10_000)! > 0);
  assert.equal(growth(rig, { ...put('a'), lock }, 100), undefined);
  assert.equal(growth(rig, { ...branch, success: [put('a')] }, 0), undefined);
  assert.equal(growth(rig, { ...branch, success: [{ type: 'delete', key: 'a' }] }, -1), 0);
  assert.equal(growth(rig, deletion('a'), -LIMIT), 0);
  assert.ok(growth(rig, OPEN, 0)! > 0);
  assert.equal(growth(rig, OPEN, -0.1 * LIMIT), undefined, 'not without end');
});

test('[SRV-60] compacted values that a snapshot keeps fail no write, up to a bound', () => {
  const rig = new Rig();
  rig.raise();
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: LIMIT, totalBytes: LIMIT } });
  const { memory } = rig.machine;
  const value = 'x'.repeat(10_000);
  const command = { ...put('k'), value: bytes(value), lock: false } as const;
  const fits = () => growth(rig, command, LIMIT - memory.heapBytes - memory.valueBytes);
  const snapshot = rig.machine.snapshotChunks()[Symbol.iterator]();
  snapshot.next();
  let puts = 0;
  for (; puts < 100 && fits() !== undefined; puts++) {
    rig.put('k', value);
    rig.do({ type: 'compact', revision: rig.machine.view.revision });
    rig.machine.feed.skipEvents();
  }
  assert.ok(memory.valueBytes > LIMIT, `rejected after ${puts} puts`);
  assert.ok(memory.heapBytes + memory.valueBytes < 1.45 * LIMIT);
  while (snapshot.next().done !== true);
  rig.machine.freeMemory();
  assert.ok(fits()! > 0);
});

test('[SRV-60] a full state repeats the result of a write that it took before', () => {
  const rig = new Rig();
  const opened = rig.do(OPEN);
  assert.equal(opened.type, 'session');
  const { session } = opened;
  const command = { ...put('a'), lock: false } as const;
  rig.do(command, { session, sequence: 1 });
  assert.ok(growth(rig, command, 0, { session, sequence: 1 })! > 0);
  assert.equal(growth(rig, command, 0, { session, sequence: 2 }), undefined);
});

test('[SRV-60] a kept result counts until it is acknowledged, and once if it is repeated', () => {
  const rig = new Rig();
  const session = rig.open();
  const bytesAfter = (sequence: number, acknowledged: number): number => {
    rig.do({ type: 'tick' }, { session, sequence, acknowledged });
    return (rig.machine.memory as StateMemory).resultBytes;
  };
  const one = bytesAfter(1, 0);
  assert.ok(one > 0);
  assert.deepEqual([bytesAfter(1, 0), bytesAfter(2, 0), bytesAfter(3, 2)], [one, 2 * one, one]);
});
