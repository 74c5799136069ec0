/** The check of a schedule's rule at the caller. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cron } from 'croner';
import { cronDefect } from '../../src/client/schedules/cron-syntax.ts';
import { checkSchedule, type ScheduleOptions } from '../../src/machine/index.ts';

function rejects(when: string | ScheduleOptions, part: string): void {
  assert.throws(
    () => checkSchedule(when),
    (error: Error & { code: string }) => {
      assert.equal(error.code, 'invalid-argument');
      assert.ok(error.message.includes(part), `${error.message} lacks ${part}`);
      return true;
    },
  );
}

test('[SM-901] another dialect, or a misspelt rule, is rejected with its translation', () => {
  const translations = {
    '0 2 * * ? *': '0 2 * * *',
    'cron(0 18 ? * MON-FRI *)': '0 18 * * MON-FRI',
    '0/15 8 ? * 2-6 *': '0/15 8 * * MON-FRI',
    '15 10 ? * 6L 2030-2032': '15 10 * * FRI#L',
    '0 0 2 ? * 2#1 *': '0 0 2 * * MON#1',
    '0 0 2 ? * 2': '0 0 2 * * MON',
    '0 0 2 * * 2 2030': '0 0 2 * * 2',
    '0 2 * * * 2030': '0 2 * * *',
    'H H H * *': '0 0 1 * *',
    'H/15 H(9-16)/2 * * THU': '*/15 9-16/2 * * THU',
    'H(10-29) 2 * * *': '10 2 * * *',
    '@every 5m': '*/5 * * * *',
    '@every 10s': '*/10 * * * * *',
    'rate(1 hour)': '0 * * * *',
    'rate(1 day)': '0 0 * * *',
    '*-*-* 02:00:00': '0 2 * * *',
    'OnCalendar=Mon..Fri 09:30': '30 9 * * MON-FRI',
    'Sat *-*-1..7 18:00:05': '5 0 18 1-7 * +SAT',
    '*:0/15': '0/15 * * * *',
    daily: '@daily',
    '@dayly': '@daily',
    '0 9 * * MON-FIR': '0 9 * * MON-FRI',
    '0 9 * * monday': '0 9 * * MON',
    '0 9 1 JUNE *': '0 9 1 JUN *',
  };
  for (const [given, meant] of Object.entries(translations)) {
    rejects(given, `Write '${meant}'`);
    assert.equal(checkSchedule(meant).cron, meant);
  }
  rejects('CRON_TZ=Asia/Tokyo 0 2 * * *', "{ cron: '0 2 * * *', timeZone: 'Asia/Tokyo' }");
});

test('[SM-901] a rule without a translation is rejected with its defect', () => {
  for (const cron of ['@every 7m', '@every 500ms', '@every 1h30m', '@reboot', '', '0 2 * *']) {
    rejects(cron, 'five or six fields');
  }
  rejects('0 24 * * *', "the hour of '0 24 * * *' is 0 to 23, not '24'");
  rejects('*/90 * * * *', 'no step of 90: a step counts within its field');
  rejects('0 22-2 * * *', 'backward range 22-2');
  rejects('0 0 30 2 *', 'no date');
  for (const timeZone of ['Europe/Berln', 'berlin', 'Germany/Berlin']) {
    rejects({ cron: '@daily', timeZone }, "Did you mean 'Europe/Berlin'?");
  }
  rejects({ cron: '@daily', timezone: 'UTC' } as never, "did you mean 'timeZone'?");
  rejects(undefined as never, 'takes an object');
});

test('[SM-901] `apply` accepts every field that Croner does', () => {
  const values = '* ? 0 1 07 7 12 23 31 59 L l LW 15W 5L FRIL jul DEC sun SAT wed 5#2 MON#L'.split(
    ' ',
  );
  const ranges = values.flatMap((from) => values.map((to) => `${from}-${to}`));
  const fields = [...values, ...ranges].flatMap((one) => [one, `${one}/7`, `+${one}`, `1,${one}`]);
  for (const field of [...fields, '*/8', '*/12', '*/24', '*/31', '*/60']) {
    for (let i = 0; i < 5; i++) {
      const cron = ['*', '*', '*', '*', '*'].with(i, field).join(' ');
      if (cronDefect(cron) === undefined) continue;
      assert.throws(() => new Cron(cron, { sloppyRanges: true }), cron);
    }
  }
});
