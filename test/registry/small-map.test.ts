import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SmallMap } from '../../src/registry/store/small-map.ts';

const key = fc.integer({ min: 1, max: 5 });
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constant('set' as const), key, value: fc.nat() }) },
  { weight: 5, arbitrary: fc.record({ type: fc.constant('delete' as const), key }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('clear' as const) }) },
);

test('a small map agrees with a Map, also in its order', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const small = new SmallMap<number, number>();
      const model = new Map<number, number>();
      for (const one of steps) {
        if (one.type === 'clear') {
          small.clear();
          model.clear();
        } else if (one.type === 'set') {
          small.set(one.key, one.value);
          model.set(one.key, one.value);
        } else {
          assert.equal(small.delete(one.key), model.delete(one.key));
        }
        assert.deepEqual([...small.values()], [...model.values()]);
        assert.equal(small.size, model.size);
        assert.equal(small.oldest, model.values().next().value);
        for (let i = 1; i <= 5; i++) {
          assert.deepEqual([small.get(i), small.has(i)], [model.get(i), model.has(i)]);
        }
      }
    }),
  );
});
