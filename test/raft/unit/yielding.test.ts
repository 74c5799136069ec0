/** Nodes that are still applying their logs, and which node leads instead. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Raft } from '../../../src/raft/index.ts';
import type { NodeId, PreVoteRequest, RaftOptions } from '../../../src/raft/index.ts';
import { ApplyDelay } from '../../../src/raft/apply-delay.ts';
import {
  A,
  B,
  C,
  ELECTION_TICKS,
  accept,
  at,
  clusterOf,
  command,
  drain,
  fresh,
  inTerm,
  newLeader,
  optionsOf,
  sentBy,
  tickTimes,
} from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');
/** The log that every node of these tests holds. */
const LAST = 5;

/** `a` follows `b` for two election timeouts, and has applied the log up to `applied` by then. */
function followerAt(applied: number | undefined, changed: Partial<RaftOptions> = {}): Raft {
  const raft = new Raft(optionsOf(A, changed), fresh(ABC));
  const entries = Array.from({ length: LAST }, (_, i) => command(i + 1, 1));
  const log = { round: 1, prevIndex: at(0), prevTerm: inTerm(0), commit: at(LAST), entries };
  raft.step({ type: 'appendRequest', from: B, to: A, term: inTerm(1), ...log });
  if (applied !== undefined) raft.applied(at(applied));
  for (let i = 0; i < 2 * ELECTION_TICKS; i++) {
    raft.tick();
    const beat = { term: inTerm(1), round: 2, commit: at(LAST) } as const;
    raft.step({ type: 'heartbeatRequest', from: B, to: A, ...beat });
  }
  drain(raft);
  return raft;
}

/** After how many ticks without a leader the node asks for votes. */
function campaignsAfter(raft: Raft): number {
  for (let ticks = 1; ticks < 100; ticks++) {
    raft.tick();
    if (sentBy(drain(raft)).some(({ type }) => type === 'preVoteRequest')) return ticks;
  }
  return Infinity;
}

function preVote(changed: Partial<PreVoteRequest> = {}): PreVoteRequest {
  const log = { lastIndex: at(LAST), lastTerm: inTerm(1) };
  return { type: 'preVoteRequest', from: C, to: A, term: inTerm(2), ...log, ...changed };
}

function grants(raft: Raft, request: PreVoteRequest): boolean | undefined {
  raft.step(request);
  const responses = sentBy(drain(raft)).flatMap((m) =>
    m.type === 'preVoteResponse' ? [m.granted] : [],
  );
  return responses[0];
}

test('[RAFT-98] a node that still applies its log lets the others campaign first', () => {
  assert.equal(campaignsAfter(followerAt(LAST)), ELECTION_TICKS);
  assert.equal(campaignsAfter(followerAt(undefined)), ELECTION_TICKS, 'nobody tells this core');
  assert.equal(campaignsAfter(followerAt(1)), 3 * ELECTION_TICKS);
});

/** It has applied nothing of its log, and has heard no leader. */
function restarted(): Raft {
  const metadata = { term: inTerm(1), votedFor: undefined };
  const termRuns = [{ first: at(1), term: inTerm(1) }];
  const raft = new Raft(optionsOf(A), { ...fresh(ABC), metadata, termRuns, lastIndex: at(LAST) });
  raft.applied(at(0));
  return raft;
}

test('[RAFT-98] after a restart of the whole cluster no node waits for the others', () => {
  const raft = restarted();
  assert.equal(campaignsAfter(raft), ELECTION_TICKS);
  assert.ok(raft.isBehind);
});

test('[RAFT-98] a node that can lead denies its vote to one that is behind, for a while', () => {
  const ready = followerAt(LAST, { random: () => 0.9 });
  tickTimes(ready, ELECTION_TICKS);
  assert.equal(grants(ready, preVote({ behind: true })), false);
  assert.equal(grants(ready, preVote()), true);
  const longer = preVote({ behind: true, lastIndex: at(LAST + 1) });
  assert.equal(grants(ready, longer), true, 'this node could not lead');
  tickTimes(ready, 2 * ELECTION_TICKS);
  const lowest = { from: 'A' as NodeId, behind: true };
  assert.equal(grants(ready, preVote(lowest)), true, 'this node had its chance');

  const late = followerAt(1);
  tickTimes(late, ELECTION_TICKS);
  assert.equal(grants(late, preVote({ behind: true })), true, 'neither is ready');

  const barred = followerAt(LAST);
  barred.setCampaignAllowed(false);
  tickTimes(barred, ELECTION_TICKS);
  assert.equal(grants(barred, preVote({ behind: true })), true, 'it may not lead');
});

test('[RAFT-98] a node whose log is needed does not wait any longer', () => {
  const late = followerAt(1);
  tickTimes(late, ELECTION_TICKS);
  assert.equal(grants(late, preVote({ lastIndex: at(LAST - 1) })), false);
  assert.ok(campaignsAfter(late) <= 3);
});

test('[RAFT-98] a node that is behind yields to another candidate, whatever their ids', () => {
  const late = followerAt(1);
  tickTimes(late, 3 * ELECTION_TICKS);
  assert.equal(late.role, 'preCandidate');
  assert.equal(grants(late, preVote({ behind: true })), false, 'the lower id goes first');
  assert.equal(grants(late, preVote()), true);
});

