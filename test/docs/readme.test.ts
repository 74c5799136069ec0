/** The README's program in one process, on each store. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linesOf, listing, PROGRAM, promisedBy } from './readme.ts';

test("the count of the README's program grows with each run, and through each swap", async () => {
  const swaps = Object.entries({ sqlite: 'holdfast.db', level: 'level' }).map(([store, file]) => {
    const [line, promise] = listing(`store: '${store}'`).trim().split(' // ');
    return `sed "s/^const node = .*/${line}/" first.mjs > swapped.mjs
      node swapped.mjs # ${promise}
      test -e .holdfast/shop/${file}`;
  });
  const script = [listing('node first.mjs'), ...swaps].join('\n');
  assert.deepEqual(await linesOf(script), promisedBy(script));
});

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
