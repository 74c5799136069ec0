/** The README's program in one process, on each store. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linesOf, listing, PROGRAM, promisedBy } from './readme.ts';

const TWO_RUNS = listing('node first.mjs');

test("the count of the README's program grows with each run", async () => {
  assert.deepEqual(await linesOf(`${TWO_RUNS}test -d .holdfast`), promisedBy(TWO_RUNS));
});

for (const [store, file] of [
  ['sqlite', 'data/shop.db'],
  ['level', 'data/shop'],
] as const) {
  test(`the README's program keeps its count in the store ${store}`, async () => {
    const program = PROGRAM.replace(/^const node = .*/m, listing(`adapters/${store}`));
    assert.deepEqual(await linesOf(`${TWO_RUNS}test -e ${file}`, program), promisedBy(TWO_RUNS));
  });
}

test("the entry point shows the README's program", () => {
  const comment = readFileSync('src/index.ts', 'utf8').replaceAll(/^ \* ?/gm, '');
  assert.ok(comment.includes(PROGRAM));
});

test("the short list of the API has every call of the README's program", () => {
  const [list = ''] = /^\| name \|[^]*?\n\n/m.exec(readFileSync('docs/reference/api.md', 'utf8'))!;
  const calls = PROGRAM.replaceAll('?.', '.').match(/\w+\.\w+\(/g)!;
  assert.deepEqual(
    calls.filter((call) => !list.includes(call)),
    ['console.log('],
  );
});
