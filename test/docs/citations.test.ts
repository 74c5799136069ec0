/** A page that a message, a comment or an alert cites exists. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { faultOf } from './links.ts';

const faultsOf = (citations: readonly string[]): string[] =>
  citations.flatMap((citation) => faultOf('README.md', citation) ?? []);

test('the pages that the code and the deployment files cite exist', () => {
  const citations = ['src', 'adapters', 'jepsen-lite', 'examples', 'deploy']
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'))
    .flatMap((text) => text.match(/\bdocs\/[\w./-]+\.md(#[\w-]+)?/g) ?? []);
  assert.ok(citations.length > 30, `${citations.length} citations seen`);
  assert.deepEqual(faultsOf(citations), []);
});

test('each cell of the table of guarantees names rules, which have tests', () => {
  const page = readFileSync('docs/developers/how-to/production.md', 'utf8');
  const spec = readFileSync('SPEC.md', 'utf8');
  const rows = page.match(/^\|.*/gm)!.slice(2);
  assert.equal(rows.length, 3);
  for (const row of rows) {
    const [, setup, ...cells] = row.slice(0, -1).split('|');
    const name = /[a-z][a-z ]*[a-z]/.exec(setup!)![0];
    const rules = RegExp(`^${name}: (.*)`, 'm').exec(page)![1]!.split(';');
    assert.equal(rules.length, cells.length, name);
    for (const id of rules.flatMap((one) => one.trim().split(' ')))
      assert.ok(spec.includes(`**${id}**`), id);
  }
});
