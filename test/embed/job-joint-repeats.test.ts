/** The jobs of a lost process return together, and a faulty one among them is singled out. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClaimedJob, EndedRun } from '../../src/registry/index.ts';
import { POLICY, Rig, RULE } from './support/job-rig.ts';

const TTL_MS = 15_000;
const done = ([id, token]: ClaimedJob): EndedRun => [id, token, 'done'];

/** Ends a session, and waits for `lostDelay`. */
function lose(rig: Rig, session: number, needed: string[] = []): void {
  rig.closed.add(session);
  rig.sweep({ missing: [`n${session}`], needed });
  rig.date += POLICY.lostDelayMs;
}

/** Returns a rig in which the repeats of so many jobs have just become due. */
function crashed(count: number): { rig: Rig; ids: string[] } {
  const rig = new Rig();
  const ids = Array.from({ length: count }, () => rig.add());
  rig.claim(1, { count });
  lose(rig, 1);
  return { rig, ids };
}

test('[JOB-37] 100 jobs of 20 s begin again within 90 s of a kill, on one node at a time', () => {
  for (const slots of [
    [100, 100],
    [5, 5, 100],
    [50, 50],
  ]) {
    const { rig } = crashed(100);
    const workers = slots.map((count) => ({ count, runs: [] as readonly ClaimedJob[], endMs: 0 }));
    for (let ms = TTL_MS + POLICY.lostDelayMs; ms < 90_000; ms += 1_000) {
      for (const [i, worker] of workers.entries()) {
        if (ms < worker.endMs) continue;
        const ended = worker.runs.map(done);
        worker.runs = rig.sync(i + 2, { count: worker.count }, { ended }).runs;
        if (worker.runs.length > 0) worker.endMs = ms + 20_000;
      }
      assert.ok(workers.filter(({ runs }) => runs.length > 0).length <= 1);
      rig.date += 1_000;
    }
    assert.equal(rig.queue.succeeded, 100, `with ${slots.join(', ')} free slots`);
  }
});

test('[JOB-12] other nodes wait for the last repeat of a node, and clients do not', () => {
  const { rig, ids } = crashed(4);
  rig.date += 2_000;
  const [first, second] = rig.sync(2, { count: 2 }).runs;
  rig.claim(2, { count: 0 }, [done(second!)]);
  assert.deepEqual(rig.sync(3), { runs: [], nextInMs: 1_000 });
  const client = { worker: { label: 'client', node: '', since: 9 } };
  assert.equal(rig.sync(9, { count: 1 }, client).runs[0]?.[0], ids[2]);
  rig.claim(2, { count: 0 }, [done(first!)]);
  assert.deepEqual(rig.claim(3), [ids[3]]);
});

test('[JOB-12] a voter that goes missing during its repeats has 30 s to restart', () => {
  const { rig, ids } = crashed(3);
  rig.date += 2_000;
  rig.claim(2, { count: 0 }, [done(rig.sync(2, { count: 2 }).runs[1]!)]);
  rig.date += 20_000;
  rig.sweep({ missing: ['n2'], needed: ['n3', 'n4'] });
  rig.date += 29_999;
  assert.deepEqual(rig.claim(3), []);
  rig.date += 1;
  assert.deepEqual(rig.claim(3), [ids[2]]);
});

test('[JOB-37] after a shared loss jobs run alone, newest first, until one is at fault', () => {
  const { rig, ids } = crashed(5);
  assert.deepEqual(rig.claim(2), ids);
  lose(rig, 2);
  rig.date += 3_000;
  const { runs } = rig.sync(3);
  assert.deepEqual(
    [runs.map(([id]) => id), rig.claim(3, {}, runs.map(done))],
    [[ids[4]], [ids[3]]],
  );
  lose(rig, 3);
  assert.deepEqual([rig.claim(4).toSorted(), rig.queue.dead], [ids.slice(0, 3), 1]);
  lose(rig, 4);
  rig.date += 3_000;
  assert.deepEqual([rig.claim(5), rig.queue.dead], [[ids[2]], 1], 'a second job is at fault');
});

