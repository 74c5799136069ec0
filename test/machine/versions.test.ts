/** Which machines the registry's log may use, and in which versions, without nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeCommand,
  type HostedMachine,
  type RegistryResult,
} from '../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { StateMap } from '../../src/machine/index.ts';
import { decodeApplied, encodeCommand as encodeBody } from '../../src/machine/messages.ts';
import { rejected, restore, resultOf, Rig } from '../registry/rig.ts';
import { commandOf, notesOf, run, scriptedRig, type Script } from './support/scripted.ts';

type Command = { readonly set?: string; readonly length?: number; readonly clear?: string };

/** Stores texts, and returns its active version. */
function texts(version: number): HostedMachine {
  return new DefinedHostedMachine({
    version,
    state: () => ({ texts: new StateMap<string, string>() }),
    apply(state, { set, length = 0, clear }: Command, context) {
      if (set !== undefined) state.texts.set(set, 'x'.repeat(length));
      if (clear !== undefined) state.texts.delete(clear);
      return context.version;
    },
  });
}

type Program = Readonly<Record<string, number>>;

/** A replica at the newest level, whose program has these machines. None of them is active. */
function rigOf(program: Program): Rig {
  const machines = (): ReadonlyMap<string, HostedMachine> =>
    new Map(Object.entries(program).map(([name, version]) => [name, texts(version)]));
  const rig = new Rig({}, machines);
  rig.raise({ withMachines: false });
  return rig;
}

function force(rig: Rig, versions: Program, mayGrow = true): RegistryResult {
  return rig.do({ type: 'setMachines', versions: new Map(Object.entries(versions)), mayGrow });
}

function call(rig: Rig, machine: string, command: Command, needs = 1): RegistryResult {
  return rig.do({ type: 'machine', machine, needs, body: encodeBody(command, undefined) });
}

function versionIn(result: RegistryResult): unknown {
  return decodeApplied(resultOf(result, 'machine').payload).result;
}

test('[SM-110] the log decides whether a machine exists, whatever the program has', () => {
  const [first, second] = [rigOf({ orders: 1 }), rigOf({ orders: 2, queue: 1 })];
  const both = (act: (rig: Rig) => RegistryResult): RegistryResult => {
    const result = act(first);
    assert.deepEqual(act(second), result);
    assert.ok(second.snapshot().equals(first.snapshot()));
    assert.equal(second.machine.snapshotBytes, first.machine.snapshotBytes);
    return result;
  };
  rejected(
    both((rig) => call(rig, 'orders', { set: 'a' })),
    'no-such-machine',
  );
  resultOf(
    both((rig) => force(rig, { orders: 1 })),
    'done',
  );
  assert.equal(versionIn(both((rig) => call(rig, 'orders', { set: 'a', length: 9 }))), 1);
  rejected(
    both((rig) => call(rig, 'queue', { set: 'a' })),
    'no-such-machine',
  );
});

test('[SM-110] a version never goes back, and stays through a restore', () => {
  const rig = rigOf({ orders: 3, queue: 1 });
  force(rig, { orders: 2 });
  const { revision } = rig.machine.view;
  force(rig, { orders: 1 });
  rejected(force(rig, { orders: 0 }), 'invalid-argument');
  assert.equal(rig.machine.view.revision, revision, 'nothing has changed');
  force(rig, { queue: 1 });
  const copy = rig.restored(rig.snapshot());
  for (const one of [rig, copy]) {
    assert.equal(versionIn(call(one, 'orders', {})), 2);
    assert.equal(versionIn(call(one, 'queue', {})), 1);
  }
  assert.ok(copy.snapshot().equals(rig.snapshot()));
});

test('[SM-111] a replica stops before a version that its program lacks, and names it', () => {
  const upgraded = rigOf({ orders: 2 });
  force(upgraded, { orders: 2 });
  const cases: readonly [Program, RegExp][] = [
    [{ orders: 1 }, /^this cluster uses machine orders, version 2; this program has version 1\./],
    [{}, /^this cluster uses machine orders, version 2; this program does not have it\./],
  ];
  for (const [program, message] of cases) {
    const rig = rigOf(program);
    const before = rig.snapshot();
    assert.throws(() => force(rig, { orders: 2 }), { code: 'wrong-version', message });
    assert.throws(() => restore(rig.machine, [upgraded.snapshot()]), {
      code: 'wrong-version',
      message,
    });
    assert.ok(rig.snapshot().equals(before));
  }
});

test('[SM-112] a command that needs a later version than the active one is rejected', () => {
  const rig = rigOf({ orders: 2 });
  force(rig, { orders: 1 });
  const message = rejected(call(rig, 'orders', { set: 'a' }, 2), 'wrong-version');
  assert.match(
    message,
    /"orders": this command needs version 2, and 1 is in force\. `holdfast status` shows what/,
  );
  force(rig, { orders: 2 });
  assert.equal(versionIn(call(rig, 'orders', { set: 'a' }, 2)), 2);
});

