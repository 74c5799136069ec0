/** Each kind of new job against what its key may have already. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planAdd, type AddPlan, type AddRequest, type KeyedJobs } from '../../src/jobs/add.ts';
import { Lane, type Job } from '../../src/jobs/state.ts';

const NOW = 100;
const HOURLY = { cron: '0 * * * *', timeZone: 'UTC' };

/** The plan does not read a job's key, which here names the job in the tables. */
function job(key: string, lane: Lane, more: Partial<Job> = {}): Job {
  const counts = { number: 1, attempt: 0, lost: 0, bytes: 0, token: 0 };
  return { queue: 'q', key, lane, at: 50, due: 50, ...counts, ...more };
}

function ruled(more: Partial<Job> = {}): KeyedJobs {
  return { ruled: job('rule', Lane.planned, { rule: HOURLY, ...more }), ruledData: 'old' };
}

function replacement(more: Partial<AddRequest['job']> = {}): AddRequest {
  return { job: { queue: 'q', due: NOW, ...more }, data: 'new', replaces: true };
}

const WAITING = { holder: job('holder', Lane.waiting) };
const RUNNING = { holder: job('holder', Lane.running) };
const DISCARDED = { holder: job('holder', Lane.running, { isDiscarded: true }) };
const BLOCKED = { ...RUNNING, blocked: job('next', Lane.blocked) };

function shown(plan: AddPlan): string {
  if (plan.type === 'keep') return `${plan.added ? 'confirm' : 'keep'} ${plan.job.key}`;
  const [lane] = Object.entries(Lane).find(([, one]) => one === (plan.lane ?? Lane.waiting))!;
  const steps = [
    plan.discarded && `discard ${plan.discarded.key}`,
    ...plan.removed.map(({ key }) => `remove ${key}`),
    `${lane} ${plan.due}`,
    plan.isSuspect && 'suspect',
    plan.renewed && `renew ${plan.renewed.key}`,
  ];
  return steps.filter(Boolean).join(', ');
}

function check(request: AddRequest, rows: readonly (readonly [KeyedJobs, string])[]): void {
  const found = rows.map(([keyed]) => shown(planAdd(request, keyed, NOW)));
  const expected = rows.map(([, plan]) => plan);
  assert.deepEqual(found, expected);
}

test('a job that replaces nothing yields to any job with its key but a discarded one', () => {
  check({ ...replacement(), replaces: false }, [
    [{}, 'waiting 100'],
    [WAITING, 'keep holder'],
    [RUNNING, 'keep holder'],
    [BLOCKED, 'keep next'],
    [{ ...BLOCKED, ...ruled() }, 'keep rule'],
    [DISCARDED, 'blocked 100'],
  ]);
});

test('a replacement removes all but a running job, and waits behind that', () => {
  check(replacement(), [
    [{}, 'waiting 100'],
    [WAITING, 'remove holder, waiting 100'],
    [RUNNING, 'blocked 100'],
    [BLOCKED, 'remove next, blocked 100'],
    [{ ...BLOCKED, ...WAITING }, 'remove next, remove holder, waiting 100'],
    [{ ...WAITING, ...ruled({ isSuspect: true }) }, 'remove rule, remove holder, waiting 100'],
  ]);
});

test('a rule that begins now keeps what is due under the earlier rule', () => {
  check(replacement({ rule: HOURLY }), [
    [{}, 'unplanned 100'],
    [WAITING, 'remove holder, unplanned 100, renew holder'],
    [BLOCKED, 'remove next, unplanned 100'],
    [{ ...ruled(), ruledData: 'new' }, 'confirm rule'],
    [ruled(), 'remove rule, planned 50'],
    [ruled({ due: NOW }), 'remove rule, planned 100'],
    [ruled({ due: NOW + 1 }), 'remove rule, unplanned 100'],
    [ruled({ rule: { ...HOURLY, timeZone: 'Asia/Tokyo' } }), 'remove rule, unplanned 100'],
    [ruled({ isSuspect: true }), 'remove rule, planned 50, suspect'],
    [{ ...WAITING, ...ruled() }, 'remove rule, planned 50, renew holder'],
  ]);
});

test('a rule that begins later ends the runs of its key', () => {
  check(replacement({ rule: HOURLY, due: 200 }), [
    [{}, 'unplanned 200'],
    [RUNNING, 'discard holder, unplanned 200'],
    [{ ...ruled(), ruledData: 'new' }, 'remove rule, unplanned 200'],
    [{ ...WAITING, ...ruled() }, 'remove rule, remove holder, unplanned 200, renew holder'],
  ]);
});
