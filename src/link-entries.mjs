/**
 * Part of the build: makes the entries of the package in `dist/bundle` re-export the compiled
 * modules. `release/rollup.config.mjs` replaces these files when the package is packed.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

const root = new URL('../', import.meta.url);
const bundle = new URL('dist/bundle/', root);
const manifest = JSON.parse(readFileSync(new URL('package.json', root), 'utf8'));

// A bundle that `npm pack` has left behind lacks the changes of this build.
if (existsSync(new URL('main.js', bundle))) rmSync(bundle, { recursive: true });
mkdirSync(bundle, { recursive: true });
for (const entry of Object.values(manifest.exports)) {
  if (typeof entry === 'string') continue;
  link(entry.default, entry.types.replace(/\.d\.ts$/, '.js'));
  if (entry.require !== undefined) link(entry.require, entry.module);
}

function link(path, module) {
  const text = `export * from '${module.replace('./dist', '..')}';\n`;
  const file = new URL(path, root);
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}
