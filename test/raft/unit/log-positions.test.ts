/** The index that a restarted node has to apply, and how long a node has been behind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApplyDelay } from '../../../src/raft/apply-delay.ts';
import { RaftLog } from '../../../src/raft/raft-log.ts';
import { at, clusterOf, fresh, inTerm, snapshotAt } from './fixtures.ts';

const ABC = clusterOf('a', 'b', 'c');

/** A log after a snapshot at index 4 of term 1, with entries of these terms. */
function recovered(...terms: number[]): RaftLog {
  const termRuns = terms
    .map((term, i) => ({ first: at(5 + i), term: inTerm(term) }))
    .filter(({ term }, i) => term !== terms[i - 1]);
  const ends = { firstIndex: at(5), lastIndex: at(4 + terms.length) };
  return new RaftLog({ ...fresh(ABC), snapshot: snapshotAt(4, 1, ABC), termRuns, ...ends });
}

test('the inherited index leaves out the empty entries that begin the last terms', () => {
  const logs = [[], [1], [2], [2, 2], [1, 2, 3], [2, 2, 3]];
  assert.deepEqual(
    logs.map((terms) => recovered(...terms).inheritedIndex),
    [4, 5, 4, 6, 5, 6],
  );
});

test('entries that a leader replaces are no longer inherited', () => {
  const [truncated, replaced, kept] = [recovered(1, 1, 1), recovered(1, 1, 1), recovered(1, 1, 1)];
  truncated.truncateFrom(at(7));
  replaced.install(snapshotAt(6, 2, ABC));
  kept.install(snapshotAt(6, 1, ABC));
  assert.deepEqual(
    [truncated, replaced, kept].map((log) => log.inheritedIndex),
    [6, 4, 7],
  );
});

test('the apply delay counts from the last tick whose commits are applied', () => {
  const delay = new ApplyDelay();
  const after = (applied: number, committed: number, tick: number): number => {
    delay.note(at(applied), at(committed), tick);
    return delay.ticks(tick);
  };
  assert.deepEqual([after(1, 5, 10), after(4, 8, 11), after(5, 9, 12)], [Infinity, Infinity, 2]);
  assert.deepEqual([after(9, 9, 20), after(9, 12, 21), after(12, 14, 25)], [0, 1, 4]);
  assert.equal(after(9, 9, 26), 5, 'a late message changes nothing');
});