test('[RAFT-99] only a leader that knows who is behind can make such a node lead', () => {
  const order = { type: 'timeoutNowRequest', from: B, to: A, term: inTerm(1) } as const;
  const late = followerAt(1);
  late.step(order);
  assert.equal(late.role, 'follower', 'release 0.2.0 does not know');
  late.step({ ...order, informed: true });
  assert.equal(late.role, 'candidate');
  const ready = followerAt(LAST);
  ready.step(order);
  assert.equal(ready.role, 'candidate');
});

/** Runs heartbeat round trips in which the followers report these applied indexes. */
function responded(raft: Raft, applied: Readonly<Record<string, number | undefined>>): void {
  for (let i = 0; i < 2 * ELECTION_TICKS; i++) {
    raft.tick();
    for (const [from, index] of Object.entries(applied)) {
      const reported = index === undefined ? {} : { applied: at(index) };
      const response = { to: A, term: raft.term, round: 1, ...reported };
      raft.step({ type: 'heartbeatResponse', from: from as NodeId, ...response });
    }
  }
  drain(raft);
}

function leaderOf(applied: Readonly<Record<string, number | undefined>>): Raft {
  const raft = newLeader(ABC);
  raft.propose([new Uint8Array(1), new Uint8Array(1)], 0);
  drain(raft);
  for (const from of [B, C]) accept(raft, from, 3);
  responded(raft, applied);
  return raft;
}

test('[RAFT-99] the best successor is a voter that has applied its log', () => {
  assert.equal(leaderOf({ b: 0, c: 3 }).successor, C);
  assert.equal(leaderOf({ b: 3, c: 0 }).successor, B);
  assert.equal(leaderOf({ b: 1, c: 2 }).successor, C, 'the one with less to apply');
  assert.equal(leaderOf({ b: 1, c: undefined }).successor, C, 'release 0.2.0 does not tell');
  assert.equal(leaderOf({ c: 1 }).successor, C, 'b does not answer');
  assert.equal(leaderOf({ b: 0, c: 3 }).isFollowerBehind(B), true);
});

/** It leads by the vote of c, and applies its log; c holds all of that. */
function busyLeader(): Raft {
  const raft = restarted();
  campaignsAfter(raft);
  const vote = { from: C, to: A, term: inTerm(2), granted: true } as const;
  raft.step({ type: 'preVoteResponse', ...vote });
  drain(raft);
  raft.step({ type: 'voteResponse', ...vote });
  drain(raft);
  assert.equal(raft.role, 'leader');
  accept(raft, C, LAST + 1);
  return raft;
}

test('[RAFT-99] a leader that still applies its log hands over to one that has', () => {
  const raft = busyLeader();
  const rejected = { type: 'refused', reason: 'transferring' };
  assert.deepEqual(raft.propose([new Uint8Array(1)], 0), rejected, 'it could not answer');
  responded(raft, { c: LAST });
  assert.equal(raft.transferTo, undefined, 'c has not applied everything either');
  const reported: unknown[] = [];
  for (let i = 0; i < 3; i++) {
    responded(raft, { c: LAST + 1 });
    reported.push(raft.transferTo);
  }
  assert.ok(reported.includes(C));
});

test('[RAFT-99] a leader that still applies its log hands over to a node of release 0.2.0', () => {
  const raft = busyLeader();
  const reported: unknown[] = [];
  for (let i = 0; i < 3; i++) {
    responded(raft, { c: undefined });
    reported.push(raft.transferTo);
  }
  assert.ok(reported.includes(C), 'such a node does not tell how far it is');
});

test('[RAFT-99] a leader that still applies its log takes commands if no other can lead', () => {
  const raft = busyLeader();
  responded(raft, { b: 0, c: 0 });
  assert.equal(raft.transferTo, undefined);
  assert.equal(raft.propose([new Uint8Array(1)], 0).type, 'appended');
});

test('[RAFT-99] a state machine is behind by the time since it was up to date', () => {
  const delay = new ApplyDelay();
  delay.note(at(10), at(10), 1);
  assert.equal(delay.ticks(1), 0);
  for (let tick = 2; tick < 50; tick++) delay.note(at(10 * tick - 5), at(10 * tick), tick);
  assert.ok(delay.ticks(50) <= 3, 'always some entries behind, but never for long');
  for (let tick = 50; tick < 70; tick++) delay.note(at(485), at(10 * tick), tick);
  assert.ok(delay.ticks(70) >= 20);
  delay.note(at(1), at(1), 70);
  assert.ok(delay.ticks(70) >= 20, 'an older message says nothing');
});

test('[RAFT-98] a follower is not behind because an entry has just been committed', () => {
  const raft = followerAt(LAST);
  const log = { prevIndex: at(LAST), prevTerm: inTerm(1), entries: [command(LAST + 1, 1)] };
  const header = { from: B, to: A, term: inTerm(1), round: 3, commit: at(LAST + 1) };
  raft.step({ type: 'appendRequest', ...header, ...log });
  assert.equal(raft.isBehind, false);
});

test('[RAFT-98] a node is behind as soon as its first leader has committed more', () => {
  const raft = new Raft(optionsOf(A), fresh(ABC));
  raft.applied(at(0));
  raft.tick();
  const log = { prevIndex: at(0), prevTerm: inTerm(0), entries: [command(1, 1)], commit: at(1) };
  raft.step({ type: 'appendRequest', from: B, to: A, term: inTerm(1), round: 1, ...log });
  assert.equal(raft.isBehind, true);
});
