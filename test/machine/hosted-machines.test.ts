/** State machines of users in the registry's log, without nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  encodeCommand,
  encodeBatch,
  SnapshotImage,
  splitResults,
  type CommandHeader,
  type HostedMachine,
  type RegistryResult,
  type SessionId,
} from '../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import {
  decodeApplied,
  encodeCommand as encodeBody,
  encodeMessage,
  QueryKind,
} from '../../src/machine/messages.ts';
import { SortedMap, StateMap } from '../../src/machine/index.ts';
import { decodeResult } from '../../src/registry/schema/index.ts';
import { responseOf, rejected, resultOf, restore, Rig } from '../registry/rig.ts';

type Command = { readonly add: number; readonly to: string; readonly fails?: boolean };

/** Adds to counters, and notes each change. */
function counters(): HostedMachine {
  return new DefinedHostedMachine({
    state: () => ({
      sums: new StateMap<string, number>(),
      changes: new SortedMap<number, string>(),
      count: 0,
    }),
    apply(state, { add, to, fails = false }: Command, { index, effect }) {
      const sum = (state.sums.get(to) ?? 0) + add;
      state.sums.set(to, sum);
      state.changes.set(state.count++, to);
      if (state.changes.size > 50) state.changes.delete(state.changes.first()![0]);
      if (sum % 7 === 0) effect({ index, sum });
      if (fails) throw new Error(`no ${add}`);
      return sum;
    },
    query: ({ sums }, name: string) => sums.get(name) ?? 0,
  });
}

const twoMachines = (): ReadonlyMap<string, HostedMachine> =>
  new Map([
    ['one', counters()],
    ['two', counters()],
  ]);

function raisedRig(): Rig {
  const rig = new Rig({}, twoMachines);
  rig.raise();
  return rig;
}

function commandTo(machine: string, command: Command) {
  return { type: 'machine', machine, needs: 1, body: encodeBody(command, undefined) } as const;
}

function valueIn(result: RegistryResult): unknown {
  return decodeApplied(resultOf(result, 'machine').payload).result;
}

function sumOf(rig: Rig, machine: string, name = 'a'): unknown {
  const body = encodeMessage(QueryKind.own, name);
  const result = responseOf(rig.ask({ type: 'machine', machine, body }), 'machine');
  return JSON.parse(Buffer.from(result.payload).toString());
}

test('[SM-50] a repeated command counts once, and gets the first result again', () => {
  const rig = raisedRig();
  const session = rig.open();
  const header = { session, sequence: 1 };
  const first = rig.do(commandTo('one', { add: 3, to: 'a' }), header);
  assert.equal(valueIn(first), 3);
  rig.do(commandTo('one', { add: 1, to: 'a' }));
  assert.deepEqual(rig.do(commandTo('one', { add: 3, to: 'a' }), header), first);
  const copy = rig.restored(rig.snapshot());
  assert.deepEqual(copy.do(commandTo('one', { add: 3, to: 'a' }), header), first);
  assert.deepEqual([sumOf(copy, 'one'), sumOf(copy, 'two')], [4, 0]);
  const second = { session, sequence: 2 };
  const failure = rig.do(commandTo('one', { add: 3, to: 'a', fails: true }), second);
  assert.match(rejected(failure, 'invalid-command'), /"one" threw: no 3/);
  assert.deepEqual(rig.do(commandTo('one', { add: 3, to: 'a' }), second), failure);
});

test('[SM-50] commands that were sent together count one by one', () => {
  const rig = raisedRig();
  const session = rig.open();
  const parts = [1, 2, 2, 3].map((sequence) => {
    const header: CommandHeader = { session, sequence, acknowledged: 0, node: 'a' };
    return encodeCommand(header, commandTo('one', { add: 7, to: 'a', fails: sequence === 3 }));
  });
  const results = splitResults(rig.applyBytes(encodeBatch(parts)), 4).map((one) =>
    decodeResult(one),
  );
  assert.deepEqual(results.slice(0, 3).map(valueIn), [7, 14, 14]);
  rejected(results[3]!, 'invalid-command');
  assert.equal(sumOf(rig, 'one'), 14);
  const pending = encodeMessage(QueryKind.pending, 10);
  const { payload } = responseOf(
    rig.ask({ type: 'machine', machine: 'one', body: pending }),
    'machine',
  );
  const effects: { id: string }[] = JSON.parse(Buffer.from(payload).toString());
  assert.deepEqual(
    effects.map(({ id }) => id),
    [`${rig.index}/0`, `${rig.index + 1}/0`],
    'effects have ids of their own',
  );
});

