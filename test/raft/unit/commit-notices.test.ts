/** The messages that announce a commit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Raft, type Entry, type Message } from '../../../src/raft/index.ts';
import {
  A,
  B,
  C,
  accept,
  at,
  clusterOf,
  command,
  drain,
  fresh,
  inTerm,
  newLeader,
  optionsOf,
  receivers,
  sentBy,
} from './fixtures.ts';

const THREE = clusterOf('a', 'b', 'c');

/** Gives the follower an append of `a`, and returns its responses. */
function append(raft: Raft, prev: number, commit: number, ...entries: Entry[]): Message[] {
  const positions = {
    prevIndex: at(prev),
    prevTerm: inTerm(Math.min(prev, 1)),
    commit: at(commit),
  };
  const envelope = { from: A, to: B, term: inTerm(1), round: 1 };
  raft.step({ type: 'appendRequest', ...envelope, ...positions, entries });
  return sentBy(drain(raft));
}

test('[RAFT-541] a follower does not respond to a commit, but to the same append again', () => {
  const raft = new Raft(optionsOf(B), fresh(THREE));
  assert.equal(append(raft, 0, 0, command(1, 1)).length, 1);
  assert.deepEqual(append(raft, 1, 1), []);
  assert.equal(raft.commitIndex, 1);
  assert.equal(append(raft, 1, 1).length, 1);
});

test('[RAFT-541] a follower responds to a commit of what it has not acknowledged last', () => {
  const raft = new Raft(optionsOf(B), fresh(THREE));
  append(raft, 0, 0, command(1, 1), command(2, 1));
  assert.equal(append(raft, 1, 1).length, 1);
});

test('[RAFT-542] a follower reports that nothing on it waits', () => {
  const raft = new Raft(optionsOf(B), fresh(THREE));
  const reports = (index: number): boolean[] =>
    append(raft, index - 1, 0, command(index, 1)).map((response) => 'unobserved' in response);
  assert.deepEqual(reports(1), [false]);
  raft.setObserved(false);
  assert.deepEqual(reports(2), [true]);
});

test('[RAFT-542] a commit may wait only for a follower on which nothing waits', () => {
  const raft = newLeader(THREE);
  const result = { type: 'accepted', matchIndex: at(1) } as const;
  const response = { to: A, term: raft.term, round: 1, prevIndex: at(0), result };
  raft.step({ type: 'appendResponse', from: B, ...response, unobserved: true });
  accept(raft, C, 1);
  assert.deepEqual(receivers(sentBy(drain(raft))), ['c', 'b']);
  accept(raft, B, 1);
  assert.deepEqual(receivers(sentBy(drain(raft))), ['b', ''], 'something waits there now');
  accept(raft, B, 1);
  assert.deepEqual(sentBy(drain(raft)), []);
});
