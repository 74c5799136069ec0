/**
 * The node reads and saves for the core in the background. The core may have another role, term or
 * follower when that work completes.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Raft } from '../../../src/raft/index.ts';
import type { Entry, Output, SnapshotChunkRequest } from '../../../src/raft/index.ts';
import { PersistTracker } from '../../../src/raft/persist-tracker.ts';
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
  ids,
  inTerm,
  membersOf,
  newLeader,
  optionsOf,
  sentBy,
  snapshotAt,
  tickTimes,
} from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');
const ENTRIES = [1, 2, 3].map((index) => command(index, 1));

function elect(raft: Raft): void {
  while (raft.role === 'follower') raft.tick();
  const vote = { from: B, to: A, term: inTerm(raft.term + 1), granted: true };
  for (const type of ['preVoteResponse', 'voteResponse'] as const) {
    drain(raft);
    raft.step({ type, ...vote });
  }
  assert.equal(raft.role, 'leader');
}

function depose(raft: Raft): void {
  raft.step({ type: 'heartbeatResponse', from: B, to: A, term: inTerm(raft.term + 1), round: 1 });
}

/** Commits a membership without `c`. */
function removeC(raft: Raft): void {
  const target = { voters: ids('a', 'b'), learners: [], promotable: [] };
  const result = raft.changeMembership({ ...target, members: membersOf(['a', 'b']) }, 0);
  assert.equal(result.type, 'appended');
  for (let steps = 2; steps > 0; steps--) {
    drain(raft);
    accept(raft, B, raft.status().lastIndex);
  }
}

/** `c` rejects the leader's first append, since it has only the first entry. */
function rejectAppend(raft: Raft): Output[] {
  const result = { type: 'rejected', hintIndex: at(1), hintTerm: inTerm(1) } as const;
  const header = { from: C, to: A, term: raft.term, round: 1, prevIndex: at(3) };
  raft.step({ type: 'appendResponse', ...header, result });
  return drain(raft);
}

/** A leader that has `ENTRIES` on its disk only, and has applied them. */
function restartedLeader(): Raft {
  const metadata = { term: inTerm(1), votedFor: undefined };
  const termRuns = [{ first: at(1), term: inTerm(1) }];
  const raft = new Raft(optionsOf(A), { ...fresh(ABC), metadata, termRuns, lastIndex: at(3) });
  elect(raft);
  drain(raft);
  accept(raft, B, 4);
  for (const request of drain(raft).flatMap(({ fetch }) => fetch)) {
    raft.entriesFetched(request, ENTRIES);
  }
  drain(raft);
  return raft;
}

function compact(raft: Raft): void {
  raft.snapshotSaved(snapshotAt(4, 2, ABC));
  raft.compact(at(4));
}

/** What the leader begins to send to `c`. */
function workForC(raft: Raft): string[] {
  const outputs = drain(raft);
  return [
    ...sentBy(outputs).flatMap((message) =>
      message.type === 'appendRequest' && message.to === C ? [`after ${message.prevIndex}`] : [],
    ),
    ...outputs.flatMap(({ fetch }) => fetch.map(({ from }) => `fetch from ${from}`)),
    ...outputs.flatMap(({ snapshotReads }) => snapshotReads.map(() => 'snapshot')),
  ];
}

const nothing = (): void => {};
const MISSING = ENTRIES.slice(1);
const FETCHES: readonly (readonly [string, (raft: Raft) => void, Entry[] | undefined, string[]])[] =
  [
    ['nothing happened', nothing, MISSING, ['after 1']],
    ['the leader was deposed', depose, MISSING, []],
    ['it was elected again', (raft) => (depose(raft), elect(raft)), MISSING, []],
    ['the follower was removed', removeC, MISSING, []],
    ['the follower caught up', (raft) => accept(raft, C, 4), MISSING, []],
    ['the log was compacted', compact, MISSING, ['snapshot']],
    ['the store dropped them', compact, undefined, ['snapshot']],
    ['the store returned none', nothing, [], ['fetch from 2']],
    ['the store returned another term', nothing, [command(2, 2)], ['fetch from 2']],
    ['the store returned another index', nothing, [command(3, 1)], ['fetch from 2']],
  ];

