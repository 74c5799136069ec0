/** Quotas count the keys that machines change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { ofType } from '../../src/machine/index.ts';
import { encodeCommand } from '../../src/machine/messages.ts';
import type { HostedMachine, Revision, TxnOp } from '../../src/registry/index.ts';
import { bytes, rejected, resultOf, Rig } from '../registry/rig.ts';
import { commandTo, rigWith } from './keys-machine.ts';
import { commandOf, notesOf, run, scriptedRig } from './support/scripted.ts';

function limitOne(rig: Rig): void {
  const quota = { prefix: 'open/', maxKeys: 1, maxBytes: 0 };
  resultOf(rig.do({ type: 'putQuota', at: 0 as Revision, quota }), 'rights');
}

test('[SM-134] a transaction counts the keys of machines with its own', () => {
  const rig = rigWith();
  limitOne(rig);
  const put = { type: 'put', key: 'open/a', value: bytes(''), ttlMs: 0, ephemeral: false } as const;
  const call = commandTo('m', [['put', 'open/b', '1']]);
  const txn = (...success: readonly TxnOp[]) =>
    rig.do({ type: 'txn', compares: [], success, failure: [] });
  rejected(txn(put, call), 'state-full');
  resultOf(txn(call), 'txn');
});

test('[SM-134] a machine keeps to quotas, and only its timers go beyond them', () => {
  const rig = scriptedRig();
  limitOne(rig);
  run(rig, { put: [['open/a', '1']], after: [[100, { put: [['open/b', '1']] }]] });
  rejected(rig.do(commandOf({ put: [['open/c', '1']], note: 'c' })), 'state-full');
  assert.deepEqual(notesOf(rig), []);
  rig.time += 100;
  rig.tick();
  assert.equal(rig.machine.view.use.quotas.all()[0]!.keys, 2);
});

/** A short command makes it store a long value in one of three ways. */
function growing(): HostedMachine {
  return new DefinedHostedMachine({
    writes: [''],
    event: ofType<string>(),
    state: () => ({}),
    apply(_, [way, length]: readonly [string, number], { keys, emit, after }) {
      const value = 'x'.repeat(length);
      if (way === 'key') keys.put('key', value);
      else if (way === 'event') emit('topic', value);
      else after(100, [value, 0]);
    },
  });
}

test('[SRV-60] keys, events and timers of a machine count against the memory limit', () => {
  for (const way of ['key', 'event', 'timer']) {
    const rig = new Rig({}, () => new Map([['m', growing()]]));
    rig.raise();
    rig.do({ type: 'setMemoryLimit', limit: { heapBytes: 150_000, totalBytes: 150_000 } });
    const grow = (length: number) =>
      rig.do({
        type: 'machine',
        machine: 'm',
        needs: 1,
        body: encodeCommand([way, length], undefined),
      });
    resultOf(grow(10), 'machine');
    rejected(grow(200_000), 'state-full');
  }
});
