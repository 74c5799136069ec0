/** What a leader accepts and limits, and when it gives up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message, Raft, RaftOptions } from '../../../src/raft/index.ts';
import {
  A,
  B,
  C,
  ELECTION_TICKS,
  accept,
  at,
  clusterOf,
  drain,
  ids,
  inTerm,
  membersOf,
  newLeader,
  sentBy,
  snapshotAt,
  tickTimes,
} from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');

/** A leader whose term is committed on everyone. */
function settled(changed: Partial<RaftOptions> = {}): Raft {
  const raft = newLeader(ABC, changed);
  for (const id of [B, C]) accept(raft, id, 1);
  drain(raft);
  return raft;
}

function beat(raft: Raft, ...from: string[]): void {
  const beats = sentBy(drain(raft)).filter(({ type }) => type === 'heartbeatRequest');
  for (const request of beats) {
    if (request.type !== 'heartbeatRequest' || !from.includes(request.to)) continue;
    const { to, round, term } = request;
    raft.step({ type: 'heartbeatResponse', from: to, to: A, term, round });
  }
}

const bytes = (...sizes: number[]): Uint8Array[] => sizes.map((size) => new Uint8Array(size));
const typesOf = (messages: readonly Message[]): string[] => messages.map(({ type }) => type);

test('[RAFT-15] uncommitted bytes are limited, and a commit frees all of them', () => {
  const raft = settled({ maxUncommittedBytes: 100 });
  assert.deepEqual(raft.propose(bytes(60, 30, 20), 0), {
    type: 'appended',
    firstIndex: 2,
    term: 1,
    count: 2,
  });
  assert.deepEqual(raft.propose(bytes(11), 0), { type: 'refused', reason: 'uncommittedLimit' });
  drain(raft);
  accept(raft, B, 2);
  assert.equal(raft.status().uncommittedBytes, 30);
  assert.equal(raft.propose(bytes(11), 0).type, 'appended');
  drain(raft);
  accept(raft, B, 4);
  assert.equal(raft.status().uncommittedBytes, 0);
});

test('[RAFT-15] a command of any size is accepted while no other is uncommitted', () => {
  const raft = settled({ maxUncommittedBytes: 100 });
  const result = raft.propose(bytes(5000, 1), 0);
  assert.equal(result.type === 'appended' && result.count, 1);
  assert.deepEqual(raft.propose(bytes(0), 0), { type: 'refused', reason: 'uncommittedLimit' });
});

test('[RAFT-15] membership entries count too, and a new term starts from zero', () => {
  const raft = settled({ maxUncommittedBytes: 1000 });
  const members = membersOf(['a', 'b', 'c', 'd']);
  const target = { voters: ids('a', 'b', 'c'), learners: ids('d'), promotable: [], members };
  assert.equal(raft.changeMembership(target, 0).type, 'appended');
  assert.ok(raft.status().uncommittedBytes > 0);
  raft.propose(bytes(40), 0);
  drain(raft);
  accept(raft, B, 3);
  assert.equal(raft.status().uncommittedBytes, 0);
  raft.propose(bytes(40), 0);
  raft.step({ type: 'heartbeatResponse', from: B, to: A, term: inTerm(7), round: 1 });
  assert.deepEqual([raft.role, raft.status().uncommittedBytes], ['follower', 0]);
});

test('[RAFT-16] all proposals of a turn leave in one append, all reads in one round', () => {
  const raft = settled();
  for (let i = 0; i < 5; i++) raft.propose(bytes(1), 0);
  for (let i = 0; i < 5; i++) raft.read(i);
  const sent = raft.takeOutput().sendNow;
  const expected = ['appendRequest', 'appendRequest', 'heartbeatRequest', 'heartbeatRequest'];
  assert.deepEqual(typesOf(sent).toSorted(), expected);
  const [append] = sent.filter((message) => message.type === 'appendRequest');
  assert.equal(append?.type === 'appendRequest' && append.entries.length, 5);
});

