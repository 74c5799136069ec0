/** Entries that were being fetched from the store when a snapshot replaced them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Raft } from '../../../src/raft/index.ts';
import type { FetchRequest, SnapshotChunkRequest } from '../../../src/raft/index.ts';
import {
  A,
  B,
  at,
  clusterOf,
  command,
  drain,
  fresh,
  inTerm,
  optionsOf,
  snapshotAt,
} from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');
const fromB = { from: B, to: A, term: inTerm(1) } as const;
const LAST = 8;

/** A restarted node with eight entries on disk, none of them applied. */
function restarted(): Raft {
  const raft = new Raft(optionsOf(A), {
    ...fresh(ABC),
    metadata: { term: inTerm(1), votedFor: undefined },
    termRuns: [{ first: at(1), term: inTerm(1) }],
    lastIndex: at(LAST),
  });
  raft.step({
    type: 'appendRequest',
    ...fromB,
    round: 1,
    prevIndex: at(LAST),
    prevTerm: inTerm(1),
    commit: at(2),
    entries: [],
  });
  return raft;
}

/** The core's request for the entries to apply. */
function asked(raft: Raft): FetchRequest {
  const [request] = drain(raft).flatMap(({ fetch }) => fetch);
  assert.ok(request !== undefined);
  return request;
}

/** A snapshot through this entry has arrived; once `staged` is called it is durable. */
function receive(raft: Raft, index: number): { readonly staged: () => void } {
  const chunk: SnapshotChunkRequest = {
    type: 'snapshotChunkRequest',
    ...fromB,
    snapshot: snapshotAt(index, 1, ABC),
    offset: 0,
    data: new Uint8Array(1),
    last: true,
  };
  raft.step(chunk);
  drain(raft);
  return {
    staged: () => raft.snapshotChunkStaged(chunk, { nextOffset: 1, complete: true }),
  };
}

const applied = (raft: Raft): number[] =>
  drain(raft).flatMap(({ committed }) => committed.map(({ index }) => index));

test('[RAFT-17] entries read before a snapshot was installed are not applied after it', () => {
  const raft = restarted();
  const request = asked(raft);
  assert.deepEqual([request.from, request.through], [1, 2]);
  const snapshot = receive(raft, 4);
  raft.entriesFetched(request, [command(1, 1), command(2, 1)]);
  snapshot.staged();
  assert.deepEqual(applied(raft), []);
  assert.equal(raft.status().appliedIndex, 4);
});

test('[RAFT-17] a late response to an earlier fetch is ignored', () => {
  const raft = restarted();
  const early = asked(raft);
  receive(raft, 4).staged();
  drain(raft);
  raft.step({ type: 'heartbeatRequest', ...fromB, round: 2, commit: at(6) });
  const late = asked(raft);
  assert.deepEqual([late.from, late.through], [5, 6]);
  raft.entriesFetched(early, [command(1, 1), command(2, 1)]);
  assert.deepEqual(applied(raft), []);
  raft.entriesFetched(late, [command(5, 1), command(6, 1)]);
  assert.deepEqual(applied(raft), [5, 6]);
});
