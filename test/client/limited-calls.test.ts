/** The onset of an overload, for callers that allow less time than the default timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallGate } from '../../src/client/calls/call-gate.ts';
import { overloadError } from '../../src/client/calls/rejections.ts';
import { deadlineIn, type CallDeadline } from '../../src/client/time/call-deadline.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { defaultDeadline } from './support/deadlines.ts';

const STEP_MS = 10;
const SERVED_PER_STEP = 10;
const TIMED_OUT = new DOMException('as by AbortSignal.timeout', 'TimeoutError');

function server({ isPatient = false } = {}) {
  const time = new VirtualTime();
  const gate = new CallGate(time, { min: 32, max: 128 }, () => overloadError('timeout', 'call'));
  const started: { deadline: CallDeadline; sentAtMs: number | undefined }[] = [];
  const tally = { served: 0, late: 0, rejected: 0 };
  const signalAfter = (ms: number, reason: unknown = TIMED_OUT) => {
    const caller = new AbortController();
    time.setTimer(ms, () => caller.abort(reason));
    return caller.signal;
  };
  const call = (signal?: AbortSignal, timeoutMs = 5_000) => {
    const deadline = defaultDeadline(time, timeoutMs, signal);
    const start = (sentAtMs?: number) => started.push({ deadline, sentAtMs });
    if (gate.tryEnter()) start();
    else gate.wait(deadline, isPatient).then(start, () => tally.rejected++);
  };
  const respond = (count: number) => {
    for (const { deadline, sentAtMs } of started.splice(0, count)) {
      const isLate = time.now() >= deadline.deadlineMs || deadline.signal?.aborted === true;
      tally[isLate ? 'late' : 'served']++;
      gate.leave(deadline, sentAtMs);
    }
  };
  const run = async (forMs: number, callsPerStep = 0, each = () => call()) => {
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      for (let i = 0; i < callsPerStep; i++) each();
      await time.advance(STEP_MS);
      respond(SERVED_PER_STEP);
    }
  };
  const stall = async (forMs: number) => {
    await time.advance(forMs);
    respond(started.length);
  };
  return { time, gate, tally, signalAfter, call, run, stall };
}

for (const isPatient of [false, true]) {
  for (const limitMs of [500, 1_000, 2_000]) {
    const calls = isPatient ? 'lock' : 'call';
    test(`[LOAD-1] no ${calls} of a flood with signals of ${limitMs} ms is late`, async () => {
      const { tally, signalAfter, call, run } = server({ isPatient });
      await run(5_000, 2 * SERVED_PER_STEP, () => call(signalAfter(limitMs)));
      assert.deepEqual([tally.served, tally.late], [5_000, 0]);
    });
  }
}

test("[LOAD-1] no call is late whose timeout ends before the flood's rate is known", async () => {
  const { tally, call, run } = server();
  await run(2_000, 3 * SERVED_PER_STEP, () => call(undefined, 400));
  assert.deepEqual([tally.served, tally.late], [2_000, 0]);
});

test('[LOAD-2] a batch with a signal completes beside calls with short signals', async () => {
  const { tally, signalAfter, call, run } = server();
  for (let i = 0; i < 64; i++) call(signalAfter(500));
  const signal = signalAfter(60_000);
  for (let i = 0; i < 3_000; i++) call(signal);
  await run(3_100);
  assert.deepEqual(tally, { served: 3_064, late: 0, rejected: 0 });
});

test('[LOAD-2] a burst with a long signal for each call completes beside short ones', async () => {
  const { gate, tally, signalAfter, call, run } = server();
  const burst = Array.from({ length: 2_000 }, () => signalAfter(60_000));
  for (const signal of burst) call(signal);
  await run(1_000, 2, () => call(signalAfter(100)));
  await run(2_000);
  assert.ok(gate.isIdle);
  assert.equal(tally.served, burst.length);
});

test('[LOAD-2] signals that abort at the end of their request limit no other call', async () => {
  const { tally, signalAfter, call, run } = server();
  for (let i = 0; i < 64; i++) call(signalAfter(100, new Error('the response was sent')));
  for (let i = 0; i < 3_000; i++) call(signalAfter(4_000));
  await run(3_100);
  assert.deepEqual(tally, { served: 3_064, late: 0, rejected: 0 });
});

/** A flood whose callers cancel their timers, so only calls that fail show their time. */
async function floodUntilAllHaveFailed() {
  const running = server();
  const left = new Error('the caller has left');
  const flood = (ms: number) =>
    running.run(ms, 2 * SERVED_PER_STEP, () => running.call(running.signalAfter(1_000, left)));
  await flood(4_000);
  await running.stall(1_000);
  assert.equal(running.gate.load, 0);
  return { ...running, flood };
}

test('[LOAD-1] a flood stays known after a long iteration has ended all its calls', async () => {
  const { tally, flood } = await floodUntilAllHaveFailed();
  const before = { ...tally };
  await flood(4_000);
  assert.deepEqual([tally.served - before.served, tally.late - before.late], [4_000, 0]);
});

