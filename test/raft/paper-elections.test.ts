/** Rules of terms and elections: Raft paper 5.1, 5.2, 5.4.1; thesis 4.2.3 and 9.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId, Term } from '../../src/raft/index.ts';
import {
  ELECTION_TICKS,
  HEARTBEAT_TICKS,
  LoneCore,
  appendRequest,
  heartbeat,
  heartbeatResponse,
  preVoteRequest,
  voteRequest,
  voteResponse,
} from './lone-core.ts';

const THREE = ['a', 'b', 'c'];
const FIVE = ['a', 'b', 'c', 'd', 'e'];

test('[RAFT-53] 5.2: a follower campaigns after one to two election timeouts of silence', () => {
  for (const chance of [0, 0.25, 0.5, 0.999]) {
    const core = new LoneCore({ voters: THREE });
    core.chance = chance;
    // A message of a leader starts the wait that is then measured.
    core.step(appendRequest({ term: 1 }));
    const timeout = ELECTION_TICKS + Math.floor(chance * ELECTION_TICKS);
    core.tick(timeout - 1);
    core.step(heartbeat('b', 1));
    let waited = 0;
    while (core.raft.role === 'follower') {
      core.tick();
      waited++;
    }
    assert.ok(waited >= ELECTION_TICKS && waited < 2 * ELECTION_TICKS, `waited ${waited}`);
  }
});

test('[RAFT-53] 5.2: election timeouts are random, so that votes rarely split', () => {
  const waits = [0, 0.5, 0.999].map((chance) => {
    const core = new LoneCore({ voters: THREE });
    core.chance = chance;
    core.step(appendRequest({ term: 1 }));
    let waited = 0;
    while (core.raft.role === 'follower') {
      core.tick();
      waited++;
    }
    return waited;
  });
  assert.equal(new Set(waits).size, 3);
});

/** How long a follower waits that has lost its leader `b` 3 ticks after it heard from it. */
function waitWithout(isHeardAgain: boolean): number {
  const core = new LoneCore({ voters: THREE });
  core.chance = 0.999;
  core.step(appendRequest({ term: 1 }));
  core.tick(3);
  core.raft.peerUnreachable('c' as NodeId);
  core.raft.peerUnreachable('b' as NodeId);
  if (isHeardAgain) core.step(heartbeat('b', 1));
  let waited = 0;
  while (core.raft.role === 'follower') {
    core.tick();
    waited++;
  }
  return waited;
}

test('[RAFT-96] a follower that loses the connection to its leader campaigns soon', () => {
  assert.equal(waitWithout(false), ELECTION_TICKS + 3 - 3);
  assert.equal(waitWithout(true), 2 * ELECTION_TICKS - 1);
});

test('[RAFT-54] 5.2: a candidate begins a term, votes for itself and asks all other voters', () => {
  const core = new LoneCore({ voters: FIVE, log: [1, 1], term: 4 }).campaign();
  assert.equal(core.raft.role, 'candidate');
  assert.equal(core.raft.term, 5);
  assert.equal(core.raft.status().votedFor, 'a');
  const requests = core.take('voteRequest');
  assert.deepEqual(
    requests.map(({ to, term, lastIndex, lastTerm }) => [to, term, lastIndex, lastTerm]),
    ['b', 'c', 'd', 'e'].map((to) => [to, 5, 2, 1]),
  );
});

test('[RAFT-54] 5.2: a candidate asks for votes only once its own vote is durable', () => {
  const core = new LoneCore({ voters: THREE, log: [1] }).tick(2 * ELECTION_TICKS);
  core.diskHeld = true;
  core.campaign();
  assert.equal(core.raft.role, 'candidate');
  assert.deepEqual(core.take('voteRequest'), []);
  core.releaseDisk();
  assert.equal(core.take('voteRequest').length, 2);
});

test("[RAFT-54] 5.2: a candidate's own vote counts only once it is durable", () => {
  const core = new LoneCore({ voters: ['a'] });
  core.diskHeld = true;
  core.tick(2 * ELECTION_TICKS);
  assert.notEqual(core.raft.role, 'leader');
  core.releaseDisk();
  assert.equal(core.raft.role, 'leader');
});

