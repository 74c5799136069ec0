import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Heap } from '../../src/base/index.ts';

interface Item {
  priority: number;
  index: number;
}

const isBefore = (a: Item, b: Item): boolean => a.priority < b.priority;
const step = fc.record({
  type: fc.constantFrom('push', 'push', 'push', 'pop', 'update', 'remove'),
  priority: fc.nat({ max: 30 }),
  pick: fc.nat(),
});

void test('a heap agrees with a list, however items come, move and go', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
      const heap = new Heap(isBefore, (item, index) => void (item.index = index));
      let model: Item[] = [];
      for (const { type, priority, pick } of steps) {
        const picked = model[pick % model.length];
        if (type === 'push') {
          model.push({ priority, index: -1 });
          heap.push(model.at(-1)!);
        } else if (picked === undefined) {
          assert.equal(heap.pop(), undefined);
        } else if (type === 'update') {
          picked.priority = priority;
          heap.updateAt(picked.index, picked);
        } else {
          const removed = type === 'pop' ? heap.first : picked;
          if (type === 'pop') assert.equal(heap.pop(), removed);
          else heap.removeAt(picked.index);
          model = model.filter((item) => item !== removed);
        }
        const items = heap.toArray();
        assert.equal(heap.size, model.length);
        assert.ok(model.every((item) => items[item.index] === item));
        assert.ok(model.every((item) => !isBefore(item, heap.first!)));

        const matches = (item: Item): boolean => item.priority <= priority;
        const count = model.filter(matches).length;
        const found = heap.firstWhile(matches, count);
        assert.ok(found?.length === count && new Set(found.filter(matches)).size === count);
        if (count > 0) assert.equal(heap.firstWhile(matches, count - 1), undefined);
      }
    }),
    { numRuns: 50 },
  );
});

// Sessions with the same deadline end in this order, so seeds of the simulator depend on it.
void test('equal items leave a heap in a fixed order', () => {
  const heap = new Heap<string>(() => false);
  for (const item of 'abcde') heap.push(item);
  assert.equal(Array.from({ length: 5 }, () => heap.pop()).join(''), 'aedcb');
});

void test('a cleared heap is empty', () => {
  const heap = new Heap<number>((a, b) => a < b);
  heap.push(1);
  heap.clear();
  assert.deepEqual([heap.size, heap.first], [0, undefined]);
});
