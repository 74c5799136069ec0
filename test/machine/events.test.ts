/** Events of state machines beside the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RegistryResult, TxnOp } from '../../src/registry/index.ts';
import { rejected, resultOf, type Rig } from '../registry/rig.ts';
import { commandOf, run, scriptedRig } from './support/scripted.ts';

/** The records of events from a revision on: revision, machine and topic, and their list. */
function eventsOf(rig: Rig, from = 1): unknown[] {
  return rig.events(from, '\0v', '\0w').flatMap(({ revision, events }) =>
    events.map(({ record: { key, value } }) => {
      const [machine, topic] = key.slice(2).split('\0');
      return [revision, machine, topic, JSON.parse(Buffer.from(value).toString())];
    }),
  );
}

test('[SM-90] the events of one command and topic are one record of its revision', () => {
  const rig = scriptedRig();
  const { revision } = rig.stats();
  run(rig, {
    emit: [
      ['', 1],
      ['é', { a: 'ü' }],
      ['', null],
    ],
    put: [['k', 'v']],
  });
  run(rig, { emit: [['', 'next']] }, 'n');
  rejected(rig.do(commandOf({ emit: [['', 2]], fails: true })), 'invalid-command');
  run(rig, { after: [[5, { emit: [['', 'of a timer']] }]] });
  rig.time += 5;
  rig.tick();
  const topic = Buffer.from('é').toString('latin1');
  assert.deepEqual(eventsOf(rig), [
    [revision + 1, 'm', '', [1, null]],
    [revision + 1, 'm', topic, [{ a: 'ü' }]],
    [revision + 1, 'm', undefined, [0, 1, 0]],
    [revision + 2, 'n', '', ['next']],
    [revision + 4, 'm', '', ['of a timer']],
  ]);
  assert.deepEqual(eventsOf(rig.restored(rig.snapshot())), eventsOf(rig));
});

test('[SM-90] events that no watch could receive are rejected', () => {
  const rig = scriptedRig();
  const long = 'x'.repeat(2 ** 20);
  const both = commandOf({
    emit: [
      ['', long],
      ['t', long],
    ],
  });
  assert.match(rejected(rig.do(both), 'too-large'), /events of \d+ bytes: .*maxValueBytes/);
  rejected(rig.do(commandOf({ emit: [['t'.repeat(5000), 1]] })), 'too-large');
  assert.deepEqual(eventsOf(rig), []);
});

test('[SM-90] the commands of one transaction share the records of their topics', () => {
  const rig = scriptedRig();
  const { revision } = rig.stats();
  const txn = (...success: TxnOp[]): RegistryResult =>
    rig.do({ type: 'txn', compares: [], success, failure: [] });
  const one = commandOf({ emit: [['', 1]], after: [[5, { emit: [['', 'a']] }]] });
  const other = commandOf({ emit: [['', 2]], after: [[5, { emit: [['', 'b']] }]] });
  resultOf(txn(one, other), 'txn');
  rejected(txn(one, commandOf({ fails: true })), 'invalid-command');
  rig.time += 5;
  rig.tick();
  assert.deepEqual(eventsOf(rig), [
    [revision + 1, 'm', '', [1, 2]],
    [revision + 2, 'm', '', ['a']],
    [revision + 3, 'm', '', ['b']],
  ]);
});
