/** A message that the manual quotes is one that the source has, so that a search finds it. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { manualPages } from './pages.ts';

/** Commands, and what etcd or the reader's own program prints. */
const NOT_OURS =
  /^(holdfast|npm|npx|docker|kubectl|etcdctl|member|lease list|runs report|trying)\b/;
/** What stands for a variable part: a word in capitals, a node's id, or the manual's machine. */
const VARIABLE = /\b(?:[A-Z]+|[a-d]|seats|nobody)\b/;

test('the messages that the manual quotes are in the source', () => {
  const source = ['src', 'adapters']
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter(({ name }) => name.endsWith('.ts'))
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'))
    .join('\n')
    .replaceAll(/^\s*(\/\/|\/?\*).*/gm, '')
    .replaceAll(/['`]\s*\+\s*['`]/g, '');
  const quotes = manualPages()
    .filter((page) => /^docs\/(developers|operators)\//.test(page))
    .flatMap((page) => {
      const prose = readFileSync(page, 'utf8').replaceAll(/```[^]*?```/g, '');
      return Array.from(prose.matchAll(/`([^`\n]+)`/g), ([, text = '']) => ({ page, text }));
    })
    .filter(({ text }) => /^[a-z][a-z' ,]* [a-z',]+$/i.test(text) && !NOT_OURS.test(text));
  assert.ok(quotes.length > 30, `${quotes.length} quotes seen`);
  const missing = quotes.filter(({ text }) =>
    text.split(VARIABLE).some((part) => !source.includes(part.trim())),
  );
  assert.deepEqual(missing, []);
});
