/** What the cluster does about jobs that have lost a process, and about full queues. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EndedRun, RejectedCall } from '../../src/registry/index.ts';
import { POLICY, Rig, RULE } from './support/job-rig.ts';

const ONE_MISSING = { missing: ['n0'], needed: ['n1', 'n2', 'n3', 'n4'] };
const PATIENT = { policy: { ...POLICY, lostRuns: 5 } };
const MINUTELY = { cron: '* * * * *', timeZone: 'UTC' };

/** Ends a session, and waits for `lostDelay`. */
function lose(rig: Rig, session: number): void {
  rig.closed.add(session);
  rig.sweep(ONE_MISSING);
  rig.date += 30_000;
}

test('[JOB-12] at level 6 a process repeats one lost job at a time, of all its queues', () => {
  const rig = new Rig(6);
  const ids = [rig.add(), rig.add(), rig.add('1', 'r')];
  for (const queue of ['q', 'r']) rig.claim(1, { queue });
  lose(rig, 1);
  const [[id, token, attempt] = assert.fail(), ...others] = rig.sync(2).runs;
  assert.deepEqual([id, attempt, others], [ids[0], 2, []]);
  rig.date += 3_600_000;
  const fresh = rig.add();
  assert.deepEqual([rig.claim(2), rig.claim(2, { queue: 'r' })], [[fresh], []]);
  assert.deepEqual(rig.claim(3), [ids[1]]);
  assert.equal(rig.sync(2, { queue: 'r' }).nextInMs, 1_000, 'it must ask again');
  rig.sync(2, {}, { ended: [[id, token, 'done']], wants: [] });
  rig.date += 30_000;
  assert.deepEqual(rig.claim(2, { queue: 'r' }), [ids[2]]);
  lose(rig, 3);
  assert.deepEqual([rig.queue.dead, rig.queue.succeeded], [1, 1]);
});

test('[JOB-12] at level 6 nodes begin repeats one after another, and let a voter restart', () => {
  const rig = new Rig(6);
  const ids = Array.from({ length: 5 }, () => rig.add());
  rig.claim(1);
  lose(rig, 1);
  const [[id, token] = assert.fail()] = rig.sync(2).runs;
  assert.deepEqual(rig.sync(3), { runs: [], nextInMs: 1_000 });
  const client = { worker: { label: 'client', node: '', since: 9 } };
  assert.equal(rig.sync(9, {}, client).runs[0]?.[0], ids[1]);
  rig.sync(2, {}, { ended: [[id, token, 'done']], wants: [] });
  assert.deepEqual(rig.claim(3), [ids[2]]);
  rig.date += 20_000;
  rig.sweep({ missing: ['n3'], needed: ['n2', 'n4'] });
  rig.date += 29_999;
  assert.deepEqual(rig.claim(4), []);
  rig.date += 1;
  assert.deepEqual(rig.claim(4), [ids[3]]);
});

test('[JOB-12] the lost run of a schedule goes before the lost jobs of a queue', () => {
  const rig = new Rig();
  const videos = { queue: 'videos' };
  const video = rig.add('1', 'videos');
  const [[run] = assert.fail()] = rig.tick(1).runs;
  rig.claim(1, videos);
  rig.claim(2, { policy: { ...POLICY, rule: RULE } });
  lose(rig, 1);
  assert.deepEqual(rig.sync(2, videos), { runs: [], nextInMs: 1_000 });
  const [[id, token] = assert.fail()] = rig.sync(2).runs;
  assert.deepEqual([id, rig.claim(2, videos, [[id, token, 'done']])], [run, [video]]);
});

