/** The checker of the workload `holds`, on histories that are written by hand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdsChecker } from '../../jepsen-lite/checkers/callers/checker.ts';
import { LOOK_MS, type HoldCall } from '../../jepsen-lite/checkers/callers/records.ts';
import { holdSituationsIn } from '../../jepsen-lite/checkers/callers/situations.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';

const NS_PER_MS = 1e6;
const TTL_MS = 1_000;

/** An event, or with `more` a call, on the key `k`. */
function at(ms: number, f: string, value: unknown, more: Partial<Operation> = {}): Operation {
  const call = ms * NS_PER_MS;
  return { process: 0, f, key: 'k', value, call, return: call, type: 'ok', output: null, ...more };
}

/** The caller `id`, of the program `p<id>`, begins and gets its hold `id` with this token. */
function holds(ms: number, id: number, token: number, f: HoldCall = 'withLock', delayMs = 0) {
  return [
    at(ms, 'caller', { caller: id, program: `p${id}`, session: 'opened', ttlMs: TTL_MS }),
    at(ms, f, { hold: id, caller: id, delayMs, isNested: false }, { output: token }),
    look(ms, id),
  ];
}

const nests = (ms: number, hold: number, caller: number, token: number): Operation =>
  at(ms, 'lock', { hold, caller, delayMs: 0, isNested: true }, { output: token });
const look = (ms: number, ...ids: number[]): Operation => at(ms, 'holding', ids);
const ends = (ms: number, id: number): Operation[] => [look(ms, id), at(ms, 'end', id)];
const lost = (ms: number, id: number, output: string): Operation => at(ms, 'lost', id, { output });
const stops = (ms: number, toMs: number): Operation =>
  at(ms, 'stop', 'p1', { return: toMs * NS_PER_MS, output: true });
const counts = (ms: number, read: number, more: Partial<Operation>): Operation =>
  at(ms, 'count', { caller: 1, token: 5, read }, more);
const deletes = (output: number | null) => at(40, 'delete', { caller: 1, token: 5 }, { output });
const writes = (program: string, output: number, revision: number): Operation =>
  at(output, 'unawaited', program, { output, revision });
const leads = (ms: number, hold: number, node: string, term: number): Operation =>
  at(ms, 'lead', { hold, node, term });
const looks = (length: number) => Array.from({ length }, (_, i) => look(5_000 + i * LOOK_MS, 8));
const fault = (ms: number, output: string): Operation => at(ms, 'fault', 'p1', { output });

type Parts = readonly (Operation | readonly Operation[])[];

const historyOf = (parts: Parts): Operation[] => parts.flat().toSorted((a, b) => a.call - b.call);

function legal(...parts: Parts): void {
  const verdict = holdsChecker.check(historyOf(parts));
  assert.equal(verdict.type, 'ok', JSON.stringify(verdict));
}

function illegal(message: RegExp, ...parts: Parts): void {
  const verdict = holdsChecker.check(historyOf(parts));
  assert.match(verdict.type === 'illegal' ? verdict.message : verdict.type, message);
}

/** Two callers hold the lock, one after the other. */
const IN_TURN = [...holds(0, 1, 5), ...ends(10, 1), ...holds(20, 2, 6), ...ends(30, 2)];

test('[CHECK-470] the holds of one caller may overlap, and those of two may not', () => {
  legal(IN_TURN, nests(2, 3, 1, 5), ends(8, 3));
  const outlasts = /two holders of k: the signal of lock of caller 1 .* 5 ms after the grant/;
  illegal(outlasts, IN_TURN, nests(2, 3, 1, 5), ends(25, 3));
  illegal(/two holders/, holds(0, 1, 5), holds(10, 2, 5), ends(20, 2), ends(30, 1));
  assert.equal(holdsChecker.check(historyOf([holds(0, 1, 5), ends(9, 1)])).type, 'unknown');
});

test('[CHECK-470] a paused holder must see its loss at its first look', () => {
  const paused = [...holds(0, 1, 5), ...holds(1_500, 2, 6), ...ends(1_600, 2)];
  legal(paused, lost(3_000, 1, 'session-expired'));
  illegal(/two holders/, paused, look(3_000, 1), lost(3_001, 1, 'session-expired'));
});