for (const [what, meanwhile, entries, expected] of FETCHES) {
  test(`[RAFT-17] entries are fetched for a follower, and ${what}`, () => {
    const raft = restartedLeader();
    const [request] = rejectAppend(raft).flatMap(({ fetch }) => fetch);
    meanwhile(raft);
    drain(raft);
    raft.entriesFetched(request!, entries);
    assert.deepEqual(workForC(raft), expected);
  });
}

for (const [what, meanwhile] of [
  ['the leader was deposed', depose],
  ['the follower was removed', removeC],
  ['the follower caught up', (raft: Raft) => accept(raft, C, 4)],
] as const) {
  test(`[RAFT-76] a chunk is read for a follower, and ${what}`, () => {
    const raft = restartedLeader();
    compact(raft);
    const [request] = rejectAppend(raft).flatMap(({ snapshotReads }) => snapshotReads);
    meanwhile(raft);
    drain(raft);
    const before = raft.status();
    raft.snapshotChunkSent(request!, 'failed');
    assert.deepEqual([raft.status(), workForC(raft)], [before, []]);
  });
}

test('[RAFT-76] the result of reading a chunk counts once, and for its term and snapshot', () => {
  for (const changed of [{ term: inTerm(1) }, { snapshot: snapshotAt(3, 1, ABC) }, undefined]) {
    const raft = restartedLeader();
    compact(raft);
    const [request] = rejectAppend(raft).flatMap(({ snapshotReads }) => snapshotReads);
    if (changed !== undefined) raft.snapshotChunkSent({ ...request!, ...changed }, 'failed');
    raft.snapshotChunkSent(request!, 'sent');
    raft.snapshotChunkSent(request!, 'failed');
    tickTimes(raft, ELECTION_TICKS / 2);
    assert.deepEqual(workForC(raft), [], 'the leader waits for the response');
  }
});

test('a leader ignores an acknowledgement of entries that it does not have', () => {
  const raft = restartedLeader();
  const before = raft.status();
  accept(raft, C, 5);
  const response = { from: C, to: A, term: raft.term, nextOffset: 0, installed: true };
  raft.step({ type: 'snapshotChunkResponse', ...response, snapshotIndex: at(5) });
  assert.deepEqual(raft.status(), before);
});

test('[RAFT-23] a snapshot that is saved after a newer one does not replace it', () => {
  const raft = restartedLeader();
  compact(raft);
  raft.snapshotSaved(snapshotAt(3, 1, ABC));
  assert.equal(raft.status().snapshotIndex, 4);
});

const LAST_CHUNK: SnapshotChunkRequest = {
  type: 'snapshotChunkRequest',
  from: B,
  to: A,
  term: inTerm(1),
  snapshot: snapshotAt(3, 1, ABC),
  offset: 0,
  data: new Uint8Array(1),
  last: true,
};

test('[RAFT-23] a node that campaigns while a snapshot is saved follows again', () => {
  const raft = new Raft(optionsOf(A), fresh(ABC));
  raft.step(LAST_CHUNK);
  drain(raft);
  tickTimes(raft, 2 * ELECTION_TICKS);
  assert.equal(raft.role, 'preCandidate');
  raft.snapshotChunkStaged(LAST_CHUNK, { nextOffset: 1, complete: true });
  assert.deepEqual([raft.role, raft.status().commitIndex], ['follower', 3]);
  const response = sentBy(drain(raft)).find(({ type }) => type === 'snapshotChunkResponse');
  assert.deepEqual(response, { ...response, snapshotIndex: 3, installed: true });
});

