/** The checker of the workload `contention`, and the rules of a lock's queue. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contention } from '../../jepsen-lite/checkers/contention.ts';
import { queueFault } from '../../jepsen-lite/simulation/lock-queues.ts';
import { assertOk, seen } from './support/operations.ts';

const FINE = [
  seen(0, 'turn', 1, { value: 5 }),
  seen(0, 'holding', 2, { value: 5, output: [4, 5] }),
  seen(0, 'written-after-break', 3, { output: false }),
  seen(0, 'signal', 4, { value: 'lost', output: true }),
  seen(0, 'signal', 4, { value: 'kept', output: false }),
  seen(0, 'left', 5, { output: [] }),
];

test('[JEPSEN-795] what callers believe must agree with the cluster', () => {
  assertOk(contention, FINE);
  const wrong = [
    seen(1, 'turn', 6, { value: 5 }),
    seen(1, 'holding', 6, { value: 6, output: [5] }),
    seen(1, 'written-after-break', 6, { output: true }),
    seen(1, 'signal', 6, { value: 'lost', output: false }),
    seen(1, 'signal', 6, { value: 'kept', output: true }),
    seen(1, 'displaced', 6),
    seen(1, 'left', 6, { output: ['a'] }),
  ];
  for (const note of wrong) assert.equal(contention.check([...FINE, note]).type, 'illegal', note.f);
});

const place = (token: number, mode: 'exclusive' | 'shared' | 'semaphore', permits = 1) => ({
  token,
  terms: { mode, permits, limit: 3 },
});

test('[JEPSEN-796] a queue is in order, and grants all that it can but no more', () => {
  const [reader, writer] = [place(1, 'shared'), place(2, 'exclusive')];
  assert.equal(queueFault([reader], [writer, place(3, 'shared')]), undefined);
  assert.equal(queueFault([place(1, 'semaphore', 2)], [place(2, 'semaphore', 2)]), undefined);
  assert.match(queueFault([writer], [reader])!, /order/);
  assert.match(queueFault([reader, writer], [])!, /exclude/);
  assert.match(queueFault([place(1, 'semaphore', 2), place(2, 'semaphore', 2)], [])!, /exclude/);
  assert.match(queueFault([reader], [place(2, 'shared')])!, /token 2 wait/);
});
