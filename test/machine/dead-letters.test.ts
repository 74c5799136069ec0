/** Timers whose command is rejected, and effects that have used up their attempts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteStringToUtf8 } from '../../src/base/index.ts';
import { CommandKind, encodeMessage } from '../../src/machine/messages.ts';
import { rejected, textOf, type Rig } from '../registry/rig.ts';
import { calendarRig, callsOf, deadLettersOf, runUntil, send } from './support/calendar.ts';
import { notesOf, run } from './support/scripted.ts';

const START = '2027-01-10T12:00:00Z';
const minute = (count: number): string =>
  new Date(Date.parse(START) + count * 60_000).toISOString();

function countsOf(rig: Rig): readonly number[] {
  const { timers, effects, deadLetters } = rig.machine.view.machineSizes[0]!;
  return [timers, effects, deadLetters];
}

test('[SM-204] a timer that throws is a dead letter, and runs once when it is retried', () => {
  const rig = calendarRig(START);
  const [id] = run(rig, { after: [[100, { isBroken: true, notesCall: true }]] }).set;
  runUntil(rig, minute(1));
  const [letter] = deadLettersOf(rig.restored(rig.snapshot()));
  assert.match(byteStringToUtf8(letter!.error!), /größer als erlaubt/);
  assert.deepEqual([letter!.id, letter!.attempts, countsOf(rig)], [id, 1, [0, 0, 1]]);
  assert.equal(send(rig, CommandKind.retry, [id]), 1);
  runUntil(rig, minute(2));
  assert.deepEqual(countsOf(rig), [0, 0, 1], 'it has failed again');
  rig.put('repaired', '');
  assert.equal(send(rig, CommandKind.retry, [id, id, 'other']), 1);
  runUntil(rig, minute(3));
  assert.deepEqual([callsOf(rig).map((call) => call['id']), countsOf(rig)], [[id], [0, 0, 0]]);
});

test('[SM-204] a dead letter can be discarded, and goes with its machine', () => {
  const rig = calendarRig(START);
  const fails = [1, { fails: true }] as const;
  const { set } = run(rig, { after: [fails, fails], schedule: ['s', '@daily', {}] });
  runUntil(rig, minute(1));
  assert.equal(send(rig, CommandKind.discard, [set[0]]), 1);
  assert.deepEqual(countsOf(rig), [1, 0, 1]);
  rig.do({ type: 'dropMachine', machine: 'm' });
  assert.deepEqual(deadLettersOf(rig), []);
  assert.equal(rig.machine.leaderSide.nextDueAt, Infinity);
});

const put = (value: string) => [1, { put: [['k', value]], note: value }] as const;

test('[SM-205] a timer waits for a lock of someone else, and can be cancelled meanwhile', () => {
  const rig = calendarRig(START);
  const session = rig.open(3_600_000);
  const token = rig.token('k', session);
  const { set } = run(rig, { after: [put('kept'), put('cancelled')] });
  runUntil(rig, minute(1));
  assert.deepEqual([notesOf(rig), countsOf(rig)], [[], [2, 0, 0]]);
  assert.deepEqual(run(rig, { cancel: [set[1]!] }).cancelled, [true]);
  rig.unlock('k', session, token);
  runUntil(rig, minute(1.05));
  assert.deepEqual(
    [textOf(rig.get('k')), notesOf(rig).length, countsOf(rig)],
    ['kept', 1, [0, 0, 0]],
  );
});

test('[SM-205] timers and schedules wait for space in their machine', () => {
  const rig = calendarRig(START);
  run(rig, { after: [[1, { note: 'timer' }]], schedule: ['s', '1 12 * * *', { note: 'run' }] });
  rig.do({ type: 'changeLimits', limits: { maxMachineBytes: 1 } });
  runUntil(rig, minute(3));
  assert.deepEqual([notesOf(rig), countsOf(rig)], [[], [2, 0, 0]]);
  rig.do({ type: 'changeLimits', limits: { maxMachineBytes: 1000 } });
  runUntil(rig, minute(5));
  assert.deepEqual([notesOf(rig).length, countsOf(rig)], [2, [1, 0, 0]]);
});

test('[SM-205] at the limit of dead letters a timer stays, and no dead letter is dropped', () => {
  const rig = calendarRig(START);
  rig.do({ type: 'changeLimits', limits: { maxMachineTimers: 3 } });
  for (let i = 1; i <= 5; i++) {
    run(rig, { after: [[1, { fails: true }]] });
    runUntil(rig, minute(i / 10));
  }
  assert.deepEqual(countsOf(rig), [2, 0, 3]);
  send(
    rig,
    CommandKind.discard,
    deadLettersOf(rig).map(({ id }) => id),
  );
  runUntil(rig, minute(1));
  assert.deepEqual(countsOf(rig), [0, 0, 2]);
});

test('[SM-206] an effect keeps its attempts in snapshots, and its id as a dead letter', () => {
  const first = calendarRig(START);
  run(first, { effect: 'mail' });
  const id = `${first.index}/0`;
  send(first, CommandKind.failures, [{ id, attempts: 2, error: 'no route', isLast: false }]);
  const rig = first.restored(first.snapshot());
  assert.equal(rig.machine.view.machineSizes[0]!.oldestEffectDate, Date.parse(START));
  assert.deepEqual(rig.machine.view.machineSizes, first.machine.view.machineSizes);
  send(rig, CommandKind.failures, [{ id, attempts: 3, error: 'no route', isLast: true }]);
  assert.deepEqual([deadLettersOf(rig)[0]!.id, countsOf(rig)], [id, [0, 0, 1]]);
  send(rig, CommandKind.retry, [id]);
  assert.deepEqual(countsOf(rig), [0, 1, 0]);
  send(rig, CommandKind.acknowledgement, [id]);
  assert.deepEqual([countsOf(rig), rig.machine.view.machineSizes[0]!.bytes], [[0, 0, 0], 0]);
});

test('[SM-902] a refund undoes only the last call, and counts leave nothing behind', () => {
  const rig = calendarRig(START);
  run(rig, { effect: 'mail' });
  const id = `${rig.index}/0`;
  const bytes = (): number => rig.machine.view.machineSizes[0]!.bytes;
  const before = bytes();
  const isCounted = [1, -1, -1, 2, 1, -1, -2, -1].map((call) => {
    send(rig, CommandKind.calls, [
      [id, call],
      ['unknown', 1],
    ]);
    return bytes() > before;
  });
  assert.deepEqual(isCounted, [true, false, false, true, true, true, true, false]);
  const body = encodeMessage(CommandKind.calls, [[id, 'one']]);
  rejected(rig.do({ type: 'machine', machine: 'm', needs: 1, body }), 'invalid-command');
});

test('[SM-206] a low maxTxnOps does not block batches of failures, retries and discards', () => {
  const rig = calendarRig(START);
  rig.do({ type: 'changeLimits', limits: { maxTxnOps: 2 } });
  const failures = Array.from({ length: 5 }, () => {
    run(rig, { effect: 'mail', after: [[1, { fails: true }]] });
    return { id: `${rig.index}/0`, attempts: 1, error: 'no route', isLast: true };
  });
  send(rig, CommandKind.failures, failures);
  runUntil(rig, minute(1));
  const ids = deadLettersOf(rig).map(({ id }) => id);
  assert.equal(send(rig, CommandKind.retry, ids), 10);
  runUntil(rig, minute(2));
  assert.equal(send(rig, CommandKind.discard, ids), 5);
  assert.deepEqual(countsOf(rig), [0, 5, 0]);
});

test('[SM-206] nodes check reports of failures and lists of dead letters', () => {
  const rig = calendarRig(START);
  const failure = { id: '1/0', attempts: 1, error: '', isLast: true };
  const wrong = [
    [CommandKind.failures, [null]],
    [CommandKind.failures, [{ ...failure, attempts: -1 }]],
    [CommandKind.failures, [{ ...failure, error: 'e'.repeat(501) }]],
    [CommandKind.retry, 'all'],
    [CommandKind.discard, Array<string>(101).fill('x')],
  ] as const;
  for (const [kind, value] of wrong) {
    const body = encodeMessage(kind, value);
    const result = rig.do({ type: 'machine', machine: 'm', needs: 1, body });
    assert.match(rejected(result, 'invalid-command'), /expected at most 100/);
  }
});