test('[RAFT-17] committed entries are applied once durable here, some bytes at a time', () => {
  const raft = settled({ maxCommittedBytes: 25, maxUncommittedBytes: 1000 });
  raft.propose(bytes(10, 10, 10, 10), 0);
  const { persist } = raft.takeOutput();
  for (const id of [B, C]) accept(raft, id, 5);
  assert.equal(raft.commitIndex, 5);
  assert.deepEqual(raft.takeOutput().committed, []);
  assert.equal(raft.hasOutput(), false);
  raft.persisted(persist!.token);
  assert.deepEqual(
    raft.takeOutput().committed.map(({ index }) => index),
    [2, 3],
  );
  assert.equal(raft.hasOutput(), true);
  assert.deepEqual(
    raft.takeOutput().committed.map(({ index }) => index),
    [4, 5],
  );
});

test('[RAFT-84] a transfer ends the lease even before its target is asked to campaign', () => {
  const raft = settled();
  tickTimes(raft, 2);
  beat(raft, 'b', 'c');
  raft.propose(bytes(1), 0);
  assert.equal(raft.leaseReadIndex(), 1);
  assert.deepEqual(raft.transfer(B), { type: 'started' });
  assert.ok(!typesOf(sentBy(drain(raft))).includes('timeoutNowRequest'));
  assert.equal(raft.leaseReadIndex(), undefined);
});

test("[RAFT-79] the target is asked to campaign only once it has a change's final step", () => {
  const names = ['a', 'b', 'c', 'd', 'e'];
  const [, , , D, E] = ids(...names);
  const raft = newLeader(clusterOf(...names), {}, [B, C]);
  for (const id of [B, C, D!, E!]) accept(raft, id, 1);
  drain(raft);
  const target = {
    voters: ids('a', 'b', 'c', 'd'),
    learners: ids('e'),
    promotable: [],
    members: membersOf(names),
  };
  assert.equal(raft.changeMembership(target, 0).type, 'appended');
  drain(raft);
  assert.deepEqual(raft.transfer(B), { type: 'started' });
  drain(raft);
  accept(raft, B, 2);
  accept(raft, C, 2);
  assert.equal(raft.status().lastIndex, 3, 'the joint step is committed, the final one appended');
  assert.ok(!typesOf(sentBy(drain(raft))).includes('timeoutNowRequest'));
  accept(raft, B, 3);
  assert.equal(raft.hasOutput(), true);
  assert.ok(typesOf(sentBy(drain(raft))).includes('timeoutNowRequest'));
});

test('[RAFT-27] the log is compacted only up to a durable snapshot', () => {
  const raft = settled();
  raft.propose(bytes(1, 1, 1), 0);
  drain(raft);
  accept(raft, B, 4);
  drain(raft);
  raft.compact(at(4));
  assert.deepEqual([raft.hasOutput(), raft.status().firstIndex], [false, 1]);
  raft.snapshotSaved(snapshotAt(3, 1, ABC));
  raft.compact(at(4));
  assert.equal(raft.takeOutput().persist?.compactThrough, 3);
  assert.deepEqual([raft.status().firstIndex, raft.termAt(at(3))], [4, 1]);
  assert.throws(() => raft.snapshotSaved(snapshotAt(5, 1, ABC)), /shows what was applied/);
});

test('[RAFT-19] a leader that may not campaign hands over to the best follower', () => {
  const raft = settled();
  raft.propose(bytes(1), 0);
  drain(raft);
  accept(raft, C, 2);
  raft.setCampaignAllowed(false);
  assert.equal(raft.role, 'follower');
  const message = sentBy(drain(raft)).filter(({ type }) => type === 'timeoutNowRequest');
  assert.deepEqual(
    message.map(({ to }) => to),
    [C],
  );
  tickTimes(raft, 5 * ELECTION_TICKS);
  assert.deepEqual([raft.role, raft.term], ['follower', 1]);
  raft.setCampaignAllowed(true);
  tickTimes(raft, 2 * ELECTION_TICKS);
  assert.equal(raft.role, 'preCandidate');
});

