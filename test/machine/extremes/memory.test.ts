/**
 * Small commands that would take many times the memory limit, applied without admission control.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { MIB, NEWEST_LEVEL } from '../../../src/base/index.ts';
import {
  decodeCommand,
  defaultLimits,
  type RegistryCommand,
  type RegistryResult,
  type Revision,
} from '../../../src/registry/index.ts';
import { MAX_BATCH, MAX_ERROR_CHARS } from '../../../src/machine/effects/effect.ts';
import { CommandKind, decodeApplied } from '../../../src/machine/messages.ts';
import { deadLettersOf } from '../support/calendar.ts';
import { NONE, rejected, resultOf, type Rig } from '../../registry/rig.ts';
import { hoard, upkeep, type Hoard } from './hoarder.ts';
import { fill, rigAt, SLACK } from './replicas.ts';
import { nest } from './transactions.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const LIMIT = 4 * MIB;
/** Each burst asks for at least five times the limit. */
const BURST = 250;
const SIZE = 100_000;
const LONG_ERROR = 'x'.repeat(MAX_ERROR_CHARS);
const NOW = 0 as Revision;
const NAMES = {
  type: 'range',
  start: 'k',
  end: 'l',
  limit: 0,
  keysOnly: true,
  revision: NOW,
} as const;

function limited(level = NEWEST_LEVEL): Rig {
  const rig = rigAt(level);
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: LIMIT, totalBytes: LIMIT } });
  return rig;
}

