/** The queue of calls that only a leader can serve. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { LeaderQueue } from '../../src/node/calls/leader-queue.ts';
import { failure, type Waiter } from '../../src/node/runtime/waiter.ts';
import type { Raft } from '../../src/raft/index.ts';
import { runtimeOf } from './support/runtime.ts';

test('[NODE-970] calls that a former leader rejected are forwarded ahead of newer ones', () => {
  let forwarded: Waiter[] = [];
  const queue = new LeaderQueue(runtimeOf(new World()), { role: 'follower', leader: 'b' } as Raft, {
    service: { lead: () => assert.fail() },
    forward: (_leader, waiters) => Boolean((forwarded = waiters)),
    unavailable: (outcome) => failure('timeout', '', { outcome }),
  });
  const add = (number: number): void => queue.add(Uint8Array.of(number), () => {}, Infinity);
  for (const number of [1, 2, 3]) add(number);
  queue.submit(Infinity);
  add(4);
  queue.retry(forwarded.slice(0, 2));
  add(5);
  queue.retry(forwarded.slice(2));
  queue.submit(Infinity);
  assert.deepEqual(
    forwarded.map(({ command }) => command[0]),
    [1, 2, 3, 4, 5],
  );
});
