/** `apply` has its own check of rules, which must agree with the leader's Croner and `Intl`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { cronDefect } from '../../src/client/schedules/cron-syntax.ts';
import { nextRun, scheduleRule } from '../../src/client/schedules/schedules.ts';
import { checkRunnable } from '../../src/machine/runnable-rule.ts';

function passes(check: () => unknown): boolean {
  try {
    check();
    return true;
  } catch {
    return false;
  }
}

const accepts = (cron: string, timeZone = 'UTC'): boolean =>
  passes(() => checkRunnable(scheduleRule({ cron, timeZone }, NEWEST_LEVEL)));

function assertAgrees(cron: string): void {
  const runs = passes(() => nextRun(cron, 'UTC', 0));
  assert.equal(accepts(cron), runs, cron);
}

test('[SM-906] time zones are known in any case, and by their older names', () => {
  const known = ['UTC', 'utc', 'Asia/Kolkata', 'Asia/Calcutta', 'Etc/GMT+5', 'US/Eastern', 'PST'];
  const isCovered = process.versions['tz']! <= '2025c';
  for (const zone of [...known, ...(isCovered ? Intl.supportedValuesOf('timeZone') : [])]) {
    assert.ok(accepts('@daily', zone), zone);
  }
  for (const zone of ['Berlin', 'Germany/Berlin', 'Europe', 'CEST', 'UTC+1', 'constructor']) {
    assert.ok(!accepts('@daily', zone), zone);
  }
});

test('[SM-906] a field is accepted if the leader can read it', () => {
  const forms = `* ? */2 ?/2 /2 2/2 2-4/2 2-4 *-4 2- -2 2,,3 2, *,2 2-3-4 2/2/2 2/ ** L LW W 2W 2L
    L2 L-2 L,2 2W,3 2-4W L/2 2#2 2#L 2#0 2#6 2# 2-4#2 2-4L *#2 2#2,3#1 +2 +* 2,+3 2_ lw 2#l 02
    MON MONL MON#L JAN JAN-MAR/2 2MON 1-0 0-0 WED-0 SUN-0 1-7 MON-SUN`;
  for (const form of forms.split(/\s+/)) {
    for (let field = 0; field < 6; field++) {
      const cron = '0 0 0 * * *'.split(' ').with(field, form).join(' ');
      // Croner also reads some rules of other dialects, which are rejected.
      if (cronDefect(cron) === undefined) assertAgrees(cron);
    }
  }
});

test('[SM-906] a day is accepted if one of its months has it', () => {
  for (const day of ['29', '30', '31', '30-31', '31,1', '31W', '31,L']) {
    for (const month of ['2', 'feb,APR', '2-3', '4-6/2', '2/7', '2/6', '*/3', '11']) {
      for (const weekday of ['*', '1', '+1']) assertAgrees(`0 0 ${day} ${month} ${weekday}`);
    }
  }
});