function usedBytes(): number {
  // The second collection frees the memory of the buffers that the first one found.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const put = (key: string, value = NONE) =>
  ({ type: 'put', key, value, ttlMs: 0, ephemeral: false, lock: false }) as const;
const ofMachine = (way: Hoard['way']) => (rig: Rig, i: number) =>
  rig.do(hoard({ way, name: `${i}`, size: SIZE }));

/** Sends the command in a new session, which caches its result. */
function kept(rig: Rig, command: RegistryCommand, sequence = 1): RegistryResult {
  const opened = rig.do({
    type: 'openSession',
    ttlMs: 1e4,
    label: '',
    metadata: NONE,
    trapExits: false,
  });
  return opened.type === 'session'
    ? rig.do(command, { session: opened.session, sequence })
    : opened;
}

/** Makes an effect, and reports that its handler has failed. */
function failedEffect(rig: Rig, size: number, isLast: boolean): RegistryResult {
  const made = rig.do(hoard({ way: 'effect', name: '', size }));
  if (made.type !== 'machine') return made;
  const id = `${decodeApplied(made.payload).index}/0`;
  return rig.do(upkeep(CommandKind.failures, [{ id, attempts: 1, error: LONG_ERROR, isLast }]));
}

function retryAll(rig: Rig): void {
  const ids = deadLettersOf(rig).map(({ id }) => id);
  rig.do(upkeep(CommandKind.retry, ids.slice(0, MAX_BATCH)));
}

const BURSTS: Record<string, (rig: Rig, i: number) => RegistryResult> = {
  'texts of a machine': ofMachine('text'),
  'objects of a machine': ofMachine('objects'),
  effects: ofMachine('effect'),
  'keys of a machine': ofMachine('keys'),
  'history of a machine': ofMachine('overwrite'),
  events: ofMachine('events'),
  timers: ofMachine('timers'),
  'commands of timers': (rig, i) => {
    rig.time++;
    return ofMachine('later')(rig, i);
  },
  'events of alternating topics': ofMachine('topics'),
  'timers with dates': ofMachine('dates'),
  schedules: ofMachine('schedules'),
  'dead letters of timers': (rig, i) => {
    rig.time++;
    return ofMachine('throwers')(rig, i);
  },
  'dead letters of effects': (rig) => failedEffect(rig, SIZE, true),
  'errors of effects': (rig) => {
    for (let i = 0; i < 20; i++) failedEffect(rig, 1, false);
    return failedEffect(rig, 1, false);
  },
  'retried dead letters': (rig, i) => {
    if (i % 10 === 0) retryAll(rig);
    rig.time++;
    return i % 2 === 0 ? ofMachine('throwers')(rig, i) : failedEffect(rig, SIZE, true);
  },
  'kept results of a machine': (rig) => kept(rig, hoard({ way: 'result', name: '', size: SIZE })),
  'removed TTLs': (rig, i) => {
    const [key, value] = [`k${i % 50}`, new Uint8Array(SIZE)];
    return i < 50
      ? rig.do({ ...put(key, value), ttlMs: 1e9 })
      : kept(rig, { type: 'persist', key });
  },
  'keys of transactions': (rig, i) =>
    rig.do(
      nest(
        Array.from({ length: 250 }, (_, at) => put(`${i}/${at}`)),
        1,
      ),
    ),
  'values that are put again': (rig, i) => {
    const again = {
      type: 'leasePut',
      key: 'v',
      value: undefined,
      ttlMs: 0,
      lease: undefined,
      isSession: false,
    } as const;
    return rig.do(i === 0 ? put('v', new Uint8Array(SIZE)) : nest([again], 1));
  },
  'kept ranges': (rig, i) => {
    if (i === 0) fill(rig, 1000);
    return kept(rig, nest([NAMES], 1));
  },
  'gaps between sequence numbers': (rig) =>
    kept(rig, { type: 'delete', key: 'k' }, defaultLimits.maxWindow),
  'names of certificates': (rig, i) => {
    const user = { id: 0, name: `${i}`, roles: [], maxSessions: 0, writesPerSecond: 0 };
    const added = rig.do({ type: 'putUser', at: NOW, user });
    const way = { type: 'certificate', name: `${i}`.padEnd(i < 4 ? 100 : SIZE) } as const;
    if (added.type !== 'rights') return added;
    return rig.do({
      type: 'putLogin',
      at: NOW,
      login: { id: 0, user: added.id, endsAt: 0, method: way },
    });
  },
};

for (const [name, next] of Object.entries(BURSTS)) {
  test(`[REG-121] the memory limit holds after each command: ${name}`, () => {
    // Code that is compiled meanwhile would count as memory of the state.
    for (let i = 0, warm = limited(); i < 20; i++) next(warm, i);
    const rig = limited();
    const before = usedBytes();
    let done = 0;
    for (let i = 0; i < BURST; i++) {
      if (next(rig, i).type !== 'error') done++;
      assert.ok(rig.machine.view.freeBytes >= -SLACK * LIMIT, `after command ${i}`);
    }
    const used = usedBytes() - before;
    assert.ok(done >= 4, `${done} commands were carried out`);
    assert.ok(used <= (1 + SLACK) * LIMIT, `${used} bytes`);
    assert.equal(rig.restored(rig.snapshot()).machine.view.freeBytes, rig.machine.view.freeBytes);
  });
}

function fillUp(rig: Rig): void {
  for (let i = 0; rig.do(put(`full/${i}`, new Uint8Array(5000))).type !== 'error'; i++) {
    assert.ok(i * 5000 < LIMIT, 'the state is full by now');
  }
}

test('[REG-121] a full state takes what makes it smaller, and then grows again', () => {
  const rig = limited();
  const session = rig.open();
  const text = hoard({ way: 'text', name: 'a', size: SIZE });
  resultOf(rig.do(text), 'machine');
  fillUp(rig);
  assert.match(rejected(rig.do(put('more', new Uint8Array(5000))), 'state-full'), /4\.0 MiB/);
  rejected(rig.do(hoard({ way: 'text', name: 'b', size: 10 })), 'state-full');
  resultOf(rig.do(text), 'machine');
  resultOf(rig.do(hoard({ way: 'clear', name: '', size: 0 })), 'machine');
  const all = nest([{ type: 'deleteRange', start: 'full/', end: 'full0' }], 1);
  resultOf(rig.do(all, { session, sequence: 1 }), 'txn');
  rig.do({ type: 'compact', revision: rig.machine.view.revision });
  resultOf(rig.do(text), 'machine');
});

test('[REG-121] a command that found the state full is not carried out by a retry', () => {
  const rig = limited();
  const header = { session: rig.open(), sequence: 1 };
  fillUp(rig);
  rejected(rig.do(put('late', new Uint8Array(9000)), header), 'state-full');
  rig.do({ type: 'setMemoryLimit', limit: undefined });
  rejected(rig.do(put('late', new Uint8Array(9000)), header), 'state-full');
});

test('[REG-122] a timer that finds the state full fires once there is space', () => {
  const rig = limited();
  rig.do(hoard({ way: 'later', name: 'a', size: SIZE }));
  fillUp(rig);
  const size = () =>
    rig.machine.view.machineSizes.map(({ bytes, timers }) => [bytes > SIZE, timers]);
  for (let i = 0; i < 3; i++) {
    rig.time += 1000;
    rig.tick();
    assert.deepEqual(size(), [[false, 1]]);
  }
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: 2 * LIMIT, totalBytes: 2 * LIMIT } });
  rig.time += 1000;
  rig.tick();
  assert.deepEqual(size(), [[true, 0]]);
});

