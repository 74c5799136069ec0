/** Which followers a leader asks to confirm reads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message, Raft } from '../../../src/raft/index.ts';
import {
  A,
  accept,
  clusterOf,
  drain,
  ids,
  membersOf,
  newLeader,
  receivers,
  sentBy,
  tickTimes,
} from './fixtures.ts';

const FIVE = ['a', 'b', 'c', 'd', 'e'];

type Beat = Extract<Message, { type: 'heartbeatRequest' }>;

/** Leads five nodes, which all have its log. */
function settled(): Raft {
  const raft = newLeader(clusterOf(...FIVE), {}, ids('b', 'c'));
  for (const id of ids('b', 'c', 'd', 'e')) accept(raft, id, 1);
  drain(raft);
  return raft;
}

function beats(raft: Raft): Beat[] {
  return sentBy(drain(raft)).filter((message) => message.type === 'heartbeatRequest');
}

function reply(raft: Raft, { to, round, term }: Beat): void {
  raft.step({ type: 'heartbeatResponse', from: to, to: A, term, round });
}

/** Sends a heartbeat to all followers, of which these respond in this order. */
function heartbeat(raft: Raft, ...responding: string[]): void {
  tickTimes(raft, 2);
  const sent = beats(raft);
  assert.equal(sent.length, 4);
  assert.ok(sent.every(({ mayWait }) => mayWait === undefined));
  for (const name of responding)
    reply(
      raft,
      sent.find(({ to }) => to === name)!,
    );
}

/**
 * Begins a read. Returns the followers that are asked at once, and those that may be asked later.
 */
function asked(raft: Raft): [first: string, later: string] {
  raft.read(1);
  return receivers(beats(raft));
}

test('[RAFT-28] reads ask the quickest followers that a majority needs', () => {
  const raft = settled();
  assert.deepEqual(asked(raft), ['bcde', ''], 'nobody is known to be quick yet');
  heartbeat(raft, 'd', 'b', 'c', 'e');
  assert.deepEqual(asked(raft), ['bd', 'ce']);
  heartbeat(raft, 'e');
  assert.deepEqual(asked(raft), ['de', 'bc'], 'one answered now, one was quick before');
  heartbeat(raft, 'c', 'e');
  heartbeat(raft);
  assert.deepEqual(asked(raft), ['ce', 'bd']);
});

test('[RAFT-28] the responses of the followers that were asked first confirm a read', () => {
  const raft = settled();
  heartbeat(raft, 'b', 'c', 'd', 'e');
  drain(raft);
  raft.read(7);
  const sent = beats(raft).filter(({ mayWait }) => mayWait !== true);
  reply(raft, sent[0]!);
  assert.deepEqual(
    drain(raft).flatMap(({ reads }) => reads),
    [],
  );
  reply(raft, sent[1]!);
  const [read] = drain(raft).flatMap(({ reads }) => reads);
  assert.deepEqual([read?.type, read?.context], ['ready', 7]);
});

test('[RAFT-28] while the voters change, reads ask all followers', () => {
  const raft = settled();
  heartbeat(raft, 'b', 'c', 'd', 'e');
  const [voters, learners] = [ids('a', 'b', 'c'), ids('d', 'e')];
  const target = { members: membersOf(FIVE), voters, learners, promotable: [] };
  assert.equal(raft.changeMembership(target, 0).type, 'appended');
  drain(raft);
  assert.deepEqual(asked(raft), ['bcde', '']);
});
