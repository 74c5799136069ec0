/** The date in `apply`, timers with a date, and schedules. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import type { ScheduleOptions } from '../../src/machine/index.ts';
import { effectId, originOf } from '../../src/machine/effects/effect.ts';
import { CommandKind } from '../../src/machine/messages.ts';
import { GUEST, NODE } from '../../src/registry/index.ts';
import { rejected, resultOf, type Rig } from '../registry/rig.ts';
import {
  calendarRig,
  callsOf,
  deadLettersOf,
  runUntil,
  send,
  setClock,
  settle,
} from './support/calendar.ts';
import { commandOf, run, scriptedRig, type Script } from './support/scripted.ts';

const NOTE: Script = { notesCall: true };
/** The last level at which `apply` accepts a rule that never runs. */
const UNCHECKED = levelFor('runnableSchedules') - 1;
const BERLIN = { cron: '0 2 * * *', timeZone: 'Europe/Berlin' };

const duesOf = (rig: Rig): readonly string[] => callsOf(rig).map(({ due }) => due!.slice(5, 16));

function scheduled(
  date: string,
  when: string | ScheduleOptions,
  script = NOTE,
  level?: number,
): Rig {
  const rig = calendarRig(date, level);
  run(rig, { schedule: ['job', when, script] });
  settle(rig);
  return rig;
}

test('[SM-200] the date is the clock of the leader, and never goes back', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  run(rig, NOTE);
  setClock(rig, '2026-01-01T00:00:00Z');
  const copy = rig.restored(rig.snapshot());
  for (const replica of [rig, copy]) {
    run(replica, NOTE);
    setClock(replica, '2027-01-11T00:00:00Z');
    run(replica, NOTE);
    assert.deepEqual(
      callsOf(replica).map(({ date }) => date!.slice(0, 13)),
      ['2027-01-10T12', '2027-01-10T12', '2027-01-11T00'],
    );
  }
});

const resetDate = (rig: Rig, date: string) =>
  rig.do({ type: 'resetMachineDate', clientDate: Date.parse(date) });

test('[SM-213] a reset ends the wait of the date and of schedules, and keeps other dates', () => {
  const rig = scheduled('2027-01-10T12:00:00Z', BERLIN);
  setClock(rig, '2030-06-01T12:00:00Z');
  rig.tick();
  settle(rig);
  run(rig, { at: [Date.parse('2030-07-01T00:00:00Z'), NOTE] });
  setClock(rig, '2027-01-11T12:00:00Z');
  runUntil(rig, '2027-01-12T12:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-11T01:00']);
  resultOf(resetDate(rig, '2027-01-12T12:00:30Z'), 'done');
  const copy = rig.restored(rig.snapshot());
  copy.machine.leaderSide.elected(copy.time);
  for (const replica of [rig, copy]) {
    runUntil(replica, '2027-01-14T12:00:00Z');
    assert.deepEqual(
      callsOf(replica).map(({ date }) => date!.slice(0, 13)),
      ['2030-06-01T12', '2027-01-13T01', '2027-01-14T01'],
    );
  }
});

test('[SM-213] a reset has a postponed timer tried at once, and a run at its date', () => {
  const growing = { ...NOTE, after: [[1e9, NOTE]] } satisfies Script;
  const rig = scheduled('2027-01-10T12:00:00Z', BERLIN, growing);
  run(rig, { at: [Date.parse('2027-01-10T13:00:00Z'), growing] });
  rig.do({ type: 'changeLimits', limits: { maxMachineTimers: 1 } });
  setClock(rig, '2030-06-01T12:00:00Z');
  rig.tick();
  setClock(rig, '2027-01-10T14:00:00Z');
  rig.do({ type: 'changeLimits', limits: { maxMachineTimers: 100 } });
  runUntil(rig, '2027-01-10T15:00:00Z');
  assert.deepEqual(duesOf(rig), []);
  resultOf(resetDate(rig, '2027-01-10T15:00:00Z'), 'done');
  settle(rig);
  runUntil(rig, '2027-01-10T16:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-10T13:00']);
  runUntil(rig, '2027-01-11T12:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-10T13:00', '01-11T01:00']);
});

test('[SM-213] a reset never moves the date forward', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  run(rig, NOTE);
  setClock(rig, '2027-01-12T12:00:00Z');
  resultOf(resetDate(rig, '2027-01-12T12:01:00Z'), 'done');
  setClock(rig, '2027-01-11T12:00:00Z');
  run(rig, NOTE);
  assert.equal(callsOf(rig).at(-1)!.date!.slice(0, 10), '2027-01-11');
});

