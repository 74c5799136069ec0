/** A project outside of the checkout that has Holdfast installed, as its users do. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const checkout = join(here, '../..');
const CODE = ['bin', 'dist/bundle', 'dist/types'];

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

/** Copies the present build, with the bundle that users run. */
export function installBuild(folder) {
  if (!existsSync(join(checkout, 'dist/bundle/main.js'))) {
    throw new Error('the build has no bundle: run `npm run build:all` first');
  }
  for (const path of ['package.json', ...CODE]) {
    cpSync(join(checkout, path), join(folder, path), { recursive: true });
  }
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
}
