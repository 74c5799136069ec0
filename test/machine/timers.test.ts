/** Timers of state machines beside the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeResult,
  encodeBatch,
  SnapshotImage,
  splitResults,
} from '../../src/registry/index.ts';
import { defineStateMachine, ofType, type CommandContext } from '../../src/machine/index.ts';
import { encodeCommand } from '../../src/machine/messages.ts';
import { SKIPPED_PREFIX, timerId } from '../../src/registry/schema/reserved-keys.ts';
import { rejected, resultOf, textOf } from '../registry/rig.ts';
import {
  commandOf,
  doneIn,
  notesOf,
  partOf,
  run,
  scriptedRig,
  type Script,
} from './support/scripted.ts';

test('[SM-93] a timer runs its command once, at its time and never early', () => {
  const rig = scriptedRig();
  run(rig, { after: [[100, { note: 'later', put: [['k', 'v']] }]] });
  rig.time = 1099;
  rig.tick();
  assert.deepEqual(notesOf(rig), []);
  rig.time = 1100;
  rig.tick();
  assert.deepEqual([notesOf(rig), textOf(rig.get('k'))], [['1100 later'], 'v']);
  rig.time = 9000;
  rig.tick();
  assert.deepEqual(notesOf(rig), ['1100 later']);
});

test('[SM-93] the entry that removes a timer has run its command', () => {
  const rig = scriptedRig();
  rig.put('x', '');
  const others = rig.stats().keys;
  const all = 40;
  for (let i = 0; i < all; i++) run(rig, { after: [[100, { note: `${i}` }]] });
  rig.time = 1200;
  for (let fired = 0; fired < all;) {
    const copy = rig.restored(rig.snapshot());
    rig.put('x', '');
    copy.put('x', '');
    const now = notesOf(rig);
    assert.ok(now.length > fired, 'each command goes on with what is due');
    fired = now.length;
    assert.equal(rig.stats().keys - others, all - fired);
    assert.deepEqual(notesOf(copy), now);
  }
  assert.deepEqual(
    notesOf(rig),
    Array.from({ length: all }, (_, i) => `1200 ${i}`),
    'the oldest first',
  );
});

test('[SM-93] a timer of 0 ms waits for the next entry', () => {
  const rig = scriptedRig();
  const again: Script = { note: 'again', after: [[0, { note: 'last' }]] };
  run(rig, { after: [[0, again]] });
  rig.time += 1;
  // A range waits for all keys that are due.
  const range = { type: 'deleteRange', start: 'a', end: 'b' } as const;
  resultOf(rig.do({ type: 'txn', compares: [], success: [range], failure: [] }), 'txn');
  assert.deepEqual(notesOf(rig), ['1001 again']);
  rig.time += 1;
  rig.tick();
  assert.deepEqual(notesOf(rig), ['1001 again', '1002 last']);
});

test('[SM-94] a cancelled timer never fires', () => {
  const rig = scriptedRig();
  const { set } = run(rig, {
    after: [
      [10, { note: 'a' }],
      [10, { note: 'b' }],
    ],
  });
  assert.deepEqual(run(rig, { cancel: [set[0]!, set[0]!, 'none'] }).cancelled, [
    true,
    false,
    false,
  ]);
  const both = run(rig, {
    after: [
      [10, { note: 'c' }],
      [10, { note: 'd' }],
    ],
    cancel: [0, 0],
  });
  assert.deepEqual(both.cancelled, [true, false], 'also within its own command');
  rejected(rig.do(commandOf({ cancel: [set[1]!], fails: true })), 'invalid-command');
  assert.deepEqual(run(rig, { cancel: [set[1]!] }, 'n').cancelled, [false], 'of another machine');
  const nothing = rejected(rig.do(commandOf({ cancel: [0] })), 'invalid-command');
  assert.match(nothing, /cancel takes the id that `after` returned/);
  rig.time += 10;
  rig.tick();
  assert.deepEqual(notesOf(rig), ['1010 b', '1010 d']);
  assert.deepEqual(run(rig, { cancel: [set[1]!] }).cancelled, [false], 'it has fired');
});

test('[SM-94] a timer that is due can be cancelled until it fires', () => {
  const rig = scriptedRig();
  const many = Array.from({ length: 50 }, (_, i) => [10, { note: `${i}` }] as const);
  const { set } = run(rig, { after: many });
  rig.time += 10;
  assert.deepEqual(run(rig, { cancel: [set[0]!, set[49]!] }).cancelled, [false, true]);
  rig.tick();
  assert.deepEqual([notesOf(rig).length, notesOf(rig).at(-1)], [49, '1010 48']);
});

test('[SM-95] timers have ids of their own, whatever shares their log entry', () => {
  const rig = scriptedRig();
  const next: Script = { after: [[10, { note: 'x' }]] };
  run(rig, {
    after: [
      [5, next],
      [5, next],
    ],
  });
  rig.time += 5;
  // Two timers fire before the first of two commands, and all set another one.
  const parts = [partOf(next), partOf(next)];
  const results = splitResults(rig.applyBytes(encodeBatch(parts)), 2);
  const ids = results.map((one) => doneIn(resultOf(decodeResult(one), 'machine').payload).set[0]);
  assert.equal(new Set(ids).size, 2);
  rig.time += 10;
  rig.tick();
  assert.equal(notesOf(rig).length, 4);
});

test('[SM-96] a timer whose command throws is gone, and has changed nothing', () => {
  const rig = scriptedRig();
  run(rig, {
    after: [
      [5, { note: 'a', put: [['k', '1']], fails: true }],
      [5, { note: 'b' }],
    ],
  });
  rig.time += 5;
  rig.tick();
  rig.time += 5000;
  rig.tick();
  assert.deepEqual([notesOf(rig), rig.get('k')], [['1005 b'], undefined]);
});

test('[SM-97] a machine has at most maxMachineTimers timers', () => {
  const rig = scriptedRig();
  rig.do({ type: 'changeLimits', limits: { maxMachineTimers: 2 } });
  const one: Script = { after: [[5, { note: 'a' }]] };
  const { set } = run(rig, {
    after: [
      [5, {}],
      [5, {}],
    ],
    cancel: [0],
  });
  run(rig, one);
  assert.match(rejected(rig.do(commandOf(one)), 'overloaded'), /2 timers \(maxMachineTimers\)/);
  run(rig, { ...one, cancel: [] }, 'n');
  run(rig, { cancel: [set[1]!] });
  run(rig, one);
  rig.time += 5;
  rig.tick();
  run(rig, one);
});

test('[SM-97] a command sets and cancels at most maxTxnOps timers', () => {
  const rig = scriptedRig();
  rig.do({ type: 'changeLimits', limits: { maxTxnOps: 2 } });
  const two: Script = {
    after: [
      [5, {}],
      [5, {}],
    ],
  };
  const { set } = run(rig, two);
  const rule = /sets and cancels at most 2 timers \(maxTxnOps\)/;
  const three: Script = { after: [...two.after!, [5, {}]] };
  assert.match(rejected(rig.do(commandOf(three)), 'too-large'), rule);
  assert.match(rejected(rig.do(commandOf({ ...two, cancel: [set[0]!] })), 'too-large'), rule);
  run(rig, { cancel: [set[0]!, set[1]!] });
});

test('[SM-98] timers keep the time that was left in the seed of a new cluster', () => {
  const rig = scriptedRig();
  run(rig, {
    after: [
      [5, { note: 'due' }],
      [100, { note: 'later' }],
    ],
  });
  rig.time += 50;
  const image = new SnapshotImage();
  image.push(rig.restored(rig.snapshot()).snapshot());
  image.finish();
  const copy = rig.restored(Buffer.concat([...image.seed(rig.index, 1000).chunks()]));
  copy.tick();
  assert.deepEqual(notesOf(copy), ['1050 due']);
  copy.time = 1099;
  copy.tick();
  assert.equal(notesOf(copy).length, 1);
  copy.time = 1100;
  copy.tick();
  assert.deepEqual(notesOf(copy), ['1050 due', '1100 later']);
});

/** Scripts whose timers run `then`. */
function anyScript(then: fc.Arbitrary<Script>): fc.Arbitrary<Script> {
  const parts = {
    note: fc.constantFrom('a', 'b'),
    after: fc.array(fc.tuple(fc.nat(30), then), { maxLength: 2 }),
    cancel: fc.array(fc.nat(1), { maxLength: 1 }),
    emit: fc.array(fc.tuple(fc.constantFrom('', 't'), fc.nat(9)), { maxLength: 2 }),
    put: fc.array(fc.tuple(fc.constantFrom('k', 'l'), fc.constant('v')), { maxLength: 1 }),
    fails: fc.constantFrom(false, false, false, true),
  };
  return fc.record(parts, { requiredKeys: [] });
}