test("[SM-213] a reset is rejected unless the client's clock confirms the leader's", () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  run(rig, NOTE);
  setClock(rig, '2020-01-01T00:00:00Z');
  for (const date of ['2027-01-10T12:00:00Z', '2019-12-31T23:58:00Z']) {
    assert.equal(resultOf(resetDate(rig, date), 'error').code, 'invalid-argument');
  }
  run(rig, NOTE);
  assert.equal(callsOf(rig).at(-1)!.date!.slice(0, 4), '2027');
});

test('[SM-201] a timer with a date fires then, also if cluster time stood still', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  const [id] = run(rig, { at: [Date.parse('2027-01-10T13:00:00Z'), NOTE] }).set;
  run(rig, { at: [Date.parse('2027-01-12T00:00:00Z'), NOTE] });
  runUntil(rig, '2027-01-10T12:59:59.999Z');
  assert.deepEqual(callsOf(rig), []);
  runUntil(rig, '2027-01-10T14:00:00Z');
  const date = '2027-01-10T13:00:00.000Z';
  assert.deepEqual(callsOf(rig), [{ date, type: 'timer', id, due: date }]);
  const copy = rig.restored(rig.snapshot());
  setClock(copy, '2027-01-13T00:00:00Z');
  copy.tick();
  assert.deepEqual(duesOf(copy), ['01-10T13:00', '01-12T00:00']);
});

test('[SM-201] a date or a delay that has passed means now, but not in the same entry', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  run(rig, { at: [Date.parse('2020-01-01T00:00:00Z'), NOTE], after: [[-1500.5, NOTE]] });
  rig.tick();
  assert.equal(callsOf(rig).length, 0);
  rig.time += 1;
  rig.tick();
  assert.equal(callsOf(rig).length, 2);
});

test('[SM-201] a timer with a date can be cancelled, and takes no seconds or delays', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  const { set } = run(rig, { at: [Date.parse('2027-01-10T13:00:00Z'), NOTE] });
  assert.deepEqual(run(rig, { cancel: [set[0]!, set[0]!] }).cancelled, [true, false]);
  runUntil(rig, '2027-01-11T00:00:00Z');
  assert.deepEqual(callsOf(rig), []);
  for (const date of [1_800_000_000, 5000, 1e20]) {
    assert.match(
      rejected(rig.do(commandOf({ at: [date, NOTE] })), 'invalid-command'),
      /ms since 1970/,
    );
  }
});

test('[SM-202] a schedule runs once a night when daylight saving begins and ends', () => {
  const spring = scheduled('2027-03-26T12:00:00Z', { ...BERLIN, cron: '30 2 * * *' });
  runUntil(spring, '2027-03-29T12:00:00Z');
  assert.deepEqual(duesOf(spring), ['03-27T01:30', '03-28T01:00', '03-29T00:30']);
  const autumn = scheduled('2027-10-29T12:00:00Z', BERLIN);
  runUntil(autumn, '2027-11-01T12:00:00Z');
  assert.deepEqual(duesOf(autumn), ['10-30T00:00', '10-31T00:00', '11-01T01:00']);
  assert.deepEqual(callsOf(autumn)[0], {
    date: '2027-10-30T00:00:00.000Z',
    type: 'schedule',
    name: 'job',
    due: '2027-10-30T00:00:00.000Z',
  });
});

/** The times of the runs in the night before `day`, in UTC. */
function night(cron: string, day: string): string {
  const rig = scheduled(`${day}T00:00:00+01:30`, { ...BERLIN, cron });
  runUntil(rig, `${day}T02:10:00Z`);
  return duesOf(rig)
    .map((due) => due.slice(6))
    .join();
}

test('[SM-202] daylight saving neither skips nor repeats a time of day in a list or range', () => {
  const [spring, autumn] = ['2027-03-28', '2027-10-31'];
  assert.equal(night('0 2,14 * * *', spring), '01:00');
  assert.equal(night('0 2,14 * * *', autumn), '00:00');
  assert.equal(night('0,30 2 * * *', spring), '01:00');
  assert.equal(night('0,30 2 * * *', autumn), '00:00,00:30');
  assert.equal(night('0 1-3 * * *', autumn), '23:00,00:00,02:00');
  assert.equal(night('0 * * * *', autumn), '23:00,00:00,01:00,02:00');
});

