import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, op } from '../../src/client/index.ts';
import { OwnSession } from '../../src/client/sessions/own-session.ts';
import { failure, harness } from './support/harness.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { deadlineIn, fixedDeadline } from '../../src/client/time/call-deadline.ts';

test('[API-20] a write that waits for a first session ends when the registry closes', async () => {
  let asked = 0;
  let fail: ((error: HoldfastError) => void) | undefined;
  const open = (): Promise<never> => {
    // A call that is rejected at once would loop without yielding.
    if (++asked > 2) throw new Error('asked for a session again and again');
    return new Promise((_resolve, reject) => {
      fail = reject;
    });
  };
  const time = new VirtualTime();
  const own = new OwnSession(open);
  const waiting = own.acquire(fixedDeadline(time, 5_000));
  await own.close(1_000);
  fail?.(new HoldfastError('closed', 'this registry is closed'));
  await assert.rejects(waiting, { code: 'closed', outcome: 'not-applied' });
  assert.equal(asked, 1);
  assert.equal(time.timers, 0);
});

test('[SESS-510] at the session limit, writes that need no session go on', async () => {
  const { time, cluster, registry, another } = harness();
  cluster.registry.levelRaised(2, { index: 1, term: 1, time: 0 });
  await time.until(registry.limits.set({ maxSessions: 1 }));
  const client = another();
  await time.until(client.put('k', '1'));
  await time.until(client.txn().then(op.put('k', '2')).commit());
  const rejected = await time.until(failure(client.put('k', '3', { ephemeral: true })));
  assert.equal(rejected.code, 'overloaded');
  assert.match(rejected.message, /maxSessions/);
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'cutAfter' : 'served' });
  const doubtful = await time.until(failure(client.increment('n')));
  assert.equal(doubtful.outcome, 'unknown');
  cluster.fateOf = () => ({ type: 'served' });
  assert.equal((await time.until(client.get('n')))?.text(), '1');
  await time.until(client.limits.set({ maxSessions: 2 }));
  await time.advance(2_000);
  const { session } = await time.until(client.put('k', '4', { ephemeral: true }));
  assert.ok(session !== undefined);
});

test('[LOAD-10] a burst shares its wait for the session, and no call ends early', async () => {
  const time = new VirtualTime();
  const own = new OwnSession(() => new Promise(() => {}));
  const sinceMs = time.now();
  const endOf = (timeoutMs: number, signal?: AbortSignal) =>
    own
      .acquire(fixedDeadline(time, timeoutMs, signal))
      .catch(({ code }) => [code, time.now() - sinceMs]);
  const burst = Array.from({ length: 1_000 }, (_, at) => endOf(100 + (at % 5)));
  assert.equal(time.timers, 1);
  const stop = new AbortController();
  const others = [endOf(100, stop.signal), endOf(100), endOf(300), endOf(50)];
  stop.abort();
  for (const end of await time.until(Promise.all(burst))) assert.deepEqual(end, ['timeout', 104]);
  assert.deepEqual(await time.until(Promise.all(others)), [
    ['aborted', 0],
    ['timeout', 100],
    ['timeout', 300],
    ['timeout', 50],
  ]);
  assert.equal(time.timers, 0);
});

test('[LOAD-10] in a busy process, the time of each call that shares a wait grows', async () => {
  const time = new VirtualTime();
  let iterationMs = 0;
  const environment = Object.assign(time, { iterationMs: () => iterationMs });
  const settings = { requestTimeoutMs: 5_000, maxRequestTimeoutMs: 30_000 };
  const own = new OwnSession(
    () => new Promise((resolve) => time.setTimer(8_000, () => resolve({ isLive: true } as never))),
  );
  const deadlines = [1, 2, 3].map(() =>
    deadlineIn({ environment, settings }, undefined, undefined),
  );
  const waits = deadlines.map((deadline) => own.acquire(deadline));
  iterationMs = 250;
  await time.until(Promise.all(waits));
  for (const deadline of deadlines) assert.equal(deadline.leftMs(), 4_000);
});
