/**
 * What an operation costs on three nodes and its client together, counted on virtual time. A change
 * that moves a figure by more than the tolerance edits it here, and says why in its commit.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

/**
 * Calls of functions in `src`, messages between nodes, syncs, bytes written to the stores, and
 * timers that fire. The last four rows count one real store or two real transports instead, with
 * their writes to files or sockets. The bytes of the file store include preallocated zeros.
 * `test/transport/tcp-idle.test.ts` has the budget of idle connections.
 */
const BUDGETS = {
  'put, alone': { calls: 4320, messages: 4, syncs: 3, bytes: 973 },
  'put, under load': { calls: 944, messages: 0.04, syncs: 0.03, bytes: 865 },
  'get, alone': { calls: 1510, messages: 2.11, syncs: 0, bytes: 0 },
  'get, under load': { calls: 379, messages: 0.02, syncs: 0, bytes: 0 },
  'lock, alone': { calls: 8820, messages: 8.06, syncs: 6, bytes: 407 },
  'lock, under load': { calls: 2140, messages: 0.08, syncs: 0.06, bytes: 173 },
  'idle second': { calls: 28_200, messages: 50.8, syncs: 0, bytes: 0, timers: 16.3 },
  'put, one of three callers lags': { calls: 2420, messages: 1.33, syncs: 1, bytes: 945 },
  'put, steady overwriting': { calls: 1240, messages: 0.04, syncs: 0.033, bytes: 1870 },
  'put, overwriting 2 MiB': { calls: 1170, messages: 0.04, syncs: 0.03, bytes: 6250 },
  'entry in the file store, alone': { calls: 94, syncs: 1, writes: 2, bytes: 393 },
  'entry in the file store, in a batch': { calls: 17, syncs: 0.05, writes: 0.1, bytes: 814 },
  'round trip over TCP, alone': { calls: 276, writes: 2, bytes: 624 },
  'round trip over TCP, in a batch': { calls: 217, writes: 0.1, bytes: 624 },
};
/** It holds in both directions, so that a gain does not become room for a later loss. */
const TOLERANCE = 0.03;

test('operations, an idle second, the file store and TCP cost what their budgets say', async () => {
  const program = fileURLToPath(new URL('count.js', import.meta.url));
  const costs = JSON.parse((await promisify(execFile)(process.execPath, [program])).stdout);
  assert.deepEqual(Object.keys(costs), Object.keys(BUDGETS));
  const moved = Object.entries(BUDGETS).flatMap(([name, budgets]) =>
    Object.entries(budgets)
      .filter(([figure, budget]) => !(Math.abs(costs[name][figure] - budget) <= TOLERANCE * budget))
      .map(([figure, budget]) => `${name}: ${costs[name][figure]} ${figure}, budget ${budget}`),
  );
  const hint = "To see the calls of one case: node dist/test/budgets/count.js 'put, alone'";
  assert.deepEqual(moved, [], `${moved.join('\n')}\n${hint}`);
});