test('[RAFT-25] a leader accepts nothing new once its own removal is committed', () => {
  const raft = newLeader(ABC);
  accept(raft, B, 1);
  const target = { voters: ids('b', 'c'), learners: [], promotable: [] };
  const change = () => raft.changeMembership({ ...target, members: membersOf(['b', 'c']) }, 0);
  assert.equal(change().type, 'appended');
  for (const index of [2, 3]) {
    drain(raft);
    for (const follower of [B, C]) accept(raft, follower, index);
  }
  assert.equal(raft.role, 'leader', 'it steps down when its output is taken');
  const rejection = { type: 'refused', reason: 'notLeader' };
  const results = [raft.propose([new Uint8Array(1)], 0), raft.transfer(B), change()];
  assert.deepEqual(results, [rejection, rejection, rejection]);
  assert.equal(raft.mark(new Uint8Array(1), 0), false);
  drain(raft);
  assert.equal(raft.mark(new Uint8Array(1), 0), false);
});

test('[BUSY-1] a removed leader waits until a busy successor has its whole log', () => {
  const raft = newLeader(ABC);
  raft.setPace({ slowestTicks: 10, majorityTicks: 10 });
  accept(raft, B, 1);
  const target = { voters: ids('b', 'c'), learners: [], promotable: [] };
  raft.changeMembership({ ...target, members: membersOf(['b', 'c']) }, 0);
  for (const index of [2, 3]) {
    if (index === 3) raft.propose([new Uint8Array(1)], 0);
    drain(raft);
    for (const follower of [B, C]) accept(raft, follower, index);
  }
  drain(raft);
  assert.deepEqual([raft.commitIndex, raft.role], [3, 'leader']);
  accept(raft, C, 4);
  drain(raft);
  assert.equal(raft.role, 'follower');
});

test('a leader appends no mark during a transfer', () => {
  const raft = newLeader(ABC);
  assert.equal(raft.mark(new Uint8Array(1), 0), true);
  raft.transfer(B);
  assert.equal(raft.mark(new Uint8Array(1), 0), false);
});

test('a leader that loses its majority promotes no learner in the same tick', () => {
  const [learners, members] = [ids('d'), membersOf(['a', 'b', 'c', 'd'])];
  const raft = newLeader({ ...ABC, learners, promotable: learners, members });
  accept(raft, B, 1);
  // The transfer holds the promotion back, and expires in that tick.
  raft.transfer(C);
  tickTimes(raft, ELECTION_TICKS - 1);
  drain(raft);
  accept(raft, learners[0]!, 1);
  raft.tick();
  assert.deepEqual([raft.role, raft.status().lastIndex], ['follower', 1]);
});

test('[RAFT-23] a write that completes after a snapshot does not lower what is durable', () => {
  const tracker = new PersistTracker(at(2));
  const { token } = tracker.issue(undefined, at(2));
  tracker.coverBySnapshot(at(9), at(1), false);
  tracker.complete(token);
  assert.equal(tracker.persistedIndex, 9);
});

test('the target of a transfer campaigns only once its log is durable', () => {
  const raft = new Raft(optionsOf(A), fresh(ABC));
  const header = { from: B, to: A, term: inTerm(1) };
  const log = { prevIndex: at(0), prevTerm: inTerm(0), commit: at(0), entries: ENTRIES };
  raft.step({ type: 'appendRequest', ...header, round: 1, ...log });
  raft.step({ type: 'timeoutNowRequest', ...header });
  assert.equal(raft.role, 'follower');
  drain(raft);
  assert.equal(raft.role, 'candidate');
});

test('the only voter has no lease until the first entry of its term is durable', () => {
  const raft = new Raft(optionsOf(A), fresh(clusterOf('a')));
  raft.tick();
  raft.persisted(raft.takeOutput().persist!.token);
  assert.deepEqual([raft.role, raft.leaseReadIndex()], ['leader', undefined]);
  drain(raft);
  assert.equal(raft.leaseReadIndex(), 1);
});
