/** Dropping a state machine, in the log of the registry without nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '../../src/base/index.ts';
import {
  decodeCommand,
  encodeCommand,
  RegistryStateMachine,
  SnapshotImage,
  type HostedMachine,
  type RegistryResult,
} from '../../src/registry/index.ts';
import { BARE_HEADER } from '../../src/registry/schema/codec/command.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { Reports } from '../../src/machine/effects/reports.ts';
import { rejected, restore, resultOf, Rig, textOf } from '../registry/rig.ts';
import { commandOf, notesOf, run, scriptedRig } from './support/scripted.ts';

function drop(rig: Rig, machine = 'm'): RegistryResult {
  return rig.do({ type: 'dropMachine', machine });
}

/** Both machines have notes, events, a timer and a key. */
function filledRig(): Rig {
  const rig = scriptedRig();
  for (const name of ['m', 'n']) {
    const later = { note: 'later', put: [['late', name]] } as const;
    const events = [['', 1] as const, ['topic', 2] as const];
    run(rig, { note: name, put: [[name, 'kept']], emit: events, after: [[100, later]] }, name);
  }
  return rig;
}

/** The reserved keys of a machine. */
function recordsOf(rig: Rig, machine: string): readonly string[] {
  return rig.keys().filter((key) => key.startsWith('\0') && key.includes(machine));
}

test('[SM-101] a machine is dropped with all that it has, and its keys stay', () => {
  const rig = filledRig();
  const empty = scriptedRig();
  const { revision } = rig.machine.view;
  assert.equal(recordsOf(rig, 'm').length, 3);
  const done = resultOf(drop(rig), 'done');
  assert.equal(done.revision, revision + 1, 'in one revision');
  assert.deepEqual(recordsOf(rig, 'm'), ['\0Dm']);
  assert.equal(textOf(rig.get('m')), 'kept');
  rig.time += 1_000;
  rig.tick();
  assert.equal(textOf(rig.get('late')), 'n', 'the timer of the other one has fired');
  assert.deepEqual(notesOf(rig, 'n'), ['1000 n', '2000 later']);
  drop(rig, 'n');
  assert.equal(rig.machine.view.machineOf('m')!.bytes, empty.machine.view.machineOf('m')!.bytes);
  assert.deepEqual(rig.machine.view.machineSizes, []);
});

test('[SM-101] a call to a dropped machine says that a new one needs another name', () => {
  const rig = filledRig();
  drop(rig);
  const rule = /^machine "m" was dropped\. A new machine needs another name$/;
  const txn = { type: 'txn', compares: [], success: [commandOf({})], failure: [] } as const;
  for (const command of [commandOf({}), txn]) {
    assert.match(rejected(rig.do(command), 'no-such-machine'), rule);
  }
  assert.match(rejected(drop(rig), 'no-such-machine'), rule);
  const asked = rig.ask({ type: 'machine', machine: 'm', body: new Uint8Array(0) });
  assert.match(rejected(asked, 'no-such-machine'), rule);
  assert.match(rejected(drop(rig, 'x'), 'no-such-machine'), /^this cluster has no machine "x"/);
  run(rig, { note: 'goes on' }, 'n');
});

test('[SM-101] a drop with many timers goes in steps, and a snapshot before it stays whole', () => {
  const rig = scriptedRig();
  for (let i = 0; i < 10; i++) {
    run(rig, { note: 'x'.repeat(9_000), after: Array.from({ length: 100 }, () => [1e6, {}]) });
  }
  const chunks = rig.machine.snapshotChunks();
  const read = [chunks.next().value!];
  const command = encodeCommand(BARE_HEADER, { type: 'dropMachine', machine: 'm' });
  const context = { index: ++rig.index, term: 1, time: rig.time };
  const steps = rig.machine.applyInSteps(command, context, true);
  assert.ok(!(steps instanceof Uint8Array));
  let count = 0;
  while (steps.next().done !== true) count++;
  assert.ok(count > 1_000);
  const before = rig.restored(Buffer.concat([...read, ...chunks]));
  assert.equal(notesOf(before).length, 10);
  assert.deepEqual(drop(before).type, 'done');
  assert.deepEqual(before.keys(), rig.keys());
});