test('[RAFT-55] 5.2: a node votes once a term, and repeats the vote to the same candidate', () => {
  const core = new LoneCore({ voters: THREE, term: 1 }).step(voteRequest('b', 2, 0, 0));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
  core.step(voteRequest('c', 2, 5, 1));
  assert.equal(core.take('voteResponse')[0]?.granted, false);
  core.step(voteRequest('b', 2, 0, 0));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
  core.step(voteRequest('c', 3, 0, 0));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
});

test('[RAFT-55] 5.2: a vote survives a restart', () => {
  const core = new LoneCore({ voters: THREE, term: 2, votedFor: 'b' });
  core.step(voteRequest('c', 2, 0, 0));
  assert.equal(core.take('voteResponse')[0]?.granted, false);
  core.step(voteRequest('b', 2, 0, 0));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
});

test('[RAFT-55] 5.2: a vote is sent only once it is durable', () => {
  const core = new LoneCore({ voters: THREE, term: 1 });
  core.diskHeld = true;
  core.step(voteRequest('b', 2, 0, 0));
  assert.deepEqual(core.take('voteResponse'), []);
  core.releaseDisk();
  assert.equal(core.take('voteResponse')[0]?.granted, true);
});

test('[RAFT-55] 5.2: falling back to follower in the same term keeps the vote', () => {
  const core = new LoneCore({ voters: THREE, log: [1], term: 1 }).campaign();
  core.step(appendRequest({ term: 2, prevIndex: 1, prevTerm: 1 }));
  assert.equal(core.raft.role, 'follower');
  assert.equal(core.raft.status().votedFor, 'a');
});

/** Each row: the number of voters, the votes granted besides the own one, and whether that wins. */
const MAJORITIES: readonly (readonly [number, number, boolean])[] = [
  [3, 0, false],
  [3, 1, true],
  [4, 1, false],
  [4, 2, true],
];

for (const [size, votes, wins] of MAJORITIES) {
  test(`[RAFT-56] 5.2: ${votes + 1} of ${size} votes ${wins ? 'win' : 'do not win'}`, () => {
    const voters = 'abcdefghi'.split('').slice(0, size);
    const core = new LoneCore({ voters }).campaign();
    for (const from of voters.slice(1, votes + 1)) core.step(voteResponse(from, 1, true));
    assert.equal(core.raft.role === 'leader', wins);
  });
}

test('[RAFT-56] 5.2: the only voter elects itself', () => {
  const core = new LoneCore({ voters: ['a'] }).tick(2 * ELECTION_TICKS);
  assert.equal(core.raft.role, 'leader');
});

test('[RAFT-57] 5.2: a candidate yields to a leader of its own term, not of an earlier one', () => {
  const core = new LoneCore({ voters: THREE, log: [1], term: 1 }).campaign();
  core.step(appendRequest({ term: 1, prevIndex: 1, prevTerm: 1 }));
  assert.equal(core.raft.role, 'candidate');
  core.step(heartbeat('c', 2));
  assert.equal(core.raft.role, 'follower');
  assert.equal(core.raft.leader, 'c');
});

test('[RAFT-57] 5.2: a candidate whose election fails tries again in a later term', () => {
  const core = new LoneCore({ voters: THREE }).campaign();
  core.take('voteRequest');
  core.tick(2 * ELECTION_TICKS);
  core.campaign();
  const again = core.take('preVoteRequest').length + core.take('voteRequest').length;
  assert.ok(again > 0 || core.raft.term > 1);
});

test('[RAFT-58] 5.2: votes that are repeated, old or from a non-member do not count', () => {
  const core = new LoneCore({ voters: FIVE, term: 3 }).campaign();
  core.step(voteResponse('b', 3, true)).step(voteResponse('c', 3, true));
  assert.equal(core.raft.role, 'candidate');
  core.step(voteResponse('b', 4, true)).step(voteResponse('b', 4, true));
  core.step(voteResponse('b', 4, true)).step(voteResponse('x', 4, true));
  assert.equal(core.raft.role, 'candidate');
  core.step(voteResponse('c', 4, true));
  assert.equal(core.raft.role, 'leader');
});

