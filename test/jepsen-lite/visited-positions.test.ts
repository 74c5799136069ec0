/** The positions that a search skips, compared with a list of all that it was at. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VisitedPositions } from '../../jepsen-lite/checkers/search/visited-positions.ts';
import { PendingList } from '../../jepsen-lite/checkers/search/pending-list.ts';
import { UsedCalls } from '../../jepsen-lite/checkers/search/used-calls.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { oneOf, randomOf, type Random } from './support/small-histories.ts';

const OPERATIONS = 70;
const MOVES = 400;

function operationsOf(random: Random): Operation[] {
  const operations = Array.from({ length: OPERATIONS }, (_, process): Operation => {
    const call = Math.floor(random() * 100);
    const end = call + Math.floor(random() * 15);
    return { process, f: 'get', call, return: end, type: 'ok', output: null };
  });
  return operations.toSorted((a, b) => a.call - b.call);
}

function callable(pending: PendingList): number[] {
  const calls: number[] = [];
  for (let node = pending.first; !pending.isReturn(node); node = pending.after(node)) {
    calls.push(pending.operationAt(node));
  }
  return calls;
}

interface Position {
  readonly place: string;
  readonly used: readonly number[];
}

/** Whether the multiset `a` contains `b`. */
function contains(a: readonly number[], b: readonly number[]): boolean {
  const left = [...a];
  return b.every((kind) => left.includes(kind) && left.splice(left.indexOf(kind), 1).length === 1);
}

test('[CHECK-27] a position is skipped exactly if one with fewer open calls used was met', () => {
  let skipped = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = randomOf(seed);
    const pending = new PendingList(operationsOf(random));
    const [met, used] = [new VisitedPositions(), new UsedCalls()];
    const known: Position[] = [];
    const placed = new Set<number>();
    /** The undo stack, latest last: a completed operation, or an open call of some kind. */
    const moves: { readonly operation?: number; readonly kind?: number }[] = [];
    for (let move = 0; move < MOVES; move++) {
      const last = random() < 0.5 ? moves.pop() : undefined;
      if (last?.operation !== undefined) {
        pending.putBack(last.operation);
        placed.delete(last.operation);
      } else if (last !== undefined) {
        used.removeLast();
      } else if (random() < 0.3) {
        const kind = oneOf(random, [0, 1, 2]);
        used.add(kind);
        moves.push({ kind });
      } else if (placed.size < OPERATIONS - 1) {
        const operation = oneOf(random, callable(pending));
        pending.lift(operation);
        placed.add(operation);
        moves.push({ operation });
      }
      const state = oneOf(random, [0, 1]);
      const place = JSON.stringify([state, [...placed].toSorted((a, b) => a - b)]);
      const now = { place, used: moves.flatMap(({ kind }) => (kind === undefined ? [] : [kind])) };
      const isKnown = known.some((one) => one.place === place && contains(now.used, one.used));
      assert.equal(met.covers(state, pending, used), isKnown, `seed ${seed}, move ${move}`);
      if (isKnown) skipped++;
      else known.push(now);
    }
  }
  assert.ok(skipped > 1_000, `${skipped} positions`);
});
