/** The windows of several clients, in front of a node that serves all calls in their order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallGate } from '../../src/client/calls/call-gate.ts';
import { REQUEST_WINDOW } from '../../src/client/calls/call-window.ts';
import { overloadError } from '../../src/client/calls/rejections.ts';
import type { CallDeadline } from '../../src/client/time/call-deadline.ts';
import { VirtualTime } from './support/virtual-time.ts';
import { defaultDeadline } from './support/deadlines.ts';

const STEP_MS = 20;
const TIMEOUT_MS = 5_000;

function node(servedPerStep: number) {
  const time = new VirtualTime();
  const queue: (() => void)[] = [];
  const clients: (() => void)[] = [];
  const tally = { served: 0, late: 0, rejected: 0 };
  const addClient = (callsPerStep: number, abortsAfterMs?: number) => {
    const gate = new CallGate(time, REQUEST_WINDOW, () => overloadError('timeout', 'call'));
    const send = (deadline: CallDeadline, sentAtMs?: number) =>
      queue.push(() => {
        const isInTime = time.now() < deadline.deadlineMs && deadline.signal?.aborted !== true;
        tally[isInTime ? 'served' : 'late']++;
        gate.leave(deadline, sentAtMs);
      });
    clients.push(() => {
      const caller = abortsAfterMs === undefined ? undefined : new AbortController();
      if (caller) time.setTimer(abortsAfterMs!, () => caller.abort());
      const deadline = defaultDeadline(time, TIMEOUT_MS, caller?.signal);
      for (let i = 0; i < callsPerStep; i++) {
        if (gate.tryEnter()) send(deadline);
        else
          gate.wait(deadline).then(
            (sentAtMs) => send(deadline, sentAtMs),
            () => tally.rejected++,
          );
      }
    });
  };
  const run = async (forMs: number, latencyMs = 0) => {
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      await time.advance(STEP_MS);
      for (const call of clients) call();
      const served = queue.splice(0, servedPerStep);
      time.setTimer(latencyMs, () => served.forEach((respond) => respond()));
    }
  };
  return { tally, addClient, run };
}

test('[LOAD-1] clients that join an overload one by one send no call too late', async () => {
  const { tally, addClient, run } = node(80);
  for (let i = 0; i < 10; i++) {
    addClient(16);
    await run(2_000);
  }
  await run(6_000);
  assert.equal(tally.late, 0);
  assert.ok(tally.served > 85_000 && tally.rejected > 0, JSON.stringify(tally));
});

test('[LOAD-1] calls that a signal limits keep the rate too', async () => {
  const { tally, addClient, run } = node(10);
  addClient(20, 2_000);
  await run(10_000);
  const { served, late } = tally;
  await run(10_000);
  assert.deepEqual([tally.served - served, tally.late], [5_000, late]);
});

test('[LOAD-2] a node whose responses become slow keeps its rate', async () => {
  const { tally, addClient, run } = node(Infinity);
  addClient(10);
  await run(5_000, 100);
  await run(15_000, 2_000);
  assert.deepEqual([tally.late, tally.rejected], [0, 0]);
});