test('[JOB-12] a running suspect holds up the dates of a schedule or key for a minute', () => {
  for (const isKey of [false, true]) {
    const rig = new Rig();
    const want = isKey ? {} : { policy: { ...POLICY, rule: { ...RULE, overlap: 'skip' } } };
    const video = rig.add('1', 'videos');
    const videos = { ...PATIENT, queue: 'videos' };
    rig.claim(8, videos);
    lose(rig, 8);
    rig.claim(1, videos);
    if (isKey) rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data: '', rule: MINUTELY });
    else rig.sync(1, want);
    const [[id] = assert.fail()] = nextDate(rig, 1).runs;
    lose(rig, 1);
    rig.claim(2, { ...videos, count: 0 });
    rig.sweep();
    assert.deepEqual(rig.claim(2, videos), [video]);
    rig.sync(2, want);
    assert.deepEqual(nextDate(rig, 2).runs, []);
    assert.equal(nextDate(rig, 2).runs[0]?.[0], id);
  }
});

test('[JOB-13] one lost voter withholds neither its job, nor its queue or schedule', () => {
  const rig = new Rig();
  const [[id] = assert.fail()] = rig.tick(1).runs;
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  assert.equal(rig.tick(2).runs.length, 1);
  rig.closed.add(1);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  assert.deepEqual([rig.queue.isWithheld, rig.sync(2).nextInMs], [false, 30_000]);
  rig.date += 30_000;
  assert.deepEqual(rig.claim(2), [id]);
});

test('[JOB-13] after its second loss, needed voters leave that job alone for five minutes', () => {
  const rig = new Rig();
  const poison = rig.add();
  rig.claim(1, PATIENT);
  lose(rig, 1);
  const neighbour = rig.add();
  rig.claim(2, PATIENT);
  lose(rig, 2);
  const fresh = rig.add();
  const { runs } = rig.sync(3, PATIENT);
  assert.deepEqual([runs.map(([id]) => id), rig.queue.isWithheld], [[neighbour, fresh], true]);
  assert.deepEqual(rig.sync(4, PATIENT), { runs: [], nextInMs: 300_000 });
  rig.date += 300_000;
  assert.deepEqual(rig.claim(4), [poison]);
  lose(rig, 4);
  assert.deepEqual(rig.claim(9, PATIENT), [poison], 'the majority does not need this worker');
});

test('[JOB-13] a job that ran when the majority was lost waits for more voters', () => {
  const rig = new Rig();
  const id = rig.add();
  rig.claim(1);
  rig.closed.add(1);
  rig.isOnHold = true;
  rig.sweep({ missing: [], needed: ['n2'] });
  rig.date += 30_000;
  assert.deepEqual(rig.sync(2), { runs: [], nextInMs: 300_000 });
  rig.sweep();
  assert.deepEqual(rig.claim(rig.woken.at(-1)!), [id]);
});

test('[JOB-13] a date that has lost two processes delays the next ones until a success', () => {
  const rig = new Rig();
  const want = { policy: { ...POLICY, rule: RULE } };
  rig.tick(1);
  lose(rig, 1);
  rig.claim(2, want);
  lose(rig, 2);
  assert.deepEqual(rig.tick(3), { ...rig.sync(3), runs: [], nextInMs: 300_000 });
  rig.date += 300_000;
  const [[id, token] = assert.fail()] = rig.sync(3).runs;
  rig.claim(3, {}, [[id, token, 'done']]);
  assert.equal(rig.tick(3).runs.length, 1);
});

/** Gives the repeating job of `q` a date in a minute, waits for it, and lets the worker claim. */
function nextDate(rig: Rig, session: number) {
  const { serial, after } = rig.sync(session).dateRequest!;
  rig.sync(session, { plan: [serial, after + 60_000] });
  rig.date = Math.max(rig.date, after + 60_000);
  return rig.sync(session);
}