test('[SM-113] while memory is short, a command that lets a machine grow is rolled back', () => {
  const rig = rigOf({ orders: 1 });
  force(rig, { orders: 1 });
  versionIn(call(rig, 'orders', { set: 'a', length: 100 }));
  force(rig, {}, false);
  const copy = rig.restored(rig.snapshot());
  for (const one of [rig, copy]) {
    rejected(call(one, 'orders', { set: 'b', length: 100 }), 'state-full');
    versionIn(call(one, 'orders', { set: 'a', length: 50 }));
    versionIn(call(one, 'orders', { clear: 'a' }));
    force(one, {}, true);
    versionIn(call(one, 'orders', { set: 'b', length: 100 }));
  }
  assert.ok(copy.snapshot().equals(rig.snapshot()));
});

test('[SM-113] the leader says so at 90% of the memory, and takes it back at 80%', () => {
  const rig = rigOf({ orders: 1 });
  const { leaderSide } = rig.machine;
  leaderSide.elected(1000);
  const proposed = (time: number, stateShare: number): unknown => {
    const machines = rig.machine.machines.known;
    const cluster = { isAgreed: true, level: rig.machine.view.level, stateShare, machines };
    const bytes = leaderSide.due(time, cluster);
    if (bytes === undefined) return undefined;
    const { command } = decodeCommand(bytes);
    rig.do(command);
    return command.type === 'setMachines' ? command.mayGrow : undefined;
  };
  assert.equal(proposed(1000, 0), undefined, 'limits come first');
  assert.equal(proposed(1000, 0), true, 'it puts the machine in force');
  assert.deepEqual(
    [0.89, 0.9, 0.85, 0.81, 0.79, 0.85].map((share, i) => proposed(10_000 * (i + 1), share)),
    [undefined, false, undefined, undefined, true, undefined],
  );
});

test('[SM-118] while memory is short, no timer and no topic is added, and timers go on', () => {
  const rig = scriptedRig();
  run(rig, { emit: [['known', 1]], after: [[100, { note: 'grows', put: [['key', 'v']] }]] });
  force(rig, {}, false);
  const grows: readonly Script[] = [
    { after: [[100, {}]] },
    { emit: [['new', 1]] },
    { put: [['other', 'v']] },
    { note: 'more' },
  ];
  for (const script of grows) rejected(rig.do(commandOf(script)), 'state-full');
  run(rig, { emit: [['known', 2]] });
  rig.time += 100;
  rig.tick();
  assert.deepEqual(notesOf(rig), [`${rig.time} grows`]);
  assert.notEqual(rig.get('key'), undefined);
  force(rig, {}, true);
  for (const script of grows) run(rig, script);
});

test('[SM-110] a machine with an invalid name or version is not activated', () => {
  const rig = rigOf({ orders: 1 });
  for (const versions of [{ '': 1 }, { orders: 0 }])
    assert.equal(force(rig, versions).type, 'error');
});

test('[SM-211] the trial of a migration changes nothing, and its command lasts', () => {
  const counter = new DefinedHostedMachine({
    version: 2,
    state: () => ({ migrations: 0 }),
    migrate: { 2: (state) => void (state.migrations += 1) },
    apply(state, fails: boolean) {
      if (fails) throw new Error('as it was told');
      return state.migrations;
    },
  });
  const rig = new Rig({}, () => new Map([['m', counter]]));
  rig.raise({ withMachines: false });
  force(rig, { m: 1 });
  const send = (fails: boolean): RegistryResult =>
    rig.do({ type: 'machine', machine: 'm', needs: 1, body: encodeBody(fails, undefined) });
  const { leaderSide } = rig.machine;
  leaderSide.elected(rig.time);
  const cluster = { isAgreed: true, level: 4, stateShare: 0, machines: new Map([['m', 2]]) };
  // The first command of a new leader sets the limits.
  rig.applyBytes(leaderSide.due(rig.time, cluster)!);
  const due = leaderSide.due(rig.time, cluster)!;
  assert.equal(decodeCommand(due).command.type, 'migrateMachine');
  assert.equal(versionIn(send(false)), 0);
  rig.applyBytes(due);
  assert.equal(send(true).type, 'error');
  assert.equal(versionIn(send(false)), 1);
});

test('[SM-211] a migration that fails changes nothing, and one that is repeated runs once', () => {
  let fails = true;
  const migrate = (state: { migrations: number }): void => {
    state.migrations += 1;
    if (fails) throw new Error('as it was told');
  };
  const counter = new DefinedHostedMachine({
    version: 2,
    state: () => ({ migrations: 0 }),
    migrate: { 2: migrate },
    apply: ({ migrations }, _: Command, { version }) => [migrations, version],
  });
  const rig = new Rig({}, () => new Map([['m', counter]]));
  rig.raise({ withMachines: false });
  force(rig, { m: 1 });
  const migrated = (): unknown => {
    resultOf(rig.do({ type: 'migrateMachine', machine: 'm', version: 2 }), 'done');
    return versionIn(call(rig, 'm', {}));
  };
  assert.deepEqual(migrated(), [0, 1]);
  fails = false;
  assert.deepEqual(migrated(), [1, 2]);
  assert.deepEqual(migrated(), [1, 2]);
});
