/**
 * Part of the build: makes the entries of the package in `dist/bundle` and `dist/types` re-export
 * the compiled modules, unless Rollup has bundled these very modules there. With `--force` it
 * replaces such a bundle, too.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { readFileSync } from 'node:fs';
import { PACKAGE_ENTRIES } from '../dist/src/system/package-entries.js';

const root = new URL('../', import.meta.url);
const bundle = new URL('dist/bundle/', root);
const INPUTS = ['package.json', 'package-lock.json', 'release/rollup.config.mjs'];
const MODULES = ['dist/src/', 'dist/adapters/', 'dist/jepsen-lite/', 'release/bundle/'];

const changedAt = (path) => statSync(new URL(path, root), { throwIfNoEntry: false })?.mtimeMs ?? 0;

function modulesIn(folder) {
  const names = readdirSync(new URL(folder, root), { recursive: true });
  return names.filter((name) => /\.(m?js|ts)$/.test(name)).map((name) => folder + name);
}

function isBundleCurrent() {
  // The bundler writes this file last.
  if (!existsSync(new URL('.whole', bundle))) return false;
  const bundledAt = changedAt('dist/bundle/main.js');
  return [...INPUTS, ...MODULES.flatMap(modulesIn)].every((path) => changedAt(path) < bundledAt);
}

/** `sign` is a file that the folder has only if it is bundled. */
function linkEntries(folder, extension, sign) {
  if (existsSync(new URL(sign, folder))) rmSync(folder, { recursive: true });
  mkdirSync(folder, { recursive: true });
  for (const [name, module] of Object.entries(PACKAGE_ENTRIES)) {
    const entry = new URL(name + extension, folder);
    const text = `export * from '../${module}';\n`;
    if (!existsSync(entry) || readFileSync(entry, 'utf8') !== text) writeFileSync(entry, text);
  }
}

if (process.argv.includes('--force') || !isBundleCurrent()) {
  linkEntries(bundle, '.js', 'main.js');
  linkEntries(new URL('dist/types/', root), '.d.ts', 'shared.d.ts');
}
