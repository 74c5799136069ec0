/** An election timeout that is part of the membership, and the leases that rest on it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import type { NodeId, TickSettings, Raft } from '../../src/raft/index.ts';
import { heartbeatResponse, HEARTBEAT_TICKS, LoneCore, voteRequest } from './lone-core.ts';

const VOTERS = ['a', 'b', 'c'];

/** A timeout of n ms is n ticks long. */
const tickSettingsOf = (timeoutMs: number): TickSettings => ({
  electionTicks: timeoutMs,
  heartbeatTicks: HEARTBEAT_TICKS,
  leaseMarginTicks: 1,
});

/** A leader of term 2 with its first entry committed at index 2. */
function settledLeader(): LoneCore {
  const core = new LoneCore({
    voters: VOTERS,
    log: [1],
    term: 1,
    options: { tickSettingsOf },
  }).lead();
  return core.accept('b', 2, 1).accept('c', 2, 1);
}

function changeTimeout(raft: Raft, electionTimeoutMs: number): void {
  const { voters, learners, promotable, members } = raft.membership;
  const target = { voters, learners, promotable, members };
  const changed = { ...target, level: levelFor('sharedElectionTimeout'), electionTimeoutMs };
  assert.equal(raft.changeMembership(changed, 0).type, 'appended');
}

/** Sends a heartbeat, and has `from` respond to its newest round. */
function beat(core: LoneCore, from: string): void {
  core.takeAll();
  core.tick(HEARTBEAT_TICKS);
  const rounds = core.take('heartbeatRequest').map(({ round }) => round);
  core.step(heartbeatResponse(from, 2, Math.max(...rounds)));
}

test('[RAFT-120] a lease counts the responses of followers that have the timeout on disk', () => {
  const core = settledLeader();
  beat(core, 'b');
  assert.equal(core.raft.leaseReadIndex(), 2);
  core.do((raft) => changeTimeout(raft, 40));
  beat(core, 'b');
  assert.equal(core.raft.leaseReadIndex(), undefined, 'b may still vote after 10 ticks');
  core.accept('b', 3, 2);
  beat(core, 'b');
  core.tick(30);
  assert.equal(core.raft.leaseReadIndex(), 3);
});

test('[RAFT-120] a leader that shortens the timeout has shorter leases at once', () => {
  const core = settledLeader();
  core.do((raft) => changeTimeout(raft, 40)).accept('b', 3, 2);
  beat(core, 'b');
  core.do((raft) => changeTimeout(raft, 6)).accept('b', 4, 3);
  beat(core, 'b');
  assert.equal(core.raft.leaseReadIndex(), 4);
  core.tick(4);
  assert.equal(core.raft.leaseReadIndex(), undefined);
});

test('[RAFT-120] a restarted node keeps to the timeout in its log', () => {
  const leader = settledLeader();
  leader.do((raft) => changeTimeout(raft, 40));
  const { membership } = leader.raft;
  const options = { tickSettingsOf, isRestarted: true };
  const core = new LoneCore({ voters: VOTERS, log: [1], term: 1, options, membership });
  core.chance = 0.999;
  core.tick(39).step(voteRequest('b', 2, 9, 1));
  assert.deepEqual(core.take('voteResponse'), []);
  core.tick(1).step(voteRequest('b', 2, 9, 1));
  assert.equal(core.take('voteResponse')[0]?.granted, true);
  assert.equal(core.raft.status().votedFor, 'b' as NodeId);
});

/** After how many ticks the core grants its vote. */
function votesAfter(core: LoneCore): number {
  for (let ticks = 0; ticks < 100; ticks++) {
    core.step(voteRequest('b', 9, 9, 9));
    if (core.take('voteResponse')[0]?.granted === true) return ticks;
    core.tick();
  }
  return Infinity;
}

test('[RAFT-120] a leader that raises the timeout and is deposed votes at once', () => {
  const core = settledLeader().do((raft) => changeTimeout(raft, 40));
  assert.equal(votesAfter(core.step(heartbeatResponse('c', 3, 1))), 0);
});

test('[RAFT-120] the promises of others bind a restarted node, unless a timeout is named', () => {
  const announcedPromises = { ticksOf: () => undefined, longestTicks: 30 };
  const { membership } = settledLeader().do((raft) => changeTimeout(raft, 20)).raft;
  const started = (isRestarted: boolean, more = {}): LoneCore =>
    new LoneCore({
      voters: VOTERS,
      options: { tickSettingsOf, announcedPromises, isRestarted },
      ...more,
    });
  const cores = [started(false), started(true), started(true, { membership })];
  assert.deepEqual(cores.map(votesAfter), [0, 30, 20]);
});