test('[RAFT-85] a rejected membership change names its reason', () => {
  const raft = settled();
  const change = (voters: string[], learners: string[] = [], disks: object = {}): string => {
    const members = { ...membersOf([...voters, ...learners]), ...disks };
    const target = { voters: ids(...voters), learners: ids(...learners), promotable: [], members };
    const result = raft.changeMembership(target, 0);
    return result.type === 'refused' ? result.reason : result.type;
  };
  assert.equal(change(['a', 'b', 'c']), 'unchanged');
  assert.equal(change([]), 'noVoters');
  assert.equal(change(['a', 'b', 'c', 'd']), 'notCaughtUp');
  assert.equal(change(['a', 'b', 'b']), 'invalid');
  assert.equal(change(['a', 'b', 'c'], [], { c: { address: '', storeId: 'other' } }), 'invalid');
  assert.equal(change(['a', 'b'], ['c'], { c: { address: '', storeId: 'other' } }), 'invalid');
  assert.equal(change(['a', 'b', 'c', 'd'], [], { d: { address: '', storeId: '' } }), 'invalid');
  assert.equal(change(['a', 'b', 'c'], ['d']), 'appended');
  assert.equal(change(['a', 'b']), 'changeInProgress');
});

for (const disk of ['one', '']) {
  test(`[RAFT-85] a learner on another disk than '${disk}' starts from nothing`, () => {
    const raft = settled();
    const withLearner = (storeId: string): ReturnType<Raft['changeMembership']> => {
      const members = { ...membersOf(['a', 'b', 'c']), d: { address: 'd:1', storeId } };
      const target = { voters: ids('a', 'b', 'c'), learners: ids('d'), promotable: [], members };
      return raft.changeMembership(target, 0);
    };
    const D = 'd' as never;
    withLearner(disk);
    drain(raft);
    accept(raft, B, 2);
    accept(raft, D, 2);
    assert.equal(raft.status().progress[D]?.match, 2);
    assert.equal(withLearner('two').type, 'appended');
    assert.equal(raft.status().progress[D]?.match, 0);
  });
}

test('[RAFT-83] the only voter confirms reads and holds its lease by itself', () => {
  const raft = newLeader(clusterOf('a'), {}, []);
  assert.equal(raft.role, 'leader');
  raft.read(1);
  assert.deepEqual(raft.takeOutput().reads, [{ type: 'ready', context: 1, index: 1 }]);
  tickTimes(raft, 100);
  assert.equal(raft.leaseReadIndex(), 1);
  assert.equal(raft.commitIndex, 1);
});

/**
 * The message types sent to `c` in each of the next ticks. Both followers respond to heartbeats.
 */
function sentToC(raft: Raft, ticks: number): string[] {
  return Array.from({ length: ticks }, () => {
    raft.tick();
    const sent = sentBy(drain(raft));
    for (const request of sent) {
      if (request.type !== 'heartbeatRequest') continue;
      const { to, round, term } = request;
      raft.step({ type: 'heartbeatResponse', from: to, to: A, term, round });
    }
    return typesOf([...sent, ...sentBy(drain(raft))].filter(({ to }) => to === C)).join();
  });
}

test('an idle leader sends one heartbeat in each interval, and nothing else', () => {
  assert.deepEqual(sentToC(settled(), 4), ['', 'heartbeatRequest', '', 'heartbeatRequest']);
});

test('a follower that is unreachable gets no appends until it responds', () => {
  const raft = settled();
  raft.peerUnreachable(C);
  raft.propose(bytes(1), 0);
  assert.deepEqual(
    sentBy(drain(raft)).map(({ to }) => to),
    [B],
  );
  assert.deepEqual(sentToC(raft, 2), ['', 'heartbeatRequest,appendRequest']);
});

test('an idle leader may sleep until its heartbeat, but not during a transfer', () => {
  const raft = settled();
  assert.equal(raft.ticksUntilDue, 2);
  raft.transfer(B);
  assert.equal(raft.ticksUntilDue, 1);
});

test('entries leave the memory when they are applied, if the cache is full', () => {
  const raft = settled({ maxCachedBytes: 0 });
  raft.peerUnreachable(C);
  raft.propose(bytes(50), 0);
  drain(raft);
  accept(raft, B, 2);
  drain(raft);
  raft.step({ type: 'heartbeatResponse', from: C, to: A, term: raft.term, round: 1 });
  assert.equal(drain(raft).flatMap(({ fetch }) => fetch).length, 1);
});
