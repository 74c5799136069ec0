/** When a follower's request confirms its own read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Membership, NodeId, Raft, Term } from '../../../src/raft/index.ts';
import { A, B, C, accept, clusterOf, drain, ids, inTerm, newLeader, sentBy } from './fixtures.ts';

const THREE = clusterOf('a', 'b', 'c');
const FOUR = clusterOf('a', 'b', 'c', 'd');
const D = 'd' as NodeId;
const AT_ONCE = ['index 1'];
const BY_ROUND = ['heartbeatRequest'];

/** A leader whose first entry is committed, and held by all members. */
function settled(membership: Membership): Raft {
  const others = ids(...Object.keys(membership.members)).slice(1);
  const raft = newLeader(membership, {}, others);
  for (const id of others) accept(raft, id, 1);
  drain(raft);
  return raft;
}

function sentTo(raft: Raft, id: NodeId): string[] {
  return sentBy(drain(raft))
    .filter(({ to }) => to === id)
    .map((sent) => (sent.type === 'readIndexResponse' ? `index ${sent.index}` : sent.type));
}

/** Requests a read index, and returns what the leader sends back. */
function ask(raft: Raft, from: NodeId, term: Term = raft.term): string[] {
  raft.step({ type: 'readIndexRequest', from, to: A, term, context: 9 });
  return sentTo(raft, from);
}

test('[RAFT-131] one of up to three voters gets its read index without a round', () => {
  assert.deepEqual(ask(settled(clusterOf('a', 'b')), B), AT_ONCE);
  assert.deepEqual(ask(settled(THREE), B), AT_ONCE);
  assert.deepEqual(ask(settled(FOUR), B), BY_ROUND);
  assert.deepEqual(ask(settled(clusterOf('a', 'b', 'c', 'd', 'e')), B), BY_ROUND);
});

test('[RAFT-131] the request of a learner or of a removed node confirms nothing', () => {
  const raft = settled({ ...FOUR, voters: [A, B, C], learners: [D] });
  assert.deepEqual(ask(raft, D), BY_ROUND);
  assert.deepEqual(ask(raft, B), AT_ONCE);
  assert.deepEqual(ask(settled(THREE), D), []);
});

test('[RAFT-131] in joint consensus the two nodes must be a majority of both sets', () => {
  const raft = settled({ ...FOUR, voters: [A, B, C], learners: [D] });
  raft.changeMembership({ ...FOUR, voters: [A, B, D], learners: [C] }, 0);
  drain(raft);
  assert.deepEqual([ask(raft, B), ask(raft, C), ask(raft, D)], [AT_ONCE, BY_ROUND, BY_ROUND]);
});

test('[RAFT-131] a leader that gives up its vote does not count itself', () => {
  const raft = settled(THREE);
  raft.changeMembership({ ...THREE, voters: [B, C], learners: [A] }, 0);
  drain(raft);
  assert.deepEqual(ask(raft, B), BY_ROUND);
});

test('[RAFT-131] the response follows the first commit of the term, and its announcement', () => {
  const raft = newLeader(THREE);
  assert.deepEqual(ask(raft, B), []);
  accept(raft, B, 1);
  assert.deepEqual(sentTo(raft, B), ['appendRequest', 'index 1']);
});

test('[RAFT-131] a request of another term is rejected', () => {
  for (const term of [0, 2])
    assert.deepEqual(ask(settled(THREE), B, inTerm(term)), ['index undefined']);
});

test('[RAFT-131] a request confirms no read of another node, since it may be older', () => {
  const raft = settled(THREE);
  raft.read(1);
  raft.step({ type: 'readIndexRequest', from: B, to: A, term: raft.term, context: 9 });
  const served = (): number[] =>
    drain(raft).flatMap(({ reads }) => reads.map(({ context }) => context));
  assert.deepEqual(served(), []);
  accept(raft, B, 1, 2);
  assert.deepEqual(served(), [1]);
});