function indexOf(result: RegistryResult): number {
  return decodeApplied(resultOf(result, 'machine').payload).index;
}

test('[SM-62] each command has an index of its own, also after a restore', () => {
  const rig = raisedRig();
  const command = commandTo('one', { add: 1, to: 'a' });
  const header: CommandHeader = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };
  const parts = Array.from({ length: 4 }, () => encodeCommand(header, command));
  const together = splitResults(rig.applyBytes(encodeBatch(parts)), 4);
  const first = rig.index;
  const copy = rig.restored(rig.snapshot());
  for (const replica of [rig, copy]) {
    const next = [replica.do(command), replica.do(command)].map(indexOf);
    assert.deepEqual(
      [...together.map((one) => indexOf(decodeResult(one))), ...next],
      [0, 1, 2, 3, 4, 5].map((more) => first + more),
    );
    for (let i = 0; i < 10; i++) replica.do({ type: 'tick' });
    assert.equal(indexOf(replica.do(command)), replica.index, 'the log index, if that is free');
  }
});

test('[SM-51] a rejected command has changed nothing', () => {
  const rig = raisedRig();
  rig.do(commandTo('one', { add: 3, to: 'a' }));
  const before = rig.checkedSnapshot();
  rejected(rig.do(commandTo('one', { add: 4, to: 'b', fails: true })), 'invalid-command');
  rejected(rig.do(commandTo('none', { add: 4, to: 'b' })), 'no-such-machine');
  rejected(
    rig.ask({ type: 'machine', machine: 'none', body: new Uint8Array(0) }),
    'no-such-machine',
  );
  rejected(
    rig.ask({ type: 'machine', machine: 'one', body: Uint8Array.of(1) }),
    'invalid-argument',
  );
  assert.ok(rig.checkedSnapshot().equals(before));
});

const anyCommand = fc.record({
  machine: fc.constantFrom('one', 'two', 'none'),
  add: fc.integer({ min: -9, max: 9 }),
  to: fc.constantFrom('a', 'b', 'c'),
  fails: fc.boolean(),
  sequence: fc.integer({ min: 0, max: 40 }),
});

test('[SM-52] replicas stay equal, though one is restored again and again', async () => {
  await fc.assert(
    fc.property(fc.array(anyCommand, { minLength: 50, maxLength: 200 }), (steps) => {
      const rig = raisedRig();
      const session = rig.open();
      let other = rig.restored(rig.snapshot());
      steps.forEach(({ machine, sequence, ...command }, at) => {
        const header = sequence === 0 ? {} : { session, sequence };
        const result = rig.do(commandTo(machine, command), header);
        assert.deepEqual(other.do(commandTo(machine, command), header), result);
        if (at % 10 === 0) other = other.restored(other.snapshot());
      });
      assert.ok(other.snapshot().equals(rig.snapshot()));
      assert.equal(other.machine.snapshotBytes, rig.machine.snapshotBytes);
    }),
    { numRuns: 15 },
  );
});

test('[SM-52] a snapshot shows the machines at its cut, in chunks of bounded size', () => {
  const rig = raisedRig();
  for (let i = 0; i < 20_000; i++) rig.do(commandTo('one', { add: i + 1, to: `key ${i}` }));
  const chunks = rig.machine.snapshotChunks();
  const read = [chunks.next().value!];
  rig.do(commandTo('one', { add: 1, to: 'key 9' }));
  rig.do(commandTo('two', { add: 1, to: 'a' }));
  read.push(...chunks);
  assert.ok(read.length > 4 && read.every(({ length }) => length <= 256 * 1024));
  const copy = rig.restored(Buffer.concat(read));
  assert.deepEqual([sumOf(copy, 'one', 'key 9'), sumOf(copy, 'two')], [10, 0]);
  assert.equal(sumOf(rig, 'one', 'key 9'), 11);
});