test('[RAFT-58] 5.2: a candidate rejected by a majority does not lead', () => {
  const core = new LoneCore({ voters: THREE }).campaign();
  core.step(voteResponse('b', 1, false)).step(voteResponse('c', 1, false));
  assert.notEqual(core.raft.role, 'leader');
  core.step(voteResponse('b', 1, true));
  assert.notEqual(core.raft.role, 'leader');
});

test('[RAFT-59] 5.2: a new leader sends a message at once, and then at every heartbeat', () => {
  const core = new LoneCore({ voters: THREE }).campaign();
  core.takeAll();
  core.step(voteResponse('b', 1, true));
  const message = core.takeAll().filter(({ type }) => type === 'appendRequest');
  assert.deepEqual(message.map(({ to }) => to).toSorted(), ['b', 'c']);
  core.accept('b', 1).accept('c', 1).takeAll();
  core.tick(HEARTBEAT_TICKS);
  const beats = core.takeAll().filter(({ type }) => /appendRequest|heartbeatRequest/.test(type));
  assert.deepEqual(beats.map(({ to }) => to).toSorted(), ['b', 'c']);
});

/** Own log, candidate's last index and term, whether it may have the vote. */
const UP_TO_DATE: readonly (readonly [readonly number[], number, number, boolean])[] = [
  [[], 0, 0, true],
  [[1], 0, 0, false],
  [[1], 1, 1, true],
  [[1, 1], 1, 1, false],
  [[1, 1], 3, 1, true],
  [[1, 1, 1], 1, 2, true],
  [[1, 2], 5, 1, false],
  [[1, 2], 2, 2, true],
  [[1, 2], 1, 3, true],
];

for (const [log, lastIndex, lastTerm, granted] of UP_TO_DATE) {
  const verb = granted ? 'gets' : 'does not get';
  const title = `last ${lastIndex}/${lastTerm} ${verb} the vote of log [${log.join(' ')}]`;
  test(`[RAFT-66] 5.4.1: ${title}`, () => {
    const core = new LoneCore({ voters: THREE, log, term: 5 });
    core.step(voteRequest('b', 6, lastIndex, lastTerm));
    assert.equal(core.take('voteResponse')[0]?.granted, granted);
    assert.equal(core.raft.status().votedFor, granted ? 'b' : undefined);
  });

  test(`[RAFT-82] 9.6: ${title}, and likewise the pre-vote`, () => {
    const core = new LoneCore({ voters: THREE, log, term: 5 });
    core.step(preVoteRequest('b', 6, lastIndex, lastTerm));
    assert.equal(core.take('preVoteResponse')[0]?.granted, granted);
  });
}

test('[RAFT-82] 9.6: a pre-vote changes neither term nor vote, at either node', () => {
  const asking = new LoneCore({ voters: THREE, log: [1], term: 5 }).tick(2 * ELECTION_TICKS);
  assert.equal(asking.raft.role, 'preCandidate');
  assert.equal(asking.raft.term, 5);
  assert.equal(asking.take('preVoteRequest')[0]?.term, 6);
  const responding = new LoneCore({ voters: THREE, log: [1], term: 5, votedFor: 'c' });
  responding.step(preVoteRequest('b', 6, 1, 1));
  assert.equal(responding.take('preVoteResponse')[0]?.granted, true);
  assert.equal(responding.raft.term, 5);
  assert.equal(responding.raft.status().votedFor, 'c');
});

test('[RAFT-82] 9.6: late pre-votes do not count as votes', () => {
  const core = new LoneCore({ voters: FIVE, term: 1 }).campaign();
  assert.equal(core.raft.role, 'candidate');
  for (const from of ['b', 'c', 'd', 'e']) {
    const [sender, to] = [from as NodeId, 'a' as NodeId];
    core.step({ type: 'preVoteResponse', from: sender, to, term: 2 as Term, granted: true });
  }
  assert.equal(core.raft.role, 'candidate');
});

