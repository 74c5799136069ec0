/** A project outside of the checkout that has Holdfast installed, as its users do. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const checkout = join(here, '../..');
/** The code of the package, and the files that bundle it. */
const PACKAGE = ['package.json', 'bin', 'dist/src', 'dist/adapters', 'dist/jepsen-lite', 'release'];

/**
 * Returns the project's folder, which has copies of the programs beside this file. Packages other
 * than Holdfast are links to the checkout. The folder is removed when this process exits.
 */
export function createProject() {
  const project = mkdtempSync(join(tmpdir(), 'holdfast-compat-'));
  process.once('exit', () => rmSync(project, { recursive: true, force: true }));
  cpSync(here, project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{ "type": "module", "private": true }\n');
  const modules = join(project, 'node_modules');
  mkdirSync(join(modules, '@types'), { recursive: true });
  installBuild(join(modules, 'holdfast'));
  for (const name of ['zod', 'typescript', '@types/node']) {
    symlinkSync(join(checkout, 'node_modules', name), join(modules, name));
  }
  return project;
}

/** Copies the present build, and bundles it as `npm pack` does: users run the bundle. */
export function installBuild(folder) {
  for (const path of PACKAGE) cpSync(join(checkout, path), join(folder, path), { recursive: true });
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
  execFileSync('npm', ['run', '-s', 'build:bundle'], { cwd: folder, stdio: 'inherit' });
}