test('[REG-121] a leader puts the memory limit into the log, from level 4 on', () => {
  const memoryLimit = { heapBytes: LIMIT, totalBytes: 2 * LIMIT };
  const proposed = (rig: Rig, level: number) =>
    rig.machine.leaderSide
      .opening({ isAgreed: true, level, memoryLimit })
      .map((bytes) => decodeCommand(bytes).command);
  assert.deepEqual(proposed(rigAt(3), 3), []);
  const rig = rigAt(4);
  assert.deepEqual(proposed(rig, 4), [{ type: 'setMemoryLimit', limit: memoryLimit }]);
  rig.do({ type: 'setMemoryLimit', limit: memoryLimit });
  assert.deepEqual(proposed(rig, 4), []);
  rig.machine.leaderSide.elected(rig.time);
  const lower = { ...memoryLimit, heapBytes: MIB };
  const due = rig.machine.leaderSide.due(rig.time, {
    isAgreed: true,
    level: 4,
    memoryLimit: lower,
  });
  assert.deepEqual(decodeCommand(due!).command, { type: 'setMemoryLimit', limit: lower });
});

test("[REG-121] while kept results fill their reserve, a session's writes go singly", () => {
  // At this level the results of `persist` are unchecked, so they can fill the reserve.
  const rig = limited(4);
  const session = rig.open();
  fillUp(rig);
  const write = (sequence: number, acknowledged: number) =>
    rig.do({ type: 'persist', key: `full/${sequence}` }, { session, sequence, acknowledged });
  let sequence = 1;
  while (write(sequence, 0).type === 'key') assert.ok(sequence++ < 200, 'the reserve is used up');
  const rejection = write(sequence, 0);
  assert.match(rejected(rejection, 'overloaded'), /\(maxWindowBytes\)$/);
  assert.deepEqual(resultOf(rejection, 'error').fields, {
    limit: 'maxStateBytes',
    limitValue: LIMIT,
  });
  resultOf(write(sequence, sequence - 1), 'key');
});

test('[REG-121] large results of idle sessions do not hold back concurrent deletes', () => {
  const rig = limited();
  const [idle, busy] = [rig.open(), rig.open()];
  rig.do(put('large', new Uint8Array(LIMIT / 8)));
  rig.do({ type: 'delete', key: 'large' }, { session: idle, sequence: 1 });
  fillUp(rig);
  for (let sequence = 1; sequence <= 100; sequence++) {
    const remove = { type: 'delete', key: `full/${sequence}` } as const;
    resultOf(rig.do(remove, { session: busy, sequence }), 'key');
  }
});

test('[REG-122] the more timers find the state full, the longer each waits', () => {
  const rig = limited();
  for (let i = 0; i < 1000; i++) rig.do(hoard({ way: 'later', name: `${i}`, size: SIZE }));
  fillUp(rig);
  const revisionsWithin = (ms: number): number => {
    const before = rig.machine.view.revision;
    rig.time += ms;
    rig.tick();
    return rig.machine.view.revision - before;
  };
  assert.equal(revisionsWithin(1), 2000);
  assert.equal(revisionsWithin(4000), 0);
  assert.equal(revisionsWithin(1000), 2000);
});
