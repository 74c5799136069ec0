/** The replicated rules of jobs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { JOB_REQUESTS, RejectedCall } from '../../src/registry/index.ts';
import type { EndedRun } from '../../src/registry/index.ts';
import { POLICY, Rig, RULE } from './support/job-rig.ts';

test('[JOB-12] a late success counts until another run has begun', () => {
  const rig = new Rig();
  rig.add();
  rig.add();
  const ends = rig.sync(1).runs.map(([id, token]): EndedRun => [id, token, 'done']);
  rig.closed.add(1);
  rig.sweep();
  rig.date += 32_000;
  assert.equal(rig.claim(2, { count: 1 }).length, 1);
  rig.claim(3, { count: 0 }, ends);
  assert.deepEqual([rig.queue.running, rig.queue.waiting, rig.queue.succeeded], [1, 0, 1]);
});

test('[JOB-10] claims whose response was lost are given back', () => {
  const rig = new Rig();
  const ids = [rig.add(), rig.add()];
  const [known] = rig.sync(1).runs;
  const { runs } = rig.sync(1, {}, { holds: [known![1]] });
  assert.deepEqual(
    runs.map(([id, , attempt]) => [id, attempt]),
    [[ids[1], 1]],
  );
});

test('[JOB-13] a voter that stops cleanly after a failed attempt holds nothing up', () => {
  const rig = new Rig();
  rig.add();
  const [id, token] = rig.sync(1).runs[0]!;
  rig.sync(1, {}, { ended: [[id, token, 'failed', 1_000, 'it failed']], isLeaving: true });
  rig.closed.add(1);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  rig.date += 1_000;
  assert.deepEqual(rig.claim(2), [id]);
});

test('[JOB-11] a schedule is discarded with its unfinished runs and dead letters', () => {
  const rig = new Rig();
  for (const outcome of ['dead', 'failed'] as const) {
    const [id, token] = rig.tick(1).runs[0]!;
    rig.claim(1, { count: 0 }, [[id, token, outcome, 3_600_000, 'no']]);
  }
  rig.tick(1);
  rig.closed.add(1);
  rig.sweep();
  assert.deepEqual([rig.queue.waiting, rig.queue.dead], [2, 1]);
  assert.equal(rig.apply({ type: 'discard', id: 'q' }), true);
  assert.deepEqual(rig.machine.queues(NEWEST_LEVEL), []);
});

test('[JOB-3] with overlap wait, a date also waits for the retries of an earlier one', () => {
  const rig = new Rig();
  const rule = { ...RULE, overlap: 'wait' };
  const want = { policy: { ...POLICY, limit: 1, rule } };
  const { dateRequest } = rig.sync(1, want);
  const plan = [dateRequest!.serial, (rig.date += 1)];
  const [[id, token] = assert.fail()] = rig.sync(1, { ...want, plan }).runs;
  assert.deepEqual(rig.tick(1, rule).runs, []);
  rig.sync(2, want);
  rig.woken.length = 0;
  rig.sync(1, want, { ended: [[id, token, 'failed', 1_000]], wants: [] });
  assert.equal(rig.woken.length, 1);
  const { runs, nextInMs } = rig.sync(2, want);
  assert.deepEqual([runs, nextInMs], [[], 1_000]);
  rig.date += 1_000;
  assert.deepEqual(rig.claim(2, want), [id]);
  rig.closed.add(2);
  rig.sweep();
  assert.deepEqual(rig.claim(1, want), []);
  rig.date += 30_000;
  assert.deepEqual(rig.claim(1, want), [id]);
});

test('[JOB-11] the newest worker sets the rule, and a rollback brings the old one back', () => {
  const rig = new Rig();
  const cron = () => rig.queue.schedule?.cron;
  const { dateRequest } = rig.sync(1, { policy: { ...POLICY, rule: RULE } });
  rig.sync(2, { policy: { ...POLICY, rule: { ...RULE, cron: '@daily' } } });
  rig.sync(1, { plan: [dateRequest!.serial, rig.date + 1] });
  assert.deepEqual([cron(), rig.queue.schedule?.next], ['@daily', undefined]);
  rig.sync(2, {}, { isLeaving: true });
  assert.equal(cron(), RULE.cron);
  assert.equal(rig.apply({ type: 'discard', id: 'q' }), false);
  rig.closed.add(1).add(2);
  rig.sweep();
  assert.deepEqual([rig.queue.schedule?.isDormant, rig.queue.schedule?.isRetired], [true, false]);
  assert.equal(rig.apply({ type: 'discard', id: 'q' }), true);
  assert.deepEqual(rig.machine.queues(NEWEST_LEVEL), []);
});

test('[JOB-11] missed says what becomes of the dates of an outage', () => {
  const counts = (['once', 'all', 'skip'] as const).map((missed) => {
    const rig = new Rig();
    const policy = { ...POLICY, rule: { ...RULE, missed } };
    let { dateRequest: asked } = rig.sync(1, { policy });
    const start = rig.date;
    rig.date += 210_000;
    while (asked !== undefined) {
      const next = asked.after + 60_000 - ((asked.after - start) % 60_000);
      asked = rig.sync(1, { plan: [asked.serial, next] }).dateRequest;
    }
    const { schedule, running } = rig.queue;
    return [running, schedule!.last! - start];
  });
  assert.deepEqual(counts, [
    [1, 60_000],
    [3, 180_000],
    [1, 180_000],
  ]);
});

test('[JOB-14] a schedule that always fails, or is never worked off, stays small', () => {
  const rig = new Rig();
  for (let i = 0; i < 150; i++) {
    const [id, token] = rig.tick(1).runs[0]!;
    rig.claim(1, { count: 0 }, [[id, token, 'dead', 0, 'no']]);
  }
  rig.sync(2, { policy: { ...POLICY, rule: RULE, limit: 1 } });
  for (let i = 0; i < 150; i++) rig.tick(2);
  assert.deepEqual([rig.queue.dead, rig.queue.waiting], [100, 100]);
});

test('[JOB-14] a flooded queue leaves room for others, whatever its jobs look like', () => {
  for (const data of ['', JSON.stringify('ü€'.repeat(2_000))]) {
    const rig = new Rig();
    rig.maxBytes = 2_000_000;
    assert.throws(() => {
      for (;;) rig.add(data);
    }, /queue q is full/);
    const { heapBytes } = rig.machine;
    assert.ok(heapBytes > 0.25 * rig.maxBytes && heapBytes < 0.55 * rig.maxBytes, `${heapBytes}`);
    rig.add(data, 'other');
    const ended = rig.sync(1).runs.map(([id, token]): EndedRun => [id, token, 'done']);
    rig.claim(1, { count: 0 }, ended);
    rig.add(data);
  }
});

test('[JOB-21] a job wakes one idle worker, which passes the call on if more are due', () => {
  const rig = new Rig();
  for (const session of [1, 2, 3]) rig.claim(session);
  for (let i = 0; i < 3; i++) rig.add();
  assert.deepEqual(rig.woken, [1]);
  rig.claim(1, { count: 2 });
  assert.deepEqual(rig.woken, [1, 2]);
  rig.claim(2);
  assert.deepEqual(rig.woken, [1, 2]);
});

test('[JOB-23] level 5 ignores an unknown field, and level 6 rejects it at any depth', () => {
  const rig = new Rig();
  const calls = {
    'field other': () => rig.apply({ type: 'add', queue: 'q', data: '', other: null }),
    'field keep': () => rig.sync(1, { policy: { ...POLICY, keep: 1 } }),
    'field 6': () => rig.sync(1, {}, { ended: [['q:1', 1, 'done', 0, '', 'result', 1]] }),
  };
  for (const [what, call] of Object.entries({
    ...calls,
    type: () => rig.apply({ type: 'move' }),
  })) {
    const message = `the ${what} of this request of jobs needs a cluster level above ${rig.level}`;
    assert.throws(call, {
      rejection: { type: 'error', code: 'wrong-version', message, fields: {} },
    });
  }
  rig.level = 5;
  for (const call of Object.values(calls)) call();
  assert.equal(rig.queue.running, 1);
});

test('[JOB-23] at level 5, a request or field of a later level counts as unknown', (t) => {
  const before = structuredClone(JOB_REQUESTS);
  t.after(() => Object.assign(JOB_REQUESTS, before));
  Object.assign(JOB_REQUESTS.add, { key: 'strictJobRequests' });
  Object.assign(JOB_REQUESTS.retry, { type: 'strictJobRequests' });
  const rig = new Rig();
  const add = () => rig.apply({ type: 'add', queue: 'q', data: '', key: 'k' }).added;
  const retry = () => rig.apply({ type: 'retry', id: 'q:1' });
  rig.level = 5;
  assert.deepEqual([add(), add()], [true, true]);
  assert.throws(retry, (error: RejectedCall) => error.rejection.message.endsWith('invalid type'));
  rig.level = 6;
  assert.deepEqual([add(), add(), retry()], [true, false, false]);
});

test('[JOB-20] damaged commands are rejected without a change, or keep the state sound', () => {
  const rig = new Rig();
  const worker = { label: 'w', node: 'n1', since: 1 };
  const odd = [null, -1, 0, 0.5, 2 ** 53, '', 'q', 'x'.repeat(600), [], [[]], {}, true];
  const variants = (value: unknown): unknown[] => {
    const parts = typeof value === 'object' && value !== null ? Object.entries(value) : [];
    const changed = parts.flatMap(([name, part]) =>
      variants(part).map((other) => Object.assign(structuredClone(value)!, { [name]: other })),
    );
    return [...odd, undefined, ...changed];
  };
  const id = rig.add();
  const [, token] = rig.sync(1).runs[0]!;
  const wants = [{ queue: 'q', count: 1, policy: { ...POLICY, rule: RULE }, plan: [1, 2] }];
  const policy = { ...POLICY, keepDoneMs: 1, keepDeadMs: 1 };
  const kept = [{ queue: 'q', count: 1, policy, overdue: [id] }];
  const commands = [
    { type: 'add', queue: 'q', data: '1', key: 'k', delayMs: 1, at: 1, traceparent: 't' },
    { type: 'sync', worker, ended: [[id, token, 'failed', 1, 'e']], wants, holds: [1] },
    {
      type: 'addKeyed',
      queue: 'q',
      data: '1',
      key: 'k',
      replace: true,
      rule: { cron: 'c', timeZone: 'z' },
    },
    { type: 'discardKeyed', queue: 'q', key: 'k' },
    { type: 'sync', worker, ended: [[id, token, 'done', 0, '', '1']], wants: kept, leaves: ['q'] },
    { type: 'sweep', missing: ['n1'], needed: ['n2'] },
    { type: 'retry', id },
    { type: 'discard', id },
    { type: 'runNow', queue: 'q' },
  ];
  let [rejected, session] = [0, 0];
  for (const command of commands.flatMap(variants)) {
    const before = rig.snapshot;
    try {
      rig.apply(command ?? null, ++session % 7 === 0 ? 0 : session);
    } catch (error) {
      assert.ok(error instanceof RejectedCall, `${JSON.stringify(command)}: ${String(error)}`);
      assert.equal(rig.snapshot, before);
      rejected++;
    }
    rig.closed.add(session - 3);
    rig.sweep();
  }
  assert.ok(rejected > 300, `${rejected}`);
  const copy = new Rig();
  const reader = copy.machine.reader();
  for (const chunk of rig.machine.capture()) reader.push(chunk);
  reader.finish()();
  assert.deepEqual([copy.snapshot, copy.machine.heapBytes], [rig.snapshot, rig.machine.heapBytes]);
});

test('[JOB-11] missed dates lead to one run, even if expiring workers change the rule', () => {
  const rig = new Rig();
  const policy = { ...POLICY, rule: RULE };
  rig.sync(1, { policy });
  const { dateRequest } = rig.sync(2, { policy: { ...POLICY, rule: { ...RULE, cron: '@daily' } } });
  const due = rig.date + 1_000;
  rig.sync(2, { plan: [dateRequest!.serial, due] });
  rig.date += 15_000;
  rig.closed.add(2);
  rig.sweep();
  rig.date += 600_000;
  const claims = rig.sync(3, { policy });
  assert.deepEqual([claims.runs[0]![3], claims.dateRequest!.after], [due, rig.date]);
});