test('[JOB-37] after a shared loss successes double the runs, and a fault stops that', () => {
  for (const faulty of [undefined, 90]) {
    const { rig, ids } = crashed(100);
    const sizes: number[] = [];
    let session = 2;
    rig.claim(session, { count: 100 });
    lose(rig, session++);
    for (let turn = 0; turn < 20 && rig.queue.waiting > 0; turn++) {
      rig.date += 3_000;
      const { runs } = rig.sync(session, { count: 100 });
      sizes.push(runs.length);
      if (runs.some(([id]) => ids.indexOf(id) === faulty)) lose(rig, session++);
      else rig.claim(session, { count: 0 }, runs.map(done));
    }
    if (faulty === undefined) assert.deepEqual(sizes, [1, 2, 4, 8, 16, 32, 37]);
    else assert.deepEqual([session - 1, rig.queue.dead, rig.queue.succeeded], [4, 1, 99]);
  }
});

test('[JOB-37] the newest job of all queues goes first', () => {
  const rig = new Rig();
  const [, newest] = [rig.add(), rig.add('1', 'r')];
  const claimAll = (session: number) =>
    ['q', 'r'].flatMap((queue) => rig.claim(session, { queue }));
  for (const session of [1, 2]) {
    claimAll(session);
    lose(rig, session);
  }
  assert.deepEqual(claimAll(3), [newest]);
});

test('[JOB-37] a faulty job among others leaves three of five voters, if none restarts', () => {
  const { rig, ids } = crashed(3);
  rig.claim(2);
  lose(rig, 2, ['n3', 'n4', 'n5']);
  rig.date += 86_400_000;
  const fresh = rig.add();
  assert.deepEqual([rig.claim(3), rig.queue.isWithheld], [[fresh], true]);
  rig.apply({ type: 'retry', id: ids[0] });
  assert.deepEqual(rig.claim(3), [ids[0]], 'an operator may take the risk');
  rig.woken.length = 0;
  rig.sweep({ missing: ['n1'], needed: [] });
  assert.deepEqual([rig.woken, rig.claim(3)], [[3], [ids[2]]]);
});

test('[JOB-37] a single voter goes on five minutes after a shared loss', () => {
  const { rig, ids } = crashed(2);
  rig.claim(2);
  lose(rig, 2);
  rig.claim(3, { count: 0 });
  rig.sweep({ missing: [], needed: ['n3'] });
  assert.deepEqual(rig.sync(3), { runs: [], nextInMs: 300_000 });
  rig.date += 300_000;
  assert.deepEqual(rig.claim(3), [ids[1]]);
});

test('[JOB-37] a shared loss stops no schedule for good', () => {
  const rig = new Rig();
  const rule = { ...RULE, overlap: 'skip' };
  const [id] = rig.tick(1, rule).runs[0]!;
  rig.add('1', 'r');
  for (const session of [1, 2]) {
    rig.claim(session, { policy: { ...POLICY, rule } });
    rig.claim(session, { queue: 'r' });
    lose(rig, session, ['n3', 'n4', 'n5']);
  }
  assert.deepEqual(rig.tick(3, rule).runs, []);
  rig.date += 300_000;
  assert.equal(rig.tick(3, rule).runs[0]?.[0], id);
});

test('[JOB-37] the only repeat that still runs is a dead letter at its second loss', () => {
  const { rig } = crashed(3);
  rig.add();
  rig.claim(2, {}, rig.sync(2).runs.slice(1, 3).map(done));
  lose(rig, 2);
  assert.deepEqual([rig.queue.dead, rig.queue.waiting], [1, 1]);
});

test('[JOB-37] last attempts return together, and only the faulty one is a dead letter', () => {
  const want = { policy: { ...POLICY, attempts: 2 } };
  const { rig, ids } = crashed(3);
  assert.deepEqual(rig.claim(2, want), ids);
  lose(rig, 2);
  assert.deepEqual(rig.claim(3, want), [ids[2]]);
  lose(rig, 3);
  const attempts = rig.sync(4, want).runs.map(([, , attempt]) => attempt);
  assert.deepEqual([attempts, rig.queue.dead], [[2, 2], 1]);
});

test('[JOB-48] deploys that kill a draining process make no dead letter', () => {
  const rig = new Rig();
  const id = rig.add();
  for (let session = 1; session <= 5; session++) {
    const [claimed, , attempt] = rig.sync(session).runs[0]!;
    assert.deepEqual([claimed, attempt], [id, 1]);
    rig.sync(session, {}, { isLeaving: true });
    lose(rig, session);
  }
  assert.deepEqual([rig.queue.dead, rig.queue.failed], [0, 0]);
});
