/** In which order large responses begin. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIB } from '../../src/base/index.ts';
import { ConnectionBudget } from '../../src/connections/connection-budget.ts';
import { ResponseScheduler } from '../../src/connections/response-scheduler.ts';

function schedulerOf(backlogBytes: number, heapBytes: number) {
  const budgets = [new ConnectionBudget(backlogBytes, ''), new ConnectionBudget(heapBytes, '')];
  const scheduler = new ResponseScheduler(budgets[0]!, budgets[1]!);
  const log: string[] = [];
  const add = (connection: object, name: string, bytes = 0): (() => void) => {
    const begin = (): void => void log.push(name);
    const response = { heapBytes: bytes, begin, abort: () => void log.push(`no ${name}`) };
    scheduler.add(connection, response);
    return () => scheduler.remove(connection, response);
  };
  return { scheduler, log, add };
}

const [a, b, c] = [{}, {}, {}];

test('[CONN-9] large responses take half of the backlog, and connections alternate', () => {
  const { scheduler, log, add } = schedulerOf(8 * MIB, Infinity);
  const [endA1] = ['a1', 'a2', 'a3'].map((name) => add(a, name));
  add(b, 'b1');
  const endC1 = add(c, 'c1');
  assert.deepEqual(log.splice(0), ['a1', 'b1']);
  endA1!();
  scheduler.closed(a);
  endC1();
  assert.deepEqual(log, ['a2', 'no a2', 'no a3', 'c1']);
});

test('[CONN-9] large responses take half of the heap, and no small one overtakes', () => {
  const { scheduler, log, add } = schedulerOf(Infinity, 800);
  const ends = [add(a, 'a1', 60), add(a, 'a2', 40), add(a, 'a3', 1)];
  const endB = add(b, 'b', 400);
  add(c, 'c', 1);
  assert.deepEqual([log.splice(0), scheduler.heapBytesOf(a)], [['a1', 'a2'], 100]);
  for (const end of ends.toReversed()) end();
  assert.deepEqual([log.splice(0), scheduler.heapBytesOf(a)], [['b'], 0]);
  endB();
  assert.deepEqual(log, ['c']);
});