test('[SM-102] no leader reactivates a dropped machine, even after a restore', () => {
  const rig = filledRig();
  drop(rig);
  const seed = new SnapshotImage();
  seed.push(rig.snapshot());
  seed.finish();
  const bootstrapped = rig.restored(Buffer.concat([...seed.seed(rig.index, 100).chunks()]));
  for (const one of [rig, rig.restored(rig.snapshot()), bootstrapped]) {
    const { leaderSide, machines } = one.machine;
    const view = { isAgreed: true, level: one.machine.view.level, machines: machines.known };
    const proposed = leaderSide.opening(view).map((bytes) => decodeCommand(bytes).command.type);
    assert.ok(!proposed.includes('setMachines'));
    // A leader that had not applied the drop yet may have proposed this.
    one.do({ type: 'setMachines', versions: machines.known, mayGrow: true });
    rejected(one.do(commandOf({})), 'no-such-machine');
    run(one, { note: 'goes on' }, 'n');
  }
});

function idleMachine(): HostedMachine {
  return new DefinedHostedMachine({ state: () => ({}), apply: () => 0 });
}

test('[SM-102] the leader leaves a dropped machine alone while another one waits', () => {
  const rig = new Rig({}, () => new Map(['m', 'n'].map((name) => [name, idleMachine()])));
  rig.raise({ withMachines: false });
  const machines = new Map([['m', 1]]);
  const view = { isAgreed: true, level: rig.machine.view.level, machines };
  const { leaderSide } = rig.machine;
  assert.equal(leaderSide.opening(view).length, 2, 'limits and a machine');
  rig.do({ type: 'setMachines', versions: machines, mayGrow: true });
  drop(rig);
  assert.equal(leaderSide.opening(view).length, 1, 'limits');
});

test('[SM-102] replicas with and without a dropped machine have the same state', () => {
  const rig = filledRig();
  drop(rig, 'm');
  drop(rig, 'n');
  const snapshot = rig.snapshot();
  const without = new RegistryStateMachine();
  restore(without, [snapshot]);
  assert.ok(Buffer.concat([...without.snapshotChunks()]).equals(snapshot));
  const context = { index: rig.index + 1, term: 1, time: rig.time };
  const command = encodeCommand({ ...BARE_HEADER, node: 'a' }, commandOf({}));
  assert.deepEqual(without.apply(command, context), rig.applyBytes(command));
  assert.equal(without.snapshotBytes, rig.machine.snapshotBytes);
});

test('[SM-105] the effects of a dropped machine are not acknowledged again and again', async () => {
  let calls = 0;
  const done = new Reports(() => {
    calls++;
    return Promise.reject(new HoldfastError('no-such-machine', 'it was dropped'));
  }, 10);
  done.add('1/0', '1/0');
  await sleep(200);
  assert.equal(calls, 1);
});

test('[SM-101] a replica is no longer suspect once the machine that differed is dropped', () => {
  const rig = scriptedRig();
  run(rig, { note: 'a' });
  rig.do({
    type: 'checkMachines',
    machines: [{ machine: 'm', indexes: [rig.index], digests: [2] }],
  });
  assert.equal(rig.machine.isSuspect, true);
  drop(rig);
  assert.equal(rig.machine.isSuspect, false);
});

test('[SM-856] a drop leaves a replica suspect if its revisions may differ', () => {
  const rig = scriptedRig();
  run(rig, { put: [['k', '']] });
  const machines = [{ machine: 'm', indexes: [rig.index], digests: [2] }];
  rig.do({ type: 'checkMachines', machines });
  drop(rig);
  assert.equal(rig.restored(rig.snapshot()).machine.isSuspect, true);
});
