/** The error of a write that times out in the queue of its client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Outage } from '../../src/client/calls/rejections.ts';
import { Place, WriteQueue, type QueuedWrite } from '../../src/client/calls/write-queue.ts';
import type { ClientEnvironment } from '../../src/client/time/environment.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/** The message of a write that waits beyond its deadline, behind another that is not ready. */
function timeoutMessage(wasSent: boolean): string {
  let nowMs = 0;
  const clock = { now: () => nowMs, setTimer: () => () => undefined };
  const environment = clock as unknown as ClientEnvironment;
  const queue = new WriteQueue(environment, async () => undefined, new Outage());
  const errors: Error[] = [];
  const write = {
    deadline: fixedDeadline(environment, 100),
    prepare: () => true,
    send: () => undefined,
    giveUp: (error: Error) => errors.push(error),
  };
  const [earlier, place] = [new Place(), new Place(write as unknown as QueuedWrite)];
  if (!wasSent) queue.enter(earlier);
  queue.enter(place);
  queue.release(place);
  assert.equal(place.state, wasSent ? 'sent' : 'ready');
  nowMs = 100;
  if (wasSent) {
    queue.hold(place);
    queue.release(place);
  } else {
    queue.leave(earlier, false);
  }
  return errors[0]?.message ?? 'no error';
}

test('only a write that was never sent is called safe to retry', () => {
  assert.match(timeoutMessage(false), /^the write timed out before it was sent: .* safe to retry/);
  assert.match(timeoutMessage(true), /^the write timed out while .* `outcome` is 'unknown'/);
  assert.doesNotMatch(timeoutMessage(true), /safe to retry/);
});
