import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { KIB } from '../../src/base/index.ts';
import { Backlog, unitsOf } from '../../src/node/calls/backlog.ts';
import type { Waiter } from '../../src/node/runtime/waiter.ts';
import type { LogIndex, Term } from '../../src/raft/index.ts';
import { runtimeOf } from './support/runtime.ts';

const RELEASE = 1;
/** A command is its kind, and perhaps its session, its sequence number and the one it follows. */
const SHEDDING = {
  mayBeShed: ([kind]: Uint8Array) => kind !== RELEASE,
  numberOf: ([, session, sequence, after = 0]: Uint8Array) =>
    session ? { session, sequence: sequence!, after: { session, sequence: after } } : undefined,
};

function leader() {
  const world = new World(1);
  const runtime = { ...runtimeOf(world), shedding: SHEDDING };
  const raft = { term: 1 as Term };
  const backlog = new Backlog(runtime, raft);
  const rejected: string[] = [];
  let lastIndex = 0;
  const waiters = (length: number, command = Uint8Array.of(0), timeoutMs = 5_000) =>
    Array.from({ length }, (): Waiter => ({
      command,
      done: (result) => rejected.push(result.type === 'error' ? result.error.code : 'ok'),
      deadline: runtime.environment.now() + timeoutMs,
      holder: undefined,
      batch: undefined,
      slot: 0,
      arrivedAt: 0,
    }));
  /** Returns how many commands were logged, wait and were rejected. */
  const submit = (queued: Waiter[]) => {
    const before = lastIndex;
    const rest = backlog.admit(queued, (led) => {
      const bytes = led.reduce((sum, { command }) => sum + command.length, 0);
      backlog.appended((lastIndex += led.length), unitsOf(led.length, bytes));
      return [];
    });
    return [lastIndex - before, rest.length, rejected.splice(0).length];
  };
  const applyAfter = async (ms: number) => {
    await world.run(ms);
    backlog.applied(lastIndex as LogIndex);
  };
  return { world, runtime, raft, waiters, submit, applyAfter };
}

/** A leader that has measured 1 ms for a command. */
async function slowLeader() {
  const slow = leader();
  slow.submit(slow.waiters(500));
  await slow.applyAfter(500);
  return slow;
}

test('[LOAD-11] before a rate is known, the excess waits outside of the log', () => {
  const { waiters, submit } = leader();
  assert.deepEqual(submit(waiters(10_000)), [1_024, 8_976, 0]);
  assert.deepEqual(submit(waiters(1)), [0, 1, 0]);
});

test('[LOAD-11] large commands count by their length', () => {
  const { waiters, submit } = leader();
  assert.deepEqual(submit(waiters(10, new Uint8Array(511 * KIB))), [2, 8, 0]);
});

test('[LOAD-11] the log takes 300 ms, and all wait 750 ms, except releases', async () => {
  const { waiters, submit } = await slowLeader();
  const releases = waiters(5, Uint8Array.of(RELEASE));
  assert.deepEqual(submit([...waiters(2_001), ...releases]), [300, 456, 1_250]);
});

test('[LOAD-11] a command that would be applied too late is not logged', async () => {
  const { waiters, submit } = await slowLeader();
  submit(waiters(200));
  assert.deepEqual(submit(waiters(1, undefined, 250)), [0, 0, 1]);
  assert.deepEqual(submit(waiters(1, undefined, 350)), [1, 0, 0]);
});

test('[LOAD-11] a rejected client is asked back while the log still has work', async () => {
  const { waiters, submit } = await slowLeader();
  const [loggedMs] = submit(waiters(1_000));
  const pauses: unknown[] = [];
  const done: Waiter['done'] = (result) =>
    void pauses.push(result.type === 'error' && result.error.fields?.retryAfterMs);
  submit(waiters(1, undefined, 100).map((waiter) => ({ ...waiter, done })));
  assert.deepEqual(pauses, [loggedMs! / 2]);
});

