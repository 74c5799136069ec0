/** The rule of admission, in front of a server that serves one call in each millisecond. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallGate } from '../../src/client/calls/call-gate.ts';
import { CallWindow, REQUEST_WINDOW, SESSION_WINDOW } from '../../src/client/calls/call-window.ts';
import { overloadError } from '../../src/client/calls/rejections.ts';
import {
  fixedDeadline,
  deadlineIn,
  type CallDeadline,
} from '../../src/client/time/call-deadline.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { defaultDeadline } from './support/deadlines.ts';

const STEP_MS = 100;

function server(usualTimeoutMs = 5_000, isPatient = false) {
  const time = new VirtualTime();
  const gate = new CallGate(time, REQUEST_WINDOW, () => overloadError('timeout', 'call'));
  const started: { at: number; deadline: CallDeadline; sentAtMs: number | undefined }[] = [];
  const tally = { calls: 0, served: [] as number[], late: 0, rejected: 0 };
  const call = (count: number, timeoutMs = usualTimeoutMs) => {
    for (let i = 0; i < count; i++) {
      const one = { at: tally.calls++, deadline: defaultDeadline(time, timeoutMs) };
      const start = (sentAtMs?: number) => started.push({ ...one, sentAtMs });
      if (gate.tryEnter()) start();
      else gate.wait(one.deadline, isPatient).then(start, () => tally.rejected++);
    }
  };
  const run = async (forMs: number, callsPerMs: number, servedPerMs = 1) => {
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      await time.advance(STEP_MS);
      call(callsPerMs * STEP_MS);
      for (const { at, deadline, sentAtMs } of started.splice(0, servedPerMs * STEP_MS)) {
        if (time.now() > deadline.deadlineMs) tally.late++;
        else tally.served.push(at);
        gate.leave(deadline, sentAtMs);
      }
    }
  };
  return { gate, tally, call, run };
}

for (const factor of [2, 5]) {
  test(`[LOAD-1] at ${factor} times the capacity, every started call ends in time`, async () => {
    const { gate, tally, run } = server();
    await run(12_000, factor);
    assert.deepEqual([tally.served.length, tally.late], [12_000, 0]);
    await run(4_000, 0);
    assert.ok(gate.isIdle, 'the backlog was short');
    assert.equal(tally.served.length + tally.rejected, tally.calls);
  });
}

test('[LOAD-2] a burst with enough time completes in order, beside rejected calls', async () => {
  const { tally, call, run } = server();
  call(12_000, 20_000);
  await run(3_000, 0);
  call(1);
  call(100, 20_000);
  await run(10_000, 0);
  assert.deepEqual([tally.served.length, tally.rejected], [12_100, 1]);
  assert.deepEqual(
    tally.served,
    tally.served.toSorted((a, b) => a - b),
  );
});

test('[LOAD-2] patient calls wait for up to four times their timeout', async () => {
  const { gate, tally, call, run } = server(5_000, true);
  call(25_000);
  await run(21_000, 0);
  assert.ok(gate.isIdle);
  assert.equal(tally.late, 0);
  assert.ok(tally.served.length >= 20_000 && tally.rejected > 0, `${tally.served.length}`);
});

test('[LOAD-1] a lasting overload ends the patience, so that the backlog is short', async () => {
  const { gate, tally, call, run } = server(5_000, true);
  call(20_000);
  await run(10_000, 2);
  await run(2_000, 0);
  assert.deepEqual([gate.isIdle, tally.late], [true, 0]);
});

test('[LOAD-2] one pause of the cluster causes no rejection', async () => {
  const { tally, run } = server();
  await run(1_000, 3, 8);
  await run(2_500, 3, 0);
  await run(3_000, 3, 8);
  assert.equal(tally.served.length, tally.calls);
});

test('[LOAD-3] in an overload, a window can be shortened to the calls of 25 ms', async () => {
  const time = new VirtualTime();
  const window = new CallWindow(time, REQUEST_WINDOW);
  const sizeAfter = async (forMs: number, isShort: boolean) => {
    for (let ms = 0; ms < forMs; ms += 0.5) {
      await time.advance(0.5);
      if (isShort) window.shorten();
      window.ended(5_000, fixedDeadline(time, 5_000), time.now());
    }
    return window.size;
  };
  assert.equal(await sizeAfter(7_000, false), 1_500);
  assert.equal(await sizeAfter(1_000, true), 50);
  assert.equal(await sizeAfter(2_000, false), 1_500);
});

test('[LOAD-1] a timeout that has grown allows slow responses, but no longer queue', async () => {
  const time = Object.assign(new VirtualTime(), { iterationMs: () => 1_000 });
  const settings = { requestTimeoutMs: 5_000, maxRequestTimeoutMs: 30_000 };
  const deadline = (givenMs?: number) =>
    deadlineIn({ environment: time, settings }, givenMs, undefined);
  const window = new CallWindow(time, SESSION_WINDOW);
  for (let i = 0; i < 1_500; i++) {
    await time.advance(25);
    window.ended(1_000, deadline(), time.now());
  }
  assert.equal(window.size, 270, 'the calls of six iterations and 750 ms');
  assert.equal(window.mayWait(400, deadline()), true);
  assert.equal(window.mayWait(600, deadline()), false);
  assert.equal(window.mayWait(600, deadline(30_000)), true);
});

test('[LOAD-1] the window follows a short timeout', async () => {
  const { tally, run } = server(1_000);
  await run(5_000, 2);
  const [served, late] = [tally.served.length, tally.late];
  await run(5_000, 2);
  assert.deepEqual([tally.served.length - served, tally.late], [5_000, late]);
});

test('[LOAD-1] calls that time out in flight are not replaced', async () => {
  const time = new VirtualTime();
  const gate = new CallGate(time, REQUEST_WINDOW, () => overloadError('timeout', 'call'));
  let [sent, replacements] = [0, 0];
  while (gate.tryEnter()) sent++;
  const patient = fixedDeadline(time, 60_000);
  for (let i = 0; i < 500; i++) void gate.wait(patient).then(() => replacements++);
  await time.advance(5_000);
  while (sent-- > 0) gate.leave(fixedDeadline(time, 0));
  await time.advance(1);
  assert.equal(replacements, REQUEST_WINDOW.min);
});
