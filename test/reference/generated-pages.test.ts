/** The generated pages of `docs/reference` are up to date and complete. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GENERATED } from '../../release/reference/page.ts';
import { referencePages } from '../../release/reference/pages.ts';

const ROOT = 'docs/reference';
const pages = await referencePages();

for (const { file, text } of pages) {
  test(`${file} is up to date`, () => {
    const isSame = readFileSync(join(ROOT, file), 'utf8') === text;
    assert.ok(isSame, `${join(ROOT, file)} is out of date: run \`npm run docs:reference\``);
  });
}

test('there is no page of an entry that the package does not have', () => {
  const expected = pages.flatMap(({ file }) => /^api\/(.*)/.exec(file)?.[1] ?? []);
  assert.deepEqual(readdirSync(join(ROOT, 'api')).toSorted(), expected.toSorted());
});

test('every value that an entry exports has a heading', async () => {
  const manifest: { exports: Record<string, unknown> } = JSON.parse(
    readFileSync('package.json', 'utf8'),
  );
  const all = pages.map(({ text }) => text).join('\n');
  for (const [path, target] of Object.entries(manifest.exports)) {
    if (typeof target === 'string') continue;
    const module: object = await import(`holdfast${path.slice(1)}`);
    for (const name of Object.keys(module)) {
      assert.ok(all.includes(`\n### \`${name}\`\n`), `${name} of ${path}`);
    }
  }
});

test('every link to a heading leads to one', () => {
  const anchors = new Set<string>();
  const links: string[] = [];
  // The tests of the manual check the links of pages that are partly written by hand.
  for (const { file, text } of pages.filter((page) => page.text.startsWith(GENERATED))) {
    const counts = new Map<string, number>();
    for (const [, heading = ''] of text
      .replaceAll(/^```[\s\S]*?^```/gm, '')
      .matchAll(/^#+ (.*)/gm)) {
      const slug = heading
        .replaceAll(/\]\([^)]*\)|[^\w\- ]/g, '')
        .toLowerCase()
        .replaceAll(' ', '-');
      const count = counts.get(slug) ?? 0;
      counts.set(slug, count + 1);
      anchors.add(`${file}#${slug}${count === 0 ? '' : `-${count}`}`);
    }
    for (const [, target = '', slug = ''] of text.matchAll(/\]\(([^)#]*)#([^)]*)\)/g)) {
      const location = target === '' ? file : join(file, '..', target);
      links.push(`${location}#${slug}`);
    }
  }
  assert.ok(links.length > 500);
  assert.deepEqual(
    links.filter((link) => !anchors.has(link)),
    [],
  );
});
