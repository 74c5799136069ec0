/** The README stays short, tables stay few, and every page is one click from the contents. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { linkedFiles } from './links.ts';
import { manualPages } from './pages.ts';

const MAX_README_WORDS = 1_100;

/** The reference pages that are generated from the code, or compared with it by tests. */
const FROM_CODE = /^docs\/reference\/(api|cli|configuration|errors|metrics)\b/;
const OUTSIDE = /^docs\/(fault-testing\/|internals\/|releasing\.md)/;

const userPages = manualPages().filter((page) => !OUTSIDE.test(page));
const written = userPages.filter((page) => !FROM_CODE.test(page));

/** Counts what a reader sees, code included, but neither hidden comments nor mere punctuation. */
function countWords(pages: readonly string[], lineFilter = /^/): number {
  return pages
    .flatMap((page) =>
      readFileSync(page, 'utf8')
        .replaceAll(/<!--[^]*?-->/g, '')
        .split('\n'),
    )
    .filter((line) => lineFilter.test(line))
    .flatMap((line) => line.split(/\s+/))
    .filter((word) => /\w/.test(word) && !word.startsWith('```')).length;
}

const shareInTables = (pages: readonly string[]): number =>
  countWords(pages, /^\s*\|/) / countWords(pages);

test('the README stays within its budget of words', () => {
  const readme = countWords(['README.md']);
  assert.ok(readme <= MAX_README_WORDS, `the README has ${readme} words`);
});

test('tables hold at most a tenth of tutorials and how-to pages, and a fifth of all', () => {
  const guides = written.filter((page) => /\/(tutorials|how-to)\//.test(page));
  assert.ok(shareInTables(guides) <= 0.1, `tutorials and how-to: ${shareInTables(guides)}`);
  assert.ok(shareInTables(written) <= 0.2, `all pages: ${shareInTables(written)}`);
});

test('the contents link to every page for users', () => {
  const linked = linkedFiles('docs/README.md');
  const pages = userPages.filter((page) => !/(^|\/)README\.md$|^docs\/reference\/api\//.test(page));
  assert.deepEqual(
    pages.filter((page) => !linked.includes(page)),
    [],
  );
});
