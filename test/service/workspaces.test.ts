/** The default folder of an app in a workspace. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { projectData } from '../../src/log-store/project-data.ts';

const NPM = { 'package.json': '{ "workspaces": ["apps/*"] }' };
const APP = 'apps/web';
const CASES: [name: string, files: Record<string, string>, expected: string][] = [
  ["shares the folder of npm's workspace", NPM, '.'],
  ["shares the folder of pnpm's workspace", { 'pnpm-workspace.yaml': '', '.git': '' }, '.'],
  ['keeps its data', { ...NPM, '.holdfast/shop/a': '', [`${APP}/.holdfast/shop/a`]: '' }, APP],
  ['with its own lockfile stays apart', { ...NPM, [`${APP}/package-lock.json`]: '' }, APP],
  ['below a plain package stays apart', { 'package.json': '{}' }, APP],
  ['below a malformed package stays apart', { 'package.json': '{' }, APP],
];

for (const [name, files, expected] of CASES) {
  test(`[SHARE-10] an app ${name}`, (t) => {
    const root = mkdtempSync(join(tmpdir(), 'holdfast-workspace-'));
    t.after(() => rmSync(root, { recursive: true }));
    for (const [file, text] of Object.entries({ ...files, [`${APP}/package.json`]: '{}' })) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), text);
    }
    const cwd = t.mock.method(process, 'cwd', () => join(root, APP, 'src'));
    const found = projectData();
    cwd.mock.restore();
    assert.equal(found, join(root, expected, '.holdfast'));
  });
}
