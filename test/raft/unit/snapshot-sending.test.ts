/** Which followers a leader sends its snapshot to, and what it does when a part is lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Output, Raft, SnapshotReadRequest } from '../../../src/raft/index.ts';
import {
  B,
  C,
  A,
  ELECTION_TICKS,
  accept,
  at,
  clusterOf,
  drain,
  newLeader,
  sentBy,
  snapshotAt,
} from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');

/** It has a snapshot of all four entries of its log, and the entries still; `c` has nothing. */
function leaderWithSnapshot(): { readonly raft: Raft; readonly outputs: readonly Output[] } {
  const raft = newLeader(ABC);
  raft.propose([new Uint8Array(1), new Uint8Array(1), new Uint8Array(1)], 0);
  drain(raft);
  accept(raft, B, 4);
  drain(raft);
  raft.snapshotSaved(snapshotAt(4, 1, ABC));
  // The first append to it was lost.
  raft.step({ type: 'heartbeatResponse', from: C, to: A, term: raft.term, round: 1 });
  return { raft, outputs: drain(raft) };
}

const readsOf = (outputs: readonly Output[]): SnapshotReadRequest[] =>
  outputs.flatMap(({ snapshotReads }) => snapshotReads);

/** Both followers keep responding, so that the leader does not step down. */
function heartbeat(raft: Raft): Output[] {
  raft.tick();
  const outputs = drain(raft);
  for (const message of sentBy(outputs)) {
    if (message.type !== 'heartbeatRequest') continue;
    const { to: from, term, round } = message;
    raft.step({ type: 'heartbeatResponse', from, to: A, term, round });
  }
  return [...outputs, ...drain(raft)];
}

test('[RAFT-76] an empty follower gets the snapshot even if the log has all entries', () => {
  const { outputs } = leaderWithSnapshot();
  assert.deepEqual(
    readsOf(outputs).map(({ to, offset }) => [to, offset]),
    [[C, 0]],
  );
  const appends = sentBy(outputs).filter(({ type, to }) => type === 'appendRequest' && to === C);
  assert.deepEqual(appends, []);
});

test('[RAFT-76] a lost part of a snapshot is sent again', () => {
  const { raft, outputs } = leaderWithSnapshot();
  const [first] = readsOf(outputs);
  raft.snapshotChunkSent(first!, 'sent');
  const early = Array.from({ length: ELECTION_TICKS - 1 }, () => readsOf(heartbeat(raft)));
  assert.deepEqual(early.flat(), [], 'the answer may still come');
  const late = Array.from({ length: 3 }, () => readsOf(heartbeat(raft)));
  assert.deepEqual(late.flat(), [first]);
});

test('[RAFT-112] each resend of a part doubles the timeout for acknowledging parts', () => {
  const { raft, outputs } = leaderWithSnapshot();
  raft.snapshotChunkSent(readsOf(outputs)[0]!, 'sent');
  const timeouts: number[] = [];
  for (let ticks = 1; timeouts.length < 6; ticks++) {
    const [again] = readsOf(heartbeat(raft));
    if (again === undefined) continue;
    raft.snapshotChunkSent(again, 'sent');
    timeouts.push(Math.round(ticks / ELECTION_TICKS));
    ticks = 0;
  }
  assert.deepEqual(timeouts, [1, 2, 4, 8, 8, 8]);
});

test('[RAFT-76] when a newer snapshot replaces the one being sent, the newer is sent', () => {
  const { raft, outputs } = leaderWithSnapshot();
  const [first] = readsOf(outputs);
  raft.propose([new Uint8Array(1)], 0);
  drain(raft);
  accept(raft, B, 5);
  drain(raft);
  raft.snapshotSaved(snapshotAt(5, 1, ABC));
  raft.snapshotChunkSent(first!, 'failed');
  const [next] = readsOf(drain(raft));
  assert.deepEqual([next?.to, next?.offset, next?.snapshot.index], [C, 0, 5]);
});

test('[RAFT-76] a late or repeated response does not move a transfer', () => {
  const { raft, outputs } = leaderWithSnapshot();
  const offsetsAfter = (snapshotIndex: number, nextOffset: number): number[] => {
    const position = { snapshotIndex: at(snapshotIndex), nextOffset, installed: false };
    raft.step({ type: 'snapshotChunkResponse', from: C, to: A, term: raft.term, ...position });
    return readsOf(drain(raft)).map(({ offset }) => offset);
  };
  raft.snapshotChunkSent(readsOf(outputs)[0]!, 'sent');
  assert.deepEqual(offsetsAfter(3, 70), [], 'it is about another snapshot');
  assert.deepEqual(offsetsAfter(4, 10), [10]);
  assert.deepEqual(offsetsAfter(4, 10), [], 'the next chunk is being read');
});

test('[RAFT-76] a follower that is silent gets no further chunks', () => {
  const { raft, outputs } = leaderWithSnapshot();
  raft.snapshotChunkSent(readsOf(outputs)[0]!, 'sent');
  for (let tick = 0; tick < 3 * ELECTION_TICKS; tick++) {
    raft.tick();
    accept(raft, B, 4);
    assert.deepEqual(readsOf(drain(raft)), []);
  }
  assert.equal(readsOf([...heartbeat(raft), ...heartbeat(raft)]).length, 1);
});

test('[RAFT-76] a chunk that cannot be read is tried again after a heartbeat', () => {
  const { raft, outputs } = leaderWithSnapshot();
  raft.snapshotChunkSent(readsOf(outputs)[0]!, 'failed');
  assert.deepEqual([readsOf(heartbeat(raft)).length, readsOf(heartbeat(raft)).length], [0, 1]);
});

test('[RAFT-76] a chunk that takes long to read is not requested again', () => {
  const { raft } = leaderWithSnapshot();
  const reads = Array.from({ length: 3 * ELECTION_TICKS }, () => readsOf(heartbeat(raft)));
  assert.deepEqual(reads.flat(), []);
});

test('[RAFT-112] the response to a repeated part does not repeat the next one', () => {
  const { raft, outputs } = leaderWithSnapshot();
  const position = { snapshotIndex: at(4), nextOffset: 10, installed: false };
  const respond = (): SnapshotReadRequest[] => {
    raft.step({ type: 'snapshotChunkResponse', from: C, to: A, term: raft.term, ...position });
    return readsOf(drain(raft));
  };
  raft.snapshotChunkSent(readsOf(outputs)[0]!, 'sent');
  raft.snapshotChunkSent(respond()[0]!, 'sent');
  assert.deepEqual(respond(), []);
});

test('[RAFT-112] the last of several responses counts, and resets the timeout', () => {
  const { raft, outputs } = leaderWithSnapshot();
  const afterTimeout = (request: SnapshotReadRequest): SnapshotReadRequest[] => {
    raft.snapshotChunkSent(request, 'sent');
    return Array.from({ length: ELECTION_TICKS + 2 }, () => readsOf(heartbeat(raft))).flat();
  };
  raft.snapshotChunkSent(afterTimeout(readsOf(outputs)[0]!)[0]!, 'sent');
  for (const nextOffset of [10, 20]) {
    const position = { snapshotIndex: at(4), nextOffset, installed: false };
    raft.step({ type: 'snapshotChunkResponse', from: C, to: A, term: raft.term, ...position });
  }
  const [next] = readsOf(drain(raft));
  assert.equal(next?.offset, 20);
  assert.deepEqual(afterTimeout(next), [next]);
});