test('[LOAD-11] the limit doubles while commands are quick', async () => {
  const { waiters, submit, applyAfter } = await slowLeader();
  for (const limit of [300, 600, 1_200]) {
    assert.equal(submit(waiters(1_500))[0], limit);
    await applyAfter(1);
  }
});

test('[LOAD-11] the entries of an earlier leadership take no room', () => {
  const { raft, waiters, submit } = leader();
  submit(waiters(10_000));
  raft.term = 3 as Term;
  assert.deepEqual(submit(waiters(1)), [1, 0, 0]);
});

test('[LOAD-11] the time of a round trip is no queue', async () => {
  const { waiters, submit, applyAfter } = leader();
  for (const length of [1, 1_000]) {
    submit(waiters(length));
    await applyAfter(2_000);
  }
  // Those that wait for the next round trip are a queue.
  assert.deepEqual(submit(waiters(5_000)), [1_150, 432, 3_418]);
});

test('[LOAD-11] a command that follows a rejected one of its session is not logged', async () => {
  const { world, waiters, submit } = await slowLeader();
  const numbered = (session: number, sequence: number, timeoutMs?: number, after = sequence - 1) =>
    waiters(1, Uint8Array.of(0, session, sequence, after), timeoutMs);
  submit(waiters(200));
  assert.deepEqual(submit([...numbered(1, 5, 250), ...numbered(1, 6)]), [0, 0, 2]);
  assert.deepEqual(submit([...numbered(1, 4), ...numbered(2, 7)]), [2, 0, 0]);
  await world.run(1_000);
  assert.deepEqual(submit(numbered(1, 7)), [0, 0, 1], 'a busy leader reads it late');
  assert.deepEqual(submit([...numbered(1, 6, 5_000, 0), ...numbered(1, 7)]), [2, 0, 0]);
});

test('[LOAD-11] a release that follows a rejected command is not logged either', async () => {
  const { waiters, submit } = await slowLeader();
  submit(waiters(200));
  assert.deepEqual(submit(waiters(1, Uint8Array.of(0, 1, 5), 250)), [0, 0, 1]);
  assert.deepEqual(submit(waiters(1, Uint8Array.of(RELEASE, 1, 6, 5))), [0, 0, 1]);
  assert.deepEqual(submit(waiters(1, Uint8Array.of(RELEASE, 1, 6), 1)), [1, 0, 0]);
});

test('[LOAD-11] slow commands that arrive one by one do not fill the first limit', async () => {
  const { waiters, submit, applyAfter } = leader();
  submit(waiters(50));
  await applyAfter(250);
  const logged = Array.from({ length: 40 }, () => submit(waiters(10))[0]!);
  assert.equal(logged.filter((count) => count === 10).length, 15);
});

test('[LOAD-11] a gap that its client never closes is forgotten', async () => {
  const { world, waiters, submit } = await slowLeader();
  submit(waiters(200));
  assert.deepEqual(submit(waiters(1, Uint8Array.of(0, 1, 5), 250)), [0, 0, 1]);
  await world.run(5_000);
  assert.deepEqual(submit(waiters(1, Uint8Array.of(0, 1, 6, 5))), [1, 0, 0]);
});

test('[LOAD-11] a log that stands still lets few commands wait', async () => {
  const { world, waiters, submit } = leader();
  submit(waiters(1_024));
  await world.run(1_400);
  assert.deepEqual(submit(waiters(10_000)), [0, 548, 9_452]);
});

test('[LOAD-11] a full queue takes one small command of each session', async () => {
  const { waiters, submit } = await slowLeader();
  const [first, second] = [1, 2].map((sequence) => waiters(1, Uint8Array.of(0, 1, sequence)));
  assert.deepEqual(submit([...waiters(800), ...first!, ...second!]), [300, 452, 50]);
});

test('[LOAD-11] the iterations of a busy leader are no queue', async () => {
  const { runtime, waiters, submit, applyAfter } = leader();
  Object.assign(runtime, { stalls: { iterationMs: 400 } });
  submit(waiters(1_000));
  await applyAfter(1_200);
  assert.deepEqual(submit(waiters(2_000)), [1_250, 750, 0]);
});