test('[SM-93] [SM-52] timers fire alike on a replica that is restored repeatedly', async () => {
  const script = anyScript(anyScript(fc.constant({ note: 'last' })));
  const steps = fc.array(fc.tuple(script, fc.nat(10)), { minLength: 20, maxLength: 80 });
  await fc.assert(
    fc.property(steps, (all) => {
      const rig = scriptedRig();
      let other = rig.restored(rig.snapshot());
      all.forEach(([step, ms], at) => {
        rig.time = other.time = rig.time + ms;
        const command = commandOf(step);
        assert.deepEqual(other.do(command), rig.do(command));
        if (at % 10 === 0) other = other.restored(other.snapshot());
      });
      assert.ok(other.snapshot().equals(rig.snapshot()));
    }),
    { numRuns: 8 },
  );
});

test('[SM-92] without the registry, and after `apply`, its calls are rejected', () => {
  type Context = CommandContext<never, number, number>;
  let kept: Context | undefined;
  const calls: readonly ((context: Context) => unknown)[] = [
    ({ emit }) => emit(1),
    ({ after }) => after('1s', 1),
    ({ cancel }) => cancel('1'),
    ({ keys }) => keys.get('a'),
  ];
  const options = {
    event: ofType<number>(),
    state: () => ({}),
    apply(_: object, call: number, context: Context): void {
      kept = context;
      calls[call]!(context);
    },
  };
  const alone = defineStateMachine(options).create();
  for (const [i, call] of calls.entries()) {
    const command = encodeCommand(i, undefined);
    const position = { index: i + 1, term: 1, time: 0 };
    assert.throws(() => alone.apply(command, position), /start the nodes with `machines` in place/);
    assert.throws(() => call(kept!), /is there only while `apply` runs/);
  }
});

