import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PacedRequests } from '../../src/connections/paced-requests.ts';

const GROUPS_PER_TURN = 32;

function handle(paced: PacedRequests, groups: number): boolean {
  let hasCapacity = true;
  for (let i = 0; i < groups; i++) hasCapacity = paced.hasCapacityAfterGroup();
  return hasCapacity;
}

test('[SRV-62] clients with many requests go on one after the other', async () => {
  const paced = new PacedRequests();
  assert.equal(handle(paced, GROUPS_PER_TURN - 1), true);
  assert.equal(handle(paced, 1), false);
  const done: number[] = [];
  for (let i = 0; i < 6; i++) {
    paced.wait(() => {
      done.push(i);
      handle(paced, 20);
    });
  }
  await nextTurn();
  assert.deepEqual(done, [0, 1]);
  assert.equal(handle(paced, 1), false, 'others have to wait, too');
  paced.wait(() => done.push(6));
  await nextTurn();
  assert.deepEqual(done, [0, 1, 2, 3]);
  await nextTurn();
  await nextTurn();
  assert.deepEqual(done, [0, 1, 2, 3, 4, 5, 6]);
  await nextTurn();
  assert.equal(handle(paced, 1), true);
});

test('a client whose request throws holds up no other', () => {
  const turns: (() => void)[] = [];
  const paced = new PacedRequests((callback) => turns.push(callback));
  let hasGoneOn = false;
  paced.wait(() => {
    throw new Error('a request failed');
  });
  paced.wait(() => {
    hasGoneOn = true;
  });
  assert.throws(() => turns.shift()!(), /a request failed/);
  turns.shift()!();
  assert.ok(hasGoneOn);
  assert.deepEqual(turns, []);
});
