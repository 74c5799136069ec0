/** How key lists are built from the ranges that a user may read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partsOf, readParts } from '../../src/gateways/http/ui/readable-ranges.ts';

const LETTERS = ['a', 'b', '\xff'];
const ONE_OR_TWO = [...LETTERS, ...LETTERS.flatMap((one) => LETTERS.map((two) => one + two))];
const NAMES = [...ONE_OR_TWO, ...ONE_OR_TWO.flatMap((one) => LETTERS.map((two) => one + two))];

function wordsOf(range: { start: string; end: string | undefined }, folder = ''): string[] {
  const bytes = folder === '' ? undefined : Buffer.from(folder, 'latin1');
  const parts = partsOf([range], bytes);
  return parts.map(
    ({ name, isKey }) => `${Buffer.from(name).toString('latin1')}${isKey ? '' : '*'}`,
  );
}

test('[HTTP-33] the parts of any range have exactly its keys, each once', () => {
  for (const start of ['', ...ONE_OR_TWO]) {
    for (const end of [...ONE_OR_TWO, undefined]) {
      if (end !== undefined && end <= start) continue;
      const words = wordsOf({ start, end });
      for (const name of NAMES) {
        const found = words.filter((word) =>
          word.endsWith('*') ? name.startsWith(word.slice(0, -1)) : name === word,
        );
        const isInside = name >= start && (end === undefined || name < end);
        assert.equal(found.length, isInside ? 1 : 0, JSON.stringify({ start, end, name, words }));
      }
    }
  }
});

test('[HTTP-33] a folder within what is allowed is one part, and so is one beside it', () => {
  const range = { start: 'jobs/', end: 'jobs0' };
  assert.deepEqual(wordsOf(range), ['jobs/*']);
  assert.deepEqual(wordsOf(range, 'jobs/a/'), ['jobs/a/*']);
  assert.deepEqual(wordsOf(range, 'j'), ['jobs/*']);
  assert.deepEqual(wordsOf(range, 'payroll/'), ['payroll/*']);
});

test('[HTTP-33] pages go through one part after the other', async () => {
  const keys = ['a/1', 'a/2', 'b', 'c/1', 'c/2', 'c/3'];
  const parts = partsOf([
    { start: 'a/', end: 'a0' },
    { start: 'b', end: 'b\0' },
    { start: 'c/', end: 'c0' },
  ]);
  const read = async (after: string | undefined): Promise<{ found: string[]; next?: string }> => {
    const mark = after === undefined ? undefined : Buffer.from(after, 'base64url');
    const { views, next } = await readParts(
      parts,
      { after: mark, limit: 2 },
      ({ name, isKey }, limit) => {
        const begin = Buffer.from(name).toString();
        const all = keys.filter((key) => (isKey ? key === begin : key.startsWith(begin)));
        const rest = all.filter(
          (key) => mark === undefined || Buffer.compare(Buffer.from(key), mark) > 0,
        );
        const page = rest.slice(0, limit);
        const more = Buffer.from(page.at(-1) ?? '').toString('base64url');
        return Promise.resolve({ page, ...(rest.length > limit ? { next: more } : {}) });
      },
      ({ page }) => page.length,
    );
    return { found: views.flatMap(({ page }) => page), ...(next === undefined ? {} : { next }) };
  };
  const pages: string[][] = [];
  for (let next: string | undefined = ''; next !== undefined;) {
    const page = await read(next === '' ? undefined : next);
    pages.push(page.found);
    ({ next } = page);
  }
  assert.deepEqual(pages, [
    ['a/1', 'a/2'],
    ['b', 'c/1'],
    ['c/2', 'c/3'],
  ]);
});
