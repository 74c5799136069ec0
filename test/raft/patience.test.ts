/** What the parts of a message that is still arriving change, and what they leave alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId, Term } from '../../src/raft/index.ts';
import {
  appendRequest,
  ELECTION_TICKS,
  HEARTBEAT_TICKS,
  LoneCore,
  voteRequest,
} from './lone-core.ts';

const [B, C] = ['b', 'c'] as NodeId[];

function followerOf(leader: string): LoneCore {
  const core = new LoneCore({ voters: ['a', 'b', 'c'], log: [1], term: 1 });
  return core.step(appendRequest({ from: leader, term: 1, prevIndex: 1, prevTerm: 1 }));
}

/** Ticks until it campaigns, while parts of a message from `sender` arrive in every tick. */
function patienceWith(core: LoneCore, sender: NodeId): number {
  for (let ticks = 1; ticks < 100 * ELECTION_TICKS; ticks++) {
    core.raft.peerSending(sender);
    core.tick();
    if (core.raft.role !== 'follower') return ticks;
  }
  return Infinity;
}

test('[RAFT-110] a follower waits while a message of its leader arrives, but not for ever', () => {
  assert.equal(patienceWith(followerOf('b'), C!), ELECTION_TICKS);
  assert.equal(patienceWith(followerOf('b'), B!), 11 * ELECTION_TICKS - 1);
});

test('[RAFT-110] a follower that waits like this votes for others no later than usual', () => {
  const core = followerOf('b');
  const asks = (): boolean[] => {
    core.step({ ...voteRequest('c', 2, 1, 1), type: 'preVoteRequest', term: 2 as Term });
    return core.take('preVoteResponse').map(({ granted }) => granted);
  };
  for (let i = 1; i < ELECTION_TICKS; i++) {
    core.raft.peerSending(B!);
    core.tick();
  }
  assert.deepEqual(asks(), [false]);
  core.raft.peerSending(B!);
  core.tick();
  assert.deepEqual(asks(), [true]);
  assert.equal(core.raft.role, 'follower');
});

test('[RAFT-110] a leader stays while a majority sends, without a lease and not for ever', () => {
  const core = new LoneCore({ voters: ['a', 'b', 'c'] }).lead().accept('b', 1, 1);
  core.tick(HEARTBEAT_TICKS);
  for (const { to: from, round, term } of core.take('heartbeatRequest')) {
    core.step({ type: 'heartbeatResponse', from, to: core.id, term, round });
  }
  assert.notEqual(core.raft.leaseReadIndex(), undefined);
  let ticks = 0;
  for (; core.raft.role === 'leader'; ticks++) {
    core.raft.peerSending(C!);
    core.tick();
    if (ticks > ELECTION_TICKS) assert.equal(core.raft.leaseReadIndex(), undefined);
  }
  assert.equal(ticks, 11 * ELECTION_TICKS - 1);
});

test('[RAFT-111] a probe that may be on its way is repeated without its entries', () => {
  const core = new LoneCore({ voters: ['a', 'b', 'c'] }).lead().accept('b', 1);
  core.propose('large');
  const respond = (): number[] => {
    core.takeAll();
    const { term } = core.raft;
    core.step({ type: 'heartbeatResponse', from: C!, to: core.id, term, round: 0 });
    return core.take('appendRequest').map(({ entries }) => entries.length);
  };
  assert.deepEqual([respond(), respond(), respond()], [[2], [0], [0]]);
  core.do((raft) => raft.peerUnreachable(C!));
  assert.deepEqual([respond(), respond()], [[2], [0]], 'what was on its way is lost');
  core.accept('c', 0);
  assert.deepEqual(
    core.take('appendRequest').map(({ entries }) => entries.length),
    [2],
    'an empty one was answered, so those with entries were lost',
  );
});
