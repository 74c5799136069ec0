/**
 * Part of the build: makes the entries of the package in `dist/bundle` re-export the compiled
 * modules, unless `release/rollup.config.mjs` has bundled these very modules there. With `--force`
 * it replaces such a bundle, too.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { readFileSync } from 'node:fs';
import { packageEntries } from '../dist/src/system/package-entries.js';

const root = new URL('../', import.meta.url);
const bundle = new URL('dist/bundle/', root);
const INPUTS = ['package.json', 'package-lock.json', 'release/rollup.config.mjs'];
const MODULES = ['dist/src/', 'dist/adapters/', 'dist/jepsen-lite/'];

const changedAt = (path) => statSync(new URL(path, root), { throwIfNoEntry: false })?.mtimeMs ?? 0;

function modulesIn(folder) {
  const names = readdirSync(new URL(folder, root), { recursive: true });
  return names.filter((name) => name.endsWith('.js')).map((name) => folder + name);
}

function isBundleCurrent() {
  // The bundler writes the folder `check` last.
  if (!existsSync(new URL('check/main.js', bundle))) return false;
  const bundledAt = changedAt('dist/bundle/main.js');
  return [...INPUTS, ...MODULES.flatMap(modulesIn)].every((path) => changedAt(path) < bundledAt);
}

function linkEntries() {
  if (existsSync(new URL('main.js', bundle))) rmSync(bundle, { recursive: true });
  mkdirSync(bundle, { recursive: true });
  for (const { bundled, module } of packageEntries(root)) {
    const text = `export * from '${module.href.replace(new URL('dist/', root).href, '../')}';\n`;
    if (existsSync(bundled) && readFileSync(bundled, 'utf8') === text) continue;
    writeFileSync(bundled, text);
  }
}

if (process.argv.includes('--force') || !isBundleCurrent()) linkEntries();
