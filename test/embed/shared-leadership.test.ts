/** The lease by which a program knows that the node in its Worker leads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Leaderships } from '../../src/embed/leaderships.ts';
import { LeadershipReader, shareLeadership } from '../../src/embed/thread/shared-leadership.ts';
import type { NodeStatus } from '../../src/index.ts';

const never = () => () => {};

test('[REPLICA-57] the leadership of a program follows the lease in its Worker', async () => {
  let [now, endMs, asleepMs] = [1_000, 1_150, 0];
  let changed: (() => void) | undefined;
  const timers = { setTimer: never, setDeadline: never, defer: () => {} };
  const clock = { timers, sharedNow: () => now, asleepMs: () => asleepMs };
  const lease = {
    get leftMs() {
      return endMs - now;
    },
    watch: (listener: (() => void) | undefined) => void (changed = listener),
  };
  const [leading, ofProgram] = [new Leaderships('a'), new Leaderships('a')];
  const reader = new LeadershipReader(clock);
  shareLeadership({ status: () => ({}) as NodeStatus, leading }, 200, {
    clock,
    memory: reader.memory,
    report: (term, number) => reader.reported(ofProgram, term, number),
  });
  const seen = ofProgram.read();
  leading.changed(7, lease);
  const first = (await seen.next()).value;
  assert.deepEqual([first.term, first.signal.aborted], [7, false]);
  now += 150;
  assert.deepEqual([first.signal.aborted, reader.leads], [true, true]);
  now += 100;
  assert.equal(reader.leads, false);
  endMs = now + 150;
  changed!();
  const second = (await seen.next()).value;
  assert.deepEqual([second.term, second.signal.aborted], [7, false]);
  leading.changed(undefined);
  assert.equal(second.signal.aborted, true);
  leading.changed(9, lease);
  const third = (await seen.next()).value;
  assert.deepEqual([third.term, third.signal.aborted], [9, false]);
  // The shared clock does not count a suspend.
  asleepMs += 60_000;
  assert.equal(third.signal.aborted, true);
});