test('[RAFT-82] 9.6: a node that follows a leader again ignores late pre-votes', () => {
  const core = new LoneCore({ voters: THREE, term: 1 }).tick(2 * ELECTION_TICKS);
  assert.equal(core.raft.role, 'preCandidate');
  core.step(heartbeat('b', 1));
  for (const from of ['b', 'c'] as NodeId[]) {
    core.step({ type: 'preVoteResponse', from, to: core.id, term: 2 as Term, granted: true });
  }
  assert.equal(core.raft.role, 'follower');
  assert.equal(core.raft.leader, 'b');
  assert.equal(core.raft.term, 1);
});

test('[RAFT-82] 9.6: a pre-vote at an earlier term gets back the later one', () => {
  const core = new LoneCore({ voters: THREE, term: 7 }).tick(1);
  core.takeAll();
  core.step(preVoteRequest('b', 3, 9, 2));
  const [response] = core.take('preVoteResponse');
  assert.equal(response?.granted, false);
  assert.equal(response?.term, 7);
});

test("[RAFT-82] 9.6: a node's own pre-vote counts even if it had a leader before", () => {
  const core = new LoneCore({ voters: THREE }).step(appendRequest({ term: 1 }));
  core.tick(2 * ELECTION_TICKS);
  assert.equal(core.raft.role, 'preCandidate');
  const [from, to] = ['c' as NodeId, 'a' as NodeId];
  core.step({ type: 'preVoteResponse', from, to, term: 2 as Term, granted: true });
  assert.equal(core.raft.role, 'candidate');
});

test('[RAFT-80] 4.2.3: a node that hears its leader grants no vote and keeps its term', () => {
  const core = new LoneCore({ voters: THREE, term: 1 }).step(appendRequest({ term: 2 }));
  core.tick(ELECTION_TICKS - 1);
  core.takeAll();
  core.step(voteRequest('c', 9, 99, 8));
  assert.deepEqual(
    core.take('voteResponse').filter(({ granted }) => granted),
    [],
  );
  assert.equal(core.raft.term, 2);
  core.step(preVoteRequest('c', 9, 99, 8));
  assert.deepEqual(
    core.take('preVoteResponse').filter(({ granted }) => granted),
    [],
  );
  core.step(voteRequest('c', 9, 99, 8, true));
  assert.equal(core.take('voteResponse')[0]?.granted, true, 'a transfer is no disturbance');
});

test('[RAFT-80] 4.2.3: a node votes once its leader was silent for an election timeout', () => {
  const core = new LoneCore({ voters: THREE, term: 1 });
  core.chance = 0.999;
  core.step(appendRequest({ term: 2 })).tick(ELECTION_TICKS);
  core.step(voteRequest('c', 3, 99, 2));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
});

test('[RAFT-80] 4.2.3: a leader withholds votes while a quorum follows it', () => {
  const core = new LoneCore({ voters: THREE }).lead();
  core.accept('b', 1, 1).accept('c', 1, 1).takeAll();
  core.step(voteRequest('c', 5, 99, 4));
  assert.deepEqual(
    core.take('voteResponse').filter(({ granted }) => granted),
    [],
  );
  assert.equal(core.raft.role, 'leader');
});

test('[RAFT-83] 6.2: a leader that hears no quorum for an election timeout steps down', () => {
  const core = new LoneCore({ voters: FIVE }).lead();
  core.accept('b', 1).accept('c', 1);
  for (let i = 0; i < 4 * ELECTION_TICKS && core.raft.role === 'leader'; i++) core.tick();
  assert.equal(core.raft.role, 'follower');
  assert.equal(core.raft.leader, undefined);
});

test('[RAFT-83] 6.2: of five nodes, a leader that hears two others stays', () => {
  const core = new LoneCore({ voters: FIVE }).lead();
  for (let i = 0; i < 4 * ELECTION_TICKS; i++) {
    core.tick();
    for (const { to, round } of core.take('heartbeatRequest')) {
      if (to === 'b' || to === 'c') core.step(heartbeatResponse(to, core.raft.term, round));
    }
  }
  assert.equal(core.raft.role, 'leader');
});
