/** What level 5 does about jobs that may have ended a process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Rig } from './support/job-rig.ts';

test('[JOB-24] lost runs are repeated late and one at a time, until a job is lost twice', () => {
  const rig = new Rig(5);
  const ids = [rig.add(), rig.add(), rig.add()];
  assert.deepEqual(rig.claim(1), ids);
  rig.closed.add(1);
  rig.sweep();
  assert.deepEqual(rig.sync(2), { runs: [], nextInMs: 30_000 });
  rig.date += 30_000;
  const [[id, token, attempt] = assert.fail(), ...others] = rig.sync(2).runs;
  assert.deepEqual([id, attempt, others], [ids[0], 2, []]);
  assert.deepEqual(rig.sync(3), { runs: [], nextInMs: 5_000 });
  assert.deepEqual(rig.claim(2, {}, [[id, token, 'done']]), [ids[1]]);
  rig.closed.add(2);
  rig.sweep();
  rig.date += 5_000;
  assert.deepEqual(rig.claim(3), [ids[2]]);
  assert.deepEqual([rig.queue.dead, rig.queue.succeeded, rig.queue.failed], [1, 1, 4]);
});

test('[JOB-24] needed voters leave a lost job alone, and its queue for five minutes', () => {
  const rig = new Rig(5);
  const poison = rig.add();
  rig.claim(1);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  const other = rig.add();
  assert.deepEqual(rig.sync(2), { runs: [], nextInMs: 300_000 });
  assert.equal(rig.queue.isWithheld, true);
  rig.closed.add(1);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  rig.date += 300_000;
  assert.deepEqual(rig.claim(2), [other]);
  assert.deepEqual(rig.sync(3), { runs: [], nextInMs: null });
  rig.woken.length = 0;
  rig.sweep();
  assert.deepEqual(rig.claim(rig.woken[0]!), [poison]);
});

test('[JOB-24] an only voter takes a lost job only if no other process can', () => {
  const rig = new Rig(5);
  const id = rig.add();
  rig.claim(1);
  rig.claim(3, { count: 0 });
  rig.closed.add(1);
  rig.sweep({ missing: [], needed: ['n2'] });
  rig.date += 30_000;
  assert.deepEqual([rig.claim(2), rig.queue.isWithheld], [[], false]);
  rig.sync(3, {}, { isLeaving: true });
  assert.deepEqual(rig.claim(2), [id]);
});

test('[JOB-24] a job whose attempt failed just before its voter went missing waits, too', () => {
  const rig = new Rig(5);
  rig.add();
  const [id, token] = rig.sync(1).runs[0]!;
  rig.claim(1, {}, [[id, token, 'failed', 1_000, 'it failed']]);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  rig.date += 600_000;
  assert.deepEqual(rig.claim(2), []);
  rig.sweep();
  assert.deepEqual(rig.claim(2), [id]);
});

test('[JOB-24] a cluster of two goes on when its voter is back, or five minutes after', () => {
  for (const [needed, waitMs] of [[['n2', 'n1'], 0] as const, [['n2'], 180_000] as const]) {
    const rig = new Rig(5);
    rig.tick(1);
    rig.sweep({ missing: ['n1'], needed: ['n2'] });
    assert.deepEqual([rig.tick(2).runs, rig.tick(2).runs], [[], []]);
    rig.sweep({ missing: [], needed });
    assert.equal(rig.sync(2, { count: 1 }).nextInMs ?? 0, waitMs);
    rig.date += waitMs;
    rig.claim(2);
    assert.equal(rig.queue.waiting, 0);
  }
});

test('[JOB-24] a schedule that a missing voter ran waits for it, except on other processes', () => {
  const rig = new Rig(5);
  assert.equal(rig.tick(1).runs.length, 1);
  rig.sweep({ missing: ['n1'], needed: ['n2', 'n3'] });
  for (let i = 0; i < 10; i++) assert.deepEqual(rig.tick(2).runs, []);
  assert.equal(rig.tick(4).runs.length, 10);
});