test('[SM-202] runs that an outage missed happen once, all, or not at all', () => {
  const expected = {
    once: ['01-11T01:00', '01-14T01:00'],
    all: ['01-11T01:00', '01-12T01:00', '01-13T01:00', '01-14T01:00'],
    skip: ['01-14T01:00'],
  };
  for (const missed of ['once', 'all', 'skip'] as const) {
    const rig = scheduled('2027-01-10T12:00:00Z', { ...BERLIN, missed });
    setClock(rig, '2027-01-13T12:00:00Z');
    rig.time += 1;
    runUntil(rig, '2027-01-14T12:00:00Z');
    assert.deepEqual(duesOf(rig), expected[missed], missed);
  }
});

test('[SM-202] a run that may be skipped takes place up to a minute late', () => {
  const runs = ['01:01:00.000', '01:01:00.001'].map((time) => {
    const rig = scheduled('2027-01-10T12:00:00Z', { ...BERLIN, missed: 'skip' });
    setClock(rig, `2027-01-11T${time}Z`);
    rig.tick();
    return duesOf(rig).length;
  });
  assert.deepEqual(runs, [1, 0]);
});

test('[SM-202] a schedule that is set again keeps its next run, unless its rule changes', () => {
  const rig = scheduled('2027-01-10T12:00:00Z', BERLIN);
  const { revision } = rig.machine.view;
  run(rig, { schedule: ['job', BERLIN, NOTE] });
  assert.equal(rig.machine.view.revision, revision);
  run(rig, { schedule: ['job', '0 18 * * *', NOTE] });
  runUntil(rig, '2027-01-11T12:00:00Z');
  run(rig, { unschedule: 'job' });
  runUntil(rig, '2027-01-20T12:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-10T18:00']);
});

test('[SM-202] a schedule takes a new command, also at the limit of timers', () => {
  const rig = scheduled('2027-01-10T12:00:00Z', BERLIN, { note: 'old' });
  rig.do({ type: 'changeLimits', limits: { maxMachineTimers: 1 } });
  run(rig, { schedule: ['job', BERLIN, NOTE] });
  runUntil(rig, '2027-01-11T12:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-11T01:00']);
});

test('[SM-202] a run can end its own schedule, and one that throws does not', () => {
  const ending = scheduled('2027-01-10T12:00:00Z', '@daily', { ...NOTE, unschedule: 'job' });
  runUntil(ending, '2027-01-13T12:00:00Z');
  assert.deepEqual(duesOf(ending), ['01-11T00:00']);
  const failing = scheduled('2027-01-10T12:00:00Z', '@daily', { fails: true });
  runUntil(failing, '2027-01-13T12:00:00Z');
  assert.deepEqual(
    deadLettersOf(failing).map(({ schedule, due }) => `${schedule} ${new Date(due!).getUTCDate()}`),
    ['job 11', 'job 12', 'job 13'],
  );
});

test('[SM-203] replicas take the dates of a schedule from the log, and compute none', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  run(rig, { schedule: ['job', BERLIN, NOTE] });
  const plan = (revision: number, due: string): unknown => {
    const one = { key: '\0cm\0@job', revision: revision as never, due: Date.parse(due), error: '' };
    return rig.do({ type: 'planSchedules', plans: [one] });
  };
  plan(rig.machine.view.revision - 1, '2027-01-10T13:00:00Z');
  plan(rig.machine.view.revision, '2027-01-10T14:00:00Z');
  runUntil(rig, '2027-01-10T20:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-10T14:00']);
});

test('[SM-203] a rule without a date is a dead letter, and a malformed one is rejected', () => {
  const wrong = [
    [{ ...BERLIN, timeZone: 'Europe/Berln' }, /time zone 'Europe\/Berln'/],
    ['0 0 30 2 *', /no date/],
    ['0 0 L-2 * *', /L-2/],
  ] as const;
  for (const [when, why] of wrong) {
    const rig = scheduled('2027-01-10T12:00:00Z', when, NOTE, UNCHECKED);
    assert.match(deadLettersOf(rig)[0]!.error!, why);
    assert.equal(rig.machine.view.machineSizes[0]!.timers, 0);
  }
  const rig = scriptedRig();
  for (const when of ['every night', '0 2 * *', '2027-01-01T00:00:00']) {
    const result = rig.do(commandOf({ schedule: ['job', when, NOTE] }));
    assert.match(rejected(result, 'invalid-command'), /five or six fields/);
  }
});

