/** The outcome of forwarded work when the leader does not know it either. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeAnswers } from '../../src/node/calls/forward-codec.ts';
import { failure } from '../../src/node/runtime/waiter.ts';
import { Cluster, resultOf } from './support/cluster.ts';

const overtaken = failure('not-leader', 'a snapshot overtook it', { outcome: 'unknown' });
const ANSWERS = {
  'of one command': {
    result: { type: 'ok', payload: encodeAnswers([{ slot: 0, answer: overtaken }], 4) },
    expected: 'not-leader unknown',
  },
  'of a whole message': {
    result: {
      type: 'error',
      code: 'not-leader',
      message: 'it was started again',
      outcome: 'unknown',
      leader: undefined,
    },
    expected: 'connection-lost unknown',
  },
} as const;

for (const [what, { result, expected }] of Object.entries(ANSWERS)) {
  test(`[NODE-14] a leader that does not know the outcome ${what} is not asked again`, async () => {
    const cluster = new Cluster(['a', 'b', 'c']);
    const leader = await cluster.startAll();
    const follower = cluster.follower();
    const send = leader.transport.send.bind(leader.transport);
    leader.transport.send = (message) => {
      send(message.type === 'forwardResponse' ? { ...message, result } : message);
    };
    const call = cluster.propose(follower, 'once', 2_000);
    await cluster.answered(call);
    assert.equal(resultOf(call), expected);
    await cluster.converged();
    assert.equal(leader.machine.counts.get('once'), 1);
  });
}

test('[NODE-14] a command waits for the next leader when the last one was restarted', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const old = await cluster.startAll();
  const follower = cluster.follower();
  await cluster.write(follower, 'before');
  await cluster.crash(old.id);
  cluster.start(old.id);
  await cluster.world.until('it is back', () => cluster.at(old.id).isStarted);
  const call = cluster.propose(follower, 'after');
  await cluster.answered(call);
  assert.match(resultOf(call), /^after#1@/);
});
