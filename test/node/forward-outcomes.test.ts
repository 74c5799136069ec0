/** The outcome of forwarded work when the leader does not know it either. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeResults, encodeResults } from '../../src/node/calls/forward-codec.ts';
import { failure, tooManyPending } from '../../src/node/runtime/waiter.ts';
import { Cluster, resultOf } from './support/cluster.ts';

const overtaken = failure('not-leader', 'a snapshot overtook it', { outcome: 'unknown' });
const RESULTS = {
  'of one command': {
    result: { type: 'ok', payload: encodeResults([{ slot: 0, result: overtaken }], 4) },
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

for (const [what, { result, expected }] of Object.entries(RESULTS)) {
  test(`[NODE-14] a leader that does not know the outcome ${what} is not asked again`, async () => {
    const cluster = new Cluster(['a', 'b', 'c']);
    const leader = await cluster.startAll();
    const follower = cluster.follower();
    const send = leader.transport.send.bind(leader.transport);
    leader.transport.send = (message) => {
      send(message.type === 'forwardResponse' ? { ...message, result } : message);
    };
    const call = cluster.propose(follower, 'once', 2_000);
    await cluster.settled(call);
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
  await cluster.settled(call);
  assert.match(resultOf(call), /^after#1@/);
});

function fieldsAt(level: number, result: typeof overtaken): unknown {
  const arrived = decodeResults(encodeResults([{ slot: 0, result }], level))[0]!.result;
  return arrived.type === 'error' && arrived.error.fields;
}

test('[API-900] a forwarded error keeps its fields, by its message below level 4', () => {
  const pending = { type: 'error', error: tooManyPending('maxPendingBytes', 7) } as const;
  const fields = { limit: 'maxPendingBytes', limitValue: 7 };
  assert.deepEqual([fieldsAt(3, pending), fieldsAt(4, pending)], [fields, fields]);
  const reworded = failure('overloaded', 'other words', { fields });
  assert.deepEqual([fieldsAt(3, reworded), fieldsAt(4, reworded)], [undefined, fields]);
});