test('[JOB-13] [JOB-29] a repeating job outlasts its lost processes, and is then delayed', () => {
  const rig = new Rig();
  rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data: '7', rule: MINUTELY });
  nextDate(rig, 1);
  for (const session of [1, 2]) {
    rig.claim(session);
    lose(rig, session);
    // As a program that declares its rules at each start.
    rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data: '7', rule: MINUTELY, replace: true });
  }
  const { runs, nextInMs } = nextDate(rig, 3);
  assert.deepEqual([runs, nextInMs, rig.queue.dead], [[], 300_000, 1]);
  rig.date += 300_000;
  assert.equal(rig.sync(3).runs[0]?.[4], '7');
});

test('[JOB-29] one response plans many jobs, but only those of the same rule', () => {
  const rig = new Rig();
  for (let i = 0; i < 60; i++) {
    const rule = { ...MINUTELY, timeZone: i % 3 === 2 ? 'Asia/Tokyo' : 'UTC' };
    rig.apply({ type: 'addKeyed', queue: 'q', key: `k${i}`, data: '', rule });
    rig.date += 1;
  }
  nextDate(rig, 1);
  const { runs, dateRequest } = rig.sync(1, { count: 100 });
  assert.deepEqual([runs.length + 10, dateRequest?.timeZone], [40, 'Asia/Tokyo']);
});

test('[JOB-13] a retry waits if its voter goes missing just after the failure', () => {
  for (const [laterMs, nextInMs] of [
    [30_000, 30_000],
    [30_001, 1_000],
  ] as const) {
    const rig = new Rig();
    rig.add();
    const [id, token] = rig.sync(1).runs[0]!;
    rig.claim(1, {}, [[id, token, 'failed', laterMs + 1_000, 'it failed']]);
    rig.date += laterMs;
    rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
    assert.equal(rig.sync(2).nextInMs, nextInMs);
  }
});

test('[JOB-27] a job that lost its process is repeated before its replacement runs', () => {
  const rig = new Rig();
  const replace = (data: string) =>
    rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data, replace: true }).id;
  const first = replace('1');
  rig.claim(1);
  const second = replace('2');
  lose(rig, 1);
  assert.deepEqual(rig.claim(2), [first]);
  lose(rig, 2);
  assert.deepEqual([rig.claim(3), rig.queue.dead], [[second], 1]);
});

const KEEPS = { count: 1, policy: { ...POLICY, keepDoneMs: 3_600_000 } };
const DATA = JSON.stringify('x'.repeat(5_000));

function finish(rig: Rig, queue: string, count: number): void {
  for (let i = 0; i < count; i++) {
    rig.add(DATA, queue);
    const [id, token] = rig.sync(1, { ...KEEPS, queue }).runs[0]!;
    rig.claim(1, { queue }, [[id, token, 'done', 0, '', DATA]]);
  }
}

/** Adds jobs to `q` until it is full, and returns the error. */
function flood(rig: Rig): RejectedCall['rejection'] {
  for (;;) {
    try {
      rig.add(DATA);
    } catch (error) {
      return (error as RejectedCall).rejection;
    }
  }
}

test('[JOB-32] finished jobs take a bounded share, and give way to the jobs of any queue', () => {
  const [rig, plain] = [new Rig(), new Rig()];
  rig.maxBytes = plain.maxBytes = 2_000_000;
  finish(rig, 'q', 100);
  const { done } = rig.queue;
  assert.ok(done > 15 && rig.machine.heapBytes < 0.3 * rig.maxBytes, `${done}`);
  assert.equal(rig.machine.use(rig.maxBytes, Infinity)[0]!.used, 0);
  finish(rig, 'other', 100);
  for (const one of [rig, plain]) flood(one);
  assert.ok(rig.queue.waiting >= plain.queue.waiting - 1);
  const [{ used, limit } = assert.fail()] = plain.machine.use(rig.maxBytes, Infinity);
  assert.ok(used > 0.98 * limit);
});

