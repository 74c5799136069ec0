/** The onset of an overload, for callers that allow less time than the default timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallGate } from '../../src/client/calls/call-gate.ts';
import { overloadError } from '../../src/client/calls/rejections.ts';
import type { CallDeadline } from '../../src/client/time/call-deadline.ts';
import { VirtualTime } from './support/virtual-time.ts';

const STEP_MS = 10;
const SERVED_PER_STEP = 10;
const TIMED_OUT = new DOMException('as by AbortSignal.timeout', 'TimeoutError');

function server({ isPatient = false } = {}) {
  const time = new VirtualTime();
  const gate = new CallGate(time, { min: 32, max: 128 }, () => overloadError('timeout', 'call'));
  const started: CallDeadline[] = [];
  const tally = { served: 0, late: 0, rejected: 0 };
  const signalAfter = (ms: number, reason: unknown = TIMED_OUT) => {
    const caller = new AbortController();
    time.setTimer(ms, () => caller.abort(reason));
    return caller.signal;
  };
  const start = (admitted: CallDeadline) => started.push(admitted);
  const call = (signal?: AbortSignal, timeoutMs = 5_000) => {
    const deadline = { deadlineMs: time.now() + timeoutMs, timeoutMs, signal };
    if (gate.tryEnter()) start(deadline);
    else gate.wait(deadline, isPatient).then(start, () => tally.rejected++);
  };
  const run = async (forMs: number, callsPerStep = 0, each = () => call()) => {
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      for (let i = 0; i < callsPerStep; i++) each();
      await time.advance(STEP_MS);
      for (const deadline of started.splice(0, SERVED_PER_STEP)) {
        const isLate = time.now() >= deadline.deadlineMs || deadline.signal?.aborted === true;
        tally[isLate ? 'late' : 'served']++;
        gate.leave(deadline);
      }
    }
  };
  return { tally, signalAfter, call, run };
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

test('[LOAD-2] signals that abort at the end of their request limit no other call', async () => {
  const { tally, signalAfter, call, run } = server();
  for (let i = 0; i < 64; i++) call(signalAfter(100, new Error('the response was sent')));
  for (let i = 0; i < 3_000; i++) call(signalAfter(4_000));
  await run(3_100);
  assert.deepEqual(tally, { served: 3_064, late: 0, rejected: 0 });
});
