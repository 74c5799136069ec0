/** A bundle that outlived a change would have the tests run the code from before it. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const COPIED = ['package.json', 'src/link-entries.mjs', 'dist/src/system/package-entries.js'];
const INPUTS = [
  'dist/src/raft/core.js',
  'dist/adapters/level/index.js',
  'dist/jepsen-lite/index.js',
  'release/rollup.config.mjs',
  'release/bundle/chunks.mjs',
  'dist/src/index.d.ts',
  'package-lock.json',
];
const LAST_WRITTEN = 'dist/bundle/.whole';
const BUNDLE = ['dist/bundle/index.js', 'dist/bundle/main.js', LAST_WRITTEN];

/** Whether the build keeps a bundle. `change` gets a checkout in which the bundle is current. */
function keepsBundle(change: (root: string) => void, ...flags: string[]): boolean {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-entries-'));
  try {
    for (const path of COPIED) cpSync(path, join(root, path));
    for (const path of [...INPUTS, ...BUNDLE]) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), '');
    }
    for (const path of [...COPIED, ...INPUTS]) utimesSync(join(root, path), 1, 1);
    for (const path of BUNDLE) utimesSync(join(root, path), 2, 2);
    change(root);
    execFileSync(process.execPath, [join(root, 'src/link-entries.mjs'), ...flags]);
    const isKept = existsSync(join(root, 'dist/bundle/main.js'));
    const entry = readFileSync(join(root, 'dist/bundle/index.js'), 'utf8');
    assert.equal(entry, isKept ? '' : "export * from '../src/index.js';\n");
    return isKept;
  } finally {
    rmSync(root, { recursive: true });
  }
}

const unchanged = (): void => undefined;
const interrupted = (root: string): void => rmSync(join(root, LAST_WRITTEN));

test('a build keeps only a bundle that is whole and newer than its inputs', () => {
  assert.ok(keepsBundle(unchanged));
  assert.ok(!keepsBundle(unchanged, '--force'));
  assert.ok(!keepsBundle(interrupted));
  for (const path of [...INPUTS, 'package.json']) {
    assert.ok(!keepsBundle((root) => utimesSync(join(root, path), 3, 3)), path);
  }
});