test('[JOB-32] the longest time of the workers applies', () => {
  const rig = new Rig();
  rig.add();
  const ended = rig.sync(1).runs.map(([id, token]): EndedRun => [id, token, 'dead', 0, 'no']);
  rig.claim(1, {}, ended);
  rig.date += 10_000;
  rig.claim(2, { policy: { ...POLICY, keepDeadMs: 1_000 } });
  assert.equal(rig.queue.dead, 1);
  rig.sync(1, {}, { isLeaving: true });
  rig.claim(2);
  assert.deepEqual([rig.queue.dead, rig.queue.expired], [0, 1]);
});

test('[JOB-29] rules that fill their queue still run, but no run exceeds the limit of all', () => {
  const rig = new Rig();
  rig.maxBytes = 200_000;
  assert.throws(() => {
    for (let i = 0; ; i++)
      rig.apply({ type: 'addKeyed', queue: 'q', key: `${i}`, data: DATA, rule: MINUTELY });
  }, /is full/);
  const rules = rig.queue.waiting;
  const { runs } = nextDate(rig, 1);
  assert.ok(runs.length > rules / 2);
  rig.claim(
    1,
    {},
    runs.map(([id, token]) => [id, token, 'dead', 0, 'no']),
  );
  assert.ok(rig.queue.expired > 0, 'dead letters must not take what is left for other queues');
  rig.maxBytes = rig.machine.heapBytes;
  assert.deepEqual(nextDate(rig, 1), { runs: [], nextInMs: 5_000 });
  rig.maxBytes = Infinity;
  rig.claim(1);
  assert.equal(rig.queue.running, rules);
});

test('[JOB-29] a run that a deploy interrupts outlasts each declaration of its rule', () => {
  const rig = new Rig();
  const declare = (data: string) =>
    rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data, rule: MINUTELY, replace: true });
  assert.deepEqual(declare('1'), declare('1'), 'after a restore, a date must keep its id');
  const [[id, token, , due] = assert.fail()] = nextDate(rig, 1).runs;
  declare('1');
  rig.claim(1, { count: 0 }, [[id, token, 'returned']]);
  declare('1');
  assert.equal(rig.query({ type: 'get', id }).state, 'waiting');
  declare('2');
  assert.deepEqual(
    rig.sync(2).runs.map((run) => run.slice(3, 5)),
    [[due, '2']],
  );
});

test('[JOB-29] a run that has lost a process gets new data after its next failure', () => {
  const rig = new Rig();
  const declare = (data: string) =>
    rig.apply({ type: 'addKeyed', queue: 'q', key: 'k', data, rule: MINUTELY, replace: true });
  declare('1');
  nextDate(rig, 1);
  declare('2');
  lose(rig, 1);
  const [[id, token, , , data] = assert.fail()] = rig.sync(2).runs;
  const { runs } = rig.sync(2, {}, { ended: [[id, token, 'failed', 0, 'no']] });
  assert.deepEqual([data, runs[0]?.[4]], ['1', '2']);
});

test('[JOB-35] the error of a full queue names the limit that binds, and a fitting remedy', () => {
  const rig = new Rig();
  rig.maxBytes = 500_000;
  assert.match(flood(rig).message, /\d+ waiting jobs .* Run more workers.*\(maxStateBytes\)$/);
  const { runs } = rig.sync(1, { count: 1_000 });
  rig.claim(
    1,
    {},
    runs.map(([id, token]) => [id, token, 'dead', 0, 'no']),
  );
  rig.limit = 'maxMachineBytes';
  const { message, fields } = flood(rig);
  assert.match(message, /Discard dead letters, set `keep.dead`, or raise the limit maxMachineB/);
  assert.deepEqual(fields, { limit: 'maxMachineBytes', limitValue: 500_000 });
  rig.maxBytes = 250_000;
  assert.throws(() => rig.add(DATA, 'small'), /Empty the other queues/);
  [rig.maxBytes, rig.freeBytes] = [Infinity, 0];
  assert.match(flood(rig).message, /the whole state has used up its memory.* Delete keys/);
});