const MISSPELT = { ...BERLIN, timeZone: 'Europe/Berln' };

test('[SM-900] the old rule stays until the new one has a date', () => {
  const rig = scheduled('2027-01-10T12:00:00Z', BERLIN, NOTE, UNCHECKED);
  run(rig, { schedule: ['job', '0 0 30 2 *', NOTE] });
  run(rig, { schedule: ['job', MISSPELT, NOTE] });
  // The old rule is due before the leader has looked at the new one.
  setClock(rig, '2027-01-11T01:00:01Z');
  runUntil(rig, '2027-01-12T12:00:00Z');
  assert.match(deadLettersOf(rig)[0]!.error!, /Did you mean 'Europe\/Berlin'/);
  run(rig, { schedule: ['job', '0 18 * * *', NOTE] });
  runUntil(rig, '2027-01-13T12:00:00Z');
  assert.deepEqual(duesOf(rig), ['01-11T01:00', '01-12T01:00', '01-12T18:00']);
});

test('[SM-900] a retry of a failed rule replaces the rule that stayed, but no later one', () => {
  for (const [rule, due] of [
    [BERLIN, '01-10T18:00'],
    ['0 20 * * *', '01-10T20:00'],
  ] as const) {
    const rig = scheduled('2027-01-10T12:00:00Z', BERLIN);
    run(rig, { schedule: ['job', '0 18 * * *', NOTE] });
    const { revision } = rig.machine.view;
    const plan = { key: '\0cm\0@job', revision, due: 0, error: 'old time zone data' };
    rig.do({ type: 'planSchedules', plans: [plan] });
    run(rig, { schedule: ['job', rule, NOTE] });
    send(rig, CommandKind.retry, ['@job']);
    runUntil(rig, '2027-01-11T12:00:00Z');
    assert.deepEqual(duesOf(rig), [due]);
  }
});

test('[SM-901] `0/5` runs, and `apply` rejects a wrong field or another dialect', () => {
  const rig = scheduled('2027-01-10T12:00:00Z', '0/5 * * * *');
  for (const when of ['0 24 * * *', '0 9 * * MON-FIR', '@dayly', '0 2 * * ? *']) {
    const result = rig.do(commandOf({ schedule: ['job', when, NOTE] }));
    assert.match(rejected(result, 'invalid-command'), /Write '|0 to 23/);
  }
  runUntil(rig, '2027-01-10T12:11:00Z');
  assert.deepEqual(duesOf(rig), ['01-10T12:05', '01-10T12:10']);
});

function acknowledge(rig: Rig, due: string): void {
  const origin = originOf('', { type: 'schedule', name: 'job', due: Date.parse(due) })!;
  send(rig, CommandKind.acknowledgement, [effectId(origin, 0)]);
}

test('[SM-904] a run that meets effects of the last one runs, is skipped, or waits', () => {
  const expected = { allow: '01,02,03,04', skip: '01,04', wait: '01,02' };
  for (const overlap of ['allow', 'skip', 'wait'] as const) {
    const script = { ...NOTE, effect: 'mail' };
    const first = scheduled('2027-01-10T12:00:00Z', { cron: '* * * * *', overlap }, script);
    runUntil(first, '2027-01-10T12:01:30Z');
    // Neither a restore nor another rule forgets the last run.
    const rig = first.restored(first.snapshot());
    rig.machine.leaderSide.elected(rig.time);
    run(rig, { schedule: ['job', { cron: '0/1 * * * *', overlap }, script] });
    runUntil(rig, '2027-01-10T12:03:30Z');
    acknowledge(rig, '2027-01-10T12:01:00Z');
    runUntil(rig, '2027-01-10T12:04:30Z');
    assert.equal(
      duesOf(rig)
        .map((due) => due.slice(-2))
        .join(),
      expected[overlap],
    );
  }
});

test('[SM-200] the caller is a node only for the commands of a node', () => {
  const rig = calendarRig('2027-01-10T12:00:00Z');
  for (const login of [GUEST, NODE]) resultOf(rig.do(commandOf(NOTE), { login }), 'machine');
  assert.deepEqual(
    callsOf(rig).map(({ type }) => type),
    ['client', 'node'],
  );
});