test('[CHECK-470] only an earlier break of its own token lets a holder overlap', () => {
  const both = [...holds(0, 1, 5), ...holds(20, 2, 6), ...ends(30, 2), ...ends(900, 1)];
  legal(both, at(10, 'break', 5));
  legal(both, at(10, 'break', 5, { type: 'info', return: null }));
  illegal(/two holders/, both, at(10, 'break', 5, { type: 'fail' }));
  illegal(/two holders/, both, at(10, 'break', 6));
  illegal(/two holders/, both, at(25, 'break', 5));
  illegal(
    /had not aborted 500 ms after its lock was broken/,
    both,
    at(0, 'healed', 0),
    at(10, 'break', 5),
  );
});

test('[CHECK-471] a lost lock waits out its TTL and its delay', () => {
  const died = [...holds(0, 1, 5, 'acquire', 300), lost(100, 1, 'closed'), at(110, 'end', 1)];
  legal(died, holds(1_300, 2, 6));
  illegal(/passed to withLock of caller 2 .* 50 ms before the TTL/, died, holds(1_250, 2, 6));
  // A stop after the loss releases nothing.
  illegal(/before the TTL/, died, stops(120, 130), holds(200, 2, 6));
  const renewed = [...holds(0, 1, 5, 'lock', 300), look(5_000, 1)];
  legal(renewed, holds(5_300, 2, 6));
  illegal(/100 ms before/, renewed, holds(5_200, 2, 6));
  const expired = [lost(5_010, 1, 'session-expired'), at(5_020, 'end', 1)];
  illegal(/100 ms before/, renewed, expired, holds(5_200, 2, 6));
});

test('[CHECK-471] a stop releases a lock, unless its function still runs', () => {
  const stopped = [stops(50, 80), lost(60, 1, 'closed'), ...holds(90, 2, 6)];
  legal(holds(0, 1, 5, 'acquire'), stopped);
  legal(holds(0, 1, 5), at(70, 'end', 1), stopped);
  illegal(/before the TTL/, holds(0, 1, 5), stopped);
  illegal(/before the TTL/, holds(0, 1, 5), at(85, 'end', 1), stopped);
});

test('[CHECK-472] no update is lost, and a former holder writes nothing', () => {
  legal(IN_TURN, counts(5, 3, { output: 4 }));
  illegal(
    /an update was lost: caller 1 read version 3 of k, and wrote 5/,
    IN_TURN,
    counts(5, 3, { output: 5 }),
  );
  legal(IN_TURN, counts(40, 3, { type: 'fail' }));
  illegal(/changed by the count of its former holder/, IN_TURN, counts(40, 3, { output: 4 }));
  legal(IN_TURN, deletes(null));
  illegal(/changed by the delete of its former holder/, IN_TURN, deletes(2));
});

test('[CHECK-473] the writes of one program take effect in the order of their calls', () => {
  legal(IN_TURN, writes('p1', 1, 11), writes('p2', 2, 10), writes('p1', 3, 12));
  const message = /p1 took effect out of order: write 1 at revision 12, write 3 at revision 11/;
  illegal(message, IN_TURN, writes('p1', 1, 12), writes('p2', 2, 13), writes('p1', 3, 11));
});

test('[CHECK-474] a leader stops before another node leads', () => {
  const both = [...IN_TURN, leads(0, 8, 'n1', 1), leads(100, 9, 'n2', 2)];
  legal(both, looks(0));
  illegal(/n1 led term 1 .* after n2 had begun to lead term 2/, both, looks(1));
  illegal(/n2 and n3 both led term 2/, both, leads(100, 10, 'n3', 2));
});

test('[CHECK-475] a stop leaves no queue entry', () => {
  legal(IN_TURN, at(50, 'left', 'p1', { output: [] }));
  illegal(/p1 has stopped, .* still has session 7/, IN_TURN, at(50, 'left', 'p1', { output: [7] }));
});

test('[JEPSEN-470] situations are counted only where they occurred', () => {
  const history = historyOf([
    at(0, 'start', 'p1', { output: 'worker' }),
    IN_TURN,
    nests(2, 3, 1, 5),
    fault(4, 'workerSticks'),
    ends(12, 3),
    fault(15, 'workerDies'),
  ]);
  const met = Object.entries(holdSituationsIn(history)).filter(([, count]) => count > 0);
  assert.deepEqual(Object.fromEntries(met), {
    heldByWithLock: 2,
    heldByLock: 1,
    nestedLock: 1,
    heldOnWorker: 2,
    outerHoldEndedFirst: 1,
    workerStuck: 1,
  });
});