function holdsText(): HostedMachine {
  return new DefinedHostedMachine({
    state: () => ({ text: '' }),
    apply(state, { text, isReturned }: { text: string; isReturned?: boolean }) {
      state.text = text;
      return isReturned === true ? text : undefined;
    },
  });
}

test('[SM-60] a machine grows up to its limit, and can shrink above it', () => {
  const rig = new Rig({}, () => new Map([['text', holdsText()]]));
  rig.raise();
  const keep = (length: number, isReturned = false): RegistryResult => {
    const body = encodeBody({ text: 'x'.repeat(length), isReturned }, undefined);
    return rig.do({ type: 'machine', machine: 'text', needs: 1, body });
  };
  resultOf(keep(3000), 'machine');
  rig.do({ type: 'changeLimits', limits: { maxMachineBytes: 2000, maxMachineResultBytes: 100 } });
  const before = rig.checkedSnapshot();
  const rule = /^machine "text" would take 300\d bytes: the limit is 2000 \(maxMachineBytes\)$/;
  assert.match(rejected(keep(3001), 'state-full'), rule);
  assert.match(
    rejected(keep(200, true), 'too-large'),
    /the limit is 100 \(maxMachineResultBytes\)/,
  );
  assert.ok(rig.checkedSnapshot().equals(before), 'nothing is left of them');
  resultOf(keep(2500), 'machine');
  resultOf(keep(50, true), 'machine');
  rejected(keep(2500), 'state-full');
});

test('[SM-61] machines count towards the memory and the snapshots of the state', () => {
  const rig = raisedRig();
  const { snapshotBytes, memory } = rig.machine;
  rig.do(commandTo('one', { add: 1, to: 'x'.repeat(100_000) }));
  assert.ok(rig.machine.snapshotBytes > snapshotBytes + 200_000);
  assert.ok(rig.machine.memory.heapBytes > memory.heapBytes + 400_000);
});

test('[SM-53] a replica without one of the machines rejects the snapshot', () => {
  const rig = raisedRig();
  rig.do(commandTo('two', { add: 3, to: 'a' }));
  const other = new Rig({}, () => new Map([['one', counters()]]));
  other.raise();
  other.do(commandTo('one', { add: 5, to: 'a' }));
  assert.throws(() => restore(other.machine, [rig.snapshot()]), {
    code: 'wrong-version',
    message: /uses machine two, version 1; this program does not have it/,
  });
  assert.equal(sumOf(other, 'one'), 5);
});

test('[SM-54] a seed has the states of machines, and its maker needs none of them', () => {
  const rig = raisedRig();
  const session = rig.open();
  rig.do(commandTo('one', { add: 3, to: 'a' }), { session, sequence: 1 });
  const image = new SnapshotImage();
  image.push(rig.snapshot());
  image.finish();
  const seed = Buffer.concat([...image.seed(rig.index, 1000).chunks()]);
  const copy = rig.restored(seed);
  assert.deepEqual([sumOf(copy, 'one'), sumOf(copy, 'two')], [3, 0]);
  rejected(copy.do(commandTo('one', { add: 3, to: 'a' }), { session }), 'session-expired');
});

test('[SM-55] a cluster below level 3 rejects commands of machines', () => {
  for (const level of [1, 2]) {
    const rig = new Rig({}, twoMachines);
    rig.machine.levelRaised(level, { index: 0, term: 1, time: 0 });
    const result = rig.do(commandTo('one', { add: 1, to: 'a' }), { session: 0 as SessionId });
    assert.match(rejected(result, 'invalid-command'), /it takes a cluster of level 3/);
    assert.equal(rig.restored(rig.snapshot()).machine.view.level, level);
  }
});