test('[LOAD-2] a burst with longer signals completes a second after a flood', async () => {
  const { tally, signalAfter, call, run } = await floodUntilAllHaveFailed();
  await run(1_000);
  const before = { ...tally };
  for (let i = 0; i < 3_000; i++) call(signalAfter(4_000));
  await run(3_100);
  assert.deepEqual(tally, { ...before, served: before.served + 3_000 });
});

test("[LOAD-2] the time that a busy process adds does not shorten a signal's time", async () => {
  const { time, gate, signalAfter, call, run } = server();
  await run(4_000, 2 * SERVED_PER_STEP, () => call(signalAfter(3_000)));
  while (gate.load > 200) await run(STEP_MS);
  assert.ok(gate.load > 128);
  const environment = Object.assign(time, { iterationMs: () => 15_000 / 48 });
  const settings = { requestTimeoutMs: 5_000, maxRequestTimeoutMs: 30_000 };
  const deadline = deadlineIn({ environment, settings }, undefined, signalAfter(3_000));
  assert.equal(deadline.addedMs, 10_000);
  assert.equal(gate.rejection(deadline), undefined);
});

test('[LOAD-1] one measured rate rejects new calls once a waiting call has been late', async () => {
  const { time, gate, tally, call, run } = server();
  for (let i = 0; i < 850; i++) call();
  call(undefined, 800);
  for (let i = 0; i < 1_000; i++) call();
  await run(800);
  assert.equal(tally.rejected, 1);
  const deadline = defaultDeadline(time, 400);
  const rejection = gate.rejection(deadline)?.catch(({ code }) => code);
  await run(100);
  assert.equal(await rejection, 'timeout');
});

const LEFT = new Error('the caller has left');
const MAX_SHEDDING_LOAD = 128 + 2_048 + 1;

for (const limit of ['signal', 'cancelled timer']) {
  test(`[LOAD-1] a flood with a short ${limit} is bounded before its rate is known`, async () => {
    const { gate, signalAfter, call, run } = server();
    const reason = limit === 'signal' ? TIMED_OUT : LEFT;
    const each = () => call(signalAfter(100, reason));
    await run(250, 1_000, each);
    for (let step = 0; step < 20; step++) {
      await run(STEP_MS, 1_000, each);
      assert.ok(gate.load <= MAX_SHEDDING_LOAD, `${gate.load} calls are unfinished`);
    }
  });
}

test('[LOAD-1] a flood stays known although its first long iteration has ended it', async () => {
  const { gate, signalAfter, call, run, stall } = server();
  const each = () => call(signalAfter(100, LEFT));
  await run(50, 100, each);
  await stall(200);
  assert.equal(gate.load, 0);
  for (let i = 0; i < 5_000; i++) each();
  assert.ok(gate.load <= MAX_SHEDDING_LOAD, `${gate.load} calls are unfinished`);
});

for (const cancelledMs of [50, 1_500]) {
  test(`[LOAD-2] a batch completes after one was cancelled at ${cancelledMs} ms`, async () => {
    const { gate, tally, signalAfter, call, run, stall } = server();
    const cancelled = signalAfter(cancelledMs + 1, LEFT);
    for (let i = 0; i < 3_000; i++) call(cancelled);
    await run(cancelledMs);
    await stall(STEP_MS);
    assert.equal(gate.load, 0);
    const before = { ...tally };
    const signal = signalAfter(60_000);
    for (let i = 0; i < 4_500; i++) call(signal);
    await run(4_600);
    assert.deepEqual(tally, { ...before, served: before.served + 4_500 });
  });
}

test('[LOAD-2] a burst that is repeated in an outage completes', async () => {
  const { tally, call, run, stall } = server();
  for (let i = 0; i < 4_500; i++) call();
  await stall(5_000);
  const before = { ...tally };
  for (let i = 0; i < 4_500; i++) call();
  await run(4_600);
  assert.deepEqual(tally, { ...before, served: 4_500 });
});

test('[LOAD-2] a burst completes behind calls that an outage is still failing', async () => {
  const { time, gate, tally, call, run } = server();
  for (let i = 0; i < 129; i++) call();
  await time.advance(4_990);
  call();
  await run(STEP_MS);
  const before = tally.rejected;
  for (let i = 0; i < 4_300; i++) call();
  await run(4_600);
  assert.deepEqual([gate.load, tally.served, tally.rejected - before], [0, 4_301, 0]);
});

test('[LOAD-1] the queue of an overload is bounded, also for a long timeout', async () => {
  const { gate, call, run } = server();
  const each = () => call(undefined, 60_000);
  await run(1_000, 600, each);
  await run(60_000, 2 * SERVED_PER_STEP, each);
  assert.ok(gate.load <= MAX_SHEDDING_LOAD, `${gate.load} calls are unfinished`);
});
