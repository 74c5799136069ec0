/** The pages in which the command line and the live page read the maps of a state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SortedMap, StateMap } from '../../src/index.ts';
import { pageOf } from '../../src/machine/pages.ts';
import { sortedTableOf } from '../../src/machine-state/sorted-map.ts';
import { tableOf } from '../../src/machine-state/state-map.ts';

const upTo = (count: number, from = 0): number[] =>
  Array.from({ length: count - from }, (_, i) => from + i);

function mapsOf(keys: readonly number[], value = '') {
  const [inOrder, sorted] = [new StateMap<number, string>(), new SortedMap<number, string>()];
  return [
    { map: inOrder, table: tableOf(inOrder) },
    { map: sorted, table: sortedTableOf(sorted) },
  ].map(({ map, table }) => {
    for (const key of keys) map.set(key, value);
    return { map, page: (request: object) => pageOf(table, request, (key) => key), table };
  });
}

test('[SM-220] the pages of a map have each entry once, in order', () => {
  for (const { page } of mapsOf(upTo(700))) {
    for (const limit of [1, 255, 256, 700]) {
      const pages = [page({ limit })];
      while (pages.at(-1)!.next !== undefined)
        pages.push(page({ limit, after: pages.at(-1)!.next }));
      assert.deepEqual(
        pages.flatMap(({ items }) => items),
        upTo(700),
      );
      assert.equal(pages.length, Math.ceil(700 / limit));
    }
  }
});

test('[SM-220] a list goes on when the keys of its cursor are deleted', () => {
  for (const { map, page } of mapsOf(upTo(100))) {
    const { next: after } = page({ limit: 50 });
    map.delete(49);
    assert.deepEqual(page({ limit: 3, after }).items, [50, 51, 52]);
    for (const key of upTo(60)) map.delete(key);
    assert.deepEqual(page({ limit: 100, after }).items, upTo(100, 60));
  }
});

test('[SM-220] a page is bounded in items and bytes, whatever its request says', () => {
  for (const { page } of mapsOf(upTo(1500))) {
    assert.equal(page({ limit: 1e9 }).items.length, 1000);
    for (const after of [7, '', '{}', '[null]', '[[[1]]]']) {
      assert.throws(() => page({ limit: 1, after }), { code: 'invalid-argument' });
    }
    assert.throws(() => page({ limit: 0 }), { code: 'invalid-argument' });
  }
  for (const { table } of mapsOf(upTo(9), 'x'.repeat(600_000))) {
    assert.equal(pageOf(table, { limit: 9 }, (_, value) => value).items.length, 2);
  }
});
