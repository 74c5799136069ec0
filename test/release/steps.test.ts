/** The steps of a release, in a project whose scripts only imitate their effect on the bundle. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { stepsOf } from '../../release/steps.ts';

const BUILD = 'rm -f dist/bundle/main.js';
const BUNDLE = 'touch dist/bundle/main.js';
const scripts = {
  'build:bundle': BUNDLE,
  prepack: BUNDLE,
  'check:package': BUNDLE,
  bench: `${BUILD} && echo > flags`,
};

test('a release compares its speed, and packs the bundle afterwards', async (t) => {
  const [checkout, project] = [process.cwd(), mkdtempSync(join(tmpdir(), 'holdfast-steps-'))];
  process.chdir(project);
  t.after(() => {
    process.chdir(checkout);
    rmSync(project, { recursive: true });
  });
  t.mock.method(console, 'log', () => undefined);
  mkdirSync('dist/bundle', { recursive: true });
  writeFileSync('package.json', JSON.stringify({ name: 'holdfast', version: '9.0.0', scripts }));
  writeFileSync('CHANGELOG.md', '');
  writeFileSync('dist/speed.json', JSON.stringify({ changes: [{ row: 'put', speed: 1 }] }));
  // The last step installs from the registry.
  for (const step of stepsOf('9.0.0', true).slice(0, -1)) await step.run();
  const packed = execFileSync('tar', ['-tzf', 'dist/holdfast-9.0.0.tgz'], { encoding: 'utf8' });
  assert.match(packed, /^package\/dist\/bundle\/main\.js$/m);
  assert.match(readFileSync('flags', 'utf8'), /--compare release --json /);
});