test('[SM-93] the ids of timers have the order of their age', () => {
  const numbers = [0, 9, 15, 16, 255, 256, 2 ** 32, Number.MAX_SAFE_INTEGER];
  const ids = numbers.flatMap((index) => numbers.map((number) => timerId(index, number)));
  assert.deepEqual(ids.toSorted(), ids);
  assert.equal(new Set(ids).size, ids.length);
});

test('[SKIP-3] [SKIP-5] a skipped timer leaves a record with its command, and others fire', () => {
  const rig = scriptedRig();
  const { set } = run(rig, { after: ['skipped', 'fired'].map((note) => [1, { note }]) });
  const parts = { begin: (part: unknown) => (part === `t${set[0]}` ? 'token' : undefined) };
  rig.machine.apply(partOf({}), { index: ++rig.index, term: 1, time: ++rig.time, parts });
  rig.tick();
  assert.deepEqual(notesOf(rig), ['1001 fired']);
  assert.deepEqual(rig.machine.skippedEntries, ['token']);
  assert.match(textOf(rig.get(`${SKIPPED_PREFIX}token`))!, /^timer \w+ of m: .*"skipped"/);
});

test('[SM-97] the timers of one command may be larger than a value, while memory lasts', () => {
  const rig = scriptedRig();
  rig.do({ type: 'changeLimits', limits: { maxValueBytes: 1_000 } });
  const after = Array.from({ length: 200 }, () => [1e6, { note: 'x'.repeat(900) }] as const);
  assert.equal(run(rig, { after }).set.length, 200);
  rig.do({ type: 'setMemoryLimit', limit: { heapBytes: 400_000, totalBytes: 400_000 } });
  assert.match(rejected(rig.do(commandOf({ after })), 'state-full'), /number of its timers/);
});
