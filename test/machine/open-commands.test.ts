/** What replicas must agree on although they cannot see it in each other's snapshots. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { StateMap } from '../../src/machine/index.ts';
import { encodeCommand as encodeBody } from '../../src/machine/messages.ts';
import {
  encodeCommand,
  type HostedMachine,
  type MachineCommand,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { rejected, resultOf, Rig } from '../registry/rig.ts';
import { notesOf, run, scriptedRig } from './support/scripted.ts';

const commandTo = (body: unknown): MachineCommand => {
  return { type: 'machine', machine: 'm', needs: 1, body: encodeBody(body, undefined) };
};
const only = (hosted: () => HostedMachine) => (): ReadonlyMap<string, HostedMachine> =>
  new Map([['m', hosted()]]);

const apply = (state: { text: string }, text: string): void => {
  state.text = text;
};
const first = (): HostedMachine => new DefinedHostedMachine({ state: () => ({ text: '' }), apply });
/** The next version of it, with further properties. */
const second = (): HostedMachine =>
  new DefinedHostedMachine({
    version: 2,
    state: () => ({ text: '', added: 'later', more: new StateMap() }),
    apply,
  });

test('[SM-60] the limit is the same for replicas with an older and a newer version', () => {
  const rigs = [first, second].map((hosted) => {
    const rig = new Rig({}, only(hosted));
    rig.raise({ withMachines: false });
    rig.do({ type: 'setMachines', versions: new Map([['m', 1]]), mayGrow: true });
    rig.do({ type: 'changeLimits', limits: { maxMachineBytes: 100 } });
    return rig;
  });
  for (const rig of rigs) {
    resultOf(rig.do(commandTo('x'.repeat(100))), 'machine');
    rejected(rig.do(commandTo('x'.repeat(101))), 'state-full');
  }
  assert.equal(rigs[0]!.machine.snapshotBytes, rigs[1]!.machine.snapshotBytes);
});

test('[SM-60] a value that a transaction changes and puts back counts as before', () => {
  const rig = new Rig({}, only(first));
  rig.raise();
  rig.do(commandTo('a'));
  const { snapshotBytes } = rig.machine;
  const success = ['x'.repeat(1000), 'a'].map(commandTo);
  resultOf(rig.do({ type: 'txn', compares: [], success, failure: [] }), 'txn');
  assert.ok(rig.machine.snapshotBytes < snapshotBytes + 500);
  assert.equal(rig.restored(rig.snapshot()).machine.snapshotBytes, rig.machine.snapshotBytes);
});

for (const isRejected of [false, true]) {
  const end = isRejected ? 'is rejected' : 'is kept';
  test(`[SM-6] [SM-80] no command takes part in a transaction under way that ${end}`, () => {
    let leaked = { map: new StateMap<string, number>(), count: 0 };
    const hosted = new DefinedHostedMachine({
      state: () => ({ map: new StateMap<string, number>(), count: 0 }),
      apply(state, _: string, { effect }) {
        leaked = state;
        effect(state.count++);
      },
    });
    const rig = new Rig({}, () => new Map([['m', hosted]]));
    rig.raise();
    for (let i = 0; i < 3000; i++) rig.put(`k${i}`, '');
    const range: TxnOp = { type: 'deleteRange', start: 'k', end: 'l' };
    const success = [commandTo(''), range, ...(isRejected ? [{ ...commandTo(''), needs: 9 }] : [])];
    const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };
    const command = encodeCommand(header, { type: 'txn', compares: [], success, failure: [] });
    const context = { index: rig.index + 1, term: 1, time: rig.time };
    const steps = rig.machine.applyInSteps(command, context, true);
    assert.ok(!(steps instanceof Uint8Array), 'it takes several turns');
    while (leaked.count === 0) assert.equal(steps.next().done, false);
    assert.throws(() => leaked.map.set('late', 1), /only `apply` may change the state/);
    assert.throws(() => (leaked.count = 7), /only `apply` may change the state/);
    const later: unknown[] = [];
    assert.deepEqual(hosted.stored.follow((made) => later.push(...made)).next().done, true);
    while (steps.next().done !== true);
    assert.equal(later.length, isRejected ? 0 : 1);
    assert.equal(leaked.count, isRejected ? 0 : 1);
  });
}

test('[SM-10] an effect that was rejected takes no number, as in release 0.2.0', () => {
  const hosted = new DefinedHostedMachine({
    state: () => ({ sum: 0 }),
    apply(_, by: number, { effect }) {
      assert.throws(() => effect(undefined));
      effect(by);
    },
  });
  const rig = new Rig({}, () => new Map([['m', hosted]]));
  rig.raise();
  const made: unknown[] = [];
  hosted.stored.follow((effects) => made.push(...effects.map(({ number }) => number)));
  rig.do(commandTo(1));
  assert.deepEqual(made, [0]);
});

test('[SM-93] a timer that is due runs its command, though a machine has named its record', () => {
  const rig = scriptedRig();
  // More than those that fire before the next command.
  const after = Array.from({ length: 20 }, () => [10, { note: 'fired' }] as const);
  const { set } = run(rig, { after });
  rig.time += 10;
  rejected(
    rig.do({
      type: 'machine',
      machine: 'm',
      needs: 1,
      body: encodeBody({ put: [[`\0wm\0${set.at(-1)!}`, '']] }, undefined),
    }),
    'invalid-key',
  );
  rig.tick();
  assert.equal(notesOf(rig).length, 20);
});

test('[NODE-79] a replica that lacks stack for a command stops, and names the machine', () => {
  const deeper = (by: number): number => deeper(by + 1) + 1;
  const endless = (): HostedMachine =>
    new DefinedHostedMachine({ state: () => ({ sum: 0 }), apply: (_, by: number) => deeper(by) });
  const rig = new Rig({}, only(endless));
  rig.raise();
  assert.throws(() => rig.do(commandTo(1)), {
    code: 'internal',
    message: 'machine "m" threw: Maximum call stack size exceeded',
  });
});
